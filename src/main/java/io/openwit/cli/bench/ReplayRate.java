package io.openwit.cli.bench;

import static io.openwit.cli.bench.BenchTable.format;

import io.opentelemetry.api.OpenTelemetry;
import io.openwit.base.deadletter.BatchLetters;
import io.openwit.base.disk.FileDisk;
import io.openwit.base.model.Batch;
import io.openwit.base.model.Clocks;
import io.openwit.base.model.Outcome;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.base.process.CommandException;
import io.openwit.base.process.Loops;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.cli.bench.WalNode.Behind;
import io.openwit.follower.handoff.FlightEndpoint;
import io.openwit.follower.handoff.Handoff;
import io.openwit.follower.handoff.HandoffConfig;
import io.openwit.follower.handoff.flight.FlightWire;
import io.openwit.wal.Follower;
import java.io.IOException;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/// Measures how fast a backlog is sent when the endpoint returns, while new batches arrive at the same rate as before.
final class ReplayRate {
    private static final long ROWS_PER_SECOND = 500_000;
    private static final int REQUESTS_PER_BATCH = 8;
    private static final int ROWS_PER_REQUEST = 1_000;

    /// Rows in the batches of the warm-up. They are small, because the compiler needs many batches, not many rows.
    private static final int ROWS_PER_SMALL_BATCH = 250;

    private static final long MAX_WAIT_NANOS = 1_000_000;
    private static final long GIB = 1L << 30;
    private static final double MIN_TIMES = 3;
    private static final double MAX_SENDER_NANOS = 125;
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final Duration STOP_LIMIT = Duration.ofSeconds(30);

    private final BenchDirectory directory;
    private final Clocks clocks;
    private final Duration away;
    private final Consumer<String> progress;

    /// The result of one replay.
    ///
    /// @param times its speed, as a multiple of the speed at which the backlog was written
    private record Replay(double times, double senderNanosPerRow) {}

    /// The CPU time that the sender's threads had used when this many batches were answered.
    private record Moment(double answered, long cpuNanos) {
        static Moment of(Telemetry telemetry, FlightEndpoint endpoint) {
            double answered = telemetry.metrics().handoffBatches.labelValues(endpoint.toString(), "answered").get();
            return new Moment(answered, ProcessCpu.nanos(ReplayRate::isSender));
        }
    }

    /// Sends batches at an even rate on the caller's thread.
    private final class Traffic {
        private final WalNode node;
        private final Batch batch;
        private final long began = clocks.monotonicNanos();
        private long sent;

        private Traffic(WalNode node, Batch batch) {
            this.node = node;
            this.batch = batch;
        }

        /// Sends the next batch if it is due, otherwise waits a little.
        private void go() throws CommandException {
            long due = began + (long) (sent * 1e9 * batch.header().rows() / ROWS_PER_SECOND);
            long early = due - clocks.monotonicNanos();
            if (early > 0) {
                LockSupport.parkNanos(Math.min(early, MAX_WAIT_NANOS));
                return;
            }
            Outcome outcome = node.node().consume(BenchBatches.anew(batch, sent++, TenantId.DEFAULT));
            if (!(outcome instanceof Outcome.Accepted)) {
                throw CommandException.failed("the WAL refused a batch: " + outcome);
            }
        }
    }

    /// @param away how long there is no endpoint
    ReplayRate(BenchDirectory directory, Clocks clocks, Duration away, Consumer<String> progress) {
        this.directory = directory;
        this.clocks = clocks;
        this.away = away;
        this.progress = progress;
    }

    void run(BenchTable table) throws IOException, CommandException {
        progress.accept("a backlog and its replay");
        directory.require(4 * GIB);
        replay(away, BenchBatches.ofRequests(Signal.LOGS, 1, ROWS_PER_SMALL_BATCH));
        Batch batch = BenchBatches.ofRequests(Signal.LOGS, REQUESTS_PER_BATCH, ROWS_PER_REQUEST);
        replay(away, batch);
        replay(away, batch);
        Replay replay = replay(away, batch);
        table.add(
                format("replay of %d s at %,d rows/s, with the same load going"
                        + " on", away.toSeconds(), ROWS_PER_SECOND),
                format(
                        "%.1f times as fast, %.1f M rows/s", replay.times, replay.times * ROWS_PER_SECOND / 1e6),
                ">= 3 times",
                replay.times >= MIN_TIMES);
        table.add(
                "  CPU of the sender's threads",
                format("%.0f ns a row", replay.senderNanosPerRow),
                "<= 125 ns",
                replay.senderNanosPerRow <= MAX_SENDER_NANOS);
    }

    private Replay replay(Duration backlog, Batch batch) throws IOException, CommandException {
        Telemetry telemetry = new Telemetry(clocks, OpenTelemetry.noop());
        Loops loops = new Loops(telemetry, Duration.ofSeconds(1));
        try (WalNode node = WalNode.open(directory.resolve("replay"), Behind.STANDING, 3 * GIB, true, clocks);
                AnsweringEndpoint endpoint = new AnsweringEndpoint()) {
            Follower follower = node.node().wal().follower("handoff", true);
            Traffic traffic = new Traffic(node, batch);
            while (clocks.monotonicNanos() - traffic.began < backlog.toNanos()) {
                traffic.go();
            }
            double writtenPerSecond = perSecond(node.node().wal().durable().bytes(), traffic.began);
            long waiting = traffic.sent;
            FlightEndpoint to = new FlightEndpoint("127.0.0.1", endpoint.port());
            try (Handoff handoff = FlightWire.handoff(
                    HandoffConfig.to(to),
                    follower,
                    _ -> true,
                    new BatchLetters(new FileDisk(), directory.resolve("replay-refused"), 0, telemetry),
                    Runnable::run,
                    node.node().node(),
                    node.node().epoch(),
                    clocks,
                    new SplittableRandom(clocks.wallNanos()),
                    telemetry)) {
                long back = clocks.monotonicNanos();
                Moment first = Moment.of(telemetry, to);
                Moment last = first;
                loops.start("handoff", handoff);
                try {
                    // The follower cannot come nearer while batches arrive, because its position moves only a few times
                    // a second.
                    while (follower.lagBytes() > writtenPerSecond / 2) {
                        if (clocks.monotonicNanos() - back > LIMIT.toNanos()) {
                            throw CommandException.failed(
                                    "the backlog was not sent within " + LIMIT.toSeconds() + " s");
                        }
                        traffic.go();
                        last = Moment.of(telemetry, to);
                        // The first batches do not count, because the connection and its threads are still being set
                        // up.
                        first = first.answered < waiting / 4.0 ? last : first;
                    }
                } finally {
                    loops.stop("handoff", STOP_LIMIT);
                }
                double times = perSecond(handoff.storedBytes(), back) / writtenPerSecond;
                double rows = (last.answered - first.answered) * batch.header().rows();
                return new Replay(times, (last.cpuNanos - first.cpuNanos) / rows);
            }
        } finally {
            BenchDirectory.remove(directory.resolve("replay"));
        }
    }

    /// Whether a thread is the handoff's, or one of the channel that it sends through.
    private static boolean isSender(String thread) {
        return thread.equals("handoff") || thread.startsWith("grpc-default-worker");
    }

    private double perSecond(long bytes, long since) {
        return bytes * 1e9 / (clocks.monotonicNanos() - since);
    }
}
