package io.openwit.rules.redact;

/// Reads the escapes that rsyslog writes for a tab, a line feed, a carriage return and the start of a colour code: `#`
/// and three octal digits. Those of other control characters are rare in logs, and `#000` often begins a number.
///
/// rsyslog does not escape `#` itself, so `#012` may as well be a part of a password.
///
/// Source: rsyslog's manual, `$EscapeControlCharactersOnReceive`.
///
/// The replacement of a password therefore ends only at a blank: `password=x#011user=ann` loses the user too. A value
/// directly after any other escape of rsyslog is missed.
public final class RsyslogEscapes {
    public static final int BYTES = 4;

    /// The result of [#characterAt] where no escape begins.
    public static final int NONE = -1;

    private RsyslogEscapes() {}

    /// The character whose escape begins at a position, or [#NONE].
    public static int characterAt(byte[] text, int at, int end) {
        if (end - at < BYTES || text[at] != '#' || text[at + 1] != '0') {
            return NONE;
        }
        int character = Character.digit(text[at + 2], 8) << 3 | Character.digit(text[at + 3], 8);
        return switch (character) {
            case '\t', '\n', '\r', SearchedText.COLOUR -> character;
            default -> NONE;
        };
    }

    static int characterAt(SearchedText text, int at) {
        return characterAt(text.bytes, text.offset + at, text.offset + text.length());
    }

    static boolean areIn(SearchedText text, int from, int to) {
        for (int at = from; at < to; at++) {
            if (characterAt(text, at) != NONE) {
                return true;
            }
        }
        return false;
    }
}
