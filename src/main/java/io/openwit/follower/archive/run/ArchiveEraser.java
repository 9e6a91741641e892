package io.openwit.follower.archive.run;

import io.openwit.base.disk.Disk;
import io.openwit.base.erase.Eraser;
import io.openwit.base.erase.Erasure;
import io.openwit.base.erase.Place;
import io.openwit.base.model.Errands;
import io.openwit.base.model.TenantId;
import io.openwit.base.telemetry.Alarm;
import io.openwit.base.telemetry.Alarms;
import io.openwit.follower.archive.Archive;
import io.openwit.follower.archive.ArchivedTenant;
import io.openwit.follower.archive.bucket.BucketErasure;
import io.openwit.follower.archive.bucket.Shipper;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Erases the files of a tenant in the archive, also if the node has stopped archiving.
///
/// @param directory the directory `archive`
/// @param writer changes the files of one day, on the thread that owns them
/// @param bucket empty without `archive.url`
public record ArchiveEraser(Disk disk, Path directory, Writer writer, Optional<Shipper> bucket) implements Eraser {
    /// Calls the methods of [ArchivedTenant].
    public interface Writer {
        List<String> days(ArchivedTenant files) throws IOException;

        void erase(ArchivedTenant files, String day) throws IOException;
    }

    /// @param thread runs tasks between the steps of the archive
    public static ArchiveEraser of(Disk disk, Path directory, Archive archive, Errands thread) {
        return new ArchiveEraser(disk, directory, new Writer() {
            @Override
            public List<String> days(ArchivedTenant files) throws IOException {
                // The step in progress may begin a day with a batch that it has read before the order.
                return thread.call(files::days);
            }

            @Override
            public void erase(ArchivedTenant files, String day) throws IOException {
                thread.call(() -> {
                    archive.erase(files, day);
                    return true;
                });
            }
        }, Optional.empty());
    }

    /// For a node with `archive.enabled: false`.
    public static ArchiveEraser ofUnused(Disk disk, Path directory, Alarms alarms) {
        return new ArchiveEraser(disk, directory, new Writer() {
            @Override
            public List<String> days(ArchivedTenant files) throws IOException {
                return files.days();
            }

            @Override
            public void erase(ArchivedTenant files, String day) throws IOException {
                files.erase(day, what -> alarms.raise(Alarm.ARCHIVE_DAMAGED, what));
            }
        }, Optional.empty());
    }

    /// Returns an eraser that also erases what the shipper has put into the bucket.
    public ArchiveEraser with(Shipper shipper) {
        return new ArchiveEraser(disk, directory, writer, Optional.of(shipper));
    }

    @Override
    public Place place() {
        return Place.ARCHIVE;
    }

    @Override
    public Optional<String> describe(TenantId tenant) throws IOException {
        Map<String, Long> days = new ArchivedTenant(disk, directory, tenant).bytesByDay();
        long bytes = days.values().stream().mapToLong(Long::longValue).sum();
        return days.isEmpty() ? Optional.empty() : Optional.of("days: " + days.size() + ", bytes: " + bytes);
    }

    @Override
    public Work beginInBucket(Erasure erasure) {
        return eraseIn(bucket.orElseThrow(), erasure)::waitsFor;
    }

    private static BucketErasure eraseIn(Shipper shipper, Erasure erasure) {
        return shipper.erase(
                new BucketErasure.Order(erasure.tenant(), erasure.ordered(), erasure.takingPart(), erasure.cuts()));
    }

    @Override
    public Work begin(Erasure erasure) {
        ArchivedTenant files = new ArchivedTenant(disk, directory, erasure.tenant());
        Set<String> erased = new HashSet<>();
        return new Work() {
            private Optional<BucketErasure> shipped = Optional.empty();

            @Override
            public Optional<String> advance() throws IOException {
                if (shipped.isEmpty()) {
                    for (String day : writer.days(files)) {
                        if (!erased.contains(day)) {
                            writer.erase(files, day);
                            erased.add(day);
                        }
                    }
                    // The bucket comes second, so that no later pack has batches of the tenant.
                    shipped = bucket.map(shipper -> eraseIn(shipper, erasure));
                }
                return shipped.flatMap(BucketErasure::waitsFor);
            }
        };
    }
}
