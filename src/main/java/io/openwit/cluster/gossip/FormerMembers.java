package io.openwit.cluster.gossip;

import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;

/// The addresses of members that have left, are lost, or were known before this start. Not thread-safe.
final class FormerMembers {
    /// A further address evicts the oldest one.
    static final int MAX_ADDRESSES = 64;

    static final Duration FORGET_AFTER = Duration.ofDays(1);

    /// Since when each address has had no member, by the monotonic clock; the newest first.
    private final SequencedMap<String, Long> sinceNanos = new LinkedHashMap<>();

    void add(String address, long nowNanos) {
        sinceNanos.putFirst(address, nowNanos);
        if (sinceNanos.size() > MAX_ADDRESSES) {
            sinceNanos.pollLastEntry();
        }
    }

    /// Removes the addresses that have a member again, and the old ones. A node that is alone keeps the old ones,
    /// because they may be its only way back.
    ///
    /// @param alive the addresses of the other members
    void forget(Collection<String> alive, long nowNanos) {
        sinceNanos.keySet().removeAll(alive);
        if (!alive.isEmpty()) {
            sinceNanos.values().removeIf(since -> nowNanos - since >= FORGET_AFTER.toNanos());
        }
    }

    /// The newest first.
    List<String> addresses() {
        return List.copyOf(sinceNanos.keySet());
    }
}
