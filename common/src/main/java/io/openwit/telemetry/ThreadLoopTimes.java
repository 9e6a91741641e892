package io.openwit.telemetry;

import io.openwit.model.Clocks;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;

/// Divides the time of each loop into busy, idle and blocked, for `openwit_loop_seconds_total`. Thread-safe.
///
/// A loop is busy in a step and idle while it waits for work. A stepper calls [#enter] where that is not true. The
/// present state counts up to each sample, so a step that hangs shows while it hangs.
///
/// The time of a thread's own disk writes counts as busy. Only these threads can be blocked:
///
/// | thread | is blocked while |
/// |---|---|
/// | `gateway-N` | it waits for its turn to read a heavy request |
/// | `kafka` | it waits for answers, a partition is paused, or the brokers fail |
/// | `wal-writer` | the WAL has no room |
/// | `copy`, `metastore` | it waits for the bucket, or for Postgres |
/// | `handoff`, `output:NAME` | the destination takes no more, an answer takes over 0.1 s, or a retry is pending |
/// | `archive` | it waits for room, or to retry a write |
/// | `storage-lander` | earlier rows are not yet in Parquet, or a write has failed |
/// | `wal-keeper`, `storage-parquet` | it waits to retry its work |
public final class ThreadLoopTimes {
    private static final State[] STATES = State.values();

    private final Clocks clocks;
    private final Metrics metrics;
    private final ThreadLocal<Watch> ofThread = new ThreadLocal<>();

    /// Guarded by this object.
    private final Map<String, Watch> running = new LinkedHashMap<>();

    /// What a loop does.
    public enum State {
        BUSY,
        /// The loop has no work.
        IDLE,
        /// The loop has work, but waits for the next stage, for room or for a retry.
        BLOCKED;

        String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    ThreadLoopTimes(Clocks clocks, Metrics metrics) {
        this.clocks = clocks;
        this.metrics = metrics;
        metrics.sample(this::sample);
    }

    /// Begins to measure the calling thread as the loop with this name. A new loop is busy.
    public synchronized void begin(String loop) {
        ofThread.set(running.computeIfAbsent(loop, Watch::new));
    }

    /// Says what the calling thread does from here on. Does nothing on a thread that runs no loop.
    public void enter(State state) {
        Watch watch = ofThread.get();
        if (watch != null && watch.state != state) {
            watch.enter(state);
        }
    }

    /// Returns [#enter] of the calling thread's loop, for a thread that does its work while it sleeps.
    public Consumer<State> forOtherThreads() {
        Watch watch = ofThread.get();
        return watch == null ? _ -> {} : watch::enter;
    }

    /// Removes the series of a loop, because loops for other nodes come and go.
    public synchronized void end(String loop) {
        running.remove(loop);
        for (State state : STATES) {
            metrics.loopSeconds.remove(loop, state.label());
        }
    }

    private synchronized void sample() {
        for (Watch watch : running.values()) {
            long[] nanos = watch.take();
            for (State state : STATES) {
                metrics.loopSeconds.labelValues(watch.loop, state.label()).inc(nanos[state.ordinal()] / 1e9);
            }
        }
    }

    /// The times of one loop. One thread at a time changes the state, and may read it without the monitor.
    private final class Watch {
        private final String loop;
        private State state = State.BUSY;
        private long sinceNanos = clocks.monotonicNanos();
        private long[] nanos = new long[STATES.length];

        Watch(String loop) {
            this.loop = loop;
        }

        synchronized void enter(State next) {
            countPresent();
            state = next;
        }

        /// Returns the time in each state since the last call, by ordinal.
        synchronized long[] take() {
            countPresent();
            long[] taken = nanos;
            nanos = new long[STATES.length];
            return taken;
        }

        private void countPresent() {
            long now = clocks.monotonicNanos();
            nanos[state.ordinal()] += now - sinceNanos;
            sinceNanos = now;
        }
    }
}
