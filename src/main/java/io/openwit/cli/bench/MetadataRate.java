package io.openwit.cli.bench;

import static io.openwit.cli.bench.BenchTable.format;

import io.opentelemetry.api.OpenTelemetry;
import io.openwit.base.model.Batch;
import io.openwit.base.model.Clocks;
import io.openwit.base.model.TenantId;
import io.openwit.base.postgres.EmbeddedPostgresServer;
import io.openwit.base.postgres.MetadataDatabase;
import io.openwit.base.postgres.MetastoreConfigException;
import io.openwit.base.postgres.PostgresPrograms;
import io.openwit.base.process.CommandException;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.cli.bench.WalNode.Behind;
import io.openwit.follower.metastore.BatchTables;
import io.openwit.follower.metastore.Metastore;
import io.openwit.follower.metastore.NodeStart;
import io.openwit.follower.metastore.SkippedBatches;
import io.openwit.wal.Follower;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/// Measures how fast the metastore writes a backlog of batches to the embedded Postgres.
final class MetadataRate {
    private static final int PRODUCERS = 512;
    private static final int WARMING_BATCHES = 50_000;
    private static final int BATCHES = 200_000;
    private static final int MIN_PER_SECOND = 20_000;
    private static final long GIB = 1L << 30;
    private static final Duration LIMIT = Duration.ofMinutes(2);

    private final BenchDirectory directory;
    private final Clocks clocks;
    private final Consumer<String> progress;

    MetadataRate(BenchDirectory directory, Clocks clocks, Consumer<String> progress) {
        this.directory = directory;
        this.clocks = clocks;
        this.progress = progress;
    }

    void run(BenchTable table) throws IOException, InterruptedException, CommandException {
        progress.accept("batches into Postgres");
        directory.require(2 * GIB);
        try (WalNode node = WalNode.open(directory.resolve("metadata"), Behind.STANDING, GIB, true, clocks);
                EmbeddedPostgresServer postgres = EmbeddedPostgresServer.start(
                        directory.resolve("postgres"),
                        PostgresPrograms.chooseCache(directory.resolve("postgres-binaries")),
                        new SecureRandom());
                MetadataDatabase database = new MetadataDatabase(postgres.connectionString(), 2)) {
            Telemetry telemetry = new Telemetry(clocks, OpenTelemetry.noop());
            Follower follower = node.node().wal().follower("metastore", false);
            Metastore metastore = new Metastore(
                    new BatchTables(database, 1, Long.MAX_VALUE),
                    follower,
                    new NodeStart(node.node().node(), node.node().epoch(), node.node().incarnation(), true, 0),
                    List.of(),
                    frame -> "handoff",
                    List::of,
                    SkippedBatches.NONE,
                    clocks,
                    new SplittableRandom(clocks.wallNanos()),
                    telemetry);
            tell(node, follower, metastore, 0, WARMING_BATCHES);
            double perSecond = tell(node, follower, metastore, WARMING_BATCHES, BATCHES);
            table.add(
                    "batches into the embedded Postgres",
                    format("%,.0f batches/s", perSecond),
                    format(">= %,d/s", MIN_PER_SECOND),
                    perSecond >= MIN_PER_SECOND);
        } catch (MetastoreConfigException e) {
            throw new IllegalStateException("the address of the embedded Postgres was refused", e);
        } finally {
            BenchDirectory.remove(directory.resolve("metadata"));
            BenchDirectory.remove(directory.resolve("postgres"));
        }
    }

    /// Appends batches to the WAL, and then writes them to Postgres.
    ///
    /// @return batches per second that Postgres took
    private double tell(WalNode node, Follower follower, Metastore metastore, long first, int batches)
            throws InterruptedException, CommandException {
        Batch small = BenchBatches.ofNoise(2, 1 << 10);
        WalBench.checkAnswered(new Producers(PRODUCERS, clocks)
                .run(
                        node.node(),
                        number -> BenchBatches.anew(small, first + number, TenantId.DEFAULT),
                        LIMIT,
                        batches));
        long began = clocks.monotonicNanos();
        while (follower.lagBytes() > 0) {
            metastore.step();
            if (clocks.monotonicNanos() - began > LIMIT.toNanos()) {
                throw CommandException.failed("Postgres did not get all batches within " + LIMIT.toSeconds() + " s");
            }
        }
        return batches * 1e9 / (clocks.monotonicNanos() - began);
    }
}
