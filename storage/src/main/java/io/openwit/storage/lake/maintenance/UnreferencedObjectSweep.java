package io.openwit.storage.lake.maintenance;

import com.google.common.hash.BloomFilter;
import io.openwit.model.Signal;
import io.openwit.objects.ObjectUrl;
import io.openwit.storage.files.OneLineText;
import io.openwit.storage.lake.LakeTable;
import io.openwit.storage.lake.VersionHint;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.iceberg.TableProperties;
import org.apache.iceberg.util.PropertyUtil;
import org.jspecify.annotations.Nullable;

/// Deletes those of the offered objects that nothing names. Used by one thread.
///
/// It reads the [ReferencedObjectFinder] after the offers, so an object that was named at any time since its offer
/// stays. It deletes only below the table's own `data/` and `metadata/`, and never the version hint. It deletes nothing
/// if the table names a file that the [MissingFileCheck] lacks.
///
/// Design note: Iceberg's own cleanup does not know the ledger, and holds all names in memory. This sweep uses filters
/// of a fixed size, so in a very large lake some orphans wait another day.
final class UnreferencedObjectSweep {
    /// Offers that wait in memory. At this number, the sweep reads the references and deletes.
    static final int MAX_OFFERS = 20_000;

    /// While it deletes, the sweep checks this often that the lake was not restored from an older copy.
    private static final Duration CHECK_EVERY = Duration.ofSeconds(5);

    private final LakeMaintenanceContext context;
    private final Signal signal;
    private final String task;
    private final ObjectUrl directory;
    private final List<ObjectUrl> roots;
    private final ObjectUrl hint;

    /// By the last part of the key, which is much cheaper to find in a location than its [ObjectUrl].
    private final Map<String, List<ObjectUrl>> offers = new LinkedHashMap<>();

    /// Null until the references are first read.
    private @Nullable MissingFileCheck missingFiles;

    private int offered;
    private long deleted;

    /// @param task the label of the metric
    UnreferencedObjectSweep(LakeMaintenanceContext context, LakeTable table, String task) {
        this.context = context;
        this.task = task;
        signal = table.signal();
        directory = table.directory();
        roots = List.of(directory.resolve("data"), directory.resolve("metadata"));
        hint = VersionHint.urlIn(directory);
    }

    /// Whether the table's property `gc.enabled` allows deleting. Tables that share files turn it off.
    static boolean isAllowed(LakeTable table) {
        return PropertyUtil.propertyAsBoolean(
                table.iceberg().properties(), TableProperties.GC_ENABLED, TableProperties.GC_ENABLED_DEFAULT);
    }

    /// The failure of a sweep that has found a sign of damage.
    static IOException refusal(String finding) {
        return new IOException(finding + ", so nothing is deleted; put the damaged or missing object back from a"
                + " version or a copy of the bucket");
    }

    /// The directories in which objects may be deleted.
    List<ObjectUrl> roots() {
        return roots;
    }

    void offer(ObjectUrl url) throws IOException {
        if (url.equals(hint) || roots.stream().noneMatch(root -> root.contains(url))) {
            return;
        }
        List<ObjectUrl> namesakes = offers.computeIfAbsent(url.name(), _ -> new ArrayList<>(1));
        if (!namesakes.contains(url)) {
            namesakes.add(url);
            offered++;
        }
        if (offered == MAX_OFFERS) {
            flush();
        }
    }

    /// Deletes what is still offered.
    ///
    /// @return the number of all objects that the sweep has deleted
    long finish() throws IOException {
        flush();
        return deleted;
    }

    /// Reads the references, and withdraws the offers that they name.
    ///
    /// @throws IOException the references cannot be trusted
    void checkReferences() throws IOException {
        ObjectUrl expected = context.lake().config().directoryOf(signal);
        if (!directory.equals(expected)) {
            throw refusal("the table's metadata has the location " + directory + " instead of " + expected);
        }
        if (missingFiles == null) {
            missingFiles = new MissingFileCheck(context, directory, roots);
        }
        ReferencedObjectFinder.visit(context, signal, this::keep, missingFiles::check);
    }

    private void flush() throws IOException {
        if (offered == 0) {
            return;
        }
        checkReferences();
        long checkNanos = context.store().clocks.monotonicNanos();
        for (ObjectUrl url : offers.values().stream().flatMap(List::stream).toList()) {
            context.checkGoingOn();
            if (context.store().clocks.monotonicNanos() - checkNanos >= 0) {
                var _ = context.load(signal);
                checkNanos = context.store().clocks.monotonicNanos() + CHECK_EVERY.toNanos();
            }
            context.lake().objects().delete(url);
            context.metrics().deletedObjects.labelValues(signal.label(), task).inc();
            deleted++;
        }
        offers.clear();
        offered = 0;
    }

    /// A location outside the table may be another way to one of its objects, such as a link. It keeps all namesakes.
    private void keep(String location) {
        List<ObjectUrl> namesakes = offers.get(location.substring(location.lastIndexOf('/') + 1));
        if (namesakes != null && !namesakes.isEmpty()) {
            ReferencedObjectFinder.urlOf(location).filter(directory::contains).ifPresentOrElse(namesakes::remove,
                    namesakes::clear);
        }
    }

    /// Checks that the files which a table names exist. Used by one thread.
    ///
    /// A missing file may be one whose name is damaged in a manifest without a checksum. Its object then looks like an
    /// orphan, and it may be any object, so an [UnreferencedObjectSweep] deletes none.
    private static final class MissingFileCheck {
        private final LakeMaintenanceContext context;
        private final ObjectUrl directory;
        private final BloomFilter<ObjectUrl> existing;

        /// Lists the directories, which saves a request for each file in them.
        ///
        /// @param directory of the table
        MissingFileCheck(LakeMaintenanceContext context, ObjectUrl directory, List<ObjectUrl> roots)
                throws IOException {
            this.context = context;
            this.directory = directory;
            existing = context.newFilter();
            for (ObjectUrl root : roots) {
                context.lake().objects().list(root, object -> {
                    context.checkGoingOn();
                    existing.put(object.url());
                });
            }
        }

        /// @param source the object that names the file
        /// @throws IOException the file is missing, or is not in the table's bucket
        void check(String source, String location) throws IOException {
            // A damaged name may lead to the bucket of a stranger, which gets no request.
            ObjectUrl url =
                    ReferencedObjectFinder.urlOf(location).filter(named -> named.bucket().equals(directory.bucket()))
                            .orElseThrow(() -> refusal(source + " names " + OneLineText.of(location)
                                    + ", which is not in the bucket of the table"));
            if (existing.mightContain(url)) {
                return;
            }
            // The file is newer than the listing, or in another directory.
            context.checkGoingOn();
            if (context.lake().objects().size(url).isEmpty()) {
                throw refusal(source + " names " + OneLineText.of(location) + ", which does not exist");
            }
            existing.put(url);
        }
    }
}
