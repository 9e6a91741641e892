package io.openwit.bulk;

import io.openwit.model.Clocks;
import io.openwit.model.Deadline;
import io.openwit.stepper.Backoff;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;

/// Judges by the answers to a gateway whether an ingest node is failing, although it may be alive for gossip.
/// Thread-safe.
///
/// A failing node comes back when a stream to it is open and a pause is over. Then a single failure is enough to take
/// it out again, and the pause doubles, so a node that only connects does not move resources back and forth.
///
/// After a batch has timed out, the node is *half-open*: it gets one batch at a time, because the batches that wait for
/// it hold memory that those for other nodes need.
final class IngestNodeFailureDetector {
    /// After this many failures in a row, the node is failing. An answer that the node has no room is no failure.
    static final int MAX_FAILURES = 3;

    static final Duration FIRST_PAUSE = Duration.ofSeconds(1);
    static final Duration LONGEST_PAUSE = Duration.ofMinutes(1);

    private static final Backoff BACKOFF = new Backoff(FIRST_PAUSE, LONGEST_PAUSE);

    private final Clocks clocks;
    private final AtomicBoolean hasTrialInFlight = new AtomicBoolean();
    private volatile boolean isHalfOpen;
    private int failures;
    private boolean failing;
    private int pauses;
    private final Deadline pauseEnd = new Deadline(0);

    IngestNodeFailureDetector(Clocks clocks) {
        this.clocks = clocks;
    }

    /// The node refused the connection, did not answer, or answered that it takes nothing.
    synchronized void failed() {
        failed(1);
    }

    /// The node does not react at all, which needs no repetition.
    synchronized void hangs() {
        failed(MAX_FAILURES);
    }

    private void failed(int times) {
        failures += times;
        if (!failing && failures >= MAX_FAILURES) {
            failing = true;
            pauseEnd.set(clocks.monotonicNanos(), BACKOFF.pauseNanos(pauses++));
        }
    }

    /// The node has answered a batch.
    synchronized void answered() {
        failures = 0;
        failing = false;
        pauses = 0;
    }

    /// @param connected whether a stream to the node is open
    synchronized boolean isFailing(boolean connected) {
        if (failing && connected && pauseEnd.isDue(clocks.monotonicNanos())) {
            failing = false;
            failures = MAX_FAILURES - 1;
        }
        return failing;
    }

    void beginHalfOpen() {
        isHalfOpen = true;
    }

    void endHalfOpen() {
        isHalfOpen = false;
    }

    boolean isHalfOpen() {
        return isHalfOpen;
    }

    boolean awaitsTrial() {
        return isHalfOpen && !hasTrialInFlight.get();
    }

    /// @return false if another batch is trying the node; otherwise the caller must call [#endTrial]
    boolean tryBeginTrial() {
        return hasTrialInFlight.compareAndSet(false, true);
    }

    void endTrial() {
        hasTrialInFlight.set(false);
    }
}
