package io.openwit.otlp.generate;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;

/// Attributes on the wire: `KeyValue { key = 1, value = 2 AnyValue { string = 1, int = 3, double = 4 } }`.
///
/// Attributes with few values are encoded once and copied. The others are written value by value.
final class GeneratedAttributeWriter {
    private GeneratedAttributeWriter() {}

    /// The content of a KeyValue that never changes.
    static byte[] prepared(String key, String value) {
        ReverseProtobufWriter out = new ReverseProtobufWriter(16 + 3 * (key.length() + value.length()));
        out.string(1, value.getBytes(UTF_8));
        out.nested(2, 0);
        out.string(1, key.getBytes(UTF_8));
        return out.copy();
    }

    /// The contents of KeyValues with the same key, one for each value.
    static byte[][] prepared(String key, String... values) {
        return Arrays.stream(values).map(value -> prepared(key, value)).toArray(byte[][]::new);
    }

    /// The content of a KeyValue with an integer that never changes.
    static byte[] prepared(String key, long value) {
        ReverseProtobufWriter out = new ReverseProtobufWriter(32 + 3 * key.length());
        out.number(3, value);
        out.nested(2, 0);
        out.string(1, key.getBytes(UTF_8));
        return out.copy();
    }

    static void integer(ReverseProtobufWriter out, int field, byte[] key, long value) {
        int mark = out.mark();
        out.number(3, value);
        out.nested(2, mark);
        out.string(1, key);
        out.nested(field, mark);
    }

    static void real(ReverseProtobufWriter out, int field, byte[] key, double value) {
        int mark = out.mark();
        out.real(4, value);
        out.nested(2, mark);
        out.string(1, key);
        out.nested(field, mark);
    }

    /// Writes a label of Prometheus or Loki: `{ name = 1, value = 2 }`.
    static void label(ReverseProtobufWriter out, int field, String name, String value) {
        int mark = out.mark();
        out.string(2, value.getBytes(UTF_8));
        out.string(1, name.getBytes(UTF_8));
        out.nested(field, mark);
    }

    /// Closes an attribute whose text has already been written since `mark`.
    static void text(ReverseProtobufWriter out, int field, byte[] key, int mark) {
        out.nested(1, mark);
        out.nested(2, mark);
        out.string(1, key);
        out.nested(field, mark);
    }
}
