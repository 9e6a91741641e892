package io.openwit.wire.otlp.write;

import io.openwit.wire.otlp.wire.MalformedRequestException;

/// A message of a request that encloses rows, such as ResourceLogs. Adjacent rows share it while they have the same
/// values for its fields.
interface SharedMessage {
    /// Whether a row needs another message than the row before it. Called for each written row, in ascending order.
    ///
    /// @param before the row of the last call; negative in the first call
    boolean changes(int before, int row);

    /// Opens the message, and writes the fields that precede the enclosed messages.
    ///
    /// @return the argument for [FieldWriter#closeMessage]
    int open(int row) throws MalformedRequestException;

    /// Writes the fields that follow the enclosed messages.
    void writeTail(int row) throws MalformedRequestException;
}
