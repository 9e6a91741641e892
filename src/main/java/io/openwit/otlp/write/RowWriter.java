package io.openwit.otlp.write;

import io.openwit.otlp.wire.MalformedRequestException;

/// Writes rows as the content of a ScopeLogs, ScopeSpans or ScopeMetrics: the reverse of `RowReader`.
sealed interface RowWriter permits LogWriter, SpanWriter, PointWriter {
    /// Writes rows of one scope into the open message, as its repeated field 2.
    ///
    /// @param from the first row
    /// @param end the row after the last one
    /// @throws MalformedRequestException a value does not match its type, or the sink is full
    void write(int from, int end) throws MalformedRequestException;
}
