package io.openwit.follower.archive;

import io.openwit.base.model.MalformedBatchException;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.follower.archive.ArchiveCatalogueEntry.Archived;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// One Arrow batch of the archive, which has the rows of one batch or of several joined ones. It is read on demand.
///
/// @param batches in the order of their rows
/// @param place names its file or object for an operator
public record ArchivedRows(TenantId tenant, Signal signal, List<Archived> batches, String place, Reader reader) {
    public interface Reader {
        /// The notes and messages, unchecked.
        ByteBuffer read() throws IOException, MalformedBatchException;
    }

    /// Gives the rows of an archive, about in the order of their arrival. Owned by one thread.
    public interface Source extends Closeable {
        /// @return null at the end; it can be read until the next call
        @Nullable
        ArchivedRows next() throws IOException;
    }

    /// The entries from one that has bytes to the last one that is joined to it.
    public static <E> List<E> joinedFrom(List<E> entries, int first, Function<E, Archived> batchOf) {
        int end = first + 1;
        while (end < entries.size() && batchOf.apply(entries.get(end)).isJoined()) {
            end++;
        }
        return entries.subList(first, end);
    }

    /// Reads and checks the dictionaries and the record batch.
    ///
    /// @throws MalformedBatchException the data differs from what was written
    public ByteBuffer sealed() throws IOException, MalformedBatchException {
        ByteBuffer noted = reader.read();
        ArchivedBatchHeader.Found found = ArchivedBatchHeader.at(noted);
        if (!found.note().id().equals(batches.getFirst().id())
                || found.note().rows() != batches.stream().mapToInt(Archived::rows).sum()) {
            throw new MalformedBatchException("the file has another batch here: " + found.note());
        }
        ByteBuffer messages = found.messages(noted);
        return batches.size() > 1 && JoinedBatchHeader.read(messages).isPresent()
                ? messages
                : ArchivedBatchOrigin.split(messages).sealed();
    }
}
