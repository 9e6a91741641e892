package io.openwit.wire.condition;

import io.openwit.wire.columnar.bytes.Bytes;
import io.openwit.wire.columnar.bytes.Slice;

/// `log_pattern(text)`: the first line of a text, with `*` for each word that probably varies. A word varies if it has
/// a digit, a slash or an `@`, or follows `=`. Blanks, tabs, commas, double quotes and `=` separate the words.
///
/// `macros.sql` has the same function for queries. Configurations contain its results, so it must never change.
final class LogPattern {
    /// Characters of the text that are read, and characters of the result.
    private static final int MAX_READ_CHARS = 1_024;
    private static final int MAX_CHARS = 200;

    private static final byte PLAIN = 0;
    private static final byte VARYING = 1;
    private static final byte SEPARATOR = 2;
    private static final byte LINE_END = 3;
    private static final byte[] KINDS = new byte[256];

    static {
        "0123456789/@".chars().forEach(each -> KINDS[each] = VARYING);
        " \t,\"=".chars().forEach(each -> KINDS[each] = SEPARATOR);
        "\r\n".chars().forEach(each -> KINDS[each] = LINE_END);
    }

    private LogPattern() {}

    /// @param text not null
    static void write(OperandValue text, OperandValue into) {
        byte[] in = text.bytes;
        int end = endOfChars(in, text.from, text.end, MAX_READ_CHARS);
        Bytes scratch = into.emptyScratch();
        scratch.room(end - text.from);
        byte[] out = scratch.array;
        int at = 0;
        int word = 0;
        int varies = PLAIN;
        for (int i = text.from; i <= end; i++) {
            int kind = i == end ? LINE_END : KINDS[in[i] & 0xff];
            if (kind <= VARYING) {
                out[at++] = in[i];
                varies |= kind;
                continue;
            }
            if (varies == VARYING && at > word) {
                out[word] = '*';
                at = word + 1;
            }
            if (kind == LINE_END) {
                break;
            }
            out[at++] = in[i];
            word = at;
            varies = in[i] == '=' ? VARYING : PLAIN;
        }
        into.setText(out, Slice.of(0, endOfChars(out, 0, at, MAX_CHARS)));
    }

    /// Where the first code points of a text in UTF-8 end.
    private static int endOfChars(byte[] text, int from, int end, int chars) {
        int left = chars;
        for (int at = from; at < end && end - from > chars; at++) {
            if ((text[at] & 0xc0) != 0x80 && left-- == 0) {
                return at;
            }
        }
        return end;
    }
}
