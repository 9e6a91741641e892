package io.openwit.base.process;

import io.openwit.base.stepper.BacklogPool;
import io.openwit.base.system.OperatingSystem;
import io.openwit.base.telemetry.Metrics;
import java.time.Duration;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// Makes the [BacklogPool] of a node. Its threads begin with the first tasks, and end when they are idle.
public final class BacklogThreads {
    /// On a full processor, Linux gives such a thread a third of the time of a thread that answers clients. With a much
    /// smaller share, a long burst of requests would make the outputs leave gaps.
    private static final int NICENESS = 5;

    private static final Duration KEEP_IDLE = Duration.ofSeconds(30);

    private BacklogThreads() {}

    public static BacklogPool open(int threads, Metrics metrics) {
        metrics.backlogPoolThreads.set(threads);
        if (threads == 0) {
            return BacklogPool.NONE;
        }
        ThreadFactory named = Thread.ofPlatform().name("backlog-", 1).daemon(true).factory();
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                threads, threads, KEEP_IDLE.toSeconds(), TimeUnit.SECONDS, new LinkedBlockingQueue<>(),
                work -> named.newThread(() -> {
                    OperatingSystem.CURRENT.lowerPriorityOfThread(NICENESS);
                    work.run();
                }));
        pool.allowCoreThreadTimeOut(true);
        return new BacklogPool(threads, task -> {
            metrics.backlogPoolTasks.inc();
            pool.execute(() -> run(task, metrics));
        });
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
