package io.openwit.source.kafka;

import io.openwit.model.Deadline;
import io.openwit.model.Outcome.Accepted;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The runs of one partition, until their records are accepted or rejected. A run is open, then queued, then in
/// flight. A run that is *refused* (throttled or unavailable) is queued again, and not fetched twice. Not thread-safe.
///
/// A partition has only one run of metrics in flight, because workers, connections and retries would change the order
/// of its points.
///
/// A run of metrics has up to 4 MiB, so a topic needs more partitions if each answer is slow, as it is with a WAL
/// copy. With a lowered `batch_size`, or `batch_bytes` below 1 MiB, a run has only 256 KiB or one large record, and
/// its batches may overtake each other.
final class PartitionRuns {
    private final Map<TopicMapping.Stream, FetchedRun> open = new HashMap<>();
    private final Queue<FetchedRun> queued =
            new PriorityQueue<>(Comparator.comparingLong(run -> run.records().offset(0)));
    private final List<FetchedRun> inFlight = new ArrayList<>();

    /// The run that was opened last, while it is open. It spares most records the lookup.
    private @Nullable FetchedRun newest;

    /// Whether the gateway's last answer was a refusal. Then one run at a time is tried, from [#nextAttempt] on.
    private boolean isBackingOff;

    private final Deadline nextAttempt = new Deadline(0);

    /// The tenant of a throttled run, until no run is queued.
    private @Nullable TenantId throttled;

    /// The records before this offset were waiting when the partition was assigned.
    private long backlogEnd;

    /// When a run last filled as fast as in a backlog.
    private @Nullable Long filledNanos;

    /// Of the last accepted run; 0 before the first one.
    private double rowsPerRecord;
    private boolean hasHadDuplicates;

    @Nullable
    FetchedRun findOpen(TopicMapping.Stream stream) {
        return newest != null && newest.stream() == stream ? newest : open.get(stream);
    }

    /// Adds an open run, and queues the one that its stream had before.
    void open(FetchedRun run) {
        newest = run;
        if (open.put(run.stream(), run) instanceof FetchedRun full) {
            queued.add(full);
            if (run.openedNanos() - full.openedNanos() < RunLinger.BACKLOG_NANOS) {
                filledNanos = run.openedNanos();
            }
        }
    }

    void setBacklogEnd(long offset) {
        backlogEnd = offset;
    }

    boolean isOfBacklog(FetchedRun run) {
        return run.records().offset(0) < backlogEnd
                || filledNanos != null && run.openedNanos() - filledNanos < RunLinger.BACKLOG_NANOS;
    }

    double rowsPerRecord() {
        return rowsPerRecord;
    }

    /// @return whether this is the partition's first answer with duplicates
    boolean onAccepted(FetchedRun run, Accepted answer) {
        rowsPerRecord = Math.max(1, (double) (answer.rows() + answer.duplicates()) / run.records().size());
        boolean isFirst = answer.duplicates() > 0 && !hasHadDuplicates;
        hasHadDuplicates |= isFirst;
        return isFirst;
    }

    /// Whether the partition's records wait only for further ones.
    boolean isLingering() {
        return !open.isEmpty() && queued.isEmpty() && inFlight.isEmpty();
    }

    /// Queues the open runs. A run of metrics that would wait for an earlier one stays open, and grows meanwhile.
    void queueOpenExcept(Predicate<FetchedRun> lingers) {
        queueOpen(run -> !mustFollow(run, inFlight) && !mustFollow(run, queued) && !lingers.test(run));
    }

    private void queueOpen(Predicate<FetchedRun> isReady) {
        if (!open.isEmpty()) {
            open.values().removeIf(run -> isReady.test(run) && queued.add(run));
            newest = null;
        }
    }

    private static boolean mustFollow(FetchedRun run, Collection<FetchedRun> earlier) {
        return run.stream().signal() == Signal.METRICS
                && earlier.stream().anyMatch(each -> each.stream().equals(run.stream()));
    }

    /// The next run to submit, which is in flight from then on; null if none is due.
    ///
    /// A run of metrics waits for the answer to the run before it. Workers, connections and retries could change their
    /// order otherwise, and backends reject a data point that follows a newer one.
    @Nullable
    FetchedRun takeDue(long now) {
        FetchedRun next = queued.peek();
        if (next == null || isBackingOff && !nextAttempt.isDue(now)) {
            return null;
        }
        if (isBackingOff ? !inFlight.isEmpty() : mustFollow(next, inFlight)) {
            return null;
        }
        inFlight.add(queued.remove());
        return next;
    }

    /// Removes a run whose records are all accepted or rejected.
    void finish(FetchedRun run) {
        inFlight.remove(run);
        // A run that was submitted before the refused one does not show that the gateway has capacity again.
        isBackingOff &= !queued.isEmpty() && queued.element().records().offset(0) < run.records().offset(0);
        throttled = queued.isEmpty() ? null : throttled;
    }

    /// Queues a run again that the gateway has refused.
    void retry(FetchedRun run, long atNanos, boolean isThrottled) {
        inFlight.remove(run);
        queued.add(run);
        isBackingOff = true;
        nextAttempt.makeDue(atNanos);
        throttled = isThrottled ? run.stream().tenant() : throttled;
    }

    /// Removes the runs that are not in flight.
    List<FetchedRun> takeUnsent() {
        queueOpen(_ -> true);
        List<FetchedRun> unsent = List.copyOf(queued);
        queued.clear();
        isBackingOff = false;
        throttled = null;
        return unsent;
    }

    boolean isBackingOff() {
        return isBackingOff;
    }

    @Nullable
    TenantId throttledTenant() {
        return throttled;
    }

    boolean hasInFlight() {
        return !inFlight.isEmpty();
    }

    /// Visits the offsets of all records that are neither accepted nor rejected yet.
    void forEachOffset(LongConsumer visitor) {
        List.of(open.values(), queued, inFlight).forEach(runs -> runs.forEach(run -> run.forEachOffset(visitor)));
    }
}
