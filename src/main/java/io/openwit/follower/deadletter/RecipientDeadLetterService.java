package io.openwit.follower.deadletter;

import io.openwit.base.deadletter.BatchDeadLetterStore;
import io.openwit.base.deadletter.DeadLetterSettings;
import io.openwit.base.disk.Disk;
import io.openwit.base.erase.Eraser;
import io.openwit.base.model.ErasedTenants;
import io.openwit.base.process.StepperThreads;
import io.openwit.base.process.TaskThread;
import io.openwit.base.process.Wiring;
import io.openwit.follower.FollowerService;
import io.openwit.follower.handoff.HandoffSettings;
import io.openwit.follower.metastore.DeadLetteredBatch;
import io.openwit.wal.FollowerCursor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/// The dead letters of storage and of all outputs, with their threads.
public final class RecipientDeadLetterService implements FollowerService {
    /// Batches may use one half of `deadletter.max_bytes`. Kafka records and rejected rows have the other half.
    private static final int BATCHES_SHARE = 2;

    private final Wiring wiring;
    private final Disk disk;
    private final ErasedTenants erased;
    private final StepperThreads.Group threads;

    /// Writes the dead letters, so that the threads of the handoffs do not wait for the disk.
    private final TaskThread writer = new TaskThread("dead-letter-writer");

    /// Storage comes first.
    private final List<RecipientDeadLetters> kinds = new ArrayList<>();

    /// The directories of dead letters by output, for the outputs that are not configured any more.
    private final Map<String, Path> removedOutputs = new LinkedHashMap<>();

    /// Their dead letters, as they were at the start or after the last erasure.
    private volatile List<DeadLetteredBatch> ofRemovedOutputs = List.of();

    /// The room for the dead letters of the handoff, and for those of each output.
    private final long maxBytes;

    public RecipientDeadLetterService(Wiring wiring, Disk disk, int outputs, ErasedTenants erased) {
        this.wiring = wiring;
        this.disk = disk;
        this.erased = erased;
        threads = wiring.threads();
        int senders = outputs + (wiring.get(HandoffSettings.HANDOFF_ENABLED) ? 1 : 0);
        maxBytes = wiring.get(DeadLetterSettings.DEADLETTER_MAX_BYTES) / BATCHES_SHARE / Math.max(1, senders);
    }

    public RecipientDeadLetters openForStorage(RedriveTarget route) throws IOException {
        BatchDeadLetterStore deadLetters =
                new BatchDeadLetterStore(disk, wiring.deadLetters(), maxBytes, wiring.telemetry());
        kinds.addFirst(new RecipientDeadLetters(Optional.empty(), deadLetters, route, wiring.clocks()));
        return kinds.getFirst();
    }

    /// Keeps the dead letters that storage has rejected visible while the handoff is switched off.
    public void openWithoutStorage() throws IOException {
        openForStorage(new RedriveTarget.Closed("the batches that storage has rejected are not sent, because"
                + " handoff.enabled is false: enable it for the redrive, or stop the node and delete their files in "
                + wiring.deadLetters()));
    }

    public RecipientDeadLetters open(String output, FollowerCursor cursor, Path directory, RedriveTarget route)
            throws IOException {
        BatchDeadLetterStore deadLetters =
                new BatchDeadLetterStore(disk, directory, maxBytes, cursor.name(), wiring.telemetry());
        kinds.add(new RecipientDeadLetters(Optional.of(output), deadLetters, route, wiring.clocks()));
        return kinds.getLast();
    }

    public void noteRemoved(String output, Path directory) throws IOException {
        removedOutputs.put(output, directory);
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
        return Optional.of(new BatchDeadLetterEraser(
                disk, kinds.stream().map(RecipientDeadLetters::letters).toList(), List.copyOf(removedOutputs.values()),
                erased, this::readRemoved));
    }

    public Executor writer() {
        return writer;
    }

    public List<RecipientDeadLetters> kinds() {
        return List.copyOf(kinds);
    }

    /// The batches that have dead letters. Thread-safe once all dead letters are open.
    public List<DeadLetteredBatch> failed() {
        return Stream.concat(kinds.stream().flatMap(kind -> kind.failed().stream()), ofRemovedOutputs.stream())
                .toList();
    }

    @Override
    public void takeOver() {
        kinds.forEach(kind -> kind.start(threads, wiring.telemetry().metrics()));
    }

    /// Call this when the handoffs have stopped.
    @Override
    public boolean stop() {
        boolean hasWritten = writer.stop(wiring.stopTimeout());
        kinds.forEach(kind -> kind.stop(wiring.stopTimeout()));
        return threads.stop() && hasWritten;
    }
}
