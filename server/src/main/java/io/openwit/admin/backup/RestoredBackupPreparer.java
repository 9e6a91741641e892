package io.openwit.admin.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.admin.backup.BackupManifest.Entry;
import io.openwit.config.check.StoredNodeId;
import io.openwit.disk.Disk;
import io.openwit.model.NodeId;
import io.openwit.process.DataDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.logging.Logger;

/// The node's side of backups.
///
/// A node does not start from a backup that lacks files or has a damaged manifest, unless the operator deletes the
/// manifest. A node can start in the backup's directory, which then stops being a backup. If a restored node's clock is
/// behind and remote storage is down at its start, storage may accept its batches only after a restart.
public final class RestoredBackupPreparer {
    private static final Logger LOG = Logger.getLogger(RestoredBackupPreparer.class.getName());

    /// Has the [BackupManifest#source] of a restored backup, until a start is about to open its sources.
    private static final String RESTORED = "restored";

    /// Has the path of the backup's data directory, until a start without `--isolated` finds no node running there.
    static final String ORIGINAL = "original.path";

    private RestoredBackupPreparer() {}

    /// Keeps a restored backup from taking the place of its original, if that is running on this machine. Call this
    /// after [#prepare], and not for an isolated start.
    ///
    /// @throws BackupRefusedException the original is running
    public static void refuseBesideOriginal(Disk disk, Path data, NodeId node) throws IOException {
        Path file = data.resolve(ORIGINAL);
        if (!disk.exists(file)) {
            return;
        }
        Path original = Path.of(Files.readString(file));
        if (StoredNodeId.read(original).equals(Optional.of(node)) && !Files.isSameFile(original, data)
                && DataDirectory.isHeld(original)) {
            throw new BackupRefusedException(data + " is a backup of node " + node + ", and that node is running on "
                    + original + "; stop it first, or rehearse the restore with --isolated");
        }
        disk.delete(file);
    }

    /// Prepares a data directory for a start. If it is a backup, it becomes an ordinary data directory. Call this with
    /// the directory's lock, before anything else reads the directory.
    ///
    /// @throws BackupRefusedException the directory is an incomplete backup
    public static void prepare(Disk disk, Path data) throws IOException {
        BackupDirectory backup = new BackupDirectory(disk, data);
        if (backup.isComplete()) {
            BackupManifest manifest = backup.settle();
            refuseMissing(disk, data, manifest);
            disk.replace(data.resolve(RESTORED), UTF_8.encode(manifest.source()));
            // Backups into the old directory are refused from here on, and the alert has to notice that.
            LastBackupTime.write(disk, data, manifest.began());
            backup.release();
            LOG.info("node starts from a backup: directory=" + data + " began=" + manifest.began());
        } else if (backup.isUnsettled()) {
            throw new BackupRefusedException(data + " is an incomplete backup: `openwit backup` has not finished"
                    + " there; run it again, or start from another backup");
        }
        DataDirectoryId.assign(disk, data);
    }

    /// Whether the directory is a restored backup that has not accepted any row yet.
    public static boolean isFirstStart(Disk disk, Path data) {
        return disk.exists(data.resolve(RESTORED));
    }

    public static void endFirstStart(Disk disk, Path data) throws IOException {
        if (isFirstStart(disk, data)) {
            disk.delete(data.resolve(RESTORED));
            disk.syncDirectory(data);
        }
    }

    /// The name of the data directory, or at the first start of a backup that of its original.
    public static String origin(Disk disk, Path data) throws IOException {
        return isFirstStart(disk, data) ? Files.readString(data.resolve(RESTORED)) : DataDirectoryId.of(disk, data);
    }

    private static void refuseMissing(Disk disk, Path data, BackupManifest manifest) throws IOException {
        for (Map.Entry<String, Entry> file : manifest.files().entrySet()) {
            Path path = data.resolve(file.getKey());
            if (!disk.exists(path) || disk.size(path) < file.getValue().length()) {
                throw new BackupRefusedException(data + " is an incomplete backup: " + file.getKey() + " is missing or"
                        + " too short; copy the backup again, or delete " + BackupDirectory.MANIFEST
                        + " to start with what is there");
            }
        }
        // Some ways to copy a backup drop the empty directories, without which Postgres does not start.
        for (String directory : manifest.directories().keySet()) {
            disk.createDirectories(data.resolve(directory));
        }
    }
}
