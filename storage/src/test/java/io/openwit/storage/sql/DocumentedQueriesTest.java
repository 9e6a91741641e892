package io.openwit.storage.sql;

import static io.openwit.storage.sql.WrittenPoints.CUMULATIVE;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.openwit.model.ClasspathText;
import io.openwit.storage.RunningStorage;
import io.openwit.storage.StoredIncident;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.DecimalFormat;
import java.text.DecimalFormatSymbols;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// The queries of the manual, the console and the dashboard have the right values, on [StoredIncident] and further rows:
/// series that differ only in an attribute, a reset, and rows without attributes.
@Tag(Effort.WIDE)
class DocumentedQueriesTest {
    private static final Pattern BLOCK = Pattern.compile("(?s)```sql\n(.*?)```");
    private static final Pattern COMMAND =
            Pattern.compile("(?:openwit query|/api/query -d).*? (\"|')(select .*?)\\1(?: |\n)");
    private static final Pattern OF_CONSOLE = Pattern.compile("(?s)`(select .*?)`");

    /// The blocks of these sections are for other engines.
    private static final Pattern OTHER_ENGINES = Pattern.compile("(?s)\n## Other engines.*?(?=\n## |\\z)");

    /// A block for Postgres creates the role, or reads one of OpenWit's tables.
    private static final Pattern FOR_POSTGRES = Pattern.compile("(?i)create role |from openwit_");

    /// Each line has a part of a query, and the distinct rows of its answer without times, in the order of their texts.
    private static final String ANSWERS = ClasspathText.read("/sql/documented-answers.txt");

    @TempDir
    static Path directory;

    private static RunningStorage storage;
    private static Instant storedAt;

    @BeforeAll
    static void store() throws Exception {
        storage = RunningStorage.start(RunningStorage.eager(directory));
        storedAt = Instant.ofEpochSecond(0, RunningStorage.CLOCKS.wallNanos());
        StoredIncident.store(storage);
        StoredIncident.storeLogs(storage, 100, List.of(Instant.parse("2026-07-01T22:30:00Z")));
        WrittenPoints points = new WrittenPoints(RunningStorage.CLOCKS.wallNanos() - 6 * WrittenPoints.MINUTE);
        WrittenPoints.put(storage, "pay",
                points.sum("requests", CUMULATIVE, true, "a/1=9000 1=30 a/2=9120 2=60 a/3=120 3=90"),
                points.sum("traces.span.metrics.calls", CUMULATIVE, true, "a/0:1=5 b/0:1=7 a/0:2=6 a/3:4=2"),
                points.histogram("http.server.request.duration", List.of(0.1, 1.0), "1=90,9,0 2=90,59,0 3=0,50,0",
                        "http.route=/pay", "http.response.status_code=503"),
                points.gauge("http_request_duration_seconds_bucket", "1=700 2=750", "le=0.1"),
                points.gauge("http_request_duration_seconds_bucket", "1=800 2=900", "le=1"),
                points.gauge("http_request_duration_seconds_bucket", "1=810 2=910", "le=+Inf"),
                // The old conventions, which Python's instrumentations follow by default.
                points.histogram("http.server.duration", List.of(5.0, 10.0), "1=0,0,0 2=30,30,0",
                        "http.target=/old", "http.status_code=200"),
                points.histogram("http.server.duration", List.of(5.0, 10.0), "1=0,0,0 2=0,30,0",
                        "http.target=/old", "http.status_code=500"));
    }

    @AfterAll
    static void stop() throws IOException {
        storage.close();
    }

    static Set<String> queries() throws IOException {
        Set<String> queries = new LinkedHashSet<>();
        try (Stream<Path> pages = Stream.concat(Stream.of(Path.of("README.md")), Files.walk(Path.of("docs")))) {
            for (Path page : pages.filter(path -> path.toString().endsWith(".md")).sorted().toList()) {
                String text = Files.readString(page);
                COMMAND.matcher(text).results().forEach(found -> queries.add(found.group(2)));
                BLOCK.matcher(OTHER_ENGINES.matcher(text).replaceAll("")).results().map(found -> found.group(1))
                        .filter(FOR_POSTGRES.asPredicate().negate()).forEach(queries::add);
            }
        }
        OF_CONSOLE.matcher(Files.readString(Path.of("server/src/main/resources/console/sql.js"))).results()
                .forEach(found -> queries.add(found.group(1)));
        Instant now = Instant.now();
        for (JsonNode options : new ObjectMapper().readTree(Path.of("packaging/grafana/rows.json").toFile())
                .findValues("url_options")) {
            queries.add(options.get("data").asText().replace("${__from:date:iso}", now.minusSeconds(3_600).toString())
                    .replace("${__to:date:iso}", now.toString()).replace("${__interval_ms}", "30000")
                    .replace("${service:sqlstring}", "''").replace("${words:sqlstring}", "'FAILED'"));
        }
        // The example of a format returns any row.
        queries.remove("select * from logs limit 1");
        return queries;
    }

    @ParameterizedTest
    @MethodSource("queries")
    void eachQueryHasItsValues(String sql) throws Exception {
        String oneLine = sql.strip().replaceAll("\\s+", " ") + ";";
        // A rate depends on the oldest point in its range, which would leave it during a slow test.
        String asked = sql.contains("/ 900") ? sql.replace("now()", "timestamp '" + storedAt + "'") : sql;
        String rows = new ObjectMapper().readTree(storage.json(asked)).valueStream().map(DocumentedQueriesTest::text)
                .distinct().sorted().collect(joining(" "));

        List<String> expected = ANSWERS.lines().map(line -> line.split(" +=> ?", 2))
                .filter(parts -> parts.length == 2 && oneLine.contains(parts[0])).map(parts -> parts[1]).toList();

        assertThat(expected).as(oneLine).containsExactly(rows);
    }

    /// Source: parseDataplaneLogsFrame in public/app/features/logs/logsFrame.ts of Grafana.
    @Test
    void thePanelOfLogsHasTheFieldsThatGrafanaReads() throws IOException {
        JsonNode panels = new ObjectMapper().readTree(Path.of("packaging/grafana/rows.json").toFile()).get("panels");
        JsonNode logs = panels.valueStream().filter(panel -> panel.get("type").asText().equals("logs")).toList()
                .getFirst().get("targets");

        assertThat(logs.findValuesAsText("text")).contains("timestamp", "body", "severity");
    }

    /// Times and ids change from run to run, and so do the last digits of doubles.
    private static String text(JsonNode row) {
        return row.propertyStream().filter(column -> !column.getKey().matches("(?i).*(time|minute|_id).*"))
                .map(Map.Entry::getValue)
                .map(value -> value.isNumber()
                        ? new DecimalFormat("0.###", DecimalFormatSymbols.getInstance(Locale.ROOT))
                                .format(value.asDouble())
                        : value.toString())
                .collect(joining("/")).replace("\"", "");
    }
}
