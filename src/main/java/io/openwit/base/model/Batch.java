package io.openwit.base.model;

import java.nio.ByteBuffer;

/// Rows of one tenant, signal and route, sealed once by the gateway.
///
/// @param header what every component may read: tenant, counts, times, fingerprints, parts, sources
/// @param rows the sealed rows from position to limit: Arrow IPC messages (dictionaries, then one record batch). The
///     schema message is left out; `header.signal()` and `header.schemaVersion()` identify it. Between the gateway and
///     storage, the rows are opened only to drop duplicates. Read the buffer through [ByteBuffer#duplicate], because
///     other threads and the header may share it
/// @param storedElsewhere the rows that another ingest node has recognised ([DuplicateLookup]). The node that takes the
///     batch counts them as duplicates
public record Batch(BatchHeader header, ByteBuffer rows, RowMask storedElsewhere) {
    /// A batch of which no other ingest node is known to have a row.
    public Batch(BatchHeader header, ByteBuffer rows) {
        this(header, rows, RowMask.NONE);
    }

    /// Size of the header and the rows together.
    public int bytes() {
        return header.encodedBytes() + rows.remaining();
    }
}
