package io.openwit.admin.backup;

import io.openwit.disk.Disk;
import io.openwit.disk.OtherUsers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/// When the last complete backup of a data directory began: an empty file `last-backup.SECONDS` in that directory.
///
/// Design note: the time is in the name, so the node never opens the file, and a backup by root cannot lock it out.
///
/// A backup that cannot write the file warns, and still succeeds. A restored node reports the time of the backup that
/// it came from.
public final class LastBackupTime {
    private static final String PREFIX = "last-backup.";
    private static final Pattern NAME = Pattern.compile(Pattern.quote(PREFIX) + "\\d{1,18}");

    private LastBackupTime() {}

    /// Replaces the earlier time. After a crash both files may exist, and the later time counts.
    public static void write(Disk disk, Path data, Instant began) throws IOException {
        String name = PREFIX + began.getEpochSecond();
        List<String> earlier = namesIn(disk, data);
        if (!earlier.contains(name)) {
            // Unlike Disk#create, this follows no link, which matters if root writes to the node's directory.
            Files.createFile(data.resolve(name), OtherUsers.CLOSED_FILE);
        }
        for (String other : earlier) {
            if (!other.equals(name)) {
                disk.delete(data.resolve(other));
            }
        }
        disk.syncDirectory(data);
    }

    /// Seconds since 1970; empty if the directory has had no backup.
    public static OptionalLong readSeconds(Disk disk, Path data) throws IOException {
        return namesIn(disk, data).stream().mapToLong(name -> Long.parseLong(name.substring(PREFIX.length()))).max();
    }

    static boolean isFile(String name) {
        return NAME.matcher(name).matches();
    }

    private static List<String> namesIn(Disk disk, Path data) throws IOException {
        return disk.list(data).stream().filter(LastBackupTime::isFile).toList();
    }
}
