package io.openwit.follower.handoff;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

import io.openwit.base.model.MalformedBatchException;
import io.openwit.wire.columnar.Schemas;
import java.nio.ByteBuffer;

/// Opens the rows of a dead letter.
public final class Redrive {
    private Redrive() {}

    /// Finds the dictionaries and the record batch in a letter's Arrow stream: they stand between the schema and the
    /// end mark.
    ///
    /// @throws MalformedBatchException this is no such stream
    public static ByteBuffer messages(ByteBuffer stream) throws MalformedBatchException {
        int end = Schemas.endMark().length;
        long schema =
                stream.remaining() < 2 * end ? -1 : end + (long) stream.duplicate().order(LITTLE_ENDIAN).getInt(4);
        if (schema < end || schema > stream.remaining() - end) {
            throw new MalformedBatchException("this is no Arrow stream");
        }
        return stream.slice((int) schema, stream.remaining() - (int) schema - end);
    }
}
