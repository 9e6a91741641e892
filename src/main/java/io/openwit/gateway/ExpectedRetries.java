package io.openwit.gateway;

import com.google.common.collect.ListMultimap;
import com.google.common.collect.MultimapBuilder;
import io.openwit.base.model.Clocks;
import io.openwit.base.telemetry.Metrics;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Remembers requests whose rows may be stored although their clients did not get a success, and whose rows only their
/// name identifies. The next request with the same content, including its times, is a retry. It takes over the name, so
/// that the ingest node recognises the rows that it has. Thread-safe.
final class ExpectedRetries {
    /// Most remembered requests; beyond it, the oldest one is forgotten. Each takes about 200 bytes.
    static final int MAX_REQUESTS = 1 << 16;

    /// How long a request is remembered: the default time for which a Collector retries.
    static final Duration KEPT = Duration.ofMinutes(5);

    private final Clocks clocks;
    private final Metrics metrics;

    /// All remembered requests, oldest first.
    private final ArrayDeque<Remembered> all = new ArrayDeque<>();

    /// Requests whose name has not been taken over, by content. Equal requests are different events, so each has its
    /// own name.
    private final ListMultimap<RequestDedupName, Remembered> byContent =
            MultimapBuilder.hashKeys().linkedListValues().build();

    private volatile boolean empty = true;

    private record Remembered(RequestDedupName content, RequestDedupName name, long sinceNanos) {}

    ExpectedRetries(Clocks clocks, Metrics metrics) {
        this.clocks = clocks;
        this.metrics = metrics;
    }

    /// @param content fingerprint of all rows of the request
    /// @param name the name under which the rows were sent
    synchronized void add(RequestDedupName content, RequestDedupName name) {
        forget(MAX_REQUESTS - 1);
        Remembered request = new Remembered(content, name, clocks.monotonicNanos());
        all.add(request);
        byContent.put(content, request);
        report();
    }

    /// The name that a request with this content takes over; null if it is not a retry. Each name is returned only
    /// once.
    @Nullable
    RequestDedupName take(RequestDedupName content) {
        return empty ? null : takeOldest(content);
    }

    private synchronized @Nullable RequestDedupName takeOldest(RequestDedupName content) {
        forget(MAX_REQUESTS);
        List<Remembered> equal = byContent.get(content);
        RequestDedupName name = equal.isEmpty() ? null : equal.removeFirst().name;
        report();
        return name;
    }

    /// Removes old requests, and the oldest ones if there are more than `most`.
    private void forget(int most) {
        long now = clocks.monotonicNanos();
        for (Remembered oldest = all.peek();
                oldest != null && (all.size() > most || now - oldest.sinceNanos > KEPT.toNanos());
                oldest = all.peek()) {
            all.remove();
            List<Remembered> equal = byContent.get(oldest.content);
            // A request whose name was taken over stays in `all` until it is old, but is not in `byContent`.
            if (!equal.isEmpty() && equal.getFirst() == oldest) {
                equal.removeFirst();
            }
        }
    }

    private void report() {
        empty = byContent.isEmpty();
        metrics.unacknowledgedRequests.set(all.size());
    }
}
