package io.openwit.cli.bench;

import io.openwit.base.model.Signal;
import io.openwit.cli.load.LoadOptions;
import io.openwit.cli.load.LoadOptions.Protocol;
import io.openwit.cli.load.LoadRun;
import io.openwit.storage.config.StorageSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/// The part of `bench pipeline` that measures how many rows a node can take permanently. The WAL takes more rows than
/// storage writes to Parquet files, but only until the volume is full.
///
/// Design note: the load runs on platform threads, so that its CPU time can be told from that of the node.
final class SustainedBench {
    static final String LOAD_THREAD = "load-";

    private static final Signal SIGNAL = Signal.LOGS;

    /// This part of the time, and at most [#MAX_SETTLING], passes before the first reading, so that the backlog has
    /// reached its usual size.
    private static final int SETTLING_PART = 5;

    private static final Duration MAX_SETTLING = Duration.ofSeconds(20);
    private static final Duration PAUSE = Duration.ofMillis(250);
    private static final long LOOK_MILLIS = 20;

    /// Without a rate, the load pauses while the rows of this many landing files are not in Parquet files. Storage then
    /// always has work.
    private static final int MAX_FILES_BEHIND = 4;

    private final WholeNode node;
    private final BenchDirectory directory;
    private final Duration time;
    private final SteadyLoad steady;
    private final long maxBacklogRows;

    /// @param node has been started, and has no backlog
    SustainedBench(WholeNode node, BenchDirectory directory, Duration time, SteadyLoad steady) {
        this.node = node;
        this.directory = directory;
        this.time = time;
        this.steady = steady;
        maxBacklogRows = (long) MAX_FILES_BEHIND * node.config().get(StorageSettings.STORAGE_FLUSH_ROWS);
    }

    BenchTable run() throws IOException, InterruptedException {
        // The load lasts longer than the measurement, which ends it.
        LoadOptions.Builder options =
                steady.applyTo(node.loadOver(Protocol.HTTP)).signals(SIGNAL).duration(time.multipliedBy(2));
        ThreadFactory threads = Thread.ofPlatform().name(LOAD_THREAD, 0).daemon(true).factory();
        try (BenchLoad sender = new BenchLoad(options, Executors.newCachedThreadPool(threads))) {
            LoadRun load = sender.run();
            long began = System.nanoTime();
            load.start();
            Duration settling = time.dividedBy(SETTLING_PART);
            await(load, settling.compareTo(MAX_SETTLING) < 0 ? settling : MAX_SETTLING);
            ThreadShares cpu = new ThreadShares();
            Readings readings = new Readings(NodeReading.of(node.runtime(), SIGNAL));
            boolean hasRoom = true;
            while (hasRoom && System.nanoTime() - began < time.toNanos()) {
                await(load, PAUSE);
                readings.add(NodeReading.of(node.runtime(), SIGNAL));
                cpu.look();
                hasRoom = directory.room() > 0;
            }
            return new SustainedTable(steady, readings, cpu.nanos(), load.report(), hasRoom).table();
        }
    }

    /// Waits. If storage sets the pace, the load pauses meanwhile whenever storage is behind.
    private void await(LoadRun load, Duration pause) throws InterruptedException {
        long began = System.nanoTime();
        while (System.nanoTime() - began < pause.toNanos()) {
            if (steady.hasNoRate()) {
                load.hold(NodeReading.backlogRows(node.runtime(), SIGNAL) > maxBacklogRows);
            }
            TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
        }
    }
}
