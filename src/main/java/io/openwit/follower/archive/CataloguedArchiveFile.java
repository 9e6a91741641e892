package io.openwit.follower.archive;

import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.follower.archive.ArchiveCatalogueEntry.Archived;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.List;

/// An Arrow stream of the archive, as described by the catalogue.
///
/// @param ended whether the stream is complete and has its end mark
/// @param schemaBytes length of the schema message at the start of the file
/// @param length length covered by the catalogue; the file can be longer while it is being written
/// @param batches the batches, in file order
public record CataloguedArchiveFile(
        LocalDate day,
        TenantId tenant,
        Signal signal,
        Path path,
        boolean ended,
        long schemaBytes,
        long length,
        List<Archived> batches) {
    public CataloguedArchiveFile {
        batches = List.copyOf(batches);
    }

    public long rows() {
        return batches.stream().mapToLong(Archived::rows).sum();
    }

    /// Time of the earliest row; `Long.MAX_VALUE` if no row has a time.
    public long minTimeNanos() {
        return batches.stream().mapToLong(Archived::minTimeNanos).min().orElse(Long.MAX_VALUE);
    }

    /// Time of the latest row; `Long.MIN_VALUE` if no row has a time.
    public long maxTimeNanos() {
        return batches.stream().mapToLong(Archived::maxTimeNanos).max().orElse(Long.MIN_VALUE);
    }
}
