package io.openwit.wire.otlp.write;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.wire.columnar.bytes.Slice;
import io.openwit.wire.columnar.read.DecodedColumn;
import io.openwit.wire.columnar.read.DecodedColumn.Kind;
import io.openwit.wire.encoding.MalformedRequestException;

/// Writes maps with their types as lists of KeyValues: the reverse of `AttributeColumnWriter`.
///
/// An upper-case type letter marks a repeated key: `k#2` is written as `k` again.
///
/// Rows of other writers have no types. Their values are written as what they are, and a struct like a map with the
/// names of its members as keys.
final class AttributesWriter {
    final ColumnToProtobufWriter out;
    final AnyValueWriter values;
    final ColumnAnyValueWriter plain;

    AttributesWriter(ColumnToProtobufWriter out) {
        this.out = out;
        values = new AnyValueWriter(out);
        plain = new ColumnAnyValueWriter(out);
    }

    /// @param number number of the repeated field
    void write(int number, DecodedColumn map, DecodedColumn types, int at) throws MalformedRequestException {
        if (map.kind() == Kind.STRUCT) {
            plain.members(number, map, at);
            return;
        }
        int first = map.first(at);
        int entries = map.end(at) - first;
        boolean typed = !types.isNull(at);
        if (typed && types.length(at) != entries) {
            throw new MalformedRequestException(
                    map.name() + " has " + entries + " entries but " + types.length(at) + " types");
        }
        if (!typed) {
            plain.entries(number, map, at);
            return;
        }
        if (entries > 0 && map.mapValues().kind() != Kind.TEXT) {
            throw new MalformedRequestException(
                    types.name() + " is set, but " + map.name() + " has values other than text");
        }
        if (entries > 0) {
            typedEntries(number, map, first, types.bytes(), types.slice(at));
        }
    }

    /// @param letters a [Slice] of `types`, with a letter for each entry from `first` on
    private void typedEntries(int number, DecodedColumn map, int first, byte[] types, long letters)
            throws MalformedRequestException {
        DecodedColumn keys = map.keys();
        DecodedColumn texts = map.mapValues();
        byte[] keyBytes = keys.bytes();
        byte[] textBytes = texts.bytes();
        for (int i = 0; i < Slice.length(letters); i++) {
            int at = first + i;
            byte type = types[Slice.at(letters) + i];
            if (texts.isNull(at) || !shortEntry(number, type, keyBytes, keys.slice(at), textBytes, texts.slice(at))) {
                boolean repeated = type >= 'A' && type <= 'Z';
                entry(number, map, at, repeated ? (byte) (type - 'A' + 'a') : type, repeated);
            }
        }
    }

    /// @return whether the entry was written, as in [ColumnToProtobufWriter#shortText]
    private boolean shortEntry(int number, byte type, byte[] keys, long key, byte[] texts, long text)
            throws MalformedRequestException {
        if (type == 's') {
            return out.shortText(number, keys, key, texts, text);
        }
        int from = Slice.at(text);
        int length = Slice.length(text);
        if (type == 'i') {
            return out.shortNumber(number, keys, key, AnyValueWriter.INT, AnyValueWriter.whole(texts, from, length));
        }
        return type == 'd'
                && out.shortNumber(number, keys, key, AnyValueWriter.DOUBLE,
                        AnyValueWriter.doubleBits(texts, from, length));
    }

    /// Whether a row has an attribute with this key.
    static boolean has(DecodedColumn map, int at, byte[] key) {
        if (map.kind() == Kind.STRUCT) {
            String name = new String(key, UTF_8);
            return map.members().stream().anyMatch(member -> member.name().equals(name) && !member.isNull(at));
        }
        for (int i = map.first(at); i < map.end(at); i++) {
            if (map.keys().isText(i, key)) {
                return true;
            }
        }
        return false;
    }

    /// Whether a row has no attributes.
    static boolean isEmpty(DecodedColumn map, int at) {
        return map.isNull(at) || map.kind() != Kind.STRUCT && map.first(at) == map.end(at);
    }

    private void entry(int number, DecodedColumn map, int at, byte letter, boolean repeated)
            throws MalformedRequestException {
        DecodedColumn keys = map.keys();
        DecodedColumn texts = map.mapValues();
        int entry = out.openMessage(number);
        int keyLength = repeated ? repeatedKeyLength(keys, at) : keys.length(at);
        out.bytes(1, keys.bytes(), keys.from(at), keyLength);
        int value = out.openMessage(2);
        if (!texts.isNull(at)) {
            values.write(letter, texts.bytes(), texts.from(at), texts.length(at));
        } else if (letter != 'n') {
            throw new MalformedRequestException(map.name() + " has a null value of type " + (char) letter);
        }
        out.closeMessage(value);
        out.closeMessage(entry);
    }

    /// Length of the key without its last `#` and the number after it.
    private static int repeatedKeyLength(DecodedColumn keys, int at) throws MalformedRequestException {
        byte[] bytes = keys.bytes();
        for (int length = keys.length(at) - 1; length > 0; length--) {
            if (bytes[keys.from(at) + length] == '#') {
                return length;
            }
        }
        throw new MalformedRequestException("a repeated key does not end with # and a number");
    }
}
