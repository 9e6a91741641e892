package io.openwit.base.process;

import io.openwit.base.model.FailureText;
import io.openwit.base.model.Invariant;
import io.openwit.base.model.Stepper;
import io.openwit.base.telemetry.Alarm;
import io.openwit.base.telemetry.Alarms;
import io.openwit.base.telemetry.LoopTimes;
import io.openwit.base.telemetry.LoopTimes.State;
import io.openwit.base.telemetry.Telemetry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;

/// The threads that run the steppers of this process. Each [Stepper] has its own thread, named after what it does. No
/// thread is ever interrupted, because an interrupt would close the file that the thread is writing. Thread-safe.
///
/// If a step throws, that is a bug in OpenWit. It is logged once, the alarm `loop-NAME` is raised, and the loop goes on
/// after a pause. A broken [Invariant], or any failure of a *critical* loop, ends the process instead.
public final class Loops {
    /// How long a loop without work waits at most before its next step, if it polls and if it does not.
    private static final long POLL_NANOS = 100_000_000L;

    private static final long IDLE_NANOS = 1_000_000_000L;

    private static final Logger LOG = Logger.getLogger(Loops.class.getName());

    private final Alarms alarms;
    private final LoopTimes times;
    private final Duration pause;
    private final Consumer<String> fatal;
    private final Map<String, Loop> running = new ConcurrentHashMap<>();

    /// @param pause after a step that has thrown
    /// @param fatal ends the process with this reason
    public Loops(Telemetry telemetry, Duration pause, Consumer<String> fatal) {
        alarms = telemetry.alarms();
        times = telemetry.loopTimes();
        this.pause = pause;
        this.fatal = fatal;
    }

    /// Starts a thread that no stop waits for. [#endRemaining] ends it.
    public void start(String name, Stepper stepper) {
        new Loop(name, stepper, false).start();
    }

    /// Makes an empty group.
    ///
    /// @param limit gives the time that one thread may take to end
    public Group group(Supplier<Duration> limit) {
        return new Group(limit);
    }

    /// Lets every loop that still runs end after its current step, without waiting for that.
    public void endRemaining() {
        running.values().forEach(loop -> loop.isStopping = true);
    }

    /// Loops that stop together, the last one first. Used by one thread at a time.
    public final class Group {
        private final Supplier<Duration> limit;
        private final List<Loop> members = new ArrayList<>();

        private Group(Supplier<Duration> limit) {
            this.limit = limit;
        }

        /// Starts a thread with this name.
        public void start(String name, Stepper stepper) {
            members.addFirst(new Loop(name, stepper, false).start());
        }

        /// Starts a thread that ends the process when a step throws.
        public void startCritical(String name, Stepper stepper) {
            members.addFirst(new Loop(name, stepper, true).start());
        }

        /// Ends each loop after its current step, and waits for that.
        ///
        /// @return whether all have ended in time
        public boolean stop() {
            return stop(limit.get());
        }

        /// As [#stop()], for work that is not worth a long wait.
        public boolean stop(Duration atMost) {
            members.removeIf(loop -> loop.stop(Collections.min(List.of(atMost, limit.get()))));
            return members.isEmpty();
        }
    }

    /// The work of one thread.
    private final class Loop {
        private final String name;
        private final Stepper stepper;
        private final boolean isCritical;
        private final Thread thread;
        private volatile boolean isStopping;
        private boolean isFailing;

        Loop(String name, Stepper stepper, boolean isCritical) {
            this.name = name;
            this.stepper = stepper;
            this.isCritical = isCritical;
            thread = Thread.ofPlatform().name(name).daemon(true).unstarted(this::run);
        }

        Loop start() {
            if (running.putIfAbsent(name, this) != null) {
                throw new IllegalArgumentException("a loop with this name exists already: " + name);
            }
            thread.start();
            return this;
        }

        boolean stop(Duration limit) {
            isStopping = true;
            long end = System.nanoTime() + limit.toNanos();
            boolean interrupted = false;
            while (thread.isAlive() && System.nanoTime() - end < 0) {
                LockSupport.unpark(thread);
                try {
                    thread.join(Duration.ofMillis(5));
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
            if (thread.isAlive()) {
                LOG.log(Level.WARNING, "loop did not end: loop={0} waited_ms={1}",
                        new Object[] {name, limit.toMillis()});
                return false;
            }
            return true;
        }

        private void run() {
            times.begin(name);
            try {
                while (!isStopping) {
                    step();
                }
            } finally {
                times.end();
                running.remove(name);
            }
        }

        private void step() {
            try {
                times.enter(State.BUSY);
                if (!stepper.step()) {
                    times.enter(State.IDLE);
                    stepper.awaitWork(stepper.polls() ? POLL_NANOS : IDLE_NANOS);
                }
                if (isFailing) {
                    isFailing = false;
                    alarms.clear(Alarm.LOOP, name);
                }
            } catch (Throwable e) {
                failed(e);
            }
        }

        private void failed(Throwable thrown) {
            // The failure of an errand reaches the thread that has asked for it as a cause.
            boolean isFatal = isCritical || thrown instanceof Invariant.Broken
                    || thrown.getCause() instanceof Invariant.Broken;
            if (isFatal || !isFailing) {
                LOG.log(Level.SEVERE, "step failed: loop=" + name, thrown);
            }
            isFailing = true;
            String what = "a step of " + name + " failed: " + FailureText.of(thrown);
            if (isFatal) {
                isStopping = true;
                fatal.accept(what + "; start the node again, and report this");
                return;
            }
            alarms.raise(Alarm.LOOP, name, what + "; it is tried again every " + pause.toMillis() + " ms");
            times.enter(State.BLOCKED);
            LockSupport.parkNanos(pause.toNanos());
        }
    }
}
