package io.openwit.follower.handoff;

import io.openwit.base.deadletter.BatchLetters;
import io.openwit.base.model.BatchHeader;
import io.openwit.base.model.Wakeup;
import io.openwit.wal.Follower;
import io.openwit.wal.Frame;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// What a [Handoff] shares with its [HandoffWire]: the batches of the WAL that one recipient has not answered, and the dead
/// letters for those that it refuses.
///
/// Owned by the handoff's thread, except for [#news].
///
/// @param <D> what the wire keeps of a batch
public final class Backlog<D extends Delivery> {
    private final Follower follower;
    private final Recipient recipient;
    private final BatchReader reader;
    private final DeliveryWindow<D> window;
    private final LetterWriter letters;
    private final Wakeup wakeup = new Wakeup();

    /// Without a copy of the WAL, storage keeps no gaps. The WAL's own alarm tells of its damage.
    private Skipping.Recorder gaps = _ -> {};

    /// @param follower of the WAL, with rows; owned by this from now on
    /// @param maxBatches the size of the window
    /// @param letterThreads write the letters, which waits for the disk several times
    public Backlog(
            Follower follower, Recipient recipient, int maxBatches, BatchLetters letters, Executor letterThreads) {
        this.follower = follower;
        this.recipient = recipient;
        reader = new BatchReader(follower);
        window = new DeliveryWindow<>(maxBatches, follower);
        this.letters = new LetterWriter(letters, letterThreads, this::news);
    }

    public Follower follower() {
        return follower;
    }

    public Recipient recipient() {
        return recipient;
    }

    public BatchReader reader() {
        return reader;
    }

    public DeliveryWindow<D> window() {
        return window;
    }

    public LetterWriter letters() {
        return letters;
    }

    /// Adds a recorder for the batches that are damaged in the WAL. The archive or the copy may have read them before.
    public void keepDamageIn(Skipping.Recorder recorder) {
        Skipping.Recorder others = gaps;
        gaps = ranges -> {
            recorder.record(ranges);
            others.record(ranges);
        };
    }

    /// Called before the follower's position is forced.
    void recordDamage() throws IOException {
        reader.recordDamage(gaps);
    }

    /// Reads the next new batch. The caller passes it to [#enter].
    ///
    /// @return null if there is none yet, or if the window is full
    /// @throws IOException the WAL cannot be read; the call may be repeated
    public @Nullable Frame next() throws IOException {
        return window.full() ? null : reader.next(recipient::takes);
    }

    /// Takes a new batch into the window.
    ///
    /// @return null if it need not be sent
    public @Nullable D enter(Frame frame, Function<Frame, D> deliveryOf) {
        if (frame.headerOnly() || frame.isErased() || window.find(frame.id()) != null) {
            window.pass(frame.end());
            return null;
        }
        if (!recipient.takes(frame)) {
            BatchHeader header = frame.header();
            recipient.count(header.signal(), Recipient.Result.LEFT_OUT, header.rows() - frame.duplicates());
            window.pass(frame.end());
            return null;
        }
        D delivery = deliveryOf.apply(frame);
        window.add(delivery);
        return delivery;
    }

    /// Wakes the handoff's thread. Thread-safe.
    public void news() {
        wakeup.wake();
        follower.wake();
    }

    /// Waits for [#news], whatever the WAL has.
    void awaitNews(long maxNanos) {
        wakeup.await(maxNanos);
    }
}
