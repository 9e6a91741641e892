package io.openwit.admin.api;

import io.openwit.admin.AdminCaller;
import io.openwit.base.deadletter.RedriveResult;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.Optional;

/// The dead letters of one kind. Thread-safe.
public interface DeadLetterCollection {
    /// The output that these letters belong to; empty for all other kinds.
    default Optional<String> output() {
        return Optional.empty();
    }

    /// The newest letters that a viewer may see. Each has the `id` that the other methods take.
    List<Record> newest(AdminCaller viewer, int limit) throws IOException;

    /// Whether a letter with this id exists that the viewer may see. The id of a batch names its letters of all
    /// kinds.
    boolean has(String id, AdminCaller viewer) throws IOException;

    /// Writes one letter as lines of JSON.
    ///
    /// @throws IOException the letter cannot be read, or `out` failed
    void show(String id, OutputStream out) throws IOException;

    /// Sends letters again, and waits for the answers. Accepted letters are removed.
    ///
    /// @param ids that the viewer may see; empty for all of them
    /// @throws IOException the receiver cannot be reached; letters without an answer stay
    RedriveResult redrive(List<String> ids, AdminCaller viewer) throws IOException, InterruptedException;

    /// Moves a batch that waits to be delivered to the dead letters.
    ///
    /// @return whether it was moved; false if no batch with this id waits that the viewer may see
    /// @throws IOException the batch cannot be moved; the message says why
    default boolean setAside(String id, AdminCaller viewer) throws IOException, InterruptedException {
        return false;
    }

    /// Adds the newest letters that a viewer may see to their groups.
    void count(AdminCaller viewer, DeadLetterGroups groups) throws IOException;

    /// Reads one letter; empty if there is no such letter, or the viewer may not see it.
    Optional<DeadLetterContent> content(String id, AdminCaller viewer) throws IOException;
}
