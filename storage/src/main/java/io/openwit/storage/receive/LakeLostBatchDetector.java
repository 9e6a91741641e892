package io.openwit.storage.receive;

import io.openwit.model.BatchId;
import io.openwit.storage.files.BatchIdRanges.Run;
import io.openwit.storage.files.LakeBatchLookup;
import io.openwit.storage.files.StoredBatchIndex;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Alarms;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;

/// Does the work of [LostBatchDetector] for a storage with a lake. The staging writer only notes the batches that
/// senders name as acknowledged, and another thread looks for their claims. Thread-safe.
///
/// A missing batch might still be waiting on another storage node, so a stuck node or an unavailable Postgres delays
/// the alarm. Each storage node needs its own address, because behind a load balancer the check may not finish under
/// load.
final class LakeLostBatchDetector {
    private static final Logger LOG = Logger.getLogger(LakeLostBatchDetector.class.getName());

    /// Limits the runs that wait for a check, and the missing batches. Further ones are not checked.
    private static final int MAX_REMEMBERED = 256;

    private final StoredBatchIndex batchIndex;
    private final LakeBatchLookup lake;
    private final Alarms alarms;

    /// The names of one batch for each run. Senders name the next batch often enough.
    private final Map<Run, List<BatchId>> unchecked = new ConcurrentHashMap<>();

    /// The names of the missing batches, each with its id first. Guarded by this object.
    private final Set<List<BatchId>> missing = new LinkedHashSet<>();

    LakeLostBatchDetector(StoredBatchIndex batchIndex, LakeBatchLookup lake, Alarms alarms) {
        this.batchIndex = batchIndex;
        this.lake = lake;
        this.alarms = alarms;
    }

    /// Does not wait. The parameters are those of [LostBatchDetector#check].
    void note(BatchId settled, Optional<BatchId> origin) {
        if (!batchIndex.isStaged(settled) && unchecked.size() < MAX_REMEMBERED) {
            unchecked.putIfAbsent(Run.of(settled), Stream.concat(Stream.of(settled), origin.stream()).toList());
        }
    }

    /// Raises the alarm for noted batches that are missing, and ends it for those that are back. Waits for Postgres.
    synchronized void check() {
        for (Map.Entry<Run, List<BatchId>> each : unchecked.entrySet()) {
            List<BatchId> names = each.getValue();
            try {
                if (missing.size() < MAX_REMEMBERED && isMissing(names) && missing.add(names)) {
                    LostBatchDetector.raise(alarms, names.getFirst());
                }
                unchecked.remove(each.getKey());
            } catch (IOException e) {
                checkLater(e);
                break;
            }
        }
        try {
            clearWhatIsBack();
        } catch (IOException e) {
            checkLater(e);
        }
    }

    private boolean isMissing(List<BatchId> names) throws IOException {
        // Most batches are claimed, and then need no wait for other nodes, although their origin may have no claim.
        return lake.claimed(names).isEmpty()
                && lake.missing(names).containsAll(names)
                && !lake.mayHaveForgotten(Run.of(names.getFirst()));
    }

    private void clearWhatIsBack() throws IOException {
        Set<BatchId> claimed = lake.claimed(missing.stream().flatMap(List::stream).toList());
        for (List<BatchId> names : List.copyOf(missing)) {
            if (names.stream().anyMatch(claimed::contains) || batchIndex.hasTaken(names.getFirst())) {
                missing.remove(names);
                alarms.clear(Alarm.STORAGE_SET_BACK, names.getFirst().toString());
            }
        }
    }

    private static void checkLater(IOException e) {
        LOG.log(Level.FINE, "acknowledged batches are looked for later: {0}", e.getMessage());
    }
}
