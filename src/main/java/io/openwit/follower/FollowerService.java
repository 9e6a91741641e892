package io.openwit.follower;

import io.openwit.base.erase.Eraser;
import io.openwit.wal.FollowerCursor;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// One kind of work behind the WAL, with its cursors and threads. A node holds one list of them, and takes all through
/// the same phases:
///
/// ```
/// constructor ─► start ─► takeOver ─► beginStop ─► stop ─► close ─► finish
///             │        │                        │                │
///   writer runs   sources are open      cursors catch up    WAL is sealed
/// ```
///
/// A start that fails skips [#takeOver]. One thread at a time calls the phases; the other methods are thread-safe.
public interface FollowerService {
    /// The WAL keeps each batch until these have passed it. Empty for work that only looks after other followers.
    default List<FollowerCursor> cursors() {
        return List.of();
    }

    /// Describes the cursors for the console.
    default List<FollowerDescription> parts() {
        return List.of();
    }

    /// The positions that Postgres is told.
    default List<ReportedPosition> positions() {
        return List.of();
    }

    /// Empty if no data of tenants is kept.
    default Optional<Eraser> eraser() {
        return Optional.empty();
    }

    /// Whether a drain need not wait for anything but the cursors. If it must, that work is hurried.
    default boolean flush() {
        return true;
    }

    /// What a drain waits for, in words.
    default List<String> laggards() {
        return List.of();
    }

    /// Starts the threads that do no harm to an earlier start of this node, which may still run.
    default void start() {}

    /// Starts the threads that tell others the epoch of this start, or that delete what earlier starts have left.
    default void takeOver() throws InterruptedException {}

    /// Gives up work that the next start repeats. Does not wait.
    default void beginStop() {}

    /// Whether a stop waits for a cursor that is behind.
    ///
    /// @param isSilent the cursor has not moved for `shutdown.stall_ms` while it [#needsPeer]
    default boolean isWorthWaitingFor(FollowerCursor cursor, boolean isSilent) {
        return !isSilent;
    }

    /// Whether the cursors depend on another process, which may be away.
    default boolean needsPeer() {
        return true;
    }

    /// Ends the threads that use the WAL.
    ///
    /// @return whether they have ended. If any has not, the last two phases are skipped
    default boolean stop() {
        return true;
    }

    /// Stores the positions, and closes the files.
    default void close() throws IOException {}

    /// Ends the threads that do not use the WAL, and so need not delay its end.
    default void finish() {}
}
