package io.openwit.storage.lake;

import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.model.NodeId;
import io.openwit.model.Signal;
import io.openwit.storage.RunningStorage;
import io.openwit.storage.SealedLogs;
import io.openwit.storage.SteppedStore;
import io.openwit.storage.lake.ledger.LedgerNodeProgressTable;
import io.openwit.storage.lake.ledger.PostgresLakeLedger;
import io.openwit.storage.lake.ledger.StoragePeerTable;
import io.openwit.storage.lake.repair.LakeRepair;
import io.openwit.storage.sql.ForeignParquetBatchIdReader;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The clock of the node and of its Postgres was ahead, and is right again.
@Tag(Effort.WIDE)
class WrongClockTest {
    @TempDir
    Path dir;

    private TestLake lake;
    private SteppedPublisher publisher;

    @BeforeEach
    void start() throws Exception {
        lake = TestLake.inDirectory(dir);
        publisher = new SteppedPublisher(lake.lake);
        commit(1);
    }

    @AfterEach
    void stop() throws IOException {
        lake.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"PT3M", "P40D"})
    void theNextCommitCorrectsTheTimesOfTheTable(Duration ahead) throws IOException {
        commit(2);
        Files.writeString(metadata(), Pattern.compile("(?<=(timestamp|last-updated)-ms\":)[0-9]+")
                .matcher(Files.readString(metadata()))
                .replaceAll(time -> Long.toString(Long.parseLong(time.group()) + ahead.toMillis())));

        commit(3);

        assertThat(lake.rows(Signal.LOGS)).isEqualTo(3);
        assertThat(Pattern.compile("-ms\":([0-9]+)").matcher(Files.readString(metadata())).results())
                .as("the times that other engines read")
                .hasSizeGreaterThan(6)
                .allMatch(time -> Long.parseLong(time.group(1)) <= System.currentTimeMillis());
    }

    @Test
    void futureTimesInTheLedgerHoldNothingUp() throws IOException {
        PostgresLakeLedger ledger = lake.lake.postgres();
        StoragePeerTable peers = lake.lake.ledger().peers();
        LedgerNodeProgressTable own = new LedgerNodeProgressTable(ledger, new NodeId("own"));
        ledger.lease("killed", LakeCommitter.LEASE);
        peers.announce(new StoragePeerTable.Peer(new NodeId("killed"), "127.0.0.1", 1, false, "secret"));
        new LedgerNodeProgressTable(ledger, new NodeId("killed")).report(0, () -> Duration.ZERO);
        own.report(0, () -> Duration.ZERO);
        execute("""
                update openwit_lake_lease set ends_at = ends_at + interval '40 days';
                update openwit_lake_peers set seen_at = seen_at + interval '40 days';
                update openwit_lake_files set committed_at = committed_at + interval '40 days';
                update openwit_lake_nodes
                set seen_at = seen_at + interval '40 days', heard_since = heard_since + interval '40 days'""");

        ledger.prune(Signal.LOGS, 1, Duration.ZERO);
        peers.forget(new NodeId("killed"));
        own.report(0, () -> Duration.ZERO);
        execute("update openwit_lake_nodes set heard_since = heard_since - interval '1 minute'");

        assertThat(ledger.lease("next", LakeCommitter.LEASE)).isTrue();
        assertThat(ledger.above(Signal.LOGS, 0, 1).entries()).isEmpty();
        assertThat(peers.all()).isEmpty();
        assertThat(own.unpublishedElsewhere()).isEmpty();
    }

    @Test
    void aRepairGoesAboveTheMarkOfAnEarlierOne() throws IOException {
        new LakeTableRepair(lake.lake, Signal.TRACES)
                .fence(System.currentTimeMillis() + Duration.ofDays(40).toMillis());

        new LakeRepair(lake.lake, new ForeignParquetBatchIdReader(dir), Runnable::run, RunningStorage.CLOCKS).run();

        commit(2);
        assertThat(lake.rows(Signal.LOGS)).isEqualTo(2);
    }

    private void commit(int batch) throws IOException {
        publisher.publish(new SteppedStore.Rows(batch, "acme", SealedLogs.MIDNIGHT, 1).from("n1"));
        lake.commit();
    }

    private Path metadata() throws IOException {
        LakeTable table = lake.lake.tables().load(Signal.LOGS);
        return Path.of(URI.create(LakeTable.metadataOf(table.iceberg()).metadataFileLocation()));
    }

    private void execute(String sql) throws IOException {
        lake.database.changeAndAsk(connection -> connection.createStatement().execute(sql));
    }
}
