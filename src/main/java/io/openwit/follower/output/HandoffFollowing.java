package io.openwit.follower.output;

import io.openwit.base.process.Loops;
import io.openwit.base.process.Wiring;
import io.openwit.follower.FollowerPart;
import io.openwit.follower.Following;
import io.openwit.follower.WatchedPosition;
import io.openwit.follower.handoff.Handoff;
import io.openwit.follower.letters.RecipientLetters;
import io.openwit.wal.Follower;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// What storage and the outputs share: each recipient has a [Handoff], with a cursor and a thread of its own.
public abstract sealed class HandoffFollowing implements Following permits StorageFollowing, OutputFollowing {
    final Wiring wiring;
    final Loops.Group threads;
    private final List<Handoff> handoffs = new ArrayList<>();
    private final List<FollowerPart> parts = new ArrayList<>();

    HandoffFollowing(Wiring wiring) {
        this.wiring = wiring;
        threads = wiring.threads();
    }

    void add(Handoff handoff, RecipientLetters letters, FollowerPart part) {
        letters.takeFrom(handoff);
        handoffs.add(handoff);
        parts.add(part);
    }

    @Override
    public List<Follower> cursors() {
        return handoffs.stream().map(Handoff::follower).toList();
    }

    @Override
    public List<FollowerPart> parts() {
        return List.copyOf(parts);
    }

    /// The positions up to which each recipient was sent batches, and has answered them.
    @Override
    public List<WatchedPosition> positions() {
        List<WatchedPosition> watched = new ArrayList<>();
        for (Handoff handoff : handoffs) {
            String name = handoff.follower().name();
            watched.add(new WatchedPosition(name, handoff::storedBytes));
            watched.add(new WatchedPosition(WatchedPosition.sent(name), handoff::sentBytes));
        }
        return watched;
    }

    @Override
    public void takeOver() {
        handoffs.forEach(handoff -> threads.start(handoff.follower().name(), handoff));
    }

    @Override
    public boolean stop() {
        return threads.stop();
    }

    @Override
    public void close() throws IOException {
        for (Handoff handoff : handoffs) {
            handoff.close();
        }
    }
}
