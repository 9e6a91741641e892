package io.openwit.wire.otlp;

import io.openwit.wire.columnar.Columns;
import io.openwit.wire.otlp.wire.MalformedRequestException;

/// Reads the content of a ScopeLogs, ScopeSpans or ScopeMetrics: log records, spans, or metrics with their points.
sealed interface RowReader permits LogReader, SpanReader, PointReader {
    /// Reads one message into zero or more rows of the open block, and passes each row to [OpenRows].
    void read(int from, int end) throws MalformedRequestException;

    /// Reads what is read only once for the whole block, and notes with [OpenRows#mend] what was mended.
    ///
    /// @param rows number of rows in the block, 1 or more
    void finish(int rows) throws MalformedRequestException;

    /// The attributes of the block's rows.
    AttributeLists attributes();

    /// Reads a row of the block again, without judging it, because rows before it have been removed.
    ///
    /// @param i its position when it was read first; other rows may have taken the positions before it
    /// @param to its new position, at most `i`
    void readAgain(int i, int to, int from, int end) throws MalformedRequestException;

    /// Number of entries of the longest attribute list in the block.
    int longestList();

    /// Bytes that the block's rows take in columns in addition to their bytes on the wire: events, links, exemplars and
    /// lists of numbers, which can be as small as two bytes on the wire, and the JSON of nested values.
    long innerBytes();

    /// Checks that the message of a rejected row is well formed. [#finish] does not read such a row.
    ///
    /// @param i its position in the block
    void check(int i, long message) throws MalformedRequestException;

    /// Removes the rows from `rows` on.
    void truncate(int rows);

    /// Stores the rows of the block and adds each to its fingerprint. The fields are added in a fixed order, whatever
    /// their order on the wire.
    ///
    /// @param rows number of rows in the block, 1 or more
    void store(Columns to, int rows);

    /// Clears the block.
    ///
    /// @param rows number of rows that have been begun in it
    void clear(int rows);
}
