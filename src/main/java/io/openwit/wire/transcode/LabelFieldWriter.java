package io.openwit.wire.transcode;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.wire.columnar.bytes.Slice;
import io.openwit.wire.encoding.ByteSink;
import io.openwit.wire.encoding.JsonTokenizer;
import io.openwit.wire.encoding.MalformedRequestException;
import io.openwit.wire.encoding.OtlpTags.KeyValueTag;
import io.openwit.wire.encoding.OtlpTags.ValueTag;

/// Writes the texts of labels as fields of OTLP. Each text is a [Slice] of `from`.
public final class LabelFieldWriter {
    public static final int TRACE_ID_BYTES = 16;
    public static final int SPAN_ID_BYTES = 8;

    /// The tags and lengths in a short KeyValue with a string.
    private static final int FRAME_BYTES = 6;

    private LabelFieldWriter() {}

    /// Writes a KeyValue.
    ///
    /// @param tag has one byte
    public static void attribute(int tag, byte[] from, long key, long value, ByteSink out)
            throws MalformedRequestException {
        attribute(tag, from, key, from, value, out);
    }

    public static void attribute(int tag, String key, byte[] from, long value, ByteSink out)
            throws MalformedRequestException {
        byte[] name = key.getBytes(UTF_8);
        attribute(tag, name, Slice.of(0, name.length), from, value, out);
    }

    private static void attribute(int tag, byte[] keyIn, long key, byte[] from, long value, ByteSink out)
            throws MalformedRequestException {
        int length = Slice.length(value);
        int size = Slice.length(key) + length + FRAME_BYTES;
        if (size < 0x80) {
            out.putWithHead(tag | size << 8 | KeyValueTag.KEY << 16 | Slice.length(key) << 24, keyIn, key);
            out.putWithHead(
                    KeyValueTag.VALUE | (length + 2) << 8 | ValueTag.STRING_VALUE << 16 | length << 24, from, value);
            return;
        }
        int entry = out.openMedium(tag);
        out.putField(KeyValueTag.KEY, keyIn, key);
        value(KeyValueTag.VALUE, from, value, out);
        out.closeMedium(entry);
    }

    /// Writes an AnyValue.
    public static void value(int tag, byte[] from, long text, ByteSink out) throws MalformedRequestException {
        out.putTag(tag);
        out.putVarint(2L + ByteSink.extraLengthBytes(Slice.length(text)) + Slice.length(text));
        out.putField(ValueTag.STRING_VALUE, from, text);
    }

    /// Writes an id that is given in hex.
    ///
    /// @return false if the text is not a valid id of so many bytes; nothing is written then
    public static boolean id(int tag, int bytes, byte[] from, long hex, ByteSink out) throws MalformedRequestException {
        if (Slice.length(hex) != 2 * bytes) {
            return false;
        }
        int before = out.length();
        out.putTag(tag);
        out.put(bytes);
        int all = 0;
        for (int at = Slice.at(hex); at < Slice.end(hex); at += 2) {
            int next = JsonTokenizer.hexDigit(from[at]) << 4 | JsonTokenizer.hexDigit(from[at + 1]);
            all |= next;
            out.put(next);
        }
        // Any other character than a digit has set the sign.
        if (all <= 0) {
            out.truncate(before);
        }
        return all > 0;
    }

    public static boolean is(String ascii, byte[] from, long text) {
        return Slice.length(text) == ascii.length() && begins(ascii, from, text);
    }

    public static boolean begins(String ascii, byte[] from, long text) {
        if (Slice.length(text) < ascii.length()) {
            return false;
        }
        for (int i = 0; i < ascii.length(); i++) {
            if (from[Slice.at(text) + i] != ascii.charAt(i)) {
                return false;
            }
        }
        return true;
    }

    public static String string(byte[] from, long text) {
        return new String(from, Slice.at(text), Slice.length(text), UTF_8);
    }
}
