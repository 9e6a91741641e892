package io.openwit.storage.sql;

import io.openwit.base.model.Signal;
import io.openwit.base.objects.ObjectUrl;
import io.openwit.base.telemetry.Alarm;
import io.openwit.storage.config.LakeSettings;
import io.openwit.storage.files.Store;
import io.openwit.storage.lake.Lake;
import io.openwit.storage.lake.scan.LakeCache;
import io.openwit.storage.lake.scan.LakeScan;
import io.openwit.storage.lake.scan.ScanFile;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;

/// What the queries of a node with a lake share. Thread-safe.
public final class LakeReader {
    /// The alarm names this many broken files at most.
    private static final int MAX_BROKEN = 16;

    /// A broken file is forgotten when no query has met it for this long, because it may have left its table.
    private static final Duration REMEMBER_BROKEN = Duration.ofHours(24);

    final Store store;
    final LandedCopies copies;
    final OtherLandings others;
    final LakeScan scan;
    private final LakeCache cache;

    /// When a query has last failed at each file. Guarded by this object.
    private final Map<ObjectUrl, Long> brokenNanos = new HashMap<>();

    /// @param threads run the calls to the lake, one thread for each
    public LakeReader(Store store, LandedCopies copies, Lake lake, OtherLandings others, Executor threads)
            throws IOException {
        this.others = others;
        this.store = store;
        this.copies = copies;
        scan = new LakeScan(lake, threads, store.clocks);
        cache = new LakeCache(
                lake.objects(), store.layout.disk(), store.layout.temporary().resolve("lake"),
                lake.config().get(LakeSettings.LAKE_QUERY_CACHE), store.config.retention().reserveBytes(), threads,
                store.clocks, store.telemetry.metrics());
    }

    public LakeCache cache() {
        return cache;
    }

    QuerySources take(SqlStatement statement, Map<Signal, NeededTimes> needed, Visible visible, long deadlineNanos)
            throws QueryFailedException {
        LakeSnapshot snapshot = new LakeSnapshot(this, needed, visible, deadlineNanos);
        // A plan shows how many rows the files have, and a file of the lake has rows of other tenants too.
        boolean hidesFiles = statement.isExplain() && visible instanceof Visible.Only;
        if (!needed.isEmpty() && !hidesFiles && !statement.isDescribe()) {
            snapshot.fill();
        }
        return snapshot;
    }

    /// Raises the alarm. The message of the result names no file, because the file may be of another tenant.
    synchronized QueryFailedException broken(ObjectUrl file, String finding) {
        if (brokenNanos.size() < MAX_BROKEN || brokenNanos.containsKey(file)) {
            brokenNanos.put(file, store.clocks.monotonicNanos());
            store.telemetry.alarms().raise(Alarm.LAKE_FILE_DAMAGED, file.toString(), finding);
        }
        return new QueryFailedException(QueryFailedException.Reason.FAILED, "the answer would lack rows, because a file"
                + " of the lake is missing or damaged; alarm " + Alarm.LAKE_FILE_DAMAGED + " names it");
    }

    /// Ends the alarm for these files, and for those that no query has needed for long.
    synchronized void noteIntact(List<ScanFile> files) {
        long now = store.clocks.monotonicNanos();
        for (Map.Entry<ObjectUrl, Long> each : Map.copyOf(brokenNanos).entrySet()) {
            if (now - each.getValue() > REMEMBER_BROKEN.toNanos()
                    || files.stream().anyMatch(file -> file.url().equals(each.getKey()))) {
                brokenNanos.remove(each.getKey());
                store.telemetry.alarms().clear(Alarm.LAKE_FILE_DAMAGED, each.getKey().toString());
            }
        }
    }
}
