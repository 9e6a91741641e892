package io.openwit.storage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.model.Signal;
import io.openwit.nodes.ForeignClients;
import io.openwit.otlp.decode.OtlpRequests;
import io.openwit.otlp.decode.Reading;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.Statement;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The calls of `docs/sql.md` read the directory of a storage with several tenants, signals and days.
@Tag(Effort.WIDE)
class ParquetPageTest {
    private static final long DAY = 86_400_000_000_000L;

    /// The numbers of log records and of tenants.
    private static final String EXPECTED = "40 2";

    @TempDir
    static Path dir;

    @BeforeAll
    static void store() throws Exception {
        int batches = 0;
        try (RunningStorage storage = RunningStorage.start(RunningStorage.eager(dir.resolve("data/storage")));
                RawPut logs = storage.put().schema(Signal.LOGS);
                RawPut traces = storage.put().schema(Signal.TRACES)) {
            // A tenant's name can look like a number.
            for (String tenant : List.of("acme", "17")) {
                for (int day = 0; day < 2; day++) {
                    logs.batch(
                            StorageNodeTest.metadata(tenant, StorageNodeTest.id(batches++), 10),
                            SealedLogs.of(tenant, 10, "row", SealedLogs.MIDNIGHT + day * DAY));
                }
            }
            traces.batch(
                    StorageNodeTest.metadata("acme", StorageNodeTest.id(batches), 1).replace("logs", "traces"),
                    new Reading(Signal.TRACES).read(OtlpRequests.traces(OtlpRequests.span().build())).seal().rows());
            assertThat(logs.finish().isOk()).isTrue();
            assertThat(traces.finish().isOk()).isTrue();
            storage.convertAll();
        }
    }

    private static String call(String program) throws IOException {
        Matcher block = Pattern.compile("### " + program + "\n\n```\\w+\n(.*?)```", Pattern.DOTALL)
                .matcher(Files.readString(Path.of("docs/sql.md")));
        assertThat(block.find()).as("a call of " + program).isTrue();
        return block.group(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"pandas", "pyarrow", "Polars"})
    void theCallInPythonReadsTheLogsOfAllTenants(String program) throws Exception {
        Path errors = dir.resolve(program + ".log");
        Process process = new ProcessBuilder(ForeignClients.python().toString(), "-c", call(program))
                .directory(dir.toFile())
                .redirectError(errors.toFile())
                .start();

        String printed = new String(process.getInputStream().readAllBytes(), UTF_8);

        assertThat(process.waitFor()).as(Files.readString(errors)).isZero();
        assertThat(printed.strip()).isEqualTo(EXPECTED);
    }

    @Test
    void theQueryOfDuckDbReadsTheLogsOfAllTenants() throws Exception {
        try (Connection connection = DriverManager.getConnection("jdbc:duckdb:");
                Statement statement = connection.createStatement()) {
            statement.execute("set file_search_path = '" + dir + "'");
            try (ResultSet result = statement.executeQuery(call("DuckDB"))) {
                result.next();

                assertThat(result.getLong(1) + " " + result.getLong(2)).isEqualTo(EXPECTED);
            }
        }
    }
}
