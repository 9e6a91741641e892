package io.openwit.follower.handoff.flight;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// What has gone wrong with one [FlightDelivery] so far. [RejectedBatchPolicy] decides from it. Times are those of the
/// monotonic clock. Owned by the handoff's thread.
final class FailureHistory {
    boolean wasSentAlone;

    /// How often the endpoint has refused the batch when it was sent alone.
    int refusals;

    /// The streams that broke, or were silent, with the batch alone on them.
    int breaks;

    /// The endpoint's words if the batch goes to the dead letters at its next turn; null while it goes to the endpoint.
    @Nullable
    String finalRefusal;

    private @Nullable Long firstRefusalNanos;
    private @Nullable Long firstBreakNanos;

    /// Notes that the endpoint has refused a stream with the batch in flight.
    void refused(long now) {
        firstRefusalNanos = Objects.requireNonNullElse(firstRefusalNanos, now);
    }

    /// The time since the first refusal; 0 if there was none.
    long nanosSinceRefusal(long now) {
        return firstRefusalNanos == null ? 0 : now - firstRefusalNanos;
    }

    /// Notes that a stream broke with the batch in flight, and that the batch may be the reason.
    void broke(long now) {
        firstBreakNanos = Objects.requireNonNullElse(firstBreakNanos, now);
    }

    /// The time since the first such break; 0 if there was none.
    long nanosSinceBreak(long now) {
        return firstBreakNanos == null ? 0 : now - firstBreakNanos;
    }
}
