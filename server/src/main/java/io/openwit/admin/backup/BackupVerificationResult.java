package io.openwit.admin.backup;

import io.openwit.admin.backup.BackupManifest.Entry;
import io.openwit.disk.Crc32cCombiner;
import io.openwit.disk.Disk;
import io.openwit.disk.DiskFile;
import io.openwit.model.FailureText;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;

/// The result of comparing every byte of a backup with the checksums in its [BackupManifest].
///
/// @param damages a line for each file that is missing or has changed
public record BackupVerificationResult(Instant began, int files, long bytes, List<String> damages) {
    /// Writes to the directory only if a backup was interrupted there.
    ///
    /// @param progress receives the bytes read so far
    /// @throws BackupRefusedException the directory has no complete backup, or is in use
    public static BackupVerificationResult of(Disk disk, Path directory, LongConsumer progress) throws IOException {
        BackupDirectory backup = new BackupDirectory(disk, directory);
        if (!backup.isComplete()) {
            throw new BackupRefusedException(directory + " has no complete backup");
        }
        if (!backup.isUnsettled()) {
            return compare(disk, directory, backup.read(), progress);
        }
        try (Closeable _ = backup.claim()) {
            return compare(disk, directory, backup.settle(), progress);
        }
    }

    private static BackupVerificationResult compare(Disk disk, Path directory, BackupManifest manifest,
            LongConsumer progress) {
        ByteBuffer buffer = ByteBuffer.allocateDirect(BackupFileCopier.CHUNK_BYTES);
        List<String> damages = new ArrayList<>();
        long bytes = 0;
        for (Map.Entry<String, Entry> file : manifest.files().entrySet()) {
            Path path = directory.resolve(file.getKey());
            Entry entry = file.getValue();
            try (DiskFile in = disk.openForReading(path)) {
                if (in.size() != entry.length()) {
                    damages.add(path + " has " + in.size() + " bytes instead of " + entry.length());
                } else if (Crc32cCombiner.of(in, entry.length(), buffer) != entry.crc()) {
                    damages.add(path + " has changed since it was copied");
                }
            } catch (IOException e) {
                damages.add(path + (disk.exists(path) ? " cannot be read: " + FailureText.of(e) : " is missing"));
            }
            bytes += entry.length();
            progress.accept(bytes);
        }
        return new BackupVerificationResult(manifest.began(), manifest.files().size(), bytes, damages);
    }
}
