package io.openwit.base.process;

import io.openwit.base.model.Stepper;
import io.openwit.base.telemetry.Alarm;
import io.openwit.base.telemetry.Alarms;
import io.openwit.base.telemetry.LoopTimes;
import io.openwit.base.telemetry.LoopTimes.State;
import io.openwit.base.telemetry.Telemetry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// The threads that run the steppers of this process. Each [Stepper] has its own thread, named after what it does. No
/// thread is ever interrupted, because an interrupt would close the file that the thread is writing.
///
/// If a step throws, that is a bug in OpenWit. It is logged once, the alarm `loop-NAME` is raised, and the loop goes on
/// after a pause. A *critical* loop ends instead. [#start] and [#stop] are called by one thread at a time.
public final class Loops {
    /// How long a loop without work waits at most before its next step.
    static final long IDLE_NANOS = 100_000_000L;

    private static final Logger LOG = Logger.getLogger(Loops.class.getName());

    private final Alarms alarms;
    private final LoopTimes times;
    private final Duration pause;
    private final Map<String, Loop> loops = new LinkedHashMap<>();

    /// @param pause after a step that has thrown
    public Loops(Telemetry telemetry, Duration pause) {
        alarms = telemetry.alarms();
        times = telemetry.loopTimes();
        this.pause = pause;
    }

    /// Starts a thread with this name.
    public void start(String name, Stepper stepper) {
        Loop.Failure failure = thrown -> {
            failed(name, thrown);
            times.enter(State.BLOCKED);
            LockSupport.parkNanos(pause.toNanos());
            return true;
        };
        begin(new Loop(name, stepper, failure, () -> alarms.clear(Alarm.LOOP, name)));
    }

    /// Starts a thread whose loop ends when a step throws. `onFailure` then decides what happens.
    public void startCritical(String name, Stepper stepper, Consumer<Throwable> onFailure) {
        Loop.Failure failure = thrown -> {
            onFailure.accept(thrown);
            return false;
        };
        begin(new Loop(name, stepper, failure, () -> {}));
    }

    private void begin(Loop loop) {
        String name = loop.name;
        if (loops.containsKey(name)) {
            throw new IllegalArgumentException("a loop with this name exists already: " + name);
        }
        Thread thread = Thread.ofPlatform().name(name).daemon(true).unstarted(loop);
        loop.thread = thread;
        loops.put(name, loop);
        thread.start();
    }

    private void failed(String name, Throwable thrown) {
        boolean first = !alarms.standing().containsKey(Alarm.LOOP.label(name));
        alarms.raise(Alarm.LOOP, name, "a step of " + name + " failed: " + thrown + "; it is tried again every "
                + pause.toMillis() + " ms");
        if (first) {
            LOG.log(Level.SEVERE, "step failed: loop=" + name, thrown);
        }
    }

    /// Ends the loop after its current step, and waits for that.
    ///
    /// @return whether it ended within the limit; a loop that is not running has ended
    public boolean stop(String name, Duration limit) {
        Loop loop = loops.get(name);
        if (loop == null) {
            return true;
        }
        loop.stopping = true;
        Thread thread = loop.thread;
        if (thread == null) {
            return true;
        }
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
            LOG.log(Level.WARNING, "loop did not end: loop={0} waited_ms={1}", new Object[] {name, limit.toMillis()});
            return false;
        }
        loops.remove(name);
        return true;
    }

    /// Lets every loop that still runs end after its current step, without waiting for that.
    public void endRemaining() {
        loops.values().forEach(loop -> loop.stopping = true);
    }

    /// @param limit gives the time that one thread may take to end
    public Group group(Supplier<Duration> limit) {
        return new Group(limit);
    }

    /// Loops that stop together, the last one first.
    public final class Group {
        private final Supplier<Duration> limit;
        private final List<String> running = new ArrayList<>();

        private Group(Supplier<Duration> limit) {
            this.limit = limit;
        }

        /// Starts a thread with this name.
        public void start(String name, Stepper stepper) {
            Loops.this.start(name, stepper);
            running.addFirst(name);
        }

        /// Starts a thread whose loop ends when a step throws. `onFailure` then decides what happens.
        public void startCritical(String name, Stepper stepper, Consumer<Throwable> onFailure) {
            Loops.this.startCritical(name, stepper, onFailure);
            running.addFirst(name);
        }

        /// Ends each loop after its current step, and waits for that.
        ///
        /// @return whether all have ended in time
        public boolean stop() {
            return stop(limit.get());
        }

        /// As [#stop()], for work that is not worth a long wait.
        public boolean stop(Duration atMost) {
            running.removeIf(name -> Loops.this.stop(name, Collections.min(List.of(atMost, limit.get()))));
            return running.isEmpty();
        }
    }

    /// The work of one thread.
    private final class Loop implements Runnable {
        private final String name;
        private final Stepper stepper;
        private final Failure onFailure;
        private final Runnable onRecovery;
        private volatile boolean stopping;
        private volatile @Nullable Thread thread;

        /// Handles an exception, and returns whether the loop goes on.
        @FunctionalInterface
        private interface Failure {
            boolean goOn(Throwable thrown);
        }

        Loop(String name, Stepper stepper, Failure onFailure, Runnable onRecovery) {
            this.name = name;
            this.stepper = stepper;
            this.onFailure = onFailure;
            this.onRecovery = onRecovery;
        }

        @Override
        public void run() {
            times.begin(name);
            try {
                stepUntilStopped();
            } finally {
                times.end();
            }
        }

        private void stepUntilStopped() {
            boolean failing = false;
            while (!stopping) {
                try {
                    times.enter(State.BUSY);
                    if (!stepper.step()) {
                        times.enter(State.IDLE);
                        stepper.awaitWork(IDLE_NANOS);
                    }
                    if (failing) {
                        failing = false;
                        onRecovery.run();
                    }
                } catch (Throwable e) {
                    failing = true;
                    if (!onFailure.goOn(e)) {
                        return;
                    }
                }
            }
        }
    }
}
