package io.openwit.wire.redact;

import java.util.Arrays;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Tells from the end of a name what its value is. Letter case does not matter, and neither do `_`, `-` and `.`.
final class SecretNameClassifier {
    /// Most bytes between a name and its sign or value.
    private static final int MAX_GAP = 16;
    private static final int MAX_NUMBER_DIGITS = 4;
    private static final int MAX_SUFFIXES = 2;

    /// Last words of variables that describe a secret, such as `PASSWORD_FILE`.
    private static final Pattern DESCRIPTION = Pattern.compile("(?i)id|name|arn|ref|file|path|dir|ur[il]|type|policy"
            + "|algo.*|enc(?:od|rypt).*|hash.+|method|regex|pattern|status|error|reset|ttl|age|date|time.*|expir.*"
            + "|chang.*|updat.*|creat.*|modif.*|scheme|set|duration|page|link|form|message|msg|strength|rules?"
            + "|service|controller|manager|handler|validator|exception");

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
        return hint(text, endOfName(text, value, "\"':= ")) == FieldNameRedactionHint.TECHNICAL;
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

    /// The hint of a variable with any one word after a secret's name, such as `API_KEY_EU` or `dbPasswordEu`.
    private static FieldNameRedactionHint hintOfVariable(SearchedText text, int end) {
        int word = text.startOfWord(end, "");
        if (word < end && text.joinsWords(word - 1)) {
            FieldNameRedactionHint hint = hintBefore(text, word - 1, word, end);
            if (hint != FieldNameRedactionHint.NONE) {
                return hint;
            }
        }
        for (int capital = end - 1; capital > word; capital--) {
            if (text.isCapital(capital) && !text.isCapital(capital - 1)) {
                return hintBefore(text, capital, capital, end);
            }
        }
        return FieldNameRedactionHint.NONE;
    }

    private static FieldNameRedactionHint hintBefore(SearchedText text, int nameEnd, int lastWord, int end) {
        Ending before = endingAt(text, nameEnd);
        if (before == null || !before.hint.namesSecret() || DESCRIPTION.matcher(text.string(lastWord, end)).matches()) {
            return FieldNameRedactionHint.NONE;
        }
        if (before.hint == FieldNameRedactionHint.PASSWORD) {
            return before.word.startsWith("pass") ? FieldNameRedactionHint.TOKEN : FieldNameRedactionHint.SIGNATURE;
        }
        boolean isInCapitals = text.at(nameEnd) == '_' && text.isCapital(lastWord);
        return isInCapitals ? FieldNameRedactionHint.SIGNATURE : FieldNameRedactionHint.NONE;
    }

    /// Whether a key in a secret's object only says which secret is meant, as in `secret: {secretName: tls}`.
    static boolean isReference(SearchedText text, int end) {
        boolean isName = text.endsWith(end, "name") && text.startOfWord(end, "_-") == end - "name".length();
        return isName || text.endsWith(end, "secretname") || text.endsWith(end, "namespace");
    }
}
