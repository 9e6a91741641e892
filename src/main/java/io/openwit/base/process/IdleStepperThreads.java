package io.openwit.base.process;

import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// The threads that chores share. One thread is always free, so a task that hangs delays no other. The number of
/// chores limits the number of threads. Thread-safe.
///
/// Design note: virtual threads would not do, because a call to a disk that hangs keeps its carrier.
final class IdleStepperThreads {
    private static final String FREE = "chores";

    /// Two tasks often coincide, and should not start a thread each time.
    private static final int MIN_THREADS = 3;

    private final ScheduledThreadPoolExecutor pool = new ScheduledThreadPoolExecutor(
            MIN_THREADS, Thread.ofPlatform().name(FREE).daemon(true).factory(), new ThreadPoolExecutor.DiscardPolicy());
    private int busy;

    IdleStepperThreads() {
        pool.setRemoveOnCancelPolicy(true);
        pool.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    /// @param name of the thread while it runs the task
    Future<?> schedule(String name, Runnable task, long delayNanos) {
        return pool.schedule(() -> {
            addBusy(1);
            Thread.currentThread().setName(name);
            try {
                task.run();
            } finally {
                Thread.currentThread().setName(FREE);
                addBusy(-1);
            }
        }, delayNanos, TimeUnit.NANOSECONDS);
    }

    /// Lets each thread end after its present task.
    void end() {
        pool.shutdown();
    }

    private synchronized void addBusy(int change) {
        busy += change;
        pool.setCorePoolSize(Math.max(MIN_THREADS, busy + 1));
    }
}
