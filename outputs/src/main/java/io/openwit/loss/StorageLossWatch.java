package io.openwit.loss;

import io.openwit.disk.Disk;
import io.openwit.flight.LostRowsNotice.Loss;
import io.openwit.flight.LostRowsNotice.LostRows;
import io.openwit.metastore.PostgresBatchHistory;
import io.openwit.metastore.PostgresBatchHistory.Cursor;
import io.openwit.metastore.PostgresBatchHistory.Logs;
import io.openwit.model.Clocks;
import io.openwit.model.Deadline;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Alarms;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Compares the batches that Postgres lists for this node with those that storage has, and raises an alarm for the
/// difference.
///
/// A disk can be replaced only while its process is down. So the watch searches when this node has started, and when
/// the storage behind an endpoint has. It searches once more when the endpoint has caught up, because until then a
/// missing batch may be on its way. While an alarm stands, it recounts the batches of that loss. At all other times it
/// only asks each endpoint for the name of its start.
///
/// Dead letters, duplicates, expired days and rows that an output had skipped do not count as lost. The count is too
/// high if a gateway had also sent a batch to another node, if dead letters were on the lost disk, if a storage node's
/// address points elsewhere, or if storage's retention was raised. If storage lacks old batches but has the newest
/// ones, only its own damage alarms report them. An accepted loss is reported again if `DATA_DIR/losses` is lost.
final class StorageLossWatch extends PagedLossWatch {
    private static final Logger LOG = Logger.getLogger(StorageLossWatch.class.getName());

    /// The checkpoints are written this often. An outdated one only makes a search longer.
    private static final long SAVE_NANOS = 60_000_000_000L;

    /// The pause before a recount is this many times the duration of the last scan.
    private static final int RECOUNT_PAUSES = 5;

    private final LossWatchIngestNode node;
    private final PostgresBatchHistory history;
    private final LossWatchState watchState;
    private final LossAlarms alarms;
    private final List<StorageRestartProbe> probes;

    /// The endpoints at the time of the last search, by follower; empty before the first one of this start.
    private Map<String, StorageEndpointSnapshot> searched = Map.of();

    private @Nullable LostBatchScan scan;
    private long scanBeganNanos;
    private final Deadline nextRecount;
    private final Deadline nextSave;
    private boolean hasFollowedRenames;
    private boolean isFailing;

    /// Raises the alarms that stood when the node stopped. Call this before the handoff starts.
    ///
    /// @throws IOException the directory `losses` cannot be read
    StorageLossWatch(LossWatchIngestNode node, PostgresBatchHistory history, Disk disk, Clocks clocks,
            Alarms alarms)
            throws IOException {
        super(clocks);
        this.node = node;
        this.history = history;
        Path directory = node.directory().resolve("losses");
        watchState = LossWatchState.read(disk, directory.resolve("ledger"));
        this.alarms = new LossAlarms(
                disk, directory, alarms,
                subject -> subject.equals(LostBatchRange.WAL) ? Alarm.WAL_ROWS_LOST : Alarm.STORAGE_ROWS_LOST);
        probes = node.endpoints().stream().map(endpoint -> new StorageRestartProbe(endpoint, node.walEnd())).toList();
        watchState.noteEndpoints(node.endpoints().stream().map(LossWatchStorageEndpoint::to).toList());
        watchState.checkpoints.keySet()
                .retainAll(node.endpoints().stream().map(LossWatchStorageEndpoint::follower).toList());
        for (LossWatchStorageEndpoint endpoint : node.endpoints()) {
            StorageAckCheckpoint first = new StorageAckCheckpoint(node.start().epoch(),
                    endpoint.acknowledged().getAsLong(), Instant.EPOCH);
            watchState.checkpoints.putIfAbsent(endpoint.follower(), first);
        }
        node.start().lostArchive().ifPresent(held -> {
            watchState.lostArchive = Optional.of(held);
            LOG.warning("the node starts with an empty disk; storage has the only copy of what its earlier archive"
                    + " held, unless archive.url or the earlier disk has it: " + held);
        });
        nextRecount = new Deadline(clocks.monotonicNanos());
        nextSave = new Deadline(clocks.monotonicNanos());
    }

    /// The rows of the alarms that stand. Thread-safe.
    public Optional<Loss> loss() {
        return alarms.loss();
    }

    @Override
    boolean check() {
        try {
            work(clocks.monotonicNanos());
        } catch (IOException e) {
            scan = null;
            LOG.log(isFailing || isStopped ? Level.FINE : Level.INFO,
                    "the search for lost rows is tried again later: reason={0}", e.getMessage());
            isFailing = true;
        }
        return scan != null;
    }

    private void work(long now) throws IOException {
        noteAccepted();
        if (!hasFollowedRenames) {
            followRenames();
            hasFollowedRenames = true;
        }
        watchState.noteRefused(node.deadLetters().get());
        if (scan == null) {
            scan = nextScan(now).orElse(null);
            scanBeganNanos = clocks.monotonicNanos();
        }
        if (scan != null) {
            advance(scan);
        }
        if (nextSave.renewIfDue(now, SAVE_NANOS)) {
            watchState.save();
        }
    }

    private void noteAccepted() throws IOException {
        alarms.clearDeleted();
        for (LostBatchRange loss : List.copyOf(watchState.open.values())) {
            if (!alarms.hasNote(loss.subject())) {
                LOG.info("the operator has accepted a loss: subject=" + loss.subject() + " from=" + loss.from() + " to="
                        + loss.to());
                watchState.accept(loss);
                scan = null; // its counts include the accepted batches
                watchState.save();
            }
        }
    }

    /// Moves the losses of an endpoint to its present name, because no scan counts those of a former name.
    private void followRenames() throws IOException {
        List<String> present = node.endpoints().stream().map(LossWatchStorageEndpoint::follower).toList();
        for (LossWatchStorageEndpoint endpoint : node.endpoints()) {
            for (String former : watchState.followersAt(endpoint.to())) {
                if (!present.contains(former)) {
                    // In this order, because an open loss without a note counts as accepted after a crash.
                    alarms.copy(former, endpoint.follower());
                    watchState.rename(former, endpoint.follower());
                    watchState.save();
                    alarms.clear(former);
                }
            }
        }
    }

    private Optional<LostBatchScan> nextScan(long now) throws IOException {
        Map<String, StorageEndpointSnapshot> snapshots = new LinkedHashMap<>();
        boolean isSearch = searched.isEmpty();
        for (StorageRestartProbe probe : probes) {
            StorageEndpointSnapshot snapshot = probe.probe(now);
            String follower = snapshot.endpoint().follower();
            snapshots.put(follower, snapshot);
            StorageEndpointSnapshot before = searched.get(follower);
            boolean isCovered = before != null && snapshot.isCoveredBy(before);
            isSearch |= snapshot.answers() && !isCovered;
            if (probe.isForeign() || isCovered && snapshot.isConclusive()) {
                watchState.checkpoints.computeIfPresent(follower,
                        (_, last) -> new StorageAckCheckpoint(node.start().epoch(), snapshot.acknowledged(),
                                last.noneBefore()));
            }
        }
        boolean isRecount = !watchState.open.isEmpty() && nextRecount.isDue(now);
        long needed = probes.stream().mapToLong(StorageRestartProbe::walEndAtLastStart).max().orElse(0);
        if (isSearch ? node.inPostgres().getAsLong() < needed : !isRecount) {
            return Optional.empty();
        }
        Optional<Logs> logs = history.logs();
        if (logs.isEmpty()) {
            return Optional.empty();
        }
        if (logs.get().current() == node.start().epoch()) {
            watchState.keptEnd = node.start().keptEnd();
            watchState.lostArchive = node.start().lostArchive();
        }
        return Optional.of(new LostBatchScan(isSearch, logs.get(), node, snapshots, watchState));
    }

    /// Takes one page.
    private void advance(LostBatchScan current) throws IOException {
        Optional<Cursor> cursor = current.cursor();
        if (cursor.isPresent()) {
            current.take(history.before(cursor.get()), new HashSet<>(node.deadLetters().get()), history);
        }
        long now = clocks.monotonicNanos();
        LossAlarmTexts texts = new LossAlarmTexts(node, watchState.lostArchive, current.isArchiving());
        if (current.cursor().isPresent()) {
            if (now - scanBeganNanos > ROUND_NANOS) {
                current.tallies().forEach(
                        (subject, counter) -> alarms.raiseEarly(subject, texts.early(counter), counter.lostRows()));
            }
            return;
        }
        // A note that was deleted during this page must not be written again.
        noteAccepted();
        if (scan != null) {
            scan = null;
            finish(current, texts);
            nextRecount.set(now, RECOUNT_PAUSES * (now - scanBeganNanos));
            isFailing = false;
        }
    }

    private void finish(LostBatchScan done, LossAlarmTexts texts) throws IOException {
        report(LostBatchRange.WAL, done, texts);
        for (String follower : done.snapshots().keySet()) {
            report(follower, done, texts);
        }
        if (done.isSearch()) {
            watchState.searchedLog = done.currentLog();
            watchState.checkpoints.replaceAll(
                    (follower, last) -> new StorageAckCheckpoint(last.epoch(), last.position(),
                            done.noneBefore(follower)));
            searched = done.snapshots();
        }
        watchState.save();
    }

    private void report(String subject, LostBatchScan done, LossAlarmTexts texts) throws IOException {
        if (!done.canCount(subject)) {
            return;
        }
        LostBatchRange before = watchState.open.get(subject);
        LostBatchCounter counter = done.tallies().get(subject);
        boolean isPartial = before != null && done.isPartial(before);
        if (counter != null) {
            // An upper bound says less than an earlier count of the same loss.
            if (counter.isCertain() || before == null || watchState.searchedLog != done.currentLog()) {
                LostBatchRange loss = counter.loss(subject, isPartial, done.hasBeginning(subject, counter));
                // Only the earlier count knows the batches that Postgres has forgotten.
                LostRows rows = isPartial ? counter.lostRows().with(alarms.rowsOf(subject)) : counter.lostRows();
                alarms.raise(subject, texts.of(loss, counter), rows);
                watchState.open.put(subject, loss);
            }
        } else if (before != null && isPartial) {
            alarms.raise(subject, LossAlarmTexts.forgotten(before), alarms.rowsOf(subject));
            watchState.open.put(subject, before.asPartial());
        } else if (before != null || !alarms.hasNote(subject)) {
            // A note without an entry in the [LossWatchState] stays, because this scan may not have covered its
            // batches.
            alarms.clear(subject);
            watchState.open.remove(subject);
        }
    }
}
