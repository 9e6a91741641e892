package io.openwit.wire.bulk;

import io.openwit.base.model.Clocks;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// Tells when to ask whether a node hangs: when it has not answered a batch or a duplicate lookup for a while. Gossip
/// notices that too, but later, the more members there are. Called by one thread.
///
/// A slow disk also delays answers. So the node is asked for another hello, for which it needs no disk.
final class HungNodeDetector {
    /// How long a batch or a lookup waits for its answer until the node is asked.
    static final Duration PATIENCE = Duration.ofSeconds(1);

    /// How long the node may take to say hello. Together with [#PATIENCE], the time in which a gateway leaves out a
    /// node that hangs.
    static final Duration HELLO_TIMEOUT = Duration.ofSeconds(2);

    private final Clocks clocks;
    private @Nullable Object oldest;
    private long sinceNanos;

    HungNodeDetector(Clocks clocks) {
        this.clocks = clocks;
    }

    /// Whether to ask the node.
    ///
    /// @param waiting the first batch or lookup without an answer; null if there is none
    boolean isDue(@Nullable Object waiting) {
        long now = clocks.monotonicNanos();
        if (waiting == null || waiting != oldest) {
            oldest = waiting;
            sinceNanos = now;
            return false;
        }
        if (now - sinceNanos < PATIENCE.toNanos()) {
            return false;
        }
        sinceNanos = now;
        return true;
    }
}
