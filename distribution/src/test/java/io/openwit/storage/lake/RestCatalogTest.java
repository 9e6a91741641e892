package io.openwit.storage.lake;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.catchIOException;
import static org.awaitility.Awaitility.await;

import io.opentelemetry.api.OpenTelemetry;
import io.openwit.model.NodeId;
import io.openwit.model.Signal;
import io.openwit.net.CutProxy;
import io.openwit.nodes.Ended;
import io.openwit.nodes.NodeInJvm;
import io.openwit.nodes.Shape;
import io.openwit.objects.ObjectUrl;
import io.openwit.storage.RawPut;
import io.openwit.storage.RunningStorage;
import io.openwit.storage.SealedLogs;
import io.openwit.storage.SteppedStore;
import io.openwit.storage.StorageSetup;
import io.openwit.storage.files.StagingFileAppender.Arrival;
import io.openwit.storage.parquet.WrittenRows;
import io.openwit.telemetry.Telemetry;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.StreamSupport;
import org.apache.iceberg.Schema;
import org.apache.iceberg.expressions.Expression;
import org.apache.iceberg.expressions.Expressions;
import org.apache.parquet.format.SchemaElement;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The tables behind `lake.catalog.uri`.
@Tag(Effort.WIDE)
class RestCatalogTest {
    private static final int ROWS = 10;
    private static final Duration LIMIT = Duration.ofMinutes(2);

    @TempDir
    Path dir;

    private TestLake jdbc;
    private RestServer server;
    private CutProxy proxy;
    private final List<Lake> opened = new ArrayList<>();
    private final Telemetry telemetry = new Telemetry(RunningStorage.CLOCKS, OpenTelemetry.noop());

    @BeforeEach
    void start() throws Exception {
        jdbc = TestLake.inDirectory(dir.resolve("jdbc"));
        server = new RestServer(jdbc.lake.objects());
        proxy = new CutProxy(server.port());
    }

    @AfterEach
    void stop() throws IOException {
        for (Lake lake : opened) {
            lake.tables().close();
        }
        proxy.close();
        server.close();
        jdbc.close();
    }

    @Test
    void filesHaveTheFieldIdsThatTheCatalogHasAssigned() throws Exception {
        Lake lake = node("s1");
        new SteppedPublisher(lake).publish(batch(1));
        committer(lake).commit(Signal.LOGS);

        Schema schema = lake.tables().load(Signal.LOGS).iceberg().schema();
        assertThat(schema.findField("body").fieldId())
                .isNotEqualTo(jdbc.lake.tables().load(Signal.LOGS).iceberg().schema().findField("body").fieldId());
        Path file = RunningStorage.files(dir.resolve("rest"), ".parquet").getFirst();
        assertThat(WrittenRows.elements(file))
                .filteredOn(SchemaElement::isSetField_id)
                .hasSize(schema.idToName().size())
                .allMatch(element -> schema.findField(element.getField_id()).name().equals(element.getName()));
        assertThat(rows(lake, Expressions.equal("service_name", "service-acme"))).isEqualTo(ROWS);
        assertThat(rows(lake, Expressions.equal("service_name", "other"))).isZero();
        assertThat(VersionHint.read(lake.objects(), lake.config().directoryOf(Signal.LOGS)))
                .contains(lake.tables().load(Signal.LOGS).version());
    }

    @Test
    void committerThatIsOvertakenAppendsNothing() throws Exception {
        Lake first = node("s1");
        Lake second = node("s2");
        SteppedPublisher publisher = new SteppedPublisher(first);
        publisher.publish(batch(1));
        server.beforeCommit.set(
                () -> assertThatCode(() -> committer(second).commit(Signal.LOGS)).doesNotThrowAnyException());

        assertThatIOException().isThrownBy(() -> committer(first).commit(Signal.LOGS));

        assertThat(rows(first, Expressions.alwaysTrue())).isEqualTo(ROWS);
        publisher.publish(batch(2));
        committer(first).commit(Signal.LOGS);
        assertThat(rows(first, Expressions.alwaysTrue())).isEqualTo(2 * ROWS);
    }

    /// 409 is what a proxy gets that has sent the commit again.
    @ParameterizedTest
    @ValueSource(ints = {409, 503, 504})
    void commitWithAWrongAnswerLeavesTheTableReadableAndIsNotRepeated(int status) throws Exception {
        Lake lake = node("s1");
        SteppedPublisher publisher = new SteppedPublisher(lake);
        publisher.publish(batch(1));
        server.statusOfCommit.set(status);

        var _ = catchIOException(() -> committer(lake).commit(Signal.LOGS));

        assertThat(server.statusOfCommit).hasValue(0);
        publisher.publish(batch(2));
        committer(lake).commit(Signal.LOGS);
        assertThat(rows(lake, Expressions.alwaysTrue())).isEqualTo(2 * ROWS);
    }

    @Test
    void nodeStartsWithoutTheCatalogAndGoesOnWhenItIsBack() throws Exception {
        proxy.cut();
        try (NodeInJvm node = NodeInJvm.start(dir, "storage", settings(RestServer.TOKEN))) {
            try (RawPut put = new RawPut(node.port("flight"), "").schema(Signal.LOGS)) {
                put.batch(new String(batch(1).json(), UTF_8), batch(1).sealed());
                assertThat(put.finish().isOk()).isTrue();
            }
            await().atMost(LIMIT).untilAsserted(() -> assertThat(node.errors())
                    .contains("lake-publish-failed", "lake-commit-failed", "the catalog at " + address()));

            proxy.heal();

            Lake lake = node("s2");
            await().atMost(LIMIT).until(() -> rows(lake, Expressions.alwaysTrue()) == ROWS);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {401, 403, 419})
    void tokenThatExpiresDuringAnOutageOfItsIssuerIsReplacedAfterwards(int status) throws Exception {
        Lake lake = node("s1", Map.of("credential", "client:secret"));
        server.statusOfRefusal = status;
        server.givesTokens = false;
        assertThatIOException().isThrownBy(lake.tables()::findRefusal);
        server.givesTokens = true;
        new SteppedPublisher(lake).publish(batch(1));

        server.token = "second";
        server.givesTokens = false;
        assertThatIOException().isThrownBy(() -> committer(lake).commit(Signal.LOGS));
        server.givesTokens = true;

        committer(lake).commit(Signal.LOGS);
        server.token = "third";
        assertThat(rows(lake, Expressions.alwaysTrue())).isEqualTo(ROWS);
    }

    @Test
    void wrongTokenEndsTheStartWithOneLine() throws Exception {
        List<String> command = new ArrayList<>(List.of("run", "--role", "storage"));
        settings("wrong-token").forEach((key, value) -> command.addAll(List.of("--set", key + "=" + value)));

        Ended run = Ended.process(dir, command.toArray(String[]::new));

        assertThat(run.code()).as(run.errors()).isEqualTo(2);
        assertThat(run.errors()).doesNotContain("wrong-token", "\tat ", "rest.auth.type");
        assertThat(run.errors().lines()).filteredOn(line -> line.contains(address().toString())).singleElement()
                .asString().contains("unknown token", "lake.catalog.properties");
    }

    private URI address() {
        return URI.create("http://127.0.0.1:" + proxy.port());
    }

    private Map<String, String> settings(String token) {
        Map<String, String> settings = Shape.withoutPostgres(dir.resolve("s1"), "s1");
        settings.put("metastore.postgres.connection_string", jdbc.postgres);
        settings.put("storage_node.parquet.flush_rows", "1");
        settings.put("lake.warehouse", ObjectUrl.of(dir.resolve("rest")).toString());
        settings.put("lake.commit_seconds", "1");
        settings.put("lake.catalog.uri", address().toString());
        settings.put("lake.catalog.properties.token", token);
        return settings;
    }

    private Lake node(String name) {
        return node(name, Map.of("token", RestServer.TOKEN));
    }

    private Lake node(String name, Map<String, String> properties) {
        List<String> sets = new ArrayList<>(List.of("lake.warehouse=" + ObjectUrl.of(dir.resolve("rest")),
                "lake.commit_seconds=1", "lake.query_cache_bytes=1MiB", "lake.catalog.uri=" + address()));
        properties.forEach((key, value) -> sets.add("lake.catalog.properties." + key + "=" + value));
        LakeConfig config = new LakeConfig(StorageSetup.keys(sets));
        opened.add(Lake.open(new NodeId(name), config, jdbc.lake.objects(), jdbc.database, RunningStorage.CLOCKS));
        return opened.getLast();
    }

    private LakeCommitter committer(Lake lake) {
        return new LakeCommitter(lake, RunningStorage.CLOCKS, new Random(), telemetry);
    }

    private static Arrival batch(int number) {
        return new SteppedStore.Rows(number, "acme", SealedLogs.MIDNIGHT, ROWS).from("n1");
    }

    /// The rows of the files that Iceberg plans for a condition.
    private static long rows(Lake lake, Expression condition) throws IOException {
        try (var tasks = lake.tables().load(Signal.LOGS).iceberg().newScan().filter(condition).planFiles()) {
            return StreamSupport.stream(tasks.spliterator(), false).mapToLong(task -> task.file().recordCount()).sum();
        }
    }
}
