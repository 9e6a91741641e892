package io.openwit.backends;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.openwit.nodes.Ended;
import io.openwit.nodes.NodeInJvm;
import io.openwit.nodes.Shape;
import io.openwit.nodes.Sql;
import io.openwit.recipes.Block;
import io.openwit.testing.Effort;
import io.openwit.testing.Installation;
import io.openwit.testing.Needs;
import io.openwit.testing.ReservedPorts;
import java.io.IOException;
import java.net.ConnectException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// A Flask service and a Java service run under their auto-instrumentation, with only the variables of `docs/send.md`.
/// They send to the node of `docs/cost.md`, which passes everything on to the node of `docs/collector.md`. A third
/// node stands for the backends of both pages, each under a tenant of its own.
@Tag(Effort.WIDE)
@Tag(Effort.NIGHTLY)
class InstrumentedServicesTest {
    private static final String AGENT = "io.opentelemetry.javaagent:opentelemetry-javaagent:2.34.0";
    private static final Path SERVICES = Path.of("distribution/src/test/clients/services").toAbsolutePath();
    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final Map<String, Integer> REQUESTS =
            Map.of("/healthz", 9, "/healthz?deep=1", 1, "/orders", 40, "/pay", 3, "/retry", 2, "/slow", 1);
    private static final String BY_ROUTE = "service_name, attributes['http.route']";

    @TempDir
    private static Path directory;

    private static NodeInJvm backends;
    private static NodeInJvm collector;
    private static NodeInJvm sampling;

    @BeforeAll
    static void serveRequests() throws Exception {
        Path python = Installation.ofPython("flask-service", SERVICES.resolve("requirements.txt")).resolve("bin");
        Needs.tool("mvn", "maven");
        Path agent = Installation.of(AGENT.replace(':', '-'), List.of(), List.of(List.of(
                "mvn", "-B", "-q", "org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy",
                "-Dartifact=" + AGENT, "-Dmdep.stripVersion", "-DoutputDirectory=.")));
        backends = start("backends", "ingestion.http.bind: 127.0.0.1");
        collector = start("collector", example("collector", "yaml")
                .replace("\"http://jaeger.example:4317\"", backend("grpc", "jaeger"))
                .replace("\"https://otlp.vendor.example\"", backend("http", "vendor")));
        sampling = start("sampling", example("cost", "yaml")
                .replace("\"https://otlp.vendor.example\"", backend("http", "sampled"))
                .replace("outputs:\n", "outputs:\n  - {name: all, otlp: {endpoint: '%s'}}\n"
                        .formatted(collector.url("http", ""))));

        serve("python", python + "/opentelemetry-instrument", python + "/python", SERVICES + "/shop.py");
        // The agent does not start in a JVM that runs a source file.
        assertThat(ToolProvider.findFirst("javac").orElseThrow()
                .run(System.out, System.err, "-proc:none", "-d", directory + "/classes", SERVICES + "/Shop.java"))
                .isZero();
        serve("java", Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-XX:TieredStopAtLevel=1",
                "-javaagent:" + agent.resolve("opentelemetry-javaagent.jar"), "-cp", directory + "/classes", "Shop");

        awaitRows(sampling, "service_name, sum(increase)::int",
                "increases where name = 'traces.span.metrics.calls'", ofBoth("56"));
        sampling.awaitDone("handoff", LIMIT);
    }

    @AfterAll
    static void stop() {
        try (NodeInJvm _ = backends; NodeInJvm _ = collector; NodeInJvm _ = sampling) {
            // Closes the senders first.
        }
    }

    @Test
    void theCollectorsRulesDiscardHealthChecksAndDebugLogsAndNothingElse() throws Exception {
        String counts = BY_ROUTE + ", resource['deployment.environment.name'], count(*)";
        awaitRows(backends, counts, "traces where tenant = 'jaeger'",
                ofBoth("/healthz prod 10", "/orders prod 40", "/pay prod 3", "/retry prod 2", "/slow prod 1"));
        awaitRows(backends, counts, "traces where tenant = 'vendor'",
                ofBoth("/orders prod 40", "/pay prod 3", "/retry prod 2", "/slow prod 1"));
        String logs = "logs where body in ('looking', 'listed')";
        String withPassword = "service_name, body, attributes['password'], count(*)";
        awaitRows(sampling, withPassword, logs,
                List.of("java looking 40", "java listed 40", "python looking 40", "python listed secret 40"));
        awaitRows(backends, withPassword, logs + " and tenant = 'vendor'", ofBoth("listed 40"));
        awaitRows(backends, "service_name", "metrics where tenant = 'vendor' and name like 'http.server.%duration'",
                ofBoth(""));
    }

    @Test
    void theConditionThatKeepsAllButHealthChecksDoesSo() throws Exception {
        String keeping = Pattern.compile("health checks needs `([^`]+)`")
                .matcher(Files.readString(Path.of("docs/collector.md"))).results().findFirst().orElseThrow().group(1);

        awaitRows(sampling, "service_name, count(*)", "traces where " + keeping, ofBoth("46"));
    }

    @Test
    void samplingKeepsFailedAndSlowTracesAndCountsAll() throws Exception {
        awaitRows(backends, BY_ROUTE + ", count(*)",
                "traces where tenant = 'sampled' and attributes['http.route'] in ('/pay', '/retry', '/slow')",
                ofBoth("/pay 3", "/retry 2", "/slow 1"));
        awaitRows(backends, "count(*) between 13 and 50", "traces where tenant = 'sampled'", List.of("true"));
        awaitRows(sampling, BY_ROUTE + ", sum(increase)::int", "increases where name = 'traces.span.metrics.calls'",
                ofBoth("/healthz 10", "/orders 40", "/pay 3", "/retry 2", "/slow 1"));
        awaitRows(sampling, "service_name, attributes['exception.type'], sum(increase)::int",
                "increases where name = 'log.errors'",
                List.of("python RuntimeError 3", "python TimeoutError 2", "java java.lang.IllegalStateException 3",
                        "java java.util.concurrent.TimeoutException 2"));
    }

    /// Leaves out the query that another engine runs on the files.
    static Stream<String> queries() throws IOException {
        return Stream.concat(examples("cost", "sql"), examples("sql", "sql"))
                .filter(query -> !query.contains("read_parquet"));
    }

    @ParameterizedTest
    @MethodSource("queries")
    void aQueryOfTheManualHasARowWithoutNullOrZeroForEachService(String query) throws Exception {
        for (String service : List.of("python", "java")) {
            String ownQuery = query.replace("ab000000000000000000000000000003", failedTrace(service));

            assertThat(rows(sampling, ownQuery)).as("%s for %s", query, service)
                    .anyMatch(row -> row.path("service_name").asText(service).equals(service) && row.valueStream()
                            .noneMatch(value -> value.isNull() || (value.isNumber() && value.asDouble() == 0)));
        }
    }

    @Test
    void traceNamesTheRootCauseInItsFirstLines() throws Exception {
        for (String service : List.of("python", "java")) {
            Ended trace =
                    Ended.openwit(directory, "trace", failedTrace(service), "--url", "" + sampling.url("admin", ""));

            assertThat(trace.out().lines()).hasSizeLessThan(12)
                    .anyMatch(line -> line.matches(".*declined; caused by \\S+: refused"));
        }
    }

    private static NodeInJvm start(String name, String configuration) throws IOException {
        assertThat(configuration).doesNotContain(".example");
        Path file = Files.writeString(directory.resolve(name + ".yaml"), configuration);
        return NodeInJvm.startWithFile(directory, file, Shape.common(directory.resolve(name), name));
    }

    private static String backend(String port, String tenant) {
        return "'%s', headers: {x-openwit-tenant: %s}".formatted(backends.url(port, ""), tenant);
    }

    private static Stream<String> examples(String page, String language) throws IOException {
        return Block.of(Path.of("docs", page + ".md")).stream().filter(block -> block.language().equals(language))
                .map(Block::text);
    }

    private static String example(String page, String language) throws IOException {
        return examples(page, language).findFirst().orElseThrow();
    }

    /// Runs a service for [#REQUESTS]. Its SDK sends the metrics when it ends.
    private static void serve(String name, String... command) throws Exception {
        int port = ReservedPorts.next();
        String variables = example("send", "sh").replace("http://127.0.0.1:4318", "" + sampling.url("http", ""))
                .replace("=shop", "=" + name);
        List<String> shell = new ArrayList<>(List.of("sh", "-c", variables + "exec \"$@\" " + port, "sh"));
        shell.addAll(List.of(command));
        Path log = directory.resolve(name + ".log");
        Process service = new ProcessBuilder(shell).redirectErrorStream(true).redirectOutput(log.toFile()).start();
        try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            await().atMost(LIMIT).ignoreException(ConnectException.class).untilAsserted(() -> {
                assertThat(service.isAlive()).as(Files.readString(log)).isTrue();
                new Socket("127.0.0.1", port).close();
            });
            for (Map.Entry<String, Integer> path : REQUESTS.entrySet()) {
                HttpRequest get =
                        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path.getKey())).build();
                for (int i = 0; i < path.getValue(); i++) {
                    http.send(get, BodyHandlers.discarding());
                }
            }
            service.getOutputStream().close();
            assertThat(service.waitFor(LIMIT) && service.exitValue() == 0).as(Files.readString(log)).isTrue();
        } finally {
            service.destroyForcibly();
        }
    }

    private static String failedTrace(String service) throws Exception {
        return rows(sampling, "select trace_id from traces where status_code = 2 and service_name = '" + service + "'")
                .getFirst().get("trace_id").asText();
    }

    private static List<String> ofBoth(String... rows) {
        return Stream.of("python", "java").flatMap(name -> Stream.of(rows).map(row -> (name + " " + row).strip()))
                .toList();
    }

    /// Each expected row has blanks between its values, and lacks its nulls.
    private static void awaitRows(NodeInJvm node, String columns, String from, List<String> expected) {
        String query = "select " + columns + " from " + from + " group by all";
        await().atMost(LIMIT).pollInterval(Duration.ofSeconds(1)).pollDelay(Duration.ZERO).untilAsserted(
                () -> assertThat(rows(node, query)).map(row -> row.valueStream().filter(value -> !value.isNull())
                        .map(JsonNode::asText).collect(joining(" ")))
                        .containsExactlyInAnyOrderElementsOf(expected));
    }

    private static List<JsonNode> rows(NodeInJvm node, String query) throws Exception {
        return new Sql(node.url("admin", ""), "").rows(query);
    }
}
