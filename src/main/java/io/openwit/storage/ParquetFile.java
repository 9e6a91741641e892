package io.openwit.storage;

import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.parquet.FileTimes;
import io.openwit.parquet.ParquetFooter;
import java.io.IOException;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.LocalDate;
import java.util.Map;

/// A finished Parquet file, `parquet/tenant=T/signal=S/day=YYYY-MM-DD/NNNN.parquet`.
///
/// @param ranges number of ranges of batch ids in the file's metadata
/// @param mergeable whether [Compaction] can merge the file; those of earlier releases stay as they are
/// @param sinceNanos monotonic time at which the file was made, or found at a start
record ParquetFile(
        Path path,
        TenantId tenant,
        Signal signal,
        LocalDate day,
        long bytes,
        int ranges,
        FileTimes times,
        boolean mergeable,
        long sinceNanos) {
    static final String SUFFIX = ".parquet";

    /// Key in the file's metadata. Its value lists the file's batches, in the format of [BatchRanges#encoded].
    static final String BATCHES_KEY = "openwit.batches";

    /// Key in the file's metadata for the signal and the version of its columns.
    static final String SCHEMA_KEY = "openwit.schema";

    /// The key-value metadata of a file with these batches.
    static Map<String, String> metadata(Signal signal, BatchRanges batches) {
        return Map.of(BATCHES_KEY, batches.encoded(), SCHEMA_KEY, signal.schema());
    }

    /// Reads tenant, signal and day from the names of the file's directories, and the rest from its metadata.
    ///
    /// @throws IOException the directories do not have such names, or the metadata is incomplete
    static ParquetFile of(Path path, ParquetFooter footer, BatchRanges batches, long nowNanos) throws IOException {
        int names = path.getNameCount();
        try {
            Signal signal = Signal.ofLabel(valueOf(path.getName(names - 3), "signal="));
            return new ParquetFile(
                    path,
                    new TenantId(valueOf(path.getName(names - 4), "tenant=")),
                    signal,
                    LocalDate.parse(valueOf(path.getName(names - 2), "day=")),
                    footer.fileBytes(),
                    batches.ranges().size(),
                    FileTimes.of(path, footer),
                    footer.isMergeable(signal),
                    nowNanos);
        } catch (IllegalArgumentException | DateTimeException e) {
            throw new IOException(path + " is not in a directory tenant=T/signal=S/day=D: " + e.getMessage(), e);
        }
    }

    /// Reads the list of batches from a file's metadata.
    ///
    /// @throws IOException the file has no valid list
    static BatchRanges batches(Path path, ParquetFooter footer) throws IOException {
        String encoded = footer.metadata().get(BATCHES_KEY);
        if (encoded == null) {
            throw new IOException(path + " has no list of its batches");
        }
        try {
            return BatchRanges.decode(encoded);
        } catch (IllegalArgumentException e) {
            throw new IOException(path + ": " + e.getMessage(), e);
        }
    }

    private static String valueOf(Path directory, String prefix) {
        String name = directory.toString();
        if (!name.startsWith(prefix)) {
            throw new IllegalArgumentException(name + " does not begin with " + prefix);
        }
        return name.substring(prefix.length());
    }
}
