package io.openwit.follower.handoff.flight;

import io.openwit.base.model.TenantId;
import org.jspecify.annotations.Nullable;

/// What has gone wrong with one [FlightDelivery] so far. [Refusals] decides from it. Times are those of the monotonic clock.
///
/// Owned by the handoff's thread.
final class FailureHistory {
    private @Nullable TenantId sentAloneFor;
    private boolean isRefused;
    private long refusedSinceNanos;
    private int refusals;
    private boolean mayBreakStreams;
    private long breaksSinceNanos;
    private int breaks;
    private @Nullable String finalRefusal;

    void sentAlone(TenantId tenant) {
        sentAloneFor = tenant;
    }

    /// The tenant of the batch, if it was sent alone; null before that.
    @Nullable
    TenantId sentAloneFor() {
        return sentAloneFor;
    }

    /// Notes that the endpoint has refused a stream with the batch in flight.
    void refused(long now) {
        if (!isRefused) {
            isRefused = true;
            refusedSinceNanos = now;
        }
    }

    boolean isRefused() {
        return isRefused;
    }

    /// The time of the first refusal.
    long refusedSinceNanos() {
        return refusedSinceNanos;
    }

    /// Counts a refusal of the batch when it was sent alone.
    void countRefusal() {
        refusals++;
    }

    /// Treats the batch as one that was refused at least so often.
    void assumeRefusals(int least) {
        refusals = Math.max(refusals, least);
    }

    int refusals() {
        return refusals;
    }

    /// Notes that a stream broke with the batch in flight, and that the batch may be the reason.
    void broke(long now) {
        if (!mayBreakStreams) {
            mayBreakStreams = true;
            breaksSinceNanos = now;
        }
    }

    /// The time of the first such break.
    long breaksSinceNanos() {
        return breaksSinceNanos;
    }

    /// Counts a stream that broke, or was silent, with the batch alone on it.
    void countBreak() {
        breaks++;
    }

    int breaks() {
        return breaks;
    }

    /// Sends the batch to the dead letters at its next turn, instead of to the endpoint.
    ///
    /// @param why the endpoint's words
    void giveUp(String why) {
        finalRefusal = why;
    }

    /// Undoes [#giveUp].
    void tryAgain() {
        finalRefusal = null;
    }

    /// The reason of [#giveUp]; null while the batch goes to the endpoint.
    @Nullable
    String finalRefusal() {
        return finalRefusal;
    }
}
