package io.openwit.otlp.write;

import io.openwit.columnar.read.OpenedColumn;
import io.openwit.otlp.wire.ByteSink;
import io.openwit.otlp.wire.MalformedRequestException;

/// Writes values of columns as protobuf fields. Nulls and proto3 defaults are left out.
///
/// Lengths have their shortest encoding. A message whose fields are written in the order of their numbers has the same
/// bytes as from protobuf's own writers. Not thread-safe.
///
/// Source: protobuf encoding, "Wire Types".
final class FieldWriter {
    private static final int VARINT = 0;
    private static final int FIXED64 = 1;
    private static final int BYTES = 2;
    private static final int FIXED32 = 5;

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
        out.putVarint(number << 3 | BYTES);
        return out.openShort();
    }

    void closeMessage(int start) throws MalformedRequestException {
        out.closeShort(start);
    }

    void bytes(int number, byte[] from, int offset, int length) throws MalformedRequestException {
        out.putVarint(number << 3 | BYTES);
        out.putVarint(length);
        out.put(from, offset, length);
    }

    void varint(int number, long value) throws MalformedRequestException {
        out.putVarint(number << 3 | VARINT);
        out.putVarint(value);
    }

    void fixed64(int number, long value) throws MalformedRequestException {
        out.putVarint(number << 3 | FIXED64);
        out.putFixed64(value);
    }

    /// Writes a string or an id.
    void text(int number, OpenedColumn column, int at) throws MalformedRequestException {
        if (!column.isNull(at) && column.length(at) > 0) {
            bytes(number, column.bytes(), column.from(at), column.length(at));
        }
    }

    /// Writes an enum, a bool or an integer as a varint.
    void varint(int number, OpenedColumn column, int at) throws MalformedRequestException {
        if (!column.isNull(at) && column.number(at) != 0) {
            varint(number, column.number(at));
        }
    }

    void zigZag(int number, OpenedColumn column, int at) throws MalformedRequestException {
        if (!column.isNull(at) && column.number(at) != 0) {
            int value = (int) column.number(at);
            varint(number, Integer.toUnsignedLong(value << 1 ^ value >> 31));
        }
    }

    void fixed32(int number, OpenedColumn column, int at) throws MalformedRequestException {
        if (!column.isNull(at) && column.number(at) != 0) {
            out.putVarint(number << 3 | FIXED32);
            out.putFixed32((int) column.number(at));
        }
    }

    /// Writes a 64-bit number, a time or a double. −0.0 is not a default, so it is written.
    void fixed64(int number, OpenedColumn column, int at) throws MalformedRequestException {
        if (!column.isNull(at) && column.number(at) != 0) {
            fixed64(number, column.number(at));
        }
    }

    /// Writes an optional field, even if its value is 0.
    void present64(int number, OpenedColumn column, int at) throws MalformedRequestException {
        if (!column.isNull(at)) {
            fixed64(number, column.number(at));
        }
    }

    /// Writes a list of 64-bit numbers as a packed field.
    void packed64(int number, OpenedColumn list, int at) throws MalformedRequestException {
        if (list.end(at) > list.first(at)) {
            int start = openMessage(number);
            for (int i = list.first(at); i < list.end(at); i++) {
                out.putFixed64(list.elements().number(i));
            }
            closeMessage(start);
        }
    }

    /// Writes a list of integers as a packed field of varints.
    void packedVarints(int number, OpenedColumn list, int at) throws MalformedRequestException {
        if (list.end(at) > list.first(at)) {
            int start = openMessage(number);
            for (int i = list.first(at); i < list.end(at); i++) {
                out.putVarint(list.elements().number(i));
            }
            closeMessage(start);
        }
    }
}
