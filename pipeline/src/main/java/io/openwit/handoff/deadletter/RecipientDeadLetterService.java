package io.openwit.handoff.deadletter;

import io.openwit.deadletter.BatchDeadLetterStore;
import io.openwit.deadletter.DeadLetterSettings;
import io.openwit.disk.Disk;
import io.openwit.erase.Eraser;
import io.openwit.erase.ErasurePlace;
import io.openwit.erase.TenantErasureRecord;
import io.openwit.handoff.HandoffSettings;
import io.openwit.handoff.select.OutputRowSelection;
import io.openwit.metastore.DeadLetteredBatch;
import io.openwit.model.ErasedTenants;
import io.openwit.model.TenantId;
import io.openwit.process.StepperThreads;
import io.openwit.process.TaskThread;
import io.openwit.process.Wiring;
import io.openwit.wal.FollowerCursor;
import io.openwit.wal.follower.FollowerService;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/// The dead letters of storage and of all outputs, with their threads. Its monitor is held while outputs change, and
/// while a tenant is erased.
///
/// With `handoff.enabled: false`, storage's dead letters and their alarm remain until the operator enables it again and
/// redrives them.
public final class RecipientDeadLetterService implements FollowerService {
    /// Batches may use one half of `deadletter.max_bytes`. Kafka records and rejected rows have the other half.
    private static final int BATCHES_SHARE = 2;

    private final Wiring wiring;
    private final Disk disk;
    private final ErasedTenants erased;

    /// Writes the dead letters, so that the threads of the handoffs do not wait for the disk.
    private final TaskThread writer = new TaskThread("dead-letter-writer");

    /// Storage comes first.
    private final List<RecipientDeadLetters> kinds = new CopyOnWriteArrayList<>();

    /// The threads of the kinds that were started.
    private final Map<RecipientDeadLetters, StepperThreads.Group> threads = new ConcurrentHashMap<>();

    /// The directories of dead letters by output, for the outputs that are not open.
    private final Map<String, Path> removedOutputs = new LinkedHashMap<>();

    /// Their dead letters, as they were after the last change of the outputs or the last erasure.
    private volatile List<DeadLetteredBatch> ofRemovedOutputs = List.of();

    /// The room for the dead letters of the handoff, and for those of each output.
    private long maxBytes;

    public RecipientDeadLetterService(Wiring wiring, Disk disk, ErasedTenants erased) {
        this.wiring = wiring;
        this.disk = disk;
        this.erased = erased;
    }

    public RecipientDeadLetters openForStorage(RedriveTarget route) throws IOException {
        BatchDeadLetterStore deadLetters =
                new BatchDeadLetterStore(disk, wiring.deadLetters(), maxBytes, wiring.telemetry());
        kinds.addFirst(
                new RecipientDeadLetters(Optional.empty(), deadLetters, route, OutputRowSelection.ALL,
                        wiring.clocks()));
        return kinds.getFirst();
    }

    /// Keeps the dead letters that storage has rejected visible while the handoff is switched off.
    public void openWithoutStorage() throws IOException {
        openForStorage(new RedriveTarget.Closed("the batches that storage has rejected are not sent, because"
                + " handoff.enabled is false: enable it for the redrive, or stop the node and delete their files in "
                + wiring.deadLetters()));
    }

    /// The result has no room before [#outputsAre].
    public RecipientDeadLetters open(String output, FollowerCursor cursor, Path directory, RedriveTarget route,
            OutputRowSelection selection) throws IOException {
        close(output); // a failed change of the outputs may have opened them
        BatchDeadLetterStore deadLetters =
                new BatchDeadLetterStore(disk, directory, 0, cursor.name(), wiring.telemetry());
        kinds.add(new RecipientDeadLetters(Optional.of(output), deadLetters, route, selection, wiring.clocks()));
        return kinds.getLast();
    }

    /// Ends the use of an output's dead letters, after its handoff has stopped.
    ///
    /// @throws IOException they are still being written or sent; the call may be repeated
    public void close(String output) throws IOException {
        for (RecipientDeadLetters kind : kinds) {
            if (kind.output().equals(Optional.of(output))) {
                if (!writer.awaitWaiting(wiring.stopTimeout()) || !stop(kind) || !kind.retire(wiring.stopTimeout())) {
                    throw new IOException("the dead letters of output " + output + " are in use");
                }
                synchronized (this) {
                    removedOutputs.put(output, kind.letters().directory());
                    kinds.remove(kind);
                    readRemoved();
                }
            }
        }
    }

    /// Shares the room among the recipients.
    ///
    /// @param open the names of the outputs
    /// @param removed the directories of dead letters by output, for the outputs that are not configured any more
    public synchronized void outputsAre(Set<String> open, Map<String, Path> removed) throws IOException {
        int senders = open.size() + (wiring.get(HandoffSettings.HANDOFF_ENABLED) ? 1 : 0);
        maxBytes = wiring.get(DeadLetterSettings.DEADLETTER_MAX_BYTES) / BATCHES_SHARE / Math.max(1, senders);
        kinds.forEach(kind -> kind.letters().limit(maxBytes));
        removedOutputs.clear();
        removedOutputs.putAll(removed);
        readRemoved();
    }

    private void readRemoved() throws IOException {
        List<DeadLetteredBatch> all = new ArrayList<>();
        for (Map.Entry<String, Path> output : removedOutputs.entrySet()) {
            all.addAll(RecipientDeadLetters.failed(
                    BatchDeadLetterStore.peek(disk, output.getValue()), Optional.of(output.getKey())));
        }
        ofRemovedOutputs = all;
    }

    /// The handoffs read the WAL, and write the dead letters.
    @Override
    public List<FollowerCursor> cursors() {
        return List.of();
    }

    @Override
    public Optional<Eraser> eraser() {
        return Optional.of(new Eraser() {
            @Override
            public ErasurePlace place() {
                return ErasurePlace.BATCH_LETTERS;
            }

            @Override
            public Optional<String> describe(TenantId tenant) throws IOException {
                return withPresent(eraser -> eraser.describe(tenant));
            }

            @Override
            public Work begin(TenantErasureRecord erasure) {
                return () -> withPresent(eraser -> eraser.begin(erasure).advance());
            }
        });
    }

    private interface Erasing {
        Optional<String> with(BatchDeadLetterEraser eraser) throws IOException;
    }

    /// Uses the dead letters of the outputs that the node has at this moment.
    private synchronized Optional<String> withPresent(Erasing work) throws IOException {
        return work.with(new BatchDeadLetterEraser(
                disk, kinds.stream().map(RecipientDeadLetters::letters).toList(), List.copyOf(removedOutputs.values()),
                erased, this::readRemoved));
    }

    public Executor writer() {
        return writer;
    }

    public List<RecipientDeadLetters> kinds() {
        return List.copyOf(kinds);
    }

    /// The batches that have dead letters. Thread-safe.
    public List<DeadLetteredBatch> failed() {
        return Stream.concat(kinds.stream().flatMap(kind -> kind.failed().stream()), ofRemovedOutputs.stream())
                .toList();
    }

    /// Starts the threads of the kinds that have none yet.
    @Override
    public synchronized void takeOver() {
        for (RecipientDeadLetters kind : kinds) {
            StepperThreads.Group own = wiring.threads();
            if (threads.putIfAbsent(kind, own) == null) {
                kind.start(own, wiring.telemetry().metrics());
            }
        }
    }

    /// Call this when the handoffs have stopped.
    @Override
    public boolean stop() {
        boolean hasWritten = writer.stop(wiring.stopTimeout());
        return kinds.stream().map(this::stop).reduce(hasWritten, Boolean::logicalAnd);
    }

    private boolean stop(RecipientDeadLetters kind) {
        kind.stop(wiring.stopTimeout());
        threads.computeIfPresent(kind, (_, own) -> own.stop() ? null : own);
        return !threads.containsKey(kind);
    }
}
