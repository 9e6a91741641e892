package io.openwit.control;

import io.openwit.model.Clocks;
import io.openwit.model.NodeId;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;

/// Keeps what Postgres would keep, and can be away.
public final class TestStore implements ControlStore {
    public final Set<NodeId> drains = new HashSet<>();
    public boolean away;
    private final Clocks clocks;
    private Lease lease = new Lease("", 0);
    private long endNanos;

    public TestStore(Clocks clocks) {
        this.clocks = clocks;
        endNanos = clocks.monotonicNanos();
    }

    private void answer() throws IOException {
        if (away) {
            throw new IOException("Postgres is away");
        }
    }

    @Override
    public Lease lease(String candidate, long above, Duration length) throws IOException {
        answer();
        boolean ended = clocks.monotonicNanos() - endNanos >= 0;
        if (ended || lease.holder().equals(candidate)) {
            long term = ended || lease.term() < above ? Math.max(lease.term(), above) + 1 : lease.term();
            lease = new Lease(candidate, term);
            endNanos = clocks.monotonicNanos() + length.toNanos();
        }
        return lease;
    }

    @Override
    public void release(String candidate) throws IOException {
        answer();
        if (lease.holder().equals(candidate)) {
            endNanos = clocks.monotonicNanos();
        }
    }

    @Override
    public Set<NodeId> drains() throws IOException {
        answer();
        return Set.copyOf(drains);
    }

    @Override
    public void drain(NodeId node, boolean wanted) throws IOException {
        answer();
        if (wanted) {
            drains.add(node);
        } else {
            drains.remove(node);
        }
    }
}
