package io.openwit.storage.sql;

import io.openwit.base.model.Signal;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/// The landed rows of the other storage nodes of a lake. Thread-safe.
public interface OtherLandings {
    /// What the other nodes send. Closing it ends the calls and deletes the files.
    interface Asked extends AutoCloseable {
        /// Waits until each node has answered or is silent.
        ///
        /// @throws QueryFailedException a node has needed rows and cannot read them, or the time is up
        List<LandedPart> await() throws QueryFailedException;

        /// Why the answer may lack rows, after [#await].
        List<String> warnings();

        @Override
        void close();
    }

    /// Begins to ask all nodes.
    ///
    /// @param deadlineNanos monotonic time at which the query has taken too long
    /// @throws IOException Postgres does not tell the nodes
    Asked ask(Map<Signal, NeededTimes> needed, Visible visible, long deadlineNanos) throws IOException;
}
