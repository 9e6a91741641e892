package io.openwit.wire.otlp.find;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/// A text that is being searched, and the marks on the values found in it. Positions count from 0. Not thread-safe.
///
/// After [#unescaped], each escape of JSON or of a URL and each colour code is one character. So the finders see
/// `ann%40example.com` as an address, and no mark covers half of an escape.
public final class Text {
    /// Stands for a colour code.
    static final char COLOUR = '\033';

    /// Set in the mark of a value's first character, so that neighbours of one kind stay apart.
    private static final int FIRST = 0x80;
    private static final byte[] NO_MARKS = {};

    final byte[] bytes;
    final int offset;
    private int length;

    /// For each position, and for the end: the position in the original. Null if they are the same.
    private final int @Nullable [] origins;

    /// For each position: 0, or 1 more than the kind of its value.
    private byte[] marks = NO_MARKS;

    public Text(byte[] bytes, int offset, int length) {
        this(bytes, offset, length, null);
    }

    private Text(byte[] bytes, int offset, int length, int @Nullable [] origins) {
        this.bytes = bytes;
        this.offset = offset;
        this.length = length;
        this.origins = origins;
    }

    public int length() {
        return length;
    }

    /// The byte at a position; 0 outside the text.
    int at(int i) {
        return i < 0 || i >= length ? 0 : bytes[offset + i] & 0xFF;
    }

    /// Has a character for each byte.
    String string(int from, int to) {
        return new String(bytes, offset + from, to - from, ISO_8859_1);
    }

    public byte[] copy(int from, int to) {
        return Arrays.copyOfRange(bytes, offset + from, offset + to);
    }

    boolean has(int from, String ascii) {
        for (int i = 0; i < ascii.length(); i++) {
            if (at(from + i) != ascii.charAt(i)) {
                return false;
            }
        }
        return true;
    }

    /// Whether a word in small letters ends at `end`, in any case and with `_`, `-` or `.` between its letters.
    boolean endsWith(int end, String word) {
        int i = end - 1;
        for (int letter = word.length() - 1; letter >= 0; letter--, i--) {
            i -= i < end - 1 && (at(i) == '_' || at(i) == '-' || at(i) == '.') ? 1 : 0;
            if ((at(i) | 0x20) != word.charAt(letter)) {
                return false;
            }
        }
        return true;
    }

    boolean isIn(int i, String set) {
        return set.indexOf(at(i)) >= 0;
    }

    boolean isDigit(int i) {
        return (char) (at(i) - '0') < 10;
    }

    boolean isLetter(int i) {
        return (char) ((at(i) | 0x20) - 'a') < 26;
    }

    boolean isWord(int i) {
        return isLetter(i) || isDigit(i);
    }

    boolean isHex(int i) {
        return HexFormat.isHexDigit(at(i));
    }

    /// The end of the letters, digits and `others` from `from` on.
    int behindWord(int from, String others) {
        int i = from;
        while (isWord(i) || isIn(i, others)) {
            i++;
        }
        return i;
    }

    int behind(int from, String set) {
        int i = from;
        while (isIn(i, set)) {
            i++;
        }
        return i;
    }

    public int origin(int i) {
        return origins == null ? i : origins[i];
    }

    /// The position of the character to which a byte of the original belongs.
    int position(int origin) {
        int found = origins == null ? origin : Arrays.binarySearch(origins, 0, length + 1, origin);
        return found < 0 ? -found - 2 : found;
    }

    /// The bytes that a character has in the original. A quote has 1, 2, 4 and so on as JSON is nested in strings.
    int width(int i) {
        return i >= length ? 1 : origin(i + 1) - origin(i);
    }

    /// Whether the original has the character as `%XX`.
    boolean isOfUrl(int i) {
        return width(i) == 3 && at(i) >= ' ';
    }

    /// Marks a value; a later mark wins.
    ///
    /// @param kind 0 to 126; -1 removes the marks
    /// @return `to`
    int mark(int from, int to, int kind) {
        if (from < to) {
            marks = hasMarks() ? marks : new byte[length];
            Arrays.fill(marks, from, to, (byte) (kind + 1));
            marks[from] |= (byte) FIRST;
        }
        return to;
    }

    boolean hasMarks() {
        return marks.length > 0;
    }

    /// The kind of the value at a position of a text with marks; -1 if there is none.
    public int kind(int i) {
        return (marks[i] & (FIRST - 1)) - 1;
    }

    /// Whether a position has the same value as the one before it.
    public boolean continues(int i) {
        return i < length && marks[i] == kind(i - 1) + 1;
    }

    /// A copy without escapes and marks.
    Text unescaped() {
        int[] places = new int[length + 1];
        Text plain = new Text(new byte[length], 0, 0, places);
        for (int i = 0; i < length;) {
            int first = plain.length;
            places[first] = i;
            int behind = at(i) == '\\' || at(i) == '%' ? unescape(i, plain) : plain.put(at(i), i + 1);
            for (int more = first + 1; more < plain.length; more++) {
                places[more] = i;
            }
            i = plain.bytes[first] == COLOUR ? behindColour(behind) : behind;
        }
        places[plain.length] = length;
        return plain;
    }

    /// Appends the character that begins at `from` to `plain`, and returns its end.
    private int unescape(int from, Text plain) {
        if (at(from) == '%') {
            int escaped = hex(from + 1, 2);
            // URLs do not escape letters and digits, so `LIKE '%4111…'` has no escape.
            boolean isEscape = escaped >= 0x80 || (escaped > 0 && !Character.isLetterOrDigit(escaped));
            return isEscape ? plain.put(escaped, from + 3) : plain.put('%', from + 1);
        }
        int letter = behind(from, "\\");
        int count = letter - from;
        // Each level of nesting doubles the backslashes. Those that the escape does not need stand for themselves.
        int own = isIn(letter, "\"/'") ? Integer.lowestOneBit(~count) - 1 : Integer.lowestOneBit(count);
        int point = at(letter) == 'u' ? hex(letter + 1, 4) : at(letter) == 'x' ? hex(letter + 1, 2) : -1;
        int known = "\"/'nrtbf".indexOf(at(letter));
        if (known < 0 && point < 0) {
            return plain.put('\\', letter);
        } else if (own < count) {
            return plain.put('\\', letter - own);
        } else if (known >= 0) {
            return plain.put("\"/'\n\r\t\b\f".charAt(known), letter + 1);
        } else if (at(letter) == 'x') {
            return plain.put(point, letter + 3);
        }
        for (byte each : Character.toString(point).getBytes(StandardCharsets.UTF_8)) {
            plain.put(each, 0);
        }
        return letter + 5;
    }

    private int put(int character, int result) {
        bytes[length++] = (byte) character;
        return result;
    }

    private int behindColour(int from) {
        int end = at(from) == '[' ? behind(from + 1, "0123456789;") : from;
        return end > from && at(end) == 'm' ? end + 1 : from;
    }

    /// Negative if the text has no such digits.
    private int hex(int from, int digits) {
        int value = 0;
        for (int i = from; i < from + digits; i++) {
            value = value << 4 | Character.digit(at(i), 16);
        }
        return value;
    }
}
