package io.openwit.wire.condition;

import io.openwit.wire.columnar.bytes.Bytes;
import io.openwit.wire.columnar.bytes.LittleEndian;
import io.openwit.wire.columnar.bytes.Slice;

/// `log_pattern(text)`: the first line of a text, with `*` for each word that probably varies. A word varies if it has
/// a digit, a slash or an `@`, or follows `=`. Blanks, tabs, commas, double quotes and `=` separate the words.
///
/// `macros.sql` has the same function for queries. Configurations contain its results, so it must never change.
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

    static {
        "0123456789/@".chars().forEach(each -> KINDS[each] = VARYING);
        " \t,\"".chars().forEach(each -> KINDS[each] = SEPARATOR);
        KINDS['='] = EQUALS;
        "\r\n".chars().forEach(each -> KINDS[each] = LINE_END);
    }

    private LogPattern() {}

    /// @param text not null
    static void write(OperandValue text, OperandValue into) {
        byte[] in = text.bytes;
        int end = endOfChars(in, text.from, text.end, MAX_READ_CHARS);
        Bytes out = into.emptyScratch();
        int copied = text.from;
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
                out.put(in, copied, word - copied);
                out.put((byte) '*');
                copied = at;
            }
        }
        out.put(in, copied, end - copied);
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
