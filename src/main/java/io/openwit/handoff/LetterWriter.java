package io.openwit.handoff;

import io.openwit.deadletter.BatchLetter;
import io.openwit.model.Signal;
import io.openwit.wal.Frame;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;

/// Moves batches to the dead letters. A letter is written on another thread, because that waits for the disk several
/// times. If the dead letters cannot take the batch, it is sent again later.
///
/// Owned by the handoff's thread, except for [#hasNews].
final class LetterWriter {
    /// More batches than this are not written at the same time, as each has its rows in memory.
    private static final int MAX_WRITING = 8;

    private final Refusals refusals;
    private final DeliveryWindow window;
    private final Lanes lanes;
    private final Executor executor;
    private final Runnable news;
    private final Queue<Written> written = new ConcurrentLinkedQueue<>();
    private int writing;

    /// The result of writing a letter.
    ///
    /// @param whyNot empty if the letter is durable
    private record Written(
            Delivery delivery, Signal signal, String why, String whyNot, CompletableFuture<SetAside> result) {}

    /// @param executor runs the writing
    /// @param news called by the executor's threads when a letter was written, or could not be
    LetterWriter(Refusals refusals, DeliveryWindow window, Lanes lanes, Executor executor, Runnable news) {
        this.refusals = refusals;
        this.window = window;
        this.lanes = lanes;
        this.executor = executor;
        this.news = news;
    }

    /// Whether another letter may be written now.
    boolean hasRoom() {
        return writing < MAX_WRITING;
    }

    /// Begins to write a letter. The batch leaves its lane.
    ///
    /// @param stage [Refusals#READ], [Refusals#TRANSFER] or [Refusals#SET_ASIDE]
    /// @param rows an Arrow stream in pieces; copied before this returns
    /// @param result completed by [#hear]
    void write(
            Lane lane,
            Delivery delivery,
            Frame frame,
            String stage,
            String why,
            ByteBuffer[] rows,
            CompletableFuture<SetAside> result) {
        BatchLetter letter = refusals.letter(delivery, frame, stage, why);
        ByteBuffer copy = joined(rows);
        lane.take(delivery, new Delivery.Leaving());
        writing++;
        executor.execute(() -> {
            String whyNot = "as its letter could not be written";
            try {
                whyNot = refusals.keep(letter, copy);
            } finally {
                written.add(new Written(delivery, lane.signal, why, whyNot, result));
                news.run();
            }
        });
    }

    private static ByteBuffer joined(ByteBuffer[] pieces) {
        ByteBuffer all = ByteBuffer.allocate(Arrays.stream(pieces).mapToInt(ByteBuffer::remaining).sum());
        for (ByteBuffer piece : pieces) {
            all.put(piece.duplicate());
        }
        return all.flip();
    }

    /// Whether [#hear] has something to do. Thread-safe.
    boolean hasNews() {
        return !written.isEmpty();
    }

    /// Ends the delivery of batches whose letters are durable, and postpones the others.
    ///
    /// @return whether there were any
    boolean hear(long now) {
        boolean heard = false;
        for (Written one = written.poll(); one != null; one = written.poll()) {
            heard = true;
            writing--;
            Delivery delivery = one.delivery;
            if (one.whyNot.isEmpty()) {
                lanes.count("failed");
                refusals.settle(delivery);
                delivery.moveTo(new Delivery.Skipped());
                window.slide();
                one.result.complete(new SetAside.Done());
            } else {
                delivery.history.assumeRefusals(Refusals.MAX_REFUSALS);
                refusals.postpone(lanes.alone(one.signal), delivery, one.why, one.whyNot, now);
                one.result.complete(new SetAside.Refused(one.whyNot));
            }
        }
        return heard;
    }
}
