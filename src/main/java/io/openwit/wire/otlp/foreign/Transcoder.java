package io.openwit.wire.otlp.foreign;

import io.openwit.wire.otlp.answer.ReadResult;
import io.openwit.wire.otlp.rules.RowRules;
import io.openwit.wire.otlp.wire.ByteSink;
import io.openwit.wire.otlp.wire.MalformedRequestException;

/// Converts one request of another protocol to OTLP. A door creates it, a worker of the gateway calls it, and the door
/// may read its counts when the request has an outcome.
///
/// The result depends on the request alone, so that a retry has the same fingerprints at every gateway.
public interface Transcoder {
    /// Writes the request to the empty sink `out`.
    ///
    /// @param body from 0 to `length`, followed by the slack of the wire reader; borrowed until this returns
    /// @param rules a value that they drop or hash must keep its key
    /// @param result receives the lines of a text that cannot be converted
    void toProtobuf(byte[] body, int length, RowRules rules, ByteSink out, ReadResult result)
            throws MalformedRequestException;

    /// Tells which rows of `out` the decoder has rejected.
    ///
    /// @throws MalformedRequestException the protocol cannot report the result; no row is stored then
    default void decoded(ReadResult result) throws MalformedRequestException {}

    /// Whether the client has given each row an id, so that an equal request is a retry whatever its times are.
    default boolean hasIds() {
        return false;
    }
}
