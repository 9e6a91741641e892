package io.openwit.wire.otlp.find;

import static java.nio.charset.StandardCharsets.UTF_8;

/// What the key of a value says about the search in it.
public enum KeyHint {
    /// The ending keeps its keys from counting as versions.
    NONE("conversion"),

    /// The operator has excepted the key.
    EXCEPTED,

    /// The value may look like an address or a card, and is neither.
    TECHNICAL("version", "spanid", "traceid"),

    PASSWORD("password", "passwd", "pwd", "passphrase", "secret", "apikey", "accesskey", "secretkey", "privatekey",
            "accountkey", "passwordconfirmation"),

    /// These words have other meanings too, so the value must look like a secret.
    TOKEN("token", "authorization", "pass");

    private static final KeyHint[] ALL = values();
    private static final int MAX_GAP = 16;

    @SuppressWarnings("ImmutableEnumChecker") // never changed
    private final String[] endings;

    KeyHint(String... endings) {
        this.endings = endings;
    }

    public static KeyHint of(String key) {
        byte[] bytes = key.getBytes(UTF_8);
        return before(new Text(bytes, 0, bytes.length), bytes.length, "");
    }

    /// The hint of the key before a position.
    ///
    /// @param gap the characters that may stand between them
    static KeyHint before(Text text, int position, String gap) {
        int end = position;
        while (!text.isLetter(end - 1)) {
            if (position - end == MAX_GAP || !text.isIn(--end, gap)) {
                return NONE;
            }
        }
        int last = text.at(end - 1) | 0x20;
        for (KeyHint hint : ALL) {
            for (String ending : hint.endings) {
                if (ending.charAt(ending.length() - 1) == last && text.endsWith(end, ending)) {
                    return hint;
                }
            }
        }
        return NONE;
    }

    static boolean isTechnical(Text text, int value) {
        return before(text, value, "\"':= ") == TECHNICAL;
    }
}
