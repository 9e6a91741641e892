package io.openwit.handoff;

import io.openwit.wal.Follower;
import io.openwit.wal.WalPosition;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The batches from the oldest unanswered one to the last that was read, in WAL order. The follower's position stands
/// at its beginning. Owned by the handoff's thread.
final class DeliveryWindow {
    private final int limit;
    private final Follower follower;
    private final ArrayDeque<Delivery> deliveries = new ArrayDeque<>();
    private final Map<String, Delivery> byId = new HashMap<>();
    private @Nullable Delivery lastStored;
    private long done;

    /// @param limit batches that it holds at most
    DeliveryWindow(int limit, Follower follower) {
        this.limit = limit;
        this.follower = follower;
    }

    boolean full() {
        return deliveries.size() >= limit;
    }

    /// The oldest batch without an answer. The window is not empty.
    Delivery oldest() {
        return deliveries.getFirst();
    }

    /// Adds a batch at the end. If its id is in the window already, the batch needs no sending of its own.
    void add(Delivery delivery) {
        deliveries.addLast(delivery);
        if (byId.putIfAbsent(delivery.idText, delivery) != null) {
            delivery.moveTo(new Delivery.Skipped());
        }
    }

    /// Passes over batches that need no answer.
    ///
    /// @param end of the last of them
    void pass(WalPosition end) {
        Delivery last = deliveries.peekLast();
        if (last == null) {
            done++;
            follower.advance(end);
        } else {
            last.extendTo(end);
        }
    }

    @Nullable
    Delivery find(String id) {
        return byId.get(id);
    }

    /// Removes the answered batches at the beginning, and moves the follower's position behind them.
    void slide() {
        WalPosition end = null;
        for (Delivery first = deliveries.peekFirst();
                first != null && first.isDone();
                first = deliveries.peekFirst()) {
            deliveries.removeFirst();
            byId.remove(first.idText, first);
            Delivery before = lastStored;
            if (first.state() instanceof Delivery.Stored && (before == null || before.id.compareTo(first.id) < 0)) {
                lastStored = first;
            }
            done++;
            end = first.end();
        }
        if (end != null) {
            follower.advance(end);
        }
    }

    /// The batch with the highest id among those that the endpoint has taken and that have left the window; null before
    /// the first.
    @Nullable
    Delivery lastStored() {
        return lastStored;
    }

    /// How many batches have left the window.
    long done() {
        return done;
    }
}
