package io.openwit.output.otlp;

import io.openwit.model.Deadline;

/// The size up to which requests are filled: `max_request_bytes`, or less if the backend has rejected that. Times are
/// those of the monotonic clock. Owned by the sender's thread.
final class OutputRequestSizeLimit {
    /// A request to a backend that fails is not larger, because it is probably written in vain.
    static final int FAILING_BYTES = 256 << 10;

    /// A backend's limit is forgotten after this time, because its operator may raise it.
    private static final long LEARNED_NANOS = 60_000_000_000L;

    private final int configured;
    private final Deadline learnedEnd;
    private int learned;

    OutputRequestSizeLimit(int configured, long now) {
        this.configured = configured;
        learned = configured;
        learnedEnd = new Deadline(now);
    }

    int bytes(long now) {
        return learnedEnd.isDue(now) ? configured : learned;
    }

    /// Notes that the backend has rejected a request of several rows for its size.
    void refused(int bytes, long now) {
        learned = Math.min(bytes(now), Math.max(1, bytes / 2));
        learnedEnd.set(now, LEARNED_NANOS);
    }
}
