package io.openwit.bench;

import io.openwit.load.LoadOptions;
import io.openwit.load.LoadOptions.Protocol;
import io.openwit.load.LoadRun;
import io.openwit.model.Signal;
import io.openwit.node.NodeRuntime;
import io.openwit.process.SystemClocks;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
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

    private final NodeRuntime node;
    private final BenchDirectory directory;
    private final Duration time;
    private final SteadyLoad steady;
    private final long maxBacklogRows;

    /// @param node has been started, and has no backlog
    /// @param rowsPerFile rows after which the node closes a landing file
    SustainedBench(NodeRuntime node, BenchDirectory directory, Duration time, SteadyLoad steady, long rowsPerFile) {
        this.node = node;
        this.directory = directory;
        this.time = time;
        this.steady = steady;
        maxBacklogRows = MAX_FILES_BEHIND * rowsPerFile;
    }

    BenchTable run() throws IOException, InterruptedException {
        SecureRandom random = new SecureRandom();
        // The load lasts longer than the measurement, which ends it.
        LoadOptions options = steady.applyTo(LoadOptions.to("http://" + node.doors().get("http"), Protocol.HTTP))
                .signals(SIGNAL)
                .duration(time.multipliedBy(2))
                .seed(random.nextLong())
                .build();
        try (ExecutorService threads = Executors.newCachedThreadPool(
                        Thread.ofPlatform().name(LOAD_THREAD, 0).daemon(true).factory());
                LoadRun load = new LoadRun(options, new SystemClocks(), threads, random)) {
            long began = System.nanoTime();
            load.start();
            Duration settling = time.dividedBy(SETTLING_PART);
            await(load, settling.compareTo(MAX_SETTLING) < 0 ? settling : MAX_SETTLING);
            ThreadShares cpu = new ThreadShares();
            Readings readings = new Readings(NodeReading.of(node, SIGNAL));
            boolean hasRoom = true;
            while (hasRoom && System.nanoTime() - began < time.toNanos()) {
                await(load, PAUSE);
                readings.add(NodeReading.of(node, SIGNAL));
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
                load.hold(NodeReading.backlogRows(node, SIGNAL) > maxBacklogRows);
            }
            TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
        }
    }
}
