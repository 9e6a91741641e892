package io.openwit.node;

import io.openwit.admin.api.LetterPrinter;
import io.openwit.admin.api.LetterRoute;
import io.openwit.admin.api.RefusedBatches;
import io.openwit.admin.erase.BatchLetterEraser;
import io.openwit.admin.erase.Eraser;
import io.openwit.base.deadletter.BatchLetters;
import io.openwit.base.deadletter.LetterSettings;
import io.openwit.base.disk.Disk;
import io.openwit.base.model.Erased;
import io.openwit.follower.handoff.HandoffSettings;
import io.openwit.follower.metastore.FailedBatch;
import io.openwit.follower.output.OutputDirectory;
import io.openwit.follower.output.OutputSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/// The dead letters of storage and of all outputs, with their threads.
final class LetterComponent {
    /// Batches may use one half of `deadletter.max_bytes`. Kafka records and rejected rows have the other half.
    private static final int BATCHES_SHARE = 2;

    private final Wiring wiring;
    private final Disk disk;
    private final LetterThread writer = new LetterThread();
    private final LetterPrinter printer = new LetterPrinter();

    /// Storage comes first.
    private final List<RefusedBatches> kinds = new ArrayList<>();

    /// The outputs that are not configured any more.
    private final List<OutputDirectory> removedOutputs = new ArrayList<>();

    /// Their letters, as they were at the start or after the last erasure.
    private volatile List<FailedBatch> ofRemovedOutputs = List.of();

    /// The room for the letters of the handoff, and for those of each output.
    private final long maxBytes;

    LetterComponent(Wiring wiring, Disk disk) {
        this.wiring = wiring;
        this.disk = disk;
        int senders = wiring.get(OutputSettings.OUTPUTS).size() + (wiring.get(HandoffSettings.HANDOFF_ENABLED) ? 1 : 0);
        maxBytes = wiring.get(LetterSettings.DEADLETTER_MAX_BYTES) / BATCHES_SHARE / Math.max(1, senders);
    }

    RefusedBatches openForStorage(LetterRoute route) throws IOException {
        BatchLetters letters = new BatchLetters(disk, wiring.deadLetters(), maxBytes, wiring.telemetry());
        kinds.addFirst(new RefusedBatches(Optional.empty(), letters, route, printer, wiring.clocks()));
        return kinds.getFirst();
    }

    /// Keeps the letters that storage has refused visible while the handoff is switched off.
    void openWithoutStorage() throws IOException {
        openForStorage(new LetterRoute.Closed("the batches that storage has refused are not sent, because"
                + " handoff.enabled is false: enable it for the redrive, or stop the node and delete their files in "
                + wiring.deadLetters()));
    }

    RefusedBatches open(OutputDirectory output, LetterRoute route) throws IOException {
        BatchLetters letters =
                new BatchLetters(disk, output.letters(), maxBytes, output.follower(), wiring.telemetry());
        kinds.add(new RefusedBatches(Optional.of(output.name()), letters, route, printer, wiring.clocks()));
        return kinds.getLast();
    }

    void noteRemoved(OutputDirectory output) throws IOException {
        removedOutputs.add(output);
        readRemoved();
    }

    private void readRemoved() throws IOException {
        List<FailedBatch> all = new ArrayList<>();
        for (OutputDirectory output : removedOutputs) {
            all.addAll(RefusedBatches.failed(BatchLetters.peek(disk, output.letters()), Optional.of(output.name())));
        }
        ofRemovedOutputs = all;
    }

    /// Call this when all letters are open.
    Eraser eraser(Erased erased) {
        return new BatchLetterEraser(
                disk,
                kinds.stream().map(RefusedBatches::letters).toList(),
                removedOutputs.stream().map(OutputDirectory::letters).toList(),
                erased,
                this::readRemoved);
    }

    Executor writer() {
        return writer;
    }

    List<RefusedBatches> kinds() {
        return List.copyOf(kinds);
    }

    /// The batches that have letters. Thread-safe once all letters are open.
    List<FailedBatch> failed() {
        return Stream.concat(kinds.stream().flatMap(kind -> kind.failed().stream()), ofRemovedOutputs.stream())
                .toList();
    }

    void start() {
        kinds.forEach(kind -> kind.start(wiring.loops(), wiring.telemetry().metrics()));
    }

    /// Call this when the handoffs have stopped.
    ///
    /// @return whether all threads have ended
    boolean stop(Duration limit) {
        boolean ended = writer.stop(limit);
        for (RefusedBatches kind : kinds) {
            ended &= kind.stop(wiring.loops(), limit);
        }
        return ended;
    }
}
