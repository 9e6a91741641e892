package io.openwit.storage.lake.maintenance;

import io.openwit.model.Signal;
import io.openwit.objects.ObjectUrl;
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
    private final MissingFileCheck missingFiles;

    /// By the last part of the key, which is much cheaper to find in a location than its [ObjectUrl].
    private final Map<String, List<ObjectUrl>> offers = new LinkedHashMap<>();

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
        missingFiles = new MissingFileCheck(context, directory, roots, MissingFileCheck.OBJECTS_PER_PASS);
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
        checkReferences(check -> ReferencedObjectFinder.visit(context, signal, this::keep, check));
    }

    /// @throws IOException the table's location or these references cannot be trusted
    void checkReferences(MissingFileCheck.References references) throws IOException {
        ObjectUrl expected = context.lake().config().directoryOf(signal);
        if (!directory.equals(expected)) {
            throw refusal("the table's metadata has the location " + directory + " instead of " + expected);
        }
        missingFiles.run(references);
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
}
