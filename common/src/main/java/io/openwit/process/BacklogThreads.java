package io.openwit.process;

import io.openwit.stepper.BacklogPool;
import io.openwit.system.OperatingSystem;
import io.openwit.telemetry.Metrics;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// Makes the [BacklogPool] of a node or a command. Its threads begin with the first tasks, and end when they are idle.
///
/// On Linux these threads have a lower priority, so that clients get their answers first. The outputs use the pool only
/// if it has at least two threads, and storage only for files of 8,192 rows or more.
public final class BacklogThreads {
    /// On a full processor, Linux gives such a thread a third of the time of a thread that answers clients. With a much
    /// smaller share, a long burst of requests would make the outputs leave gaps.
    private static final int NICENESS = 5;

    private static final Duration KEEP_IDLE = Duration.ofSeconds(30);

    /// The heap that a thread of a command may need for a batch, its traces and its part of the sent record.
    private static final long COMMAND_THREAD_BYTES = 384L << 20;

    private BacklogThreads() {}

    /// A thread for each processor, as far as the heap allows.
    public static BacklogPool ofCommand() {
        Runtime runtime = Runtime.getRuntime();
        int threads = Math.clamp(runtime.maxMemory() / COMMAND_THREAD_BYTES, 1, runtime.availableProcessors());
        return new BacklogPool(threads, newPool(threads));
    }

    public static BacklogPool open(int threads, Metrics metrics) {
        metrics.backlogPoolThreads.set(threads);
        if (threads == 0) {
            return BacklogPool.NONE;
        }
        Executor pool = newPool(threads);
        return new BacklogPool(threads, task -> {
            metrics.backlogPoolTasks.inc();
            pool.execute(() -> run(task, metrics));
        });
    }

    private static Executor newPool(int threads) {
        ThreadFactory named = Thread.ofPlatform().name("backlog-", 1).daemon(true).factory();
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                threads, threads, KEEP_IDLE.toSeconds(), TimeUnit.SECONDS, new LinkedBlockingQueue<>(),
                work -> named.newThread(() -> {
                    OperatingSystem.CURRENT.lowerPriorityOfThread(NICENESS);
                    work.run();
                }));
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    private static void run(Runnable task, Metrics metrics) {
        long began = System.nanoTime();
        try {
            task.run();
        } finally {
            metrics.backlogPoolSeconds.inc((System.nanoTime() - began) / 1e9);
            metrics.backlogPoolTasks.dec();
        }
    }
}
