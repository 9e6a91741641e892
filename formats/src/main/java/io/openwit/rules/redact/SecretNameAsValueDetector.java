package io.openwit.rules.redact;

import static io.openwit.rules.redact.SearchedText.QUOTES;
import static io.openwit.rules.redact.SearchedText.WHITE_SPACE;

import java.util.List;

/// Recognises a secret's name that is itself a value: in a record such as `{"name":"DB_PASSWORD","value":"x"}`, or in a
/// list such as `["x-api-key","x"]`. The public methods serve attributes, maps and arrays, and the others serve texts.
///
/// A command such as `{"cmd":"curl","args":["-u","a:x"]}` is a record too: the program is its name, and the arguments
/// are its value.
public final class SecretNameAsValueDetector {
    /// Endings of the keys that hold the name in a record.
    private static final List<String> NAME_KEYS =
            List.of("name", "key", "header", "field", "param", "parameter", "property", "variable", "path");

    /// Endings of the keys that hold the program in a command. `name` is not among them, because many ordinary rows
    /// have it beside `args`, and would be read more slowly.
    private static final List<String> PROGRAM_KEYS =
            List.of("cmd", "command", "exe", "executable", "program", "binary");

    /// What a name has besides letters and digits.
    static final String IN_NAME = "_-.[]";

    /// The name in a record may be a path, as in AWS's Parameter Store and in JSON Patch.
    private static final String IN_NAME_OF_RECORD = IN_NAME + "/";

    /// Most bytes between the name and the value's key in a text.
    private static final int MAX_DISTANCE = 256;

    private static final String GAP = QUOTES + WHITE_SPACE;

    private SecretNameAsValueDetector() {}

    public static boolean isNameKey(SearchedText key) {
        return isNameKey(key, key.length());
    }

    public static boolean isValueKey(SearchedText key) {
        return isValueKey(key, key.length());
    }

    public static boolean isProgramKey(SearchedText key) {
        return endsWithAny(key, key.length(), PROGRAM_KEYS);
    }

    public static boolean isArgumentsKey(SearchedText key) {
        return key.endsWith(key.length(), "args");
    }

    /// The hint that an entry with a string gives to the value of its record.
    public static FieldNameRedactionHint hintOfEntry(SearchedText key, SearchedText value) {
        return isProgramKey(key) ? CommandSecretFinder.hintOfProgram(value)
                : isNameKey(key) ? hintOfName(value) : FieldNameRedactionHint.NONE;
    }

    /// Whether the [#hintOfEntry] of a neighbour applies to the entry with this key.
    public static boolean appliesTo(SearchedText key, FieldNameRedactionHint ofNeighbour) {
        return ofNeighbour.isArgument() ? isArgumentsKey(key) : ofNeighbour.namesSecret() && isValueKey(key);
    }

    /// The hint that the name in a record gives to the value.
    public static FieldNameRedactionHint hintOfName(SearchedText name) {
        return name.startOfWord(name.length(), IN_NAME_OF_RECORD) == 0 ? hintOfSecret(name, name.length())
                : FieldNameRedactionHint.NONE;
    }

    /// The hint that an element of a list gives to the next one.
    ///
    /// @param isPair whether the list has only these two elements
    public static FieldNameRedactionHint hintOfElement(SearchedText element, boolean isPair) {
        int end = element.length();
        boolean isName = hintOfSecret(element, end).namesSecret() && element.startOfWord(end, IN_NAME) == 0;
        return isName ? hintOfElement(element, 0, end, isPair) : FieldNameRedactionHint.NONE;
    }

    /// A longer list may be one of field names, so only an option or a header counts in it.
    static FieldNameRedactionHint hintOfElement(SearchedText text, int from, int end, boolean isPair) {
        FieldNameRedactionHint hint = hintOfSecret(text, end);
        boolean isOption = text.at(from) == '-';
        if (isPair || isOption) {
            return hint == FieldNameRedactionHint.PASSWORD && !isOption ? FieldNameRedactionHint.PASSWORD_OR_FIELD
                    : hint;
        }
        boolean isHeader = text.string(from, end).contains("-") || text.endsWith(end, "authorization")
                || hint == FieldNameRedactionHint.COOKIE;
        return !isHeader ? FieldNameRedactionHint.NONE : hint.namesPassword() ? FieldNameRedactionHint.TOKEN : hint;
    }

    static boolean isValueKey(SearchedText text, int end) {
        return text.endsWith(end, "value") || text.endsWith(end, "values");
    }

    /// The hint for the value of a record in a text. The name may come before or after the value.
    ///
    /// @param sign the `:` or `=` after the value's key
    static FieldNameRedactionHint hintOfRecord(SearchedText text, int sign) {
        FieldNameRedactionHint hint = hintOfPreviousString(text, sign);
        boolean hasName = false;
        int at = sign - 1;
        for (int depth = 0; at >= 0 && sign - at < MAX_DISTANCE && !isEdgeOfRecord(text, at); at--) {
            depth -= nesting(text, at);
            if (depth < 0) {
                break;
            } else if (text.has(at, "\",")) {
                at = openingQuote(text, at, sign - MAX_DISTANCE);
            } else if (depth == 0 && isSign(text, at)) {
                int keyEnd = SecretNameClassifier.endOfName(text, at, GAP);
                boolean isOfPreviousRecord = hasName && isValueKey(text, keyEnd);
                if (isOfPreviousRecord) {
                    break;
                }
                if (isNameKey(text, keyEnd)) {
                    hasName = true;
                    hint = hint.or(hintOfNameAfter(text, at));
                }
            }
        }
        boolean isInBrackets = text.isIn(at, "{<");
        // An object of JSON is one record, and an earlier key such as `container_name` need not hold its name.
        boolean isJson = (text.at(at) == '{' || sign - at >= MAX_DISTANCE) && text.at(sign - 1) == '"';
        return isJson || (isInBrackets && !hasName) ? hint.or(hintOfLaterName(text, sign)) : hint;
    }

    /// In `"id":"DB_PASSWORD","value":`, the string directly before the key `"value"` is the name under any key.
    private static FieldNameRedactionHint hintOfPreviousString(SearchedText text, int sign) {
        String key = "\"value\"";
        return text.hasBefore(sign, key)
                ? hintOfSecret(text, SecretNameClassifier.endOfName(text, sign - key.length(), GAP + ","))
                : FieldNameRedactionHint.NONE;
    }

    private static FieldNameRedactionHint hintOfLaterName(SearchedText text, int sign) {
        int limit = Math.min(text.length(), sign + MAX_DISTANCE);
        FieldNameRedactionHint hint = FieldNameRedactionHint.NONE;
        for (int at = sign + 1, depth = 0; at < limit && depth >= 0 && !isEdgeOfRecord(text, at); at++) {
            depth += nesting(text, at);
            if (text.isIn(at, QUOTES)) {
                at = SecretValueMarker.closingQuote(text, at, limit);
            } else if (depth == 0 && isSign(text, at)
                    && isNameKey(text, SecretNameClassifier.endOfName(text, at, GAP))) {
                hint = hint.or(hintOfNameAfter(text, at));
            }
        }
        return hint;
    }

    /// The start of the string that ends at `closing`; `closing` itself if it does not begin after `limit`.
    private static int openingQuote(SearchedText text, int closing, int limit) {
        for (int at = closing - 1; at >= Math.max(limit, 0); at--) {
            if (text.at(at) == '"' && text.width(at) <= text.width(closing)) {
                return at;
            }
        }
        return closing;
    }

    private static int nesting(SearchedText text, int i) {
        return text.at(i) == '{' ? 1 : text.at(i) == '}' ? -1 : 0;
    }

    /// Recognises the brackets of a tag, and the dash of an item in YAML.
    private static boolean isEdgeOfRecord(SearchedText text, int i) {
        return switch (text.at(i)) {
            case '<' -> text.isLetter(i + 1);
            case '>' -> text.isIn(i - 1, QUOTES + "/");
            case '-' -> text.isBlankOrControl(i - 1) && text.at(i + 1) == ' ';
            default -> false;
        };
    }

    private static boolean isSign(SearchedText text, int i) {
        return text.at(i) == ':' || text.at(i) == '=';
    }

    private static boolean isNameKey(SearchedText text, int end) {
        return endsWithAny(text, end, NAME_KEYS);
    }

    /// Runs for each key of a map, so it uses no stream.
    private static boolean endsWithAny(SearchedText text, int end, List<String> words) {
        for (String word : words) {
            if (text.endsWith(end, word)) {
                return true;
            }
        }
        return false;
    }

    private static FieldNameRedactionHint hintOfNameAfter(SearchedText text, int sign) {
        int from = text.after(sign + 1, GAP + ">");
        int end = text.afterWord(from, IN_NAME_OF_RECORD);
        boolean isPartOfString = text.isIn(from - 1, QUOTES) && !text.isIn(end, QUOTES);
        return isPartOfString ? FieldNameRedactionHint.NONE : hintOfSecret(text, end);
    }

    /// A pair passes on no other hint than that of a secret.
    private static FieldNameRedactionHint hintOfSecret(SearchedText text, int nameEnd) {
        FieldNameRedactionHint hint = SecretNameClassifier.hint(text, nameEnd);
        return hint.namesSecret() ? hint : FieldNameRedactionHint.NONE;
    }
}
