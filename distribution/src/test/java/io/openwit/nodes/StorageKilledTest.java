package io.openwit.nodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.openwit.handoff.BatchToResend;
import io.openwit.handoff.FlightEndpoint;
import io.openwit.handoff.HandoffConfig;
import io.openwit.handoff.Resender;
import io.openwit.handoff.TestBatches;
import io.openwit.handoff.UsualWays;
import io.openwit.handoff.WholeAnswers;
import io.openwit.handoff.flight.FlightResender;
import io.openwit.model.BatchId;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.net.CutProxy;
import io.openwit.net.CutProxy.Direction;
import io.openwit.storage.RunningStorage;
import io.openwit.testing.Effort;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Only storage is killed: between its write and its answer, or during a conversion.
@Tag(Effort.WIDE)
class StorageKilledTest {
    private static final int BATCHES = 20;
    private static final int LARGE_BATCHES = 60;
    private static final int LARGE_ROWS = 5_000;

    @Test
    void aBatchWrittenButNeverAcknowledgedIsStoredOnce(@TempDir Path directory) throws Exception {
        Map<String, String> settings = Shape.withoutPostgres(directory.resolve("storage"), "s1");
        try (NodeProcess storage = NodeProcess.start(directory, "storage", settings);
                CutProxy proxy = new CutProxy(storage.port("flight"))) {
            HandoffConfig config = UsualWays.flight(new FlightEndpoint("127.0.0.1", proxy.port()));
            List<BatchId> answered = new ArrayList<>();
            try (Resender sender = new FlightResender(config, RunningStorage.CLOCKS)) {
                send(sender, answered, 0, 1);
                sender.awaitAnswers();
                assertThat(answered).hasSize(1);
                send(sender, answered, 1, 2);
                proxy.lose(Direction.ANSWERS);
                send(sender, answered, 2, BATCHES);
                Sql sql = Sql.of(storage);
                await().atMost(Duration.ofSeconds(60))
                        .until(() -> sql.number("select count(distinct batch_id) from logs") == BATCHES);
                storage.kill();
            }
            proxy.endConnections();

            answered.clear();
            try (NodeInJvm returned = storage.startAgainInJvm();
                    Resender sender = new FlightResender(config, RunningStorage.CLOCKS)) {
                send(sender, answered, 0, BATCHES);
                sender.awaitAnswers();

                assertThat(answered).hasSize(BATCHES);
                assertThat(Sql.of(returned).number("select count(*) from logs")).isEqualTo(2 * BATCHES);
            }
        }
    }

    /// A full staging file has two row groups. The kill comes as soon as the pool has encoded a column.
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 8})
    void rowsThatThePoolWasEncodingAreStoredOnce(int threads, @TempDir Path directory) throws Exception {
        Map<String, String> settings = Shape.withoutPostgres(directory.resolve("storage"), "s1");
        settings.put("memory.max_memory_gb", "4");
        settings.put("storage_node.parquet.flush_seconds", "1");
        settings.put("storage_node.parquet.flush_rows", "120000");
        NodeProcess.How how = NodeProcess.How.plain().with(List.of("-XX:ActiveProcessorCount=" + threads, "-Xmx1g"));
        try (NodeProcess storage = NodeProcess.launch(how, directory, "storage", settings)) {
            storage.awaitReady();
            assertThat(storage.metric("openwit_backlog_pool_threads")).isEqualTo(threads);
            sendLarge(storage, LARGE_BATCHES / 2);
            await().pollInterval(Duration.ofMillis(10)).atMost(Duration.ofSeconds(60))
                    .until(() -> storage.metric("openwit_backlog_pool_seconds_total") > 0);
            storage.kill();
        }

        try (NodeProcess storage = NodeProcess.launch(how, directory, "storage", settings)) {
            storage.awaitReady();
            sendLarge(storage, LARGE_BATCHES);
            await().atMost(Duration.ofSeconds(60)).until(() -> storage.metric("openwit_storage_pending_rows") == 0);

            Sql sql = Sql.of(storage);
            assertThat(sql.number("select count(*) from logs")).isEqualTo(LARGE_BATCHES * LARGE_ROWS);
            assertThat(sql.number("select count(*) from (select distinct batch_id, body from logs)"))
                    .isEqualTo(LARGE_BATCHES * LARGE_ROWS);
        }
    }

    private static void sendLarge(NodeProcess storage, int batches) throws Exception {
        TenantId tenant = new TenantId("acme");
        String[] bodies = IntStream.range(0, LARGE_ROWS).mapToObj(row -> "row " + row).toArray(String[]::new);
        ByteBuffer rows = TestBatches.logs(tenant, bodies).rows();
        HandoffConfig config = UsualWays.flight(new FlightEndpoint("127.0.0.1", storage.port("flight")));
        try (Resender sender = new FlightResender(config, RunningStorage.CLOCKS)) {
            for (int i = 0; i < batches; i++) {
                BatchId id = BatchId.parse("n1-5e0f93aa-3-" + i);
                sender.send(new BatchToResend(id, Optional.empty(), tenant, Signal.LOGS, LARGE_ROWS, rows.duplicate()),
                        new WholeAnswers(_ -> {}, _ -> {}));
            }
            sender.awaitAnswers();
        }
    }

    private static void send(Resender sender, List<BatchId> answered, int from, int to) throws Exception {
        for (int i = from; i < to; i++) {
            BatchToResend kept = new BatchToResend(
                    BatchId.parse("n1-5e0f93aa-3-" + i), Optional.empty(), new TenantId("acme"), Signal.LOGS, 2,
                    TestBatches.logs(new TenantId("acme"), "a" + i, "b" + i).rows());
            sender.send(kept, new WholeAnswers(answered::add, _ -> {}));
        }
    }
}
