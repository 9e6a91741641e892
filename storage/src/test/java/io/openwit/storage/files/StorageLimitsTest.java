package io.openwit.storage.files;

import static io.openwit.storage.StorageNodeTest.id;
import static io.openwit.storage.StorageNodeTest.metadata;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.Status;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.openwit.model.Signal;
import io.openwit.otlp.decode.Reading;
import io.openwit.otlp.generate.OtlpGenerator;
import io.openwit.storage.RawPut;
import io.openwit.storage.RunningStorage;
import io.openwit.storage.SealedLogs;
import io.openwit.storage.StorageSetup;
import io.openwit.storage.StoredParquet;
import io.openwit.storage.config.StorageConfig.Limits;
import io.openwit.storage.parquet.WrittenRows;
import io.openwit.storage.sql.QueryFailedException;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag(Effort.WIDE)
class StorageLimitsTest {
    @TempDir
    Path dir;

    private StorageSetup tight() {
        return tight(2 * (10 + StagedBatchLocation.EXTRA_ROWS));
    }

    private StorageSetup tight(int maxPendingRows) {
        return RunningStorage.config(dir)
                .withFlush(Duration.ofHours(1), 10)
                .withSql(256L << 20, 1, Duration.ofSeconds(10), 1000)
                .withLimits(new Limits(1 << 20, maxPendingRows, 1 << 20, 2, 1 << 20, 1));
    }

    @Test
    void withTooManyRowsBehindTheStreamIsNotReadOnUntilParquetIsMade() throws Exception {
        try (RunningStorage storage = RunningStorage.start(tight());
                RawPut put = storage.put().schema(Signal.LOGS)) {
            for (int i = 1; i <= 6; i++) {
                put.batch(metadata("acme", id(i), 10), SealedLogs.of("acme", 10, "b" + i));
                int sent = i;
                await().until(() -> put.answered.size() == Math.min(sent, 3));
            }
            await().during(Duration.ofMillis(250)).until(() -> put.answered.size() == 3);
            assertThat(storage.node.pendingRows()).isEqualTo(30);

            storage.convert();

            assertThat(put.finish().isOk()).isTrue();
            assertThat(put.answered).hasSize(6);
            assertThat(storage.number("select count(*) from logs")).isEqualTo(60);
        }
    }

    @Test
    void aTenantWhoseRowsWaitForParquetHoldsUpNoOther() throws Exception {
        try (RunningStorage storage = RunningStorage.start(tight(80));
                RawPut steady = storage.put().schema(Signal.LOGS);
                RawPut flood = storage.put().schema(Signal.LOGS)) {
            steady.batch(metadata("steady", id(1), 1), SealedLogs.of("steady", 1, "b1"));
            await().until(() -> steady.answered.size() == 1);
            flood.batch(metadata("flood", id(2), 40), SealedLogs.of("flood", 40, "b2"));
            await().until(() -> flood.answered.size() == 1);
            for (int i = 3; i <= 6; i++) {
                flood.batch(metadata("flood", id(i), 40), SealedLogs.of("flood", 40, "b" + i));
            }

            for (int i = 7; i <= 9; i++) {
                steady.batch(metadata("steady", id(i), 1), SealedLogs.of("steady", 1, "b" + i));
            }

            await().until(() -> steady.answered.size() == 4);
            assertThat(flood.answered).hasSize(1);
            storage.convert();
            assertThat(flood.finish().isOk()).isTrue();
            assertThat(steady.finish().isOk()).isTrue();
            assertThat(storage.number("select count(*) from logs")).isEqualTo(204);
        }
    }

    /// More rows have staged than fit into the engine's memory. A query that cannot copy them fails, and the next one
    /// copies them.
    @Test
    void queriesSeeMoreStagedRowsThanTheirMemoryHolds() throws Exception {
        // Only the nightly size exceeds the memory. In a build, ExtremeRowsTest does that with fewer, larger rows.
        int batches = Effort.of(50, 1_000);
        int rows = 300;
        StorageSetup config = RunningStorage.config(dir).withSql(128L << 20, 2, Duration.ofMinutes(2), 10);
        OtlpGenerator spans = new OtlpGenerator("landed", 7, SealedLogs.MIDNIGHT, 1_000);
        try (RunningStorage storage = RunningStorage.start(config);
                RawPut put = storage.put().schema(Signal.TRACES)) {
            for (int i = 1; i <= batches; i++) {
                spans.write(Signal.TRACES, (long) i * rows, rows);
                ByteBuffer request = ByteBuffer.wrap(spans.array(), spans.offset(), spans.length());
                put.batch(
                        metadata("acme", id(i), rows).replace("logs", "traces"),
                        new Reading(Signal.TRACES).read(ExportTraceServiceRequest.parseFrom(request)).seal().rows());
            }
            assertThat(put.finish().isOk()).isTrue();

            Path inTheWay = Files.createDirectory(dir.resolve("tmp/0000000001.landed-0.parquet"));
            assertThatThrownBy(() -> storage.number("select count(*) from traces"))
                    .isInstanceOf(QueryFailedException.class)
                    .hasMessage("storage cannot read its files: Is a directory");
            Files.delete(inTheWay);

            assertThat(storage.number("select count(*) from traces")).isEqualTo((long) batches * rows);
            assertThat(storage.number("select count(distinct span_id) from traces")).isEqualTo((long) batches * rows);
            assertThat(storage.node.pendingRows()).isEqualTo((long) batches * rows);
        }
    }

    /// Otherwise the memory for a column would depend on the number of attributes.
    @Test
    void rowsWithManyAttributesAreWrittenInSeveralRowGroups() throws Exception {
        Path file = StoredParquet.file(
                dir, Signal.LOGS, Collections.nCopies(60, WrittenRows.withAttributes(1_000, 128)));

        try (Connection connection = DriverManager.getConnection("jdbc:duckdb:");
                Statement statement = connection.createStatement();
                ResultSet result = statement.executeQuery(
                        "select max(num_values), sum(num_values) from parquet_metadata('" + file
                                + "') where path_in_schema like 'attributes,%key'")) {
            assertThat(result.next()).isTrue();
            assertThat(result.getLong(1)).isLessThan(5_000_000);
            assertThat(result.getLong(2)).isEqualTo(60 * 128_000);
        }
    }

    @Test
    void oneStreamTooManyIsRefusedAndAnEndedOneMakesRoom() throws Exception {
        try (RunningStorage storage = RunningStorage.start(tight())) {
            List<RawPut> open = new ArrayList<>();
            for (int i = 1; i <= 2; i++) {
                RawPut put = storage.put().schema(Signal.LOGS);
                put.batch(metadata("acme", id(i), 1), SealedLogs.of("acme", 1, "b"));
                await().until(() -> put.answered.size() == 1);
                open.add(put);
            }
            try (RawPut put = storage.put()) {
                assertThat(put.status().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
            }
            open.getFirst().close();
            await().untilAsserted(() -> {
                try (RawPut put = storage.put().schema(Signal.LOGS)) {
                    assertThat(put.finish().isOk()).isTrue();
                }
            });
            open.getLast().close();
        }
    }

    @Test
    void aMessageBeyondTheLimitEndsItsStreamAlone() throws Exception {
        try (RunningStorage storage = RunningStorage.start(tight())) {
            try (RawPut put = storage.put().schema(Signal.LOGS)) {
                put.send(new byte[0], new byte[0], new byte[0], new byte[3 << 20]);
                // The status and the reset of the stream can arrive in either order.
                assertThat(put.status().getCode()).isIn(Status.Code.RESOURCE_EXHAUSTED, Status.Code.CANCELLED);
            }
            try (RawPut put = storage.put().schema(Signal.LOGS)) {
                put.batch(metadata("acme", id(1), 1), SealedLogs.of("acme", 1, "b"));
                assertThat(put.finish().isOk()).isTrue();
            }
        }
    }

    @Test
    void aDirectoryThatCannotBeWrittenIsAnAlarmUntilItCan() throws Exception {
        try (RunningStorage storage = RunningStorage.start(tight())) {
            Path staging = dir.resolve("landing");
            Files.delete(staging);
            try (RawPut put = storage.put().schema(Signal.LOGS)) {
                put.batch(metadata("acme", id(1), 1), SealedLogs.of("acme", 1, "b"));
                assertThat(put.status().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
                assertThat(put.status().getDescription()).contains(id(1)).contains("landing");
            }
            assertThat(storage.telemetry.alarms().standing()).containsKey("storage-write-failed");
            Files.createDirectory(staging);
            try (RawPut put = storage.put().schema(Signal.LOGS)) {
                put.batch(metadata("acme", id(1), 1), SealedLogs.of("acme", 1, "b"));
                assertThat(put.finish().isOk()).isTrue();
            }
            assertThat(storage.telemetry.alarms().standing()).isEmpty();
            assertThat(storage.number("select count(*) from logs")).isEqualTo(1);
        }
    }

    @Test
    void conversionThatFailsIsAnAlarmAndIsTriedAgain() throws Exception {
        try (RunningStorage storage = RunningStorage.start(RunningStorage.eager(dir))) {
            Path tenant = dir.resolve("parquet/tenant=acme");
            Files.writeString(tenant, "in the way");
            try (RawPut put = storage.put().schema(Signal.LOGS)) {
                put.batch(metadata("acme", id(1), 1), SealedLogs.of("acme", 1, "b"));
                assertThat(put.finish().isOk()).isTrue();
            }
            await().until(() -> {
                storage.node.converter().step();
                return storage.telemetry.alarms().standing().containsKey("storage-parquet-failed");
            });
            assertThat(storage.number("select count(*) from logs")).isEqualTo(1);

            Files.delete(tenant);
            storage.convertAll();

            assertThat(storage.telemetry.alarms().standing()).isEmpty();
            assertThat(storage.number("select count(*) from logs")).isEqualTo(1);
        }
    }

    @Test
    void batchesWhileAStopIsUnderWayAreAnsweredOrMayBeSentAgain() throws IOException, QueryFailedException {
        List<String> answered;
        try (RunningStorage storage = RunningStorage.start(RunningStorage.config(dir));
                RawPut put = storage.put().schema(Signal.LOGS)) {
            for (int i = 1; i <= 50; i++) {
                put.batch(metadata("acme", id(i), 1), SealedLogs.of("acme", 1, "b"));
            }
            storage.node.stop(Duration.ofMillis(1));
            put.ended.join();
            answered = List.copyOf(put.answered);
        }
        try (RunningStorage storage = RunningStorage.start(RunningStorage.config(dir))) {
            String stored = storage.json("select batch_id from logs");
            assertThat(answered).allSatisfy(id -> assertThat(stored).contains("\"" + id + "\""));
        }
    }
}
