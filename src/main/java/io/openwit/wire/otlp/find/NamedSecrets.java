package io.openwit.wire.otlp.find;

import java.util.function.IntBinaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Marks the secrets that their name gives away: `password=x`, `"api_key": "x"`, `--token x`. Each method returns as
/// [Clue#follow] does.
final class NamedSecrets {
    private static final String BLANKS = " \t" + Text.COLOUR;
    private static final String QUOTES = "\"'";
    private static final String VALUE = "\"value\"";

    /// What languages and formats write before the quote of a string.
    private static final Pattern WRAPPER = Pattern.compile("(?:[\\[bu]|\\w+\\(|\\{\\s*\"stringValue\":\\s*)(?=[\"'])");

    /// A quote that ends a string of JSON, by what follows it.
    private static final Pattern END_OF_STRING = Pattern.compile("\"\\s*(?:,\\s*[\"{\\[]|[}\\]]+(?:[,\\s\"]|$))");
    private static final Pattern NO_SECRET = Pattern.compile(
            "(?i)|null|nil|none|undefined|true|false|yes|no|\\*+|\\?|\\$\\d|\\[(?:redacted|filtered)]?");
    private static final Pattern SCHEME = Pattern.compile("(?i)(?:bearer|basic|apikey|token|negotiate|splunk) +");

    private NamedSecrets() {}

    static int assigned(Text text, int sign) {
        KeyHint hint = hintOfName(text, sign);
        if (!namesSecret(hint) || text.has(sign, "::") || text.has(sign - 3, "PWD=/")
                || text.has(sign - 7, "<secret:")) {
            return 0;
        }
        int from = text.has(sign, "=>") || text.has(sign, "== ") ? sign + 2 : sign + 1;
        // In `password= user=ann`, the password is empty.
        boolean isEmpty = text.has(sign, "= ") && text.at(sign - 1) != ' ' && beginsPair(text, sign + 2);
        return isEmpty ? 0 : value(text, sign, text.behind(from, BLANKS), hint);
    }

    private static KeyHint hintOfName(Text text, int sign) {
        // OTLP and Kubernetes write `"name":"DB_PASSWORD","value":…`.
        if (text.has(sign - VALUE.length(), VALUE)) {
            return KeyHint.before(text, sign - VALUE.length(), BLANKS + "\r\n,\"");
        }
        KeyHint hint = KeyHint.before(text, sign, BLANKS + QUOTES + "]");
        // Errors read `/etc/passwd: permission denied` and `cannot get secret: not found`.
        boolean mayBeProse = hint == KeyHint.PASSWORD && text.has(sign, ": ") && text.isLetter(sign + 2)
                && (text.has(sign - 7, "/passwd") || (text.has(sign - 7, " secret") && text.isLetter(sign - 8)));
        return mayBeProse ? KeyHint.TOKEN : hint;
    }

    static int ofOption(Text text, int name) {
        int blank = text.isIn(name - 3, "\0 \"") ? text.behindWord(name, "-") : name;
        KeyHint hint = KeyHint.before(text, blank, "");
        boolean hasValue = text.at(blank) == ' ' && text.at(blank + 1) != '-';
        return hasValue && namesSecret(hint) ? value(text, blank, blank + 1, hint) : 0;
    }

    /// Marks the value of an attribute.
    static int whole(Text text, KeyHint hint) {
        return namesSecret(hint) ? mark(text, 0, hint, (_, limit) -> limit) : 0;
    }

    private static boolean namesSecret(KeyHint hint) {
        return hint == KeyHint.PASSWORD || hint == KeyHint.TOKEN;
    }

    private static int value(Text text, int sign, int first, KeyHint hint) {
        Matcher wrapper = WRAPPER.matcher(head(text, first));
        int quote = wrapper.lookingAt() ? first + wrapper.end() : first;
        boolean isMember = text.isIn(sign - 1, QUOTES) || (text.at(sign - 1) == ' ' && text.isIn(sign - 2, QUOTES));
        if (text.isIn(quote, QUOTES)) {
            // In `"enter a password:",` the quote ends a string.
            boolean closes = !isMember && (endsString(text, quote) || text.at(quote + 1) == ' ');
            return closes ? 0 : mark(text, quote + 1, hint, (_, limit) -> closingQuote(text, quote, limit));
        }
        return isMember && text.isIn(first, "{[") ? 0
                : mark(text, first, hint, (from, limit) -> endOfBare(text, sign, from, limit, isMember));
    }

    /// @param end finds the end of the value from its start, up to a limit
    private static int mark(Text text, int start, KeyHint hint, IntBinaryOperator end) {
        if (text.has(start, "-----BEGIN ")) {
            return 0; // a private key has blanks and lines, and a clue of its own
        }
        int limit = Math.min(text.length(), start + SecretForms.HEAD_BYTES);
        Matcher scheme = SCHEME.matcher(head(text, start));
        int from = scheme.lookingAt() ? start + scheme.end() : start;
        int head = end.applyAsInt(from, limit);
        boolean isSecret = hint == KeyHint.PASSWORD || from > start
                ? !NO_SECRET.matcher(text.string(from, head)).matches()
                : SecretForms.looksRandom(text, from, head);
        return isSecret ? text.mark(from, end.applyAsInt(from, text.length()), SecretForms.KIND) : 0;
    }

    /// A quote that is escaped more often than the opening one belongs to the value.
    private static int closingQuote(Text text, int opening, int limit) {
        int at = opening + 1;
        while (at < limit && !(text.at(at) == text.at(opening) && text.width(at) <= text.width(opening))
                && !(text.at(at) == '\n' && text.width(at) == 1)
                && !(text.at(opening) == '\'' && endsString(text, at))) {
            at++;
        }
        return at;
    }

    private static boolean endsString(Text text, int quote) {
        return text.at(quote) == '"' && END_OF_STRING.matcher(head(text, quote)).lookingAt();
    }

    private static String head(Text text, int from) {
        return text.string(from, Math.min(text.length(), from + SecretForms.HEAD_BYTES));
    }

    /// A password may have punctuation, so that ends it only before another pair, a blank or a quote.
    private static int endOfBare(Text text, int sign, int from, int limit, boolean isMember) {
        int end = from;
        for (int at = from; at < limit; at++) {
            boolean isEscaped = text.isOfUrl(at) && !text.isOfUrl(sign);
            boolean ends = text.at(at) <= ' ' || text.at(at) == '"' || (isMember && text.isIn(at, ",}]"))
                    || (text.isIn(at, "&;,") && beginsPair(text, at + 1));
            if (ends && !isEscaped) {
                break;
            }
            end = isEscaped || !text.isIn(at, "&;,)]}'") ? at + 1 : end;
        }
        return end;
    }

    private static boolean beginsPair(Text text, int from) {
        int end = text.behindWord(from, "_-.");
        // The names in connection strings may have two words: `;User Id=`.
        boolean hasTwo = text.at(from - 1) == ';' && Character.isUpperCase(text.at(from)) && text.at(end) == ' ';
        int second = hasTwo ? text.behindWord(end + 1, "") : end;
        return end > from && text.at(second) == '=';
    }
}
