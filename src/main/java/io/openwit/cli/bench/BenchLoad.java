package io.openwit.cli.bench;

import io.openwit.base.process.SystemClocks;
import io.openwit.cli.load.LoadOptions;
import io.openwit.cli.load.LoadReport;
import io.openwit.cli.load.LoadRun;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/// A load that this process sends, together with its threads.
///
/// Each load has a random seed, so that the node does not take its rows for duplicates of an earlier load.
public final class BenchLoad implements AutoCloseable {
    private final ExecutorService threads;
    private final LoadRun run;

    /// Starts a load on virtual threads.
    public BenchLoad(LoadOptions.Builder options) {
        this(options, Executors.newVirtualThreadPerTaskExecutor());
    }

    /// @param threads closed with this load
    BenchLoad(LoadOptions.Builder options, ExecutorService threads) {
        this.threads = threads;
        SecureRandom random = new SecureRandom();
        run = new LoadRun(options.seed(random.nextLong()).build(), new SystemClocks(), threads, random);
        run.start();
    }

    public LoadRun run() {
        return run;
    }

    /// Waits for the end of the load, which its options limit.
    public LoadReport finish() throws InterruptedException {
        run.await(Duration.ofNanos(Long.MAX_VALUE));
        return run.report();
    }

    @Override
    public void close() {
        try (threads) {
            run.close();
        }
    }
}
