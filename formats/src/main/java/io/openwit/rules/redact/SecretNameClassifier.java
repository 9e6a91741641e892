package io.openwit.rules.redact;

import static com.google.common.base.Preconditions.checkState;

import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Tells from the end of a name what its value is. Letter case does not matter, and neither do `_`, `-` and `.`.
///
/// The suffixes of names are a fixed list, because most other suffixes describe a secret, as in `password_length` and
/// `token_type`.
///
/// If `rename` gives an attribute another name, the stricter of its two names counts.
final class SecretNameClassifier {
    /// Most bytes between a name and its sign or value.
    private static final int MAX_GAP = 16;
    private static final int MAX_NUMBER_DIGITS = 4;
    private static final int MAX_SUFFIXES = 2;
    private static final int MAX_FURTHER_WORDS = 2;

    /// Last words of variables that describe a secret, such as `PASSWORD_FILE`.
    private static final Pattern DESCRIPTION = Pattern.compile("(?i)id|name|arn|ref|file|path|dir|ur[il]|type|policy"
            + "|algo.*|enc(?:od|rypt).*|hash.+|method|regex|pattern|status|error|reset|ttl|age|date|time.*|expir.*"
            + "|chang.*|updat.*|creat.*|modif.*|scheme|set|duration|page|link|form|message|msg|strength|rules?");

    /// Words that mostly describe a secret, but may also say whose it is, as in `API_KEY_PROVIDER`.
    private static final Pattern SETTING = Pattern.compile("(?i)len(?:gth)?|size|count|attempts|m(?:in|ax)|ms|seconds"
            + "|provider|store|source|authentication|mode|format|header|field|prefix|prompt|stdin|result|required");

    /// Words in the names of sizes and durations.
    private static final List<String> MEASUREMENTS = List.of("bytes", "size", "total", "free", "used", "offset",
            "duration", "elapsed", "latency", "time", "uptime", "ns", "nano", "nanos", "nanoseconds");

    private static final Pattern BETWEEN_WORDS = Pattern.compile("[_.-]|(?<=[a-z\\d])(?=[A-Z])");

    /// @param isSuffix whether the word before it decides
    private record Ending(String word, FieldNameRedactionHint hint, boolean isSuffix) {}

    /// The endings by their last two letters. The first one that matches counts.
    private static final Ending[][] ENDINGS = new Ending[1 << 10][0];

    static {
        // Harmless names whose ending would otherwise match, as `conversion` matches `version`.
        endings(FieldNameRedactionHint.NONE, "conversion firsttoken pertoken peroutputtoken");

        endings(FieldNameRedactionHint.TECHNICAL, "version spanid traceid");
        endings(FieldNameRedactionHint.PASSWORD,
                "password passwd pwd passphrase secret apikey accesskey secretkey privatekey accountkey");
        endings(FieldNameRedactionHint.PASSWORD_OR_COUNT, "passwords apikeys");
        endings(FieldNameRedactionHint.TOKEN,
                "token authorization pass passcode secrets signingkey encryptionkey masterkey appkey");
        endings(FieldNameRedactionHint.COOKIE, "cookie cookies cookieheader");
        endings(FieldNameRedactionHint.SIGNATURE, "signature sig hmac tokens credentials");
        suffixes("old new current previous confirm confirmation repeat again primary secondary backup replica");
        suffixes("value base hash hex raw plain plaintext text string");
        suffixes("prod production live staging dev test");
    }

    private SecretNameClassifier() {}

    private static void endings(FieldNameRedactionHint hint, String words) {
        Arrays.stream(words.split(" ")).forEach(word -> add(new Ending(word, hint, false)));
    }

    private static void suffixes(String words) {
        Arrays.stream(words.split(" ")).forEach(word -> add(new Ending(word, FieldNameRedactionHint.NONE, true)));
    }

    private static void add(Ending ending) {
        checkState(!ending.hint.namesSecret() || SecretNameStems.ALL.stream().anyMatch(ending.word::contains),
                "SecretNameStems lacks a stem of %s", ending.word);
        int slot = slot(SearchedText.of(ending.word), ending.word.length());
        ENDINGS[slot] = Arrays.copyOf(ENDINGS[slot], ENDINGS[slot].length + 1);
        ENDINGS[slot][ENDINGS[slot].length - 1] = ending;
    }

    private static int slot(SearchedText text, int end) {
        return (text.at(end - 2) & 31) << 5 | (text.at(end - 1) & 31);
    }

    /// The end of the name before a position.
    ///
    /// @param gap the characters that may stand between them
    static int endOfName(SearchedText text, int position, String gap) {
        int end = position;
        while (!text.isWord(end - 1) && position - end < MAX_GAP && text.isIn(end - 1, gap)) {
            end--;
        }
        return end;
    }

    /// Whether a value follows a name such as `version`.
    static boolean isTechnical(SearchedText text, int value) {
        int end = endOfName(text, value, "\"':= ");
        Ending ending = endingAt(text, text.at(end - 1) == ']' ? end - 1 : end);
        return ending != null && ending.hint == FieldNameRedactionHint.TECHNICAL;
    }

    /// Whether the name that ends at `nameEnd` has a word of the [#MEASUREMENTS].
    static boolean isMeasurement(SearchedText text, int nameEnd) {
        int first = text.startOfWord(nameEnd, "-_.");
        for (int end = nameEnd; end > first; end--) {
            boolean endsWord = !text.isLetter(end) || text.isCapital(end);
            for (int i = 0; endsWord && i < MEASUREMENTS.size(); i++) {
                int start = text.startOf(MEASUREMENTS.get(i), end);
                if (start >= 0 && (!text.isLetter(start - 1) || text.isCapital(start))) {
                    return true;
                }
            }
        }
        return false;
    }

    /// The hint of the name that ends at `end`. A secret's name may have a number and suffixes, as `password2`,
    /// `SECRET_KEY_BASE` and `password[old]` do.
    static FieldNameRedactionHint hint(SearchedText text, int nameEnd) {
        int end = text.at(nameEnd - 1) == ']' ? nameEnd - 1 : nameEnd;
        int wordEnd = withoutNumber(text, end);
        Ending ending = endingAt(text, wordEnd);
        for (int suffixes = 0; ending != null && ending.isSuffix && suffixes < MAX_SUFFIXES; suffixes++) {
            wordEnd = withoutNumber(text, withoutSeparator(text, text.startOf(ending.word, wordEnd)));
            ending = endingAt(text, wordEnd);
        }
        boolean isPlain = wordEnd == end;
        return ending != null && (isPlain || ending.hint.namesSecret()) ? ending.hint : hintOfVariable(text, end);
    }

    private static @Nullable Ending endingAt(SearchedText text, int end) {
        for (Ending ending : ENDINGS[slot(text, end)]) {
            if (text.endsWith(end, ending.word)) {
                return ending;
            }
        }
        return null;
    }

    /// Takes `2`, `_2` or `_v2` from the end of a name.
    private static int withoutNumber(SearchedText text, int end) {
        int start = text.startOfDigits(end);
        if (start == end || end - start > MAX_NUMBER_DIGITS) {
            return end;
        }
        boolean isVersion = text.smallLetter(start - 1) == 'v' && !text.endsWith(start, "dev");
        return withoutSeparator(text, isVersion ? start - 1 : start);
    }

    private static int withoutSeparator(SearchedText text, int end) {
        return text.joinsWords(end - 1) || text.at(end - 1) == '[' ? end - 1 : end;
    }

    /// The hint of a variable with further words after a secret's name, such as `API_KEY_EU` or `dbPasswordReadOnly`.
    /// The letters after the last separator may also count as one word.
    private static FieldNameRedactionHint hintOfVariable(SearchedText text, int end) {
        FieldNameRedactionHint hint = FieldNameRedactionHint.NONE;
        int lastPart = text.startOfWord(end, "");
        int start = lastPart < end ? text.startOfWord(lastPart - 1, "") : end;
        for (int at = end - 1, words = 0; at >= start && (words < MAX_FURTHER_WORDS || at >= lastPart); at--) {
            if (text.joinsWords(at - 1) || (text.isCapital(at) && !text.isCapital(at - 1) && text.isWord(at - 1))) {
                words++;
                Ending name = endingAt(text, withoutNumber(text, withoutSeparator(text, at)));
                if (name != null && name.hint.namesSecret() && (words <= MAX_FURTHER_WORDS || at == lastPart)) {
                    hint = hint.or(hintOfWords(text, name, at, end, at == lastPart && text.at(at - 1) == '_'));
                }
            }
        }
        return hint;
    }

    /// @param isOneWord whether the words are the last part of a name with `_`, as that of an environment variable
    private static FieldNameRedactionHint hintOfWords(
            SearchedText text, Ending name, int from, int end, boolean isOneWord) {
        String further = text.string(from, end);
        List<String> words = isOneWord ? List.of(further) : BETWEEN_WORDS.splitAsStream(further).toList();
        if (words.stream().anyMatch(DESCRIPTION.asMatchPredicate())) {
            return FieldNameRedactionHint.NONE;
        }
        if (name.hint != FieldNameRedactionHint.PASSWORD || words.stream().anyMatch(SETTING.asMatchPredicate())
                || isClassOrFile(text, end)) {
            boolean isPassword = name.hint == FieldNameRedactionHint.PASSWORD && name.word.startsWith("pass");
            return isPassword && isOneWord ? FieldNameRedactionHint.TOKEN : FieldNameRedactionHint.SIGNATURE;
        }
        // A sentence may follow a colon.
        boolean isBeforeColon = text.at(text.after(end, " ")) == ':';
        return isBeforeColon ? FieldNameRedactionHint.TOKEN : FieldNameRedactionHint.PASSWORD_OR_COUNT;
    }

    /// Recognises `PasswordChecker: failed`, `password.js:12:3` and `/app/password.html`.
    private static boolean isClassOrFile(SearchedText text, int end) {
        int word = text.startOfWord(end, "");
        int colon = text.after(end, " ");
        boolean isClass = text.isCapital(word) && !text.isCapital(end - 1) && !text.isIn(word - 1, "_-")
                && text.at(colon) == ':' && (text.at(colon + 1) == ' ' || text.isIn(word - 1, ".:"));
        boolean isFile = text.at(word - 1) == '.' && text.at(end) == ':'
                && (text.isDigit(end + 1) || text.at(text.startOfWord(end, "_-.") - 1) == '/');
        return isClass || isFile;
    }

    /// Whether a key in a secret's object only says which secret is meant, as in `secret: {secretName: tls}`.
    static boolean isReference(SearchedText text, int end) {
        boolean isName = text.endsWith(end, "name") && text.startOfWord(end, "_-") == end - "name".length();
        return isName || text.endsWith(end, "secretname") || text.endsWith(end, "namespace");
    }
}
