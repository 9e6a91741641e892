package io.openwit.storage.lake.maintenance;

import static io.openwit.storage.lake.maintenance.UnreferencedObjectSweep.refusal;
import static java.util.Objects.requireNonNull;

import com.google.common.hash.BloomFilter;
import com.google.common.hash.Hashing;
import io.openwit.objects.ObjectUrl;
import io.openwit.storage.files.OneLineText;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Checks that the files which a table names exist. Used by one thread.
///
/// A missing file may be one whose name is damaged in a manifest without a checksum. Its object then looks like an
/// orphan, and it may be any object, so an [UnreferencedObjectSweep] deletes none.
///
/// The check lists the directories into a filter, which saves a request for each file. A filter with too many objects
/// would take missing files for existing ones. So the names of a large table are divided by their hash, and each share
/// gets a pass of its own over the directories and the references.
final class MissingFileCheck {
    /// The objects in one filter, which takes 4 MiB.
    static final int OBJECTS_PER_PASS = 1_000_000;

    /// The chance that a filter with all its objects takes a missing file for an existing one.
    private static final double MISS_RATE = 1e-7;

    private final LakeMaintenanceContext context;
    private final ObjectUrl directory;
    private final List<ObjectUrl> roots;
    private final int objectsPerPass;

    /// The objects of the current pass; null before the first listing. A table with one pass is listed only once.
    private @Nullable BloomFilter<ObjectUrl> existing;

    private int passes = 1;

    /// All objects in the last listing, also those of other passes.
    private long listed;

    /// Reads the references of the table anew, and gives each file to the check.
    interface References {
        void visit(ReferencedObjectFinder.Check check) throws IOException;
    }

    /// @param directory of the table
    /// @param roots the directories to list
    MissingFileCheck(LakeMaintenanceContext context, ObjectUrl directory, List<ObjectUrl> roots, int objectsPerPass) {
        this.context = context;
        this.directory = directory;
        this.roots = roots;
        this.objectsPerPass = objectsPerPass;
    }

    /// Visits the references once in each pass.
    ///
    /// @throws IOException a file is missing, or is not in the table's bucket
    void run(References references) throws IOException {
        if (existing == null) {
            list(0);
            passes = Math.toIntExact(Math.max(1, Math.ceilDiv(listed, objectsPerPass)));
        }
        for (int pass = 0; pass < passes; pass++) {
            if (passes > 1) {
                list(pass);
            }
            int current = pass;
            references.visit((source, location) -> check(current, source, location));
        }
    }

    private void list(int pass) throws IOException {
        existing = null; // The heap never holds two filters.
        listed = 0;
        BloomFilter<ObjectUrl> filter = context.newFilter(objectsPerPass, MISS_RATE);
        for (ObjectUrl root : roots) {
            context.lake().objects().list(root, object -> {
                context.checkGoingOn();
                listed++;
                if (isOfPass(object.url(), pass)) {
                    remember(filter, object.url());
                }
            });
        }
        existing = filter;
    }

    /// @param source the object that names the file
    private void check(int pass, String source, String location) throws IOException {
        // A damaged name may lead to the bucket of a stranger, which gets no request.
        ObjectUrl url =
                ReferencedObjectFinder.urlOf(location).filter(named -> named.bucket().equals(directory.bucket()))
                        .orElseThrow(() -> refusal(source + " names " + OneLineText.of(location)
                                + ", which is not in the bucket of the table"));
        BloomFilter<ObjectUrl> filter = requireNonNull(existing);
        if (!isOfPass(url, pass) || filter.mightContain(url)) {
            return;
        }
        // The file is newer than the listing or in another directory, or the filter was full.
        context.checkGoingOn();
        if (context.lake().objects().size(url).isEmpty()) {
            throw refusal(source + " names " + OneLineText.of(location) + ", which does not exist");
        }
        remember(filter, url);
    }

    private boolean isOfPass(ObjectUrl url, int pass) {
        return passes == 1
                || Math.floorMod(Hashing.murmur3_32_fixed().hashUnencodedChars(url.key()).asInt(), passes) == pass;
    }

    /// A full filter takes no further object, so that object costs a request. The factor leaves room for uneven shares.
    private static void remember(BloomFilter<ObjectUrl> filter, ObjectUrl url) {
        if (filter.expectedFpp() < 2 * MISS_RATE) {
            filter.put(url);
        }
    }
}
