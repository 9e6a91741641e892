package io.openwit.storage.lake.maintenance;

import com.google.common.hash.BloomFilter;
import io.openwit.base.objects.ObjectUrl;
import io.openwit.storage.files.OneLine;
import java.io.IOException;
import java.util.List;

/// Checks that the files which a table names exist. Used by one thread.
///
/// A missing file may be one whose name is damaged in a manifest without a checksum. Its object then looks like an
/// orphan, and it may be any object, so a [UnreferencedObjectSweep] deletes none.
final class MissingFileCheck {
    private final MaintenanceContext upkeep;
    private final ObjectUrl directory;
    private final BloomFilter<ObjectUrl> existing;

    /// Lists the directories, which saves a request for each file in them.
    ///
    /// @param directory of the table
    MissingFileCheck(MaintenanceContext upkeep, ObjectUrl directory, List<ObjectUrl> roots) throws IOException {
        this.upkeep = upkeep;
        this.directory = directory;
        existing = upkeep.newFilter();
        for (ObjectUrl root : roots) {
            upkeep.lake().objects().list(root, object -> {
                upkeep.checkGoingOn();
                existing.put(object.url());
            });
        }
    }

    /// @param source the object that names the file
    /// @throws IOException the file is missing, or is not in the table's bucket
    void check(String source, String location) throws IOException {
        // A damaged name may lead to the bucket of a stranger, which gets no request.
        ObjectUrl url = ReferencedObjects.urlOf(location).filter(named -> named.bucket().equals(directory.bucket()))
                .orElseThrow(() -> UnreferencedObjectSweep.refusal(source + " names " + OneLine.of(location)
                        + ", which is not in the bucket of the table"));
        if (existing.mightContain(url)) {
            return;
        }
        // The file is newer than the listing, or in another directory.
        upkeep.checkGoingOn();
        if (upkeep.lake().objects().size(url).isEmpty()) {
            throw UnreferencedObjectSweep.refusal(source + " names " + OneLine.of(location) + ", which does not exist");
        }
        existing.put(url);
    }
}
