package io.openwit.nodes;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.openwit.testing.Effort;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Iterator;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `import` against a real node, partly through a proxy that spoils answers.
@Tag(Effort.WIDE)
class ImportTest {
    private static final int ROWS = 2_000;

    /// Equal lines for four requests.
    private static final String TEXT = ("<11>Jan 31 14:05:06 host app: " + "x".repeat(900) + '\n').repeat(ROWS);

    @TempDir
    private static Path directory;

    private static NodeInJvm node;

    @BeforeAll
    static void start() throws IOException {
        node = NodeInJvm.start(directory, "standalone", Shape.common(directory.resolve("data"), "n1"));
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void aFileIsStoredOnceUnderAnyPathAndAnEqualFileIsStoredToo() throws Exception {
        String file = write("a/app.log", TEXT);
        String other = write("b/app.log", TEXT);

        Ended first = run(file, "--service", "twice");
        Ended second = run(directory + "/b/../a/app.log", other, "--service", "twice");

        assertThat(first.out()).contains("2,000 accepted, 0 duplicate, 0 rejected");
        assertThat(second.out()).contains("2,000 accepted, 2,000 duplicate, 0 rejected");
        assertThat(second.code()).isZero();
        awaitRows("logs where service_name = 'twice' and severity = 17 and day(event_time) = 31", 2 * ROWS);
    }

    @Test
    void aFileThatHasGrownAddsOnlyItsNewRows() throws Exception {
        run(write("grows.log", TEXT), "--service", "grows");

        Ended again = run(write("grows.log", TEXT + TEXT), "--service", "grows");
        Ended resumed = run(write("grows.log", TEXT + TEXT + TEXT), "--service", "grows", "--resume");

        assertThat(again.out()).contains("2,000 accepted, 2,000 duplicate");
        assertThat(resumed.out()).contains("2,000 accepted, 0 duplicate");
        awaitRows("logs where service_name = 'grows'", 3 * ROWS);
    }

    @Test
    void overloadALostAnswerAndARunThatBreaksOffStoreNothingTwice() throws Exception {
        String file = write("faults.log", TEXT);

        Ended broken = throughProxy(List.of(429, 503, 200, 504, 200, 403), file, "--service", "faults");
        Ended again = run(file, "--service", "faults");

        assertThat(broken.code()).isOne();
        assertThat(broken.errors()).contains("trying again: 429", "trying again: 503", "trying again: 504", ": 403");
        assertThat(broken.out()).contains("the server does not count accepted and duplicate rows");
        assertThat(again.code()).isZero();
        assertThat(again.out()).containsPattern(" \\d{3} accepted, 1,\\d{3} duplicate");
        awaitRows("logs where service_name = 'faults'", ROWS);
    }

    @Test
    void rejectedRowsFailTheCommandAndTheOthersAreStored() throws Exception {
        String file = write("mixed.json", """
                {"resourceMetrics":[{"scopeMetrics":[{"metrics":[{"name":"m","gauge":{"dataPoints":[
                  {"asInt":1,"timeUnixNano":%d000000}]}}]}]}]}
                {"msg":"fine"}
                {"msg":"too old","time":"2001-01-01T00:00:00Z"}
                {"msg":"cu""".formatted(System.currentTimeMillis()));

        Ended ended = run(file);

        assertThat(ended.out()).contains("2 accepted, 0 duplicate, 2 rejected");
        assertThat(ended.errors()).contains("mixed.json:5: rejected");
        assertThat(ended.code()).isOne();
        assertThat(run(file, "--signal", "logs").errors()).contains("line 1 has metrics");
        awaitRows("metrics", 1);
    }

    @Test
    void aRejectedRowIsNamedByItsLineOrByTheLineOfItsOtlpRequest() throws Exception {
        String fine = ("{\"msg\":\"" + "x".repeat(900) + "\",\"ts\":" + System.currentTimeMillis() + "}\n\n");
        String file = write("bad.log", (fine.repeat(1_000) + """
                {"msg":nope}
                {
                  "msg": "pretty",
                  "a": {"b": 1} "c"
                }
                2001-01-01 00:00:00 ERROR old
                \tat a.B.c(B.java:1)

                2200-01-01T00:00:00Z stdout F early
                [{"msg":"fine","ts":NOW},
                 {"msg":"old","time":"2002-01-01T00:00:00Z"}]
                {"resourceLogs":[{"scopeLogs":[{"logRecords":[{"timeUnixNano":"NOW000000"}]}]}]}
                {"resourceLogs":[{"scopeLogs":[{"logRecords":[
                  {"timeUnixNano":"1000000000"}]}]}]}
                {"resourceMetrics":[{"scopeMetrics":[{"metrics":[{"name":"m",
                  "gauge":{"dataPoints":[
                    {"asInt":"no number"},
                    {"asInt":1}]}}]}]}]}
                """).replace("NOW", Long.toString(System.currentTimeMillis())).replace("\n", "\r\n"));

        Ended ended = run(file, "--tenant", "bad");

        assertThat(ended.out()).contains("1,002 accepted, 0 duplicate, 8 rejected");
        assertThat(ended.errorLines()).map(line -> line.substring(line.indexOf("bad.log:") + "bad.log:".length()))
                .satisfiesExactlyInAnyOrder(
                        line -> assertThat(line).startsWith("2001: rejected: the line is not a JSON object"),
                        line -> assertThat(line).startsWith("2002: rejected: the line is not a JSON object"),
                        line -> assertThat(line).startsWith("2006: ").contains("2001-01-01T00:00:00Z", "max_past"),
                        line -> assertThat(line).startsWith("2009: ").contains("2200-01-01T00:00:00Z", "max_future"),
                        line -> assertThat(line).startsWith("2011: ").contains("2002-01-01T00:00:00Z"),
                        line -> assertThat(line).startsWith("2013: ").contains("OTLP request", "1970-01-01T00:00:01Z"),
                        line -> assertThat(line).startsWith("2015: ").contains("of this request", "not a number"),
                        line -> assertThat(line).startsWith("2015: ").contains("OTLP request", "without a time"));
    }

    @Test
    void eachDoubtAboutATimeIsToldOnceAndManyRejectionsAreCounted() throws Exception {
        Path file = directory.resolve("doubts.log");
        Files.writeString(file, "2001-01-01 18:00:00 CST x\n1/2/2001 2:05:06 PM gr\u00fcn\n".repeat(30), ISO_8859_1);

        Ended ended = run(file.toString(), "--zone", "UTC");

        assertThat(ended.out()).contains("60 rejected");
        assertThat(ended.errors())
                .containsOnlyOnce("--zone")
                .containsOnlyOnce("time of an earlier line")
                .containsOnlyOnce("convert the file to UTF-8")
                .containsOnlyOnce("further rejected rows")
                .contains("doubts.log:1: the zone CST", "doubts.log:2: invalid UTF-8", "doubts.log:10: rejected");
        assertThat(ended.errorLines()).hasSize(14);
    }

    @Test
    void anAmbiguousZoneInTheFirstTimeIsRefusedUntilTheOptionSettlesIt() throws Exception {
        String day = Instant.now().toString().substring(0, 10);
        String file = write("zone.log", "started\n" + day + " 18:00:00 CST [7] LOG:  x\n");

        Ended refused = run(file, "--service", "zone");
        Ended settled = run(file, "--service", "zone", "--zone", "Asia/Shanghai");

        assertThat(refused.code()).isOne();
        assertThat(refused.errors()).contains("zone.log:2", "CST", "--zone");
        assertThat(refused.out()).contains("0 accepted");
        assertThat(settled.out()).contains("2 accepted");
        assertThat(run(write("word.log", day + " 10:00:00 x\n" + day + " 10:00:01 DRAFT saved\n")).code()).isZero();
        assertThat(run(write("first.log", day + " 10:00:00 PRINT job 5\n")).out()).contains("1 accepted");
    }

    @Test
    void resumeIsRefusedIfNoImportToThatDestinationIsRecorded() throws Exception {
        String file = write("resumed.log", Instant.now() + " a\n");
        String tenant = "t" + UUID.randomUUID();

        Ended refused = run(file, "--tenant", tenant, "--resume");
        run(file, "--tenant", tenant);
        Ended resumed = run(file, "--tenant", tenant, "--resume");

        assertThat(refused.code()).isEqualTo(2);
        assertThat(refused.errors()).contains("no import to this URL");
        assertThat(resumed.code()).isZero();
        assertThat(resumed.out()).contains("0 accepted, 0 duplicate");
    }

    @Test
    void aRequestOfOneRowThatIsTooLargeIsRejectedAndOtherRefusalsStopTheImport() throws Exception {
        String file = write("large.log", Instant.now() + " a\n" + "x".repeat(1_100_000) + "\nb");

        assertThat(throughProxy(List.of(200, 413, 200), file).errors()).contains("large.log:2: rejected: a row is");
        assertThat(throughProxy(List.of(200, 400), file).errors()).contains("large.log:2: cannot send");
    }

    @Test
    void standardInputWithoutTimesIsARepeatOnlyUnderTheSameName() throws Exception {
        String name = piped("backup done", "-").errors().replaceAll("(?s).*--name (\\S+).*", "$1");

        assertThat(piped("backup done", "-").out()).contains("1 accepted");
        assertThat(piped("backup done", "-", "--name", name).out()).contains("0 accepted, 1 duplicate");
    }

    @Test
    void standardInputWithTimesIsARepeatWhateverEndsItsLines() throws Exception {
        Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
        String lines = now + " INFO begun\n" + now.plusSeconds(1) + " INFO done\n";

        assertThat(piped(lines, "-").out()).contains("2 accepted");
        assertThat(piped(lines.replace('\n', '\r'), "-").out()).contains("0 accepted, 2 duplicate");
        assertThat(piped(lines, "-", "--tenant", "other").out()).contains("2 accepted");
    }

    private static Ended piped(String text, String... arguments) throws Exception {
        InputStream before = System.in;
        System.setIn(new ByteArrayInputStream(text.getBytes(UTF_8)));
        try {
            return run(arguments);
        } finally {
            System.setIn(before);
        }
    }

    /// The proxy answers with these statuses in turn, and without headers. With 200 and 504 the node has the request.
    private static Ended throughProxy(List<Integer> statuses, String... arguments) throws Exception {
        Iterator<Integer> next = statuses.iterator();
        HttpServer proxy = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        try (HttpClient client = HttpClient.newHttpClient()) {
            proxy.createContext("/", exchange -> {
                try (exchange) {
                    HttpRequest.Builder request = HttpRequest.newBuilder(node.url("http", "/v1/logs"))
                            .POST(HttpRequest.BodyPublishers.ofByteArray(exchange.getRequestBody().readAllBytes()));
                    Stream.of("Content-Type", "Idempotency-Key")
                            .forEach(name -> request.header(name, exchange.getRequestHeaders().getFirst(name)));
                    int status = next.next();
                    if (status == 200 || status == 504) {
                        client.sendAsync(request.build(), HttpResponse.BodyHandlers.discarding()).join();
                    }
                    exchange.sendResponseHeaders(status, -1);
                }
            });
            proxy.start();
            return runAt(proxy.getAddress().getPort(), arguments);
        } finally {
            proxy.stop(0);
        }
    }

    private static Ended run(String... arguments) throws Exception {
        return runAt(node.port("http"), arguments);
    }

    private static Ended runAt(int port, String... arguments) throws Exception {
        Stream<String> command = Stream.of("import", "--url", "127.0.0.1:" + port);
        return Ended.openwit(directory, Stream.concat(command, Stream.of(arguments)).toArray(String[]::new));
    }

    private static String write(String name, String text) throws IOException {
        Files.createDirectories(directory.resolve(name).getParent());
        return Files.writeString(directory.resolve(name), text).toString();
    }

    private static void awaitRows(String from, long rows) {
        node.awaitDone("handoff", Duration.ofMinutes(1));
        await().ignoreExceptions()
                .untilAsserted(() -> assertThat(Sql.of(node).number("select count(*) from " + from)).isEqualTo(rows));
    }
}
