package io.openwit.wire.otlp.find;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.Base64;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/// Marks the secrets that their form gives away. Each method returns as [Clue#follow] does.
final class SecretForms {
    static final int KIND = Sensitive.SECRET.ordinal();

    /// Only the beginning of a candidate decides, so that a rejected one costs a bounded time.
    static final int HEAD_BYTES = 64;

    /// The keys of AWS, Google, GitHub, GitLab, Slack, Stripe, OpenAI and Anthropic, npm, PyPI, Hugging Face, SendGrid
    /// and OpenWit. Each needs a [Clue].
    static final String[] PREFIXES = {"AKIA", "ASIA", "AIza", "ghp_", "gho_", "ghu_", "ghs_", "ghr_",
        "github_pat_", "glpat-", "xoxb-", "xoxp-", "xoxr-", "xoxs-", "xapp-", "sk_live_", "sk_test_", "rk_live_",
        "rk_test_", "whsec_", "sk-", "npm_", "pypi-", "hf_", "SG.", "owt_"};

    private static final int MIN_KEY_BYTES = 16;
    private static final Pattern USER_AND_PASSWORD = Pattern.compile("[ -9;-~]*+:\\P{Cntrl}*+\n?");

    private SecretForms() {}

    /// A password may have unescaped delimiters, unless it begins like a port.
    ///
    /// @param from where the user would begin
    static int inUrl(Text text, int from) {
        int colon = 0;
        int sign = 0;
        int behindPort = 0;
        for (int i = from; i < text.length() && !text.has(i, "://"); i++) {
            boolean isAfterHost = sign > colon || colon == 0 || (i == behindPort && i > colon + 1 && text.at(i) != '#');
            boolean ends = text.at(i) <= ' ' || text.at(i) == '"' || (isAfterHost && text.isIn(i, "/?#,;"));
            if (ends && (!text.isOfUrl(i) || text.isOfUrl(from - 1))) {
                break;
            }
            if (colon == 0 && text.at(i) == ':') {
                colon = i;
                behindPort = text.behind(i + 1, "0123456789");
            }
            sign = text.at(i) == '@' ? i : sign;
        }
        if (colon == 0 || sign < colon || text.at(from) == '[') {
            return 0;
        }
        // The search goes on behind the password, so a user that may be a mail address goes with it.
        return text.mark(text.string(from, colon).contains("@") ? from : colon + 1, sign, KIND) + 1;
    }

    static int afterScheme(Text text, int blank) {
        int from = text.behind(blank + 1, " ");
        int end = from;
        while (end - from < HEAD_BYTES && (text.isWord(end) || text.isIn(end, "-._~+/|"))) {
            end++;
        }
        boolean isSecret = text.endsWith(blank, "bearer")
                ? looksRandom(text, from, end)
                : text.endsWith(blank, "basic") && isBasic(text.string(from, end).split("[-._~|]", -1)[0]);
        if (!isSecret) {
            return 0;
        }
        end = text.behindWord(from, "-._~+/=|");
        return text.mark(from, text.at(end - 1) == '.' ? end - 1 : end, KIND);
    }

    private static boolean isBasic(String base64) {
        return base64.length() >= 8 && base64.length() % 4 != 1
                && USER_AND_PASSWORD.matcher(new String(Base64.getDecoder().decode(base64), ISO_8859_1)).matches();
    }

    /// Tells a token from a word, and from an object that is printed as `Name@1f` or `Name{…}`.
    static boolean looksRandom(Text text, int from, int end) {
        return end - from >= 6
                && IntStream.range(from, end).noneMatch(i -> text.isIn(i, "@{"))
                && (end - from >= MIN_KEY_BYTES || IntStream.range(from, end).anyMatch(text::isDigit));
    }

    static int jwt(Text text, int from) {
        int header = text.behindWord(from, "-_");
        int end = header;
        // An encrypted token has five parts, of which the second may be empty.
        for (int part = 1; part < 5 && header - from >= 10; part++) {
            int dot = text.behind(end, "=");
            int start = part == 1 && text.has(dot, "..") ? dot + 2 : dot + 1;
            int behind = text.at(dot) == '.' ? text.behindWord(start, "-_") : start;
            end = behind > start ? behind : end;
        }
        return end > header ? text.mark(from, end, KIND) : 0;
    }

    /// A key without its last line ends at the first character that PEM does not have. Source: RFC 7468.
    static int privateKey(Text text, int from) {
        int end = text.has(from, "-----BEGIN ") ? text.behindWord(from + 5, " ") : 0;
        if (end == 0 || !text.string(from, end).contains("PRIVATE KEY")) {
            return 0;
        }
        while (!text.has(end, "-----END ") && (text.isWord(end) || text.isIn(end, "+/=-:,.() \t\r\n"))) {
            end++;
        }
        return text.mark(from, text.at(end) == '-' ? text.behind(text.behindWord(end + 5, " "), "-") : end, KIND);
    }

    /// @param inside a position in the prefix, or the first one after its letters
    static int apiKey(Text text, int inside) {
        int from = inside;
        while (text.isWord(from - 1) && inside - from < Long.BYTES) {
            from--;
        }
        int first = text.isWord(from - 1) ? 0 : text.at(from);
        for (String prefix : PREFIXES) {
            if (prefix.charAt(0) == first && text.has(from, prefix) && isKey(text, from + prefix.length(), prefix)) {
                int end = text.behindWord(from + prefix.length(), prefix.endsWith(".") ? "-_." : "-_");
                return text.mark(from, end, KIND);
            }
        }
        return 0;
    }

    /// Names such as `npm_config_user_agent` and `ASIA_PACIFIC_SOUTH_EAST` consist of short words in one case.
    private static boolean isKey(Text text, int from, String prefix) {
        int run = 0;
        boolean hasLongRun = false;
        int at = from;
        for (; at - from < HEAD_BYTES && (text.isWord(at) || text.isIn(at, "-_")); at++) {
            run = text.isWord(at) ? run + 1 : 0;
            hasLongRun |= run >= MIN_KEY_BYTES;
        }
        String head = text.string(from, at);
        boolean isMixed = !head.equals(head.toLowerCase(Locale.ROOT)) && !head.equals(head.toUpperCase(Locale.ROOT));
        return at - from >= MIN_KEY_BYTES && (hasLongRun || isMixed || prefix.startsWith("xox"));
    }
}
