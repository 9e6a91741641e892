package io.openwit.handoff;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.proto.collector.logs.v1.ExportLogsServiceRequest;
import io.openwit.archive.ArchiveConfig;
import io.openwit.archive.ArchiveWriter;
import io.openwit.cli.Main;
import io.openwit.columnar.ArrowSchemas;
import io.openwit.deadletter.BatchDeadLetter;
import io.openwit.deadletter.BatchDeadLetterStore;
import io.openwit.disk.FileSystemDisk;
import io.openwit.handoff.HandoffConfig.Acknowledge;
import io.openwit.model.Batch;
import io.openwit.model.BatchId;
import io.openwit.model.Clocks;
import io.openwit.model.Signal;
import io.openwit.otlp.decode.Reading;
import io.openwit.process.SystemClocks;
import io.openwit.telemetry.Telemetry;
import io.openwit.testing.Effort;
import java.lang.ProcessBuilder.Redirect;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The archive, the commands and the redrive never expand a whole batch. Each batch here has 5 GB when it is expanded.
@Tag(Effort.WIDE)
class RepeatedResourceTest {
    private static final int ROWS = 10_000;
    private static final int RESOURCE_BYTES = 500_000;
    private static final long TIME = 1_789_999_999_000_000_001L;

    /// So many lines of `wal dump` are twice as large as the heap.
    private static final String DUMPED_ROWS = "260";

    @TempDir
    Path dir;

    @Test
    void rowsThatShareALargeResourceAreArchivedRestoredReplayedRedrivenAndDumpedWithASmallHeap() throws Exception {
        Path wal = dir.resolve("output");
        try (FakeStorage storage = new FakeStorage(0)) {
            Process process = new ProcessBuilder(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-Xmx64m",
                    "-XX:+ExitOnOutOfMemoryError",
                    "-XX:TieredStopAtLevel=1",
                    "--add-opens=java.base/java.nio=ALL-UNNAMED",
                    "--sun-misc-unsafe-memory-access=allow",
                    "--enable-native-access=ALL-UNNAMED",
                    "-cp",
                    System.getProperty("java.class.path"),
                    SmallHeap.class.getName(),
                    dir.resolve("data").toString(),
                    Integer.toString(storage.port()))
                    .redirectOutput(Redirect.DISCARD)
                    .redirectError(wal.toFile())
                    .start();
            try {
                assertThat(process.waitFor()).as("3 means a full heap%n%s", Files.readString(wal)).isZero();
            } finally {
                process.destroyForcibly();
            }

            assertThat(storage.received())
                    .extracting(batch -> batch.texts().size())
                    .as("both batches by restore and by replay, and the first one by redrive")
                    .containsExactlyInAnyOrder(ROWS, ROWS / 2, ROWS, ROWS / 2, ROWS);
        }
    }

    /// The child process. Its arguments are a new data directory and the port of the storage.
    static final class SmallHeap {
        private SmallHeap() {}

        public static void main(String[] arguments) throws Exception {
            Path data = Path.of(arguments[0]);
            int port = Integer.parseInt(arguments[1]);
            Clocks clocks = new SystemClocks();
            Telemetry telemetry = new Telemetry(clocks, OpenTelemetry.noop());
            Batch first = batch(0);
            BatchId id;
            try (FollowedWal wal = new FollowedWal(data, clocks);
                    ArchiveWriter archive = new ArchiveWriter(
                            ArchiveConfig.at(data.resolve("archive"), 1 << 30),
                            wal.follower("archive", true),
                            new FileSystemDisk(),
                            clocks,
                            new Random(1),
                            telemetry)) {
                id = wal.append(first);
                wal.append(batch(ROWS / 2)); // half of its rows are duplicates, so it is opened and sealed again
                archive.step();
            }

            String endpoint = "grpc://127.0.0.1:" + port;
            run("archive", "verify", data.toString());
            run("archive", "restore", data.toString(), "--endpoint", endpoint);
            run("wal", "replay", data.toString(), "--endpoint", endpoint);
            run("wal", "dump", data.toString(), "--limit", DUMPED_ROWS);

            BatchDeadLetterStore letters =
                    new BatchDeadLetterStore(new FileSystemDisk(), data.resolve("deadletter"), 1 << 30, telemetry);
            letters.keep(
                    new BatchDeadLetter(
                            id, Optional.empty(), first.header().tenant(), Signal.LOGS, ROWS, Instant.EPOCH,
                            "transfer", endpoint, "refused", 0, 0),
                    ByteBuffer.wrap(ArrowSchemas.schemaMessage(Signal.LOGS)),
                    first.rows(),
                    ByteBuffer.wrap(ArrowSchemas.endMark()));
            HandoffConfig config = new HandoffConfig(
                    new FlightEndpoint("127.0.0.1", port), Optional.empty(), Acknowledge.PER_BATCH, 2, 1 << 20,
                    Duration.ofMinutes(5),
                    Handoff.MAX_WINDOW, HandoffConfig.Compression.LZ4);
            assertThat(Redrives.all(config, letters, clocks).stored()).isEqualTo(List.of(id));
            System.exit(0);
        }

        private static void run(String... command) {
            assertThat(Main.commandLine().execute(command)).as(String.join(" ", command)).isZero();
        }

        private static Batch batch(int firstRow) throws Exception {
            ExportLogsServiceRequest.Builder request = ExportLogsServiceRequest.newBuilder();
            var resource = request.addResourceLogsBuilder();
            resource.getResourceBuilder().addAttributesBuilder().setKey("process.command_line").getValueBuilder()
                    .setStringValue("x".repeat(RESOURCE_BYTES));
            var scope = resource.addScopeLogsBuilder();
            for (int row = firstRow; row < firstRow + ROWS; row++) {
                scope.addLogRecordsBuilder().setTimeUnixNano(TIME + row).getBodyBuilder().setStringValue("row " + row);
            }
            return new Reading(Signal.LOGS).read(request.build()).seal();
        }
    }
}
