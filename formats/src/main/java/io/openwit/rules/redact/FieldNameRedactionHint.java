package io.openwit.rules.redact;

import java.util.regex.Pattern;

/// What the key of a value says about the search in it. Of two hints for one value, the later constant counts.
public enum FieldNameRedactionHint {
    NONE,

    /// The name is that of a size or a duration, so a number of 13 or 14 digits is no card.
    MEASUREMENT,

    /// The value may look like an address or a card, and is neither.
    TECHNICAL,

    /// The value follows the name of a client of MySQL, in an array or under a key such as `args`.
    MYSQL_ARGUMENT,

    /// The value follows the name of curl, in an array or under a key such as `args`.
    CURL_ARGUMENT,

    /// As [#CURL_ARGUMENT], and the value follows an option such as `-u`.
    PAIR_ARGUMENT,

    /// The name often has a harmless value, as `signature` does. Only a long generated value is a secret.
    SIGNATURE,

    /// The name has other meanings too, as `token` does. A value that is not a short word is a secret.
    TOKEN,

    /// The value is a secret if it has `name=value`, or is one word that looks like a token and is no number.
    COOKIE,

    /// The value is in an object of passwords or cookies, or its name is a plural. A count is no secret.
    PASSWORD_OR_COUNT,

    /// The value follows a password's name in a list of two strings. The name of another field is no secret.
    PASSWORD_OR_FIELD,

    /// Any value but a placeholder is a secret.
    PASSWORD,

    /// The operator has excepted the key.
    EXCEPTED;

    private static final Pattern PLACEHOLDER = Pattern.compile(
            "(?i)|null|nil|none|undefined|true|false|yes|no|\\*+|\\?|\\$\\d|\\[(?:redacted|filtered)]?");
    private static final Pattern COUNT = Pattern.compile("\\d{1,3}");
    private static final Pattern WORD_WITH_LETTER = Pattern.compile("[^\\sa-zA-Z]*+[a-zA-Z]\\S*+");
    private static final Pattern FIELD = Pattern.compile(
            "(?i)e?mail|user|login|phone|(?:user|first|last|full)?[-_]?(?:name|id)|(?:password_?)?confirm(?:ation)?");

    public static FieldNameRedactionHint of(String key) {
        return of(SearchedText.of(key));
    }

    private static FieldNameRedactionHint of(SearchedText name) {
        FieldNameRedactionHint hint = SecretNameClassifier.hint(name, name.length());
        return hint == NONE && SecretNameClassifier.isMeasurement(name, name.length()) ? MEASUREMENT : hint;
    }

    /// The stronger of two hints.
    public FieldNameRedactionHint or(FieldNameRedactionHint other) {
        return compareTo(other) >= 0 ? this : other;
    }

    /// The hint for a member of an object that has this hint.
    public FieldNameRedactionHint ofMember(String key) {
        SearchedText name = SearchedText.of(key);
        FieldNameRedactionHint inherited = SecretNameClassifier.isReference(name, name.length()) ? NONE : ofAnyMember();
        return this == EXCEPTED || key.equals("value") ? or(inherited) : inherited.or(of(name));
    }

    /// What all members of an object inherit from its hint.
    FieldNameRedactionHint ofAnyMember() {
        return namesPassword() || this == COOKIE ? PASSWORD_OR_COUNT : namesSecret() ? this : NONE;
    }

    boolean isArgument() {
        return this == MYSQL_ARGUMENT || this == CURL_ARGUMENT || this == PAIR_ARGUMENT;
    }

    public boolean namesSecret() {
        return this == SIGNATURE || this == TOKEN || this == COOKIE || namesPassword();
    }

    public boolean namesPassword() {
        return this == PASSWORD || this == PASSWORD_OR_COUNT || this == PASSWORD_OR_FIELD;
    }

    /// Whether a value with this hint is a secret. Only the value's head decides.
    boolean fits(SearchedText text, int from, int to) {
        int end = endOfHead(text, from, to);
        return switch (this) {
            case NONE, MEASUREMENT, TECHNICAL, MYSQL_ARGUMENT, CURL_ARGUMENT, PAIR_ARGUMENT, EXCEPTED -> false;
            case SIGNATURE -> SecretFormatFinder.looksGenerated(text, from, end);
            case TOKEN -> SecretFormatFinder.looksLikeToken(text, from, end);
            case COOKIE -> text.string(from, end).contains("=")
                    || (WORD_WITH_LETTER.matcher(text.string(from, end)).matches() && TOKEN.fits(text, from, to));
            case PASSWORD_OR_COUNT -> !COUNT.matcher(text.string(from, end)).matches() && PASSWORD.fits(text, from, to);
            case PASSWORD_OR_FIELD -> !FIELD.matcher(text.string(from, end)).matches() && PASSWORD.fits(text, from, to);
            case PASSWORD -> !PLACEHOLDER.matcher(text.string(from, end)).matches();
        };
    }

    /// Line breaks after a value do not change what it looks like. Docker adds one to a value that is cut off.
    private int endOfHead(SearchedText text, int from, int to) {
        int end = Math.min(to, from + SearchedText.HEAD_BYTES);
        while (!namesPassword() && end > from && text.isIn(end - 1, "\r\n")) {
            end--;
        }
        return end;
    }
}
