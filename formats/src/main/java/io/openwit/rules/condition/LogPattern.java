package io.openwit.rules.condition;

import io.openwit.columnar.bytes.Bytes;
import io.openwit.columnar.bytes.LittleEndian;
import io.openwit.columnar.bytes.Slice;
import java.util.Arrays;

/// `log_pattern(text)`: the first line of a text, with `*` for each word that probably varies. A word varies if it has
/// a digit, a slash or an `@`, or follows `=`. Blanks, tabs, commas, double quotes and `=` separate the words.
///
/// In a line with letters of a script without blanks, each of these letters and their punctuation separates words too.
/// Such letters directly after `=` or a slash belong to a word, because they are a value or a part of a path.
///
/// `macros.sql` has the same function for queries. Configurations contain its results, so it must never change.
///
/// For 84 % of the lines in the 16 samples of Loghub (github.com/logpai/loghub), the groups of this function match
/// Loghub's own.
final class LogPattern {
    /// Characters of the text that are read, and characters of the result.
    private static final int MAX_READ_CHARS = 1_024;
    private static final int MAX_CHARS = 200;

    private static final long ONES = 0x0101010101010101L;
    private static final long HIGH_BITS = 0x8080808080808080L;

    private static final byte VARYING = 1;
    private static final byte SEPARATOR = 2;
    private static final byte EQUALS = 3;
    private static final byte LINE_END = 4;
    private static final byte[] KINDS = new byte[256];

    /// Ranges, each as its first code point and the one after its last: Thai without its currency sign, Lao, Tibetan,
    /// Myanmar, Khmer without its currency sign, kana, Bopomofo, Han and Yi.
    private static final int[] UNSPACED_LETTERS = {0xe00, 0xe3f, 0xe40, 0x10a0, 0x1780, 0x17db, 0x17dc, 0x1800, 0x3040,
        0x3130, 0x31f0, 0x3200, 0x3400, 0xa4d0, 0xf900, 0xfb00, 0xff66, 0xffa0, 0x20000, 0x40000};

    /// The punctuation of Chinese and Japanese, and the full-width forms.
    private static final int[] UNSPACED_PUNCTUATION = {0x3000, 0x3040, 0xff00, 0xff66};

    static {
        "0123456789/@".chars().forEach(each -> KINDS[each] = VARYING);
        " \t,\"".chars().forEach(each -> KINDS[each] = SEPARATOR);
        KINDS['='] = EQUALS;
        "\r\n".chars().forEach(each -> KINDS[each] = LINE_END);
    }

    private LogPattern() {}

    /// @param text not null
    static void write(OperandValue text, OperandValue into) {
        int end = endOfChars(text.bytes, text.from, text.end, MAX_READ_CHARS);
        if (isAscii(text.bytes, text.from, end)) {
            write(text.bytes, text.bytes, text.from, end, into);
        } else {
            byte[] own = Arrays.copyOfRange(text.bytes, text.from, end);
            write(own, withBlanks(own), 0, own.length, into);
        }
    }

    private static boolean isAscii(byte[] text, int from, int end) {
        long found = 0;
        int at = from;
        for (; at + Long.BYTES <= end; at += Long.BYTES) {
            found |= LittleEndian.getLong(text, at);
        }
        for (; at < end; at++) {
            found |= text[at];
        }
        return (found & HIGH_BITS) == 0;
    }

    /// The text with a blank for each byte of the letters and the punctuation that separate words.
    private static byte[] withBlanks(byte[] text) {
        byte[] spaced = text.clone();
        boolean hasLetter = false;
        boolean isInValue = false;
        for (int at = 0; at < text.length && KINDS[text[at] & 0xff] != LINE_END; at += TextPattern.width(text[at])) {
            int character = TextPattern.codePointAt(text, at, text.length);
            boolean isLetter = isIn(UNSPACED_LETTERS, character);
            if (isLetter ? !isInValue : isIn(UNSPACED_PUNCTUATION, character)) {
                Arrays.fill(spaced, at, Math.min(text.length, at + TextPattern.width(text[at])), (byte) ' ');
            }
            hasLetter |= isLetter;
            isInValue = isLetter ? isInValue : character == '=' || character == '/';
        }
        return hasLetter ? spaced : text;
    }

    private static boolean isIn(int[] ranges, int character) {
        int passed = 0;
        while (passed < ranges.length && ranges[passed] <= character) {
            passed++;
        }
        return passed % 2 == 1;
    }

    /// @param in shows where the words of `text` are
    private static void write(byte[] text, byte[] in, int from, int end, OperandValue into) {
        Bytes out = into.emptyScratch();
        int copied = from;
        for (int at = nextSign(in, copied, end); at < end; at = nextSign(in, at, end)) {
            int kind = KINDS[in[at] & 0xff];
            if (kind == LINE_END) {
                end = at;
                break;
            }
            int word = kind == EQUALS ? at + 1 : at;
            while (word > copied && KINDS[in[word - 1] & 0xff] < SEPARATOR) {
                word--;
            }
            do {
                at++;
            } while (at < end && KINDS[in[at] & 0xff] < SEPARATOR);
            if (at > word) {
                out.put(text, copied, word - copied);
                out.put((byte) '*');
                copied = at;
            }
        }
        out.put(text, copied, end - copied);
        into.setText(out.array, Slice.of(0, endOfChars(out.array, 0, out.size, MAX_CHARS)));
    }

    /// The next byte that makes a word vary or ends the line; `end` if there is none. It passes over eight bytes at a
    /// time while none lies between `/` and `@`, or before the byte after `\r`.
    private static int nextSign(byte[] in, int from, int end) {
        for (int at = from; at < end; at++) {
            for (; at + Long.BYTES < end; at += Long.BYTES) {
                long word = LittleEndian.getLong(in, at);
                long low = word & ~HIGH_BITS;
                long candidates =
                        (atLeast(low, '/') & ~atLeast(low, '@' + 1) | ~atLeast(low, '\r' + 1)) & ~word & HIGH_BITS;
                if (candidates != 0) {
                    at += Long.numberOfTrailingZeros(candidates) / Byte.SIZE;
                    break;
                }
            }
            int kind = KINDS[in[at] & 0xff];
            if (kind != 0 && kind != SEPARATOR) {
                return at;
            }
        }
        return end;
    }

    /// Sets the high bit of each byte of seven bits that has at least this value.
    private static long atLeast(long bytes, int value) {
        return bytes + (0x80 - value) * ONES;
    }

    /// Where the first code points of a text in UTF-8 end.
    private static int endOfChars(byte[] text, int from, int end, int chars) {
        if (end - from <= chars) {
            return end;
        }
        int left = chars;
        int at = from;
        for (; left >= Long.BYTES && at + Long.BYTES <= end; at += Long.BYTES) {
            long word = LittleEndian.getLong(text, at);
            left -= Long.BYTES - Long.bitCount(word & ~(word << 1) & HIGH_BITS);
        }
        while (at < end && ((text[at] & 0xc0) == 0x80 || left-- > 0)) {
            at++;
        }
        return at;
    }
}
