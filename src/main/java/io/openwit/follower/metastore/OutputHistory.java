package io.openwit.follower.metastore;

import io.openwit.follower.metastore.BatchHistory.Cursor;
import io.openwit.follower.metastore.BatchHistory.Logs;
import io.openwit.follower.metastore.BatchHistory.Page;
import java.io.IOException;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;

/// What Postgres knows of the outputs of one node, in all the WALs that the node has had. Implemented by [NodeBatches].
///
/// Each method throws an [IOException] if Postgres cannot be reached, or failed.
public interface OutputHistory {
    /// As [BatchHistory#logs].
    Optional<Logs> logs() throws IOException;

    /// The outputs that each WAL had last, by log epoch. Each has the position that it was known to have reached.
    NavigableMap<Long, List<StartedOutput>> lastOutputs() throws IOException;

    /// The next batches before the cursor, whether or not they go to storage.
    Page allBefore(Cursor cursor) throws IOException;
}
