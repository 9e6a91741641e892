package io.openwit.follower.letters;

import io.openwit.base.deadletter.BatchLetters;
import io.openwit.base.deadletter.LetterSettings;
import io.openwit.base.disk.Disk;
import io.openwit.base.erase.Eraser;
import io.openwit.base.model.Erased;
import io.openwit.base.process.Loops;
import io.openwit.base.process.TaskThread;
import io.openwit.base.process.Wiring;
import io.openwit.follower.Following;
import io.openwit.follower.handoff.HandoffSettings;
import io.openwit.follower.metastore.FailedBatch;
import io.openwit.wal.Follower;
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
public final class LetterFollowing implements Following {
    /// Batches may use one half of `deadletter.max_bytes`. Kafka records and rejected rows have the other half.
    private static final int BATCHES_SHARE = 2;

    private final Wiring wiring;
    private final Disk disk;
    private final Erased erased;
    private final Loops.Group threads;

    /// Writes the letters, so that the threads of the handoffs do not wait for the disk.
    private final TaskThread writer = new TaskThread("dead-letter-writer");

    /// Storage comes first.
    private final List<RecipientLetters> kinds = new ArrayList<>();

    /// The directories of letters by output, for the outputs that are not configured any more.
    private final Map<String, Path> removedOutputs = new LinkedHashMap<>();

    /// Their letters, as they were at the start or after the last erasure.
    private volatile List<FailedBatch> ofRemovedOutputs = List.of();

    /// The room for the letters of the handoff, and for those of each output.
    private final long maxBytes;

    public LetterFollowing(Wiring wiring, Disk disk, int outputs, Erased erased) {
        this.wiring = wiring;
        this.disk = disk;
        this.erased = erased;
        threads = wiring.threads();
        int senders = outputs + (wiring.get(HandoffSettings.HANDOFF_ENABLED) ? 1 : 0);
        maxBytes = wiring.get(LetterSettings.DEADLETTER_MAX_BYTES) / BATCHES_SHARE / Math.max(1, senders);
    }

    public RecipientLetters openForStorage(LetterRoute route) throws IOException {
        BatchLetters letters = new BatchLetters(disk, wiring.deadLetters(), maxBytes, wiring.telemetry());
        kinds.addFirst(new RecipientLetters(Optional.empty(), letters, route, wiring.clocks()));
        return kinds.getFirst();
    }

    /// Keeps the letters that storage has refused visible while the handoff is switched off.
    public void openWithoutStorage() throws IOException {
        openForStorage(new LetterRoute.Closed("the batches that storage has rejected are not sent, because"
                + " handoff.enabled is false: enable it for the redrive, or stop the node and delete their files in "
                + wiring.deadLetters()));
    }

    public RecipientLetters open(String output, Follower cursor, Path directory, LetterRoute route)
            throws IOException {
        BatchLetters letters = new BatchLetters(disk, directory, maxBytes, cursor.name(), wiring.telemetry());
        kinds.add(new RecipientLetters(Optional.of(output), letters, route, wiring.clocks()));
        return kinds.getLast();
    }

    public void noteRemoved(String output, Path directory) throws IOException {
        removedOutputs.put(output, directory);
        readRemoved();
    }

    private void readRemoved() throws IOException {
        List<FailedBatch> all = new ArrayList<>();
        for (Map.Entry<String, Path> output : removedOutputs.entrySet()) {
            all.addAll(RecipientLetters.failed(
                    BatchLetters.peek(disk, output.getValue()), Optional.of(output.getKey())));
        }
        ofRemovedOutputs = all;
    }

    @Override
    public Optional<Eraser> eraser() {
        return Optional.of(new BatchLetterEraser(
                disk, kinds.stream().map(RecipientLetters::letters).toList(), List.copyOf(removedOutputs.values()),
                erased, this::readRemoved));
    }

    public Executor writer() {
        return writer;
    }

    public List<RecipientLetters> kinds() {
        return List.copyOf(kinds);
    }

    /// The batches that have letters. Thread-safe once all letters are open.
    public List<FailedBatch> failed() {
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
