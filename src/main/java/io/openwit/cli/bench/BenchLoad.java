package io.openwit.cli.bench;

import io.openwit.base.process.SystemClocks;
import io.openwit.cli.load.LoadOptions;
import io.openwit.cli.load.LoadRun;
import java.security.SecureRandom;
import java.util.concurrent.ExecutorService;

/// A load that this process sends, together with its threads.
///
/// Each load has a random seed, so that the node does not take its rows for duplicates of an earlier load.
final class BenchLoad implements AutoCloseable {
    private final ExecutorService threads;
    private final LoadRun run;

    /// @param threads closed with this load
    BenchLoad(LoadOptions.Builder options, ExecutorService threads) {
        this.threads = threads;
        SecureRandom random = new SecureRandom();
        run = new LoadRun(options.seed(random.nextLong()).build(), new SystemClocks(), threads, random);
    }

    /// The caller starts the run.
    LoadRun run() {
        return run;
    }

    @Override
    public void close() {
        try (threads) {
            run.close();
        }
    }
}
