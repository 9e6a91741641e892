package io.openwit.storage.files;

import java.nio.file.Path;
import java.util.List;

/// A snapshot of a staging file and its batches that are on disk. Immutable.
///
/// @param number the number in the name of the file
/// @param openedNanos monotonic time at which the file was created, or found at a start
/// @param closed whether the file accepts no more batches
/// @param damaged whether the file has damaged bytes, so that it is kept after its conversion
public record StagingFileSnapshot(
        long number, Path file, List<StagedBatchLocation> batches, long openedNanos, boolean closed, boolean damaged) {
    private static final String SUFFIX = ".land";

    public static String fileName(long number) {
        return stem(number) + SUFFIX;
    }

    public static String stem(long number) {
        return String.format("%010d", number);
    }

    static boolean isFileName(String name) {
        return name.matches("[0-9]{10}\\" + SUFFIX);
    }

    /// The number in a file's name, up to its first dot.
    static long numberOf(String fileName) {
        return Long.parseLong(fileName.substring(0, fileName.indexOf('.')));
    }

    public long rows() {
        return batches.stream().mapToLong(StagedBatchLocation::rows).sum();
    }
}
