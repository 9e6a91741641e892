package io.openwit.storage;

import io.openwit.disk.Disk;
import io.openwit.stepper.TaskMailbox;
import io.openwit.storage.files.TenantStorageFiles;
import io.openwit.storage.lake.scan.LakeCache;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// One erasure of a tenant in storage. The staging writer must reject the tenant's batches from before the first call
/// until the erasure is complete. After a crash a new object begins again.
///
/// Owned by one thread, which is none of those of storage.
public final class StorageErasure {
    private final TenantStorageFiles files;
    private final TaskMailbox stagingWriter;
    private final TaskMailbox housekeeper;
    private final Optional<LakeCache> cache;

    /// Staging files from this number on have no rows of the tenant; 0 before the first call.
    private long firstWithout;

    /// The temporary files at the first call of [#dropCopies]; null before it.
    private @Nullable List<Path> copies;

    /// @param cache empty without a lake
    public StorageErasure(
            TenantStorageFiles files, TaskMailbox stagingWriter, TaskMailbox housekeeper, Optional<LakeCache> cache) {
        this.files = files;
        this.stagingWriter = stagingWriter;
        this.housekeeper = housekeeper;
        this.cache = cache;
    }

    /// Does what can be done at the moment.
    ///
    /// @return what the erasure waits for; empty when it is complete
    public Optional<String> advance() throws IOException {
        if (firstWithout == 0) {
            // The staging writer may be writing a group that it has admitted before the erasure.
            firstWithout = stagingWriter.call(files.store().catalogue::nextNumber);
        }
        Optional<Path> staging = files.convertStagingFilesBefore(firstWithout);
        if (staging.isPresent()) {
            // On a full disk the conversion needs the room that this makes.
            housekeeper.call(files::dropParquet);
            return Optional.of("the staging files up to " + staging.get().getFileName() + " are being converted");
        }
        if (!housekeeper.call(files::remove) || files.hasCopiesBefore(firstWithout)) {
            return Optional.of("its files are deleted as soon as no query reads them");
        }
        return Optional.empty();
    }

    /// Clears the cache, and waits for the files that queries have downloaded from the lake and from other storage
    /// nodes. Call this when the lake has no rows of the tenant, so that later downloads have none.
    ///
    /// @return what the erasure waits for; empty when the files are gone
    public Optional<String> dropCopies() throws IOException {
        cache.ifPresent(LakeCache::clear);
        Disk disk = files.store().layout.disk();
        if (copies == null) {
            copies = files.downloads();
        }
        return copies.stream().filter(disk::exists).findFirst()
                .map(copy -> copy + " is deleted as soon as no query reads it");
    }
}
