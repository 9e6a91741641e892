package io.openwit.wire.otlp.write;

import io.openwit.wire.columnar.bytes.Slice;
import io.openwit.wire.columnar.read.DecodedColumn;
import io.openwit.wire.encoding.ByteSink;
import io.openwit.wire.encoding.MalformedRequestException;

/// Writes values of columns as protobuf fields. Nulls and proto3 defaults are left out.
///
/// Lengths have their shortest encoding. A message whose fields are written in the order of their numbers has the same
/// bytes as from protobuf's own writers. Not thread-safe.
///
/// Source: protobuf encoding, "Wire Types".
final class ColumnToProtobufWriter {
    private static final int VARINT = 0;
    private static final int FIXED64 = 1;
    private static final int BYTES = 2;
    private static final int FIXED32 = 5;

    /// The largest length that takes one byte.
    private static final int MAX_SHORT_BYTES = 127;

    private static final int SHORT_HEAD_BYTES = 2;

    private ByteSink out = new ByteSink(1);

    /// Appends all following fields to `out`.
    void open(ByteSink out) {
        this.out = out;
    }

    ByteSink out() {
        return out;
    }

    /// Begins a submessage or a bytes field. [#closeMessage] ends it.
    ///
    /// @return the argument for [#closeMessage]
    int openMessage(int number) throws MalformedRequestException {
        return out.openShort(number << 3 | BYTES);
    }

    void closeMessage(int start) throws MalformedRequestException {
        out.closeShort(start);
    }

    /// Like [#openMessage], and faster for a message of the size of a log record or a span. [#closeRow] ends it.
    int openRow(int number) throws MalformedRequestException {
        return out.openMedium(number << 3 | BYTES);
    }

    void closeRow(int start) throws MalformedRequestException {
        out.closeMedium(start);
    }

    void bytes(int number, byte[] from, int offset, int length) throws MalformedRequestException {
        out.putField(number << 3 | BYTES, from, Slice.of(offset, length));
    }

    void varint(int number, long value) throws MalformedRequestException {
        out.putTag(number << 3 | VARINT);
        out.putVarint(value);
    }

    void fixed64(int number, long value) throws MalformedRequestException {
        out.putTag(number << 3 | FIXED64);
        out.putFixed64(value);
    }

    /// Writes a KeyValue with a string, if all its lengths take one byte each. Most attributes are like this.
    ///
    /// @param number below 16
    /// @param key a [Slice] of `keys`
    /// @param text a [Slice] of `texts`
    /// @return whether it was written
    boolean shortText(int number, byte[] keys, long key, byte[] texts, long text) throws MalformedRequestException {
        int keyBytes = Slice.length(key);
        int textBytes = Slice.length(text);
        long entryBytes = 3L * SHORT_HEAD_BYTES + keyBytes + textBytes;
        if (entryBytes > MAX_SHORT_BYTES) {
            return false;
        }
        out.putWithHead(shortHead(number, (int) entryBytes) | shortHead(1, keyBytes) << Short.SIZE, keys, key);
        int valueBytes = SHORT_HEAD_BYTES + textBytes;
        out.putWithHead(shortHead(2, valueBytes) | shortHead(1, textBytes) << Short.SIZE, texts, text);
        return true;
    }

    /// Like [#shortText], for an integer or the bits of a double.
    ///
    /// @param member the number of the field in the AnyValue
    boolean shortNumber(int number, byte[] keys, long key, int member, long value) throws MalformedRequestException {
        boolean isFixed = member == AnyValueWriter.DOUBLE;
        int valueBytes = 1 + (isFixed ? Long.BYTES : varintBytes(value));
        int entryBytes = 2 * SHORT_HEAD_BYTES + Slice.length(key) + valueBytes;
        if (entryBytes > MAX_SHORT_BYTES) {
            return false;
        }
        out.putWithHead(shortHead(number, entryBytes) | shortHead(1, Slice.length(key)) << Short.SIZE, keys, key);
        out.put(2 << 3 | BYTES);
        out.put(valueBytes);
        if (isFixed) {
            fixed64(member, value);
        } else {
            varint(member, value);
        }
        return true;
    }

    private static int varintBytes(long value) {
        return 1 + (Long.SIZE - 1 - Long.numberOfLeadingZeros(value | 1)) / 7;
    }

    /// The tag and the length of a field, a byte each, in little-endian order.
    private static int shortHead(int number, int length) {
        return number << 3 | BYTES | length << Byte.SIZE;
    }

    /// Writes a string or an id.
    void text(int number, DecodedColumn column, int at) throws MalformedRequestException {
        long text = column.isNull(at) ? 0 : column.slice(at);
        if (Slice.length(text) > 0) {
            bytes(number, column.bytes(), Slice.at(text), Slice.length(text));
        }
    }

    /// Writes an enum, a bool or an integer as a varint.
    void varint(int number, DecodedColumn column, int at) throws MalformedRequestException {
        if (!column.isNull(at) && column.number(at) != 0) {
            varint(number, column.number(at));
        }
    }

    void zigZag(int number, DecodedColumn column, int at) throws MalformedRequestException {
        if (!column.isNull(at) && column.number(at) != 0) {
            int value = (int) column.number(at);
            varint(number, Integer.toUnsignedLong(value << 1 ^ value >> 31));
        }
    }

    void fixed32(int number, DecodedColumn column, int at) throws MalformedRequestException {
        if (!column.isNull(at) && column.number(at) != 0) {
            out.putTag(number << 3 | FIXED32);
            out.putFixed32((int) column.number(at));
        }
    }

    /// Writes a 64-bit number, a time or a double. −0.0 is not a default, so it is written.
    void fixed64(int number, DecodedColumn column, int at) throws MalformedRequestException {
        if (!column.isNull(at) && column.number(at) != 0) {
            fixed64(number, column.number(at));
        }
    }

    /// Writes an optional field, even if its value is 0.
    void present64(int number, DecodedColumn column, int at) throws MalformedRequestException {
        if (!column.isNull(at)) {
            fixed64(number, column.number(at));
        }
    }

    /// Writes a list of 64-bit numbers as a packed field.
    void packed64(int number, DecodedColumn list, int at) throws MalformedRequestException {
        if (list.end(at) > list.first(at)) {
            int start = openMessage(number);
            for (int i = list.first(at); i < list.end(at); i++) {
                out.putFixed64(list.elements().number(i));
            }
            closeMessage(start);
        }
    }

    /// Writes a list of integers as a packed field of varints.
    void packedVarints(int number, DecodedColumn list, int at) throws MalformedRequestException {
        if (list.end(at) > list.first(at)) {
            int start = openMessage(number);
            for (int i = list.first(at); i < list.end(at); i++) {
                out.putVarint(list.elements().number(i));
            }
            closeMessage(start);
        }
    }
}
