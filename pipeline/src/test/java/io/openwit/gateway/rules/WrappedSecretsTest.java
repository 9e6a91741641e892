package io.openwit.gateway.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import io.opentelemetry.proto.collector.logs.v1.ExportLogsServiceRequest;
import io.opentelemetry.proto.logs.v1.LogRecord;
import io.openwit.gateway.RejectedRowSink;
import io.openwit.gateway.rules.LinesWithSecrets.Line;
import io.openwit.gateway.rules.LinesWithSecrets.Wrapper;
import io.openwit.gateway.rules.ObjectsWithListedKeys.Drawn;
import io.openwit.model.Signal;
import io.openwit.testing.Effort;
import io.openwit.testing.RandomCases;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.logging.StreamHandler;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A value that the rules hide in a line of plain text is hidden however the line arrives. So is the value of a key
/// that `drop` or `hash` lists.
///
/// The cases avoid the exceptions of docs/reference/rules.md. No rule has `except`, no line is split between rows, and
/// no value is planted in a time. The comments below name the other exceptions.
class WrappedSecretsTest extends ShapingFixture {
    private static final int CASES = Integer.getInteger("openwit.property.tries", 300) / 10;
    private static final int LINES = 40;
    private static final int SHOWN_LEAKS = 8;
    private static final Instant NOW = Instant.EPOCH.plusNanos(TIME);

    /// A match that is complete within one field ends there. So no pattern has an open end such as `\S+` or `.*`.
    /// No pattern matches from the key of a wrapper into the keys of its line, because matches do not overlap.
    private static final String[] PATTERNS = {"customer=\\d+", "customer\\W+\\w+", "\"ssn\":\"[^\"]*\"", "\\d{12}",
        "(service|app|host|level|trace_id|span_id|container_name)\\W+\\w+", "(msg|message|log)\\W+\\w*\\d{12}",
        "BEGIN.*?END", "\\w+\\W+to\\W+END", "é \\w+", "😀\\w+", "Zq\\d+", "/\\w+"};

    private static final String BY_KEY = "drop: [pin]\nhash: [User]\n";

    private static final String[] PARSE = {"parse: [{}]", "parse: [{format: json}]", "parse: [{format: logfmt}]",
        "parse: [{pattern: '^(?P<level>[A-Z]+) (?P<service>\\w+) (?P<msg>.*)'}]",
        "parse: [{}]\nset: [{signal: logs, attributes: {copy: {sql: \"concat(body, attributes['card'])\"}}}]"};

    /// Cuts a key from its value. The rules by key do not look into free text, so no case has both.
    private static final String CUTTING = "parse: [{pattern: '(?P<level>\\w+)\\W+(?P<service>\\w+)\\W+(?P<msg>.*)'}]";

    private static final String[] VALIDATION = {"", "", "", "validation.type_conflicts: reject",
        "validation.schemas: [{tenant: acme, signal: logs, unknown: reject, attributes: {stream: string}}]",
        "validation.schemas: [{tenant: acme, signal: logs, unknown: drop, attributes: {card: int, payload: string}}]",
        "validation.schemas: [{tenant: acme, signal: logs, attributes: {card: bool, a: bool, customer: int}}]"};

    private static final String REJECT_ALL =
            "validation.schemas: [{tenant: acme, signal: logs, attributes: {absent: {type: int, required: true}}}]";

    private final ByteArrayOutputStream logged = new ByteArrayOutputStream();
    private final StreamHandler log = new StreamHandler(logged, new SimpleFormatter());

    private Path hashKey;

    /// The number of hidden values that the test has looked for.
    private long searched;

    private long leaked;
    private List<Leak> shortest = List.of();

    /// @param expected the stored text that shows that the rules hide the value
    record Leak(String value, String rules, LineSource source, Line line, String expected, String found) {
        @Override
        public String toString() {
            return "%n%s is in clear%nrules%n%sway     %s in %s%nsent    %s%nhidden  %s%nfound   %s%n".formatted(value,
                    rules.strip().indent(8), source, line.wrappers(), line.text(), expected, found);
        }
    }

    @BeforeEach
    void writeKeyAndListenToTheLog(@TempDir Path keys) throws IOException {
        hashKey = Files.writeString(keys.resolve("hash.key"), "5e".repeat(32));
        Logger.getLogger("").addHandler(log);
    }

    @AfterEach
    void stopListening() {
        Logger.getLogger("").removeHandler(log);
    }

    @Test
    void whatPlainTextHidesIsHiddenInEveryWrapperAndFromEverySource() {
        RandomCases.check(CASES, seed -> keepShortest(leaksBesidePlainText(new Random(seed))));

        assertNoLeak();
        assertThat(searched).isGreaterThan(CASES * LINES);
    }

    @Test
    void aValueThatIsMaskedInAnAttributeIsNowhereElseInItsRow() {
        RandomCases.check(CASES, seed -> keepShortest(leaksBesideAttributes(new Random(seed))));

        assertNoLeak();
        assertThat(searched).isGreaterThan(CASES);
    }

    @Test
    void aListedKeyIsHiddenInAnyLetterCaseInEveryWrapperAndFromEverySource() {
        RandomCases.check(CASES, seed -> keepShortest(leaksOfListedKeys(new Random(seed))));

        assertNoLeak();
        assertThat(searched).isGreaterThan(CASES * LINES);
    }

    @Test
    void aListedKeyIsHiddenInAnyLetterCaseInTheMapsOfOtlpAndOtherValuesStay() {
        RandomCases.check(CASES, seed -> {
            ObjectsWithListedKeys objects = new ObjectsWithListedKeys(new Random(seed));
            String rules = objects.rules();
            List<Drawn> drawn = Stream.generate(objects::next).limit(2 * LINES).toList();
            LogRecord.Builder[] logs = new LogRecord.Builder[LINES];
            Arrays.setAll(logs, i -> log("").setBody(drawn.get(i).object())
                    .addAllAttributes(drawn.get(LINES + i).object().getKvlistValue().getValuesList()));
            List<String> secrets = drawn.stream().flatMap(each -> each.secrets().stream()).toList();
            List<String> others = drawn.stream().flatMap(each -> each.others().stream()).toList();

            use(Signal.LOGS, rules + keyFile());
            String rows = stored(request("shop", logs)).toString();
            letters.kept.clear();
            use(Signal.LOGS, rules + keyFile(), REJECT_ALL);
            send(request("shop", logs));
            String deadLetters = String.join("\n", deadLetters());

            for (String result : List.of(rows, deadLetters)) {
                assertThat(secrets).as(rules).isNotEmpty().noneMatch(result::contains);
                assertThat(others).as(rules).allMatch(result::contains);
            }
        });
    }

    /// All cases run even after a leak, because the shortest lines explain a leak best.
    private void keepShortest(List<Leak> leaks) {
        leaked += leaks.size();
        shortest = Stream.concat(shortest.stream(), leaks.stream())
                .sorted(Comparator.comparing(leak -> leak.line.text().length())).limit(SHOWN_LEAKS).toList();
    }

    private void assertNoLeak() {
        assertThat(shortest).as("%d of %d hidden values with -Dopenwit.seed=%d", leaked, searched, Effort.SEED)
                .isEmpty();
    }

    List<Leak> leaksBesidePlainText(Random random) throws Exception {
        LinesWithSecrets draw = new LinesWithSecrets(random, NOW);
        List<Line> lines = Stream.generate(draw::next).limit(LINES).toList();
        String redact = redact(draw);
        String hiding = redact + draw.any("", "", BY_KEY);
        List<String> asText = asPlainText(hiding, lines);

        List<Leak> leaks = new ArrayList<>();
        String parse = hiding.contains(BY_KEY) ? draw.any(PARSE) : draw.any(draw.any(PARSE), draw.any(PARSE), CUTTING);
        for (String rules : List.of(hiding, hiding + parse + "\n")) {
            String validation = draw.any(VALIDATION);
            use(Signal.LOGS, rules + keyFile(), validation);
            for (LineSource way : LineSource.values()) {
                List<Line> sent = lines.stream().map(line -> transported(line, way, draw)).toList();
                List<String> results = everythingAfter(way, sent);
                for (int i = 0; i < LINES; i++) {
                    Line line = sent.get(i);
                    // The members of a bare JSON line are fields, and so are those that a shipper has parsed.
                    boolean areFields = line.isMembers() && way.readsMembers();
                    String expected = asText.get(i);
                    for (String value : line.planted().stream().filter(its -> !expected.contains(its)).toList()) {
                        if (areFields && !isFoundAlone(value, line, redact)) {
                            continue;
                        }
                        searched++;
                        results.stream().filter(result -> result.contains(value)).findFirst().ifPresent(
                                found -> leaks.add(new Leak(value, rules + validation, way, line, expected, found)));
                    }
                }
            }
        }
        if (!leaks.isEmpty() && hiding.contains(BY_KEY)) {
            // In plain text, a pattern can also match across a dropped member, which the line as it arrived cannot.
            String byPattern = asPlainText(redact, lines).toString();
            String byKey = asPlainText(BY_KEY, lines).toString();
            leaks.removeIf(leak -> byPattern.contains(leak.value) && byKey.contains(leak.value));
        }
        return leaks;
    }

    List<Leak> leaksOfListedKeys(Random random) throws Exception {
        LinesWithSecrets draw = new LinesWithSecrets(random, NOW);
        ObjectsWithListedKeys objects = new ObjectsWithListedKeys(random);
        List<Line> lines = Stream.generate(objects::next).limit(LINES)
                .map(drawn -> new Line(ObjectsWithListedKeys.json(drawn.object()), drawn.secrets(), List.of(), true))
                .toList();
        String rules = objects.rules() + draw.any("", "", "keys: snake_case\n") + draw.any("", "", redact(draw))
                + draw.any("", "parse: [{}]\n");
        String validation = draw.any(VALIDATION);
        use(Signal.LOGS, rules + keyFile(), validation);

        List<Leak> leaks = new ArrayList<>();
        for (LineSource way : LineSource.values()) {
            List<Line> sent = lines.stream().map(line -> transported(line, way, draw)).toList();
            List<String> results = everythingAfter(way, sent);
            for (Line line : sent) {
                for (String value : line.planted()) {
                    searched++;
                    results.stream().filter(result -> result.contains(value)).findFirst().ifPresent(
                            found -> leaks.add(new Leak(value, rules + validation, way, line, "by its key", found)));
                }
            }
        }
        return leaks;
    }

    private String keyFile() {
        return "hash_key_file: " + hashKey + "\n";
    }

    /// Recognises a card or an address that is a whole string, number or key, in a line that has no id for a column.
    private static boolean isFoundAlone(String value, Line line, String redact) {
        return redact.contains("find:") && value.matches("4\\d{15}|[\\d.]+\\.\\d+") && !line.text().contains("_id")
                && line.text().matches("(?s).*[\":\\[,]" + value + "[\",\\]}].*");
    }

    private List<String> asPlainText(String rules, List<Line> lines) throws Exception {
        use(Signal.LOGS, rules + keyFile());
        return rowsOf(LineSource.TEXT, lines).stream().map(row -> row.get("body") + "").toList();
    }

    List<Leak> leaksBesideAttributes(Random random) throws Exception {
        LinesWithSecrets draw = new LinesWithSecrets(random, NOW);
        LineSource way = draw.any(LineSource.NDJSON, LineSource.NDJSON, LineSource.BULK, LineSource.OTLP);
        List<Line> lines = Stream.generate(() -> wrapped(draw.next(), draw.any(0, 0, 1), draw))
                .filter(line -> line.isObject() && !line.wrappers().contains(Wrapper.AZURE_SINGLE_QUOTES))
                // In a text, a name counts for a value only within 256 bytes. Among attributes it has no such limit.
                .filter(line -> line.text().length() <= 256)
                .limit(10 * LINES).toList();
        String parse = way.readsMembers() ? draw.any("drop: []", "parse: [{}]") : "parse: [{}]";
        // A pattern can match a field and miss its copy, such as a container's name without its slash.
        String rules = "redact.find: [email, card, iban, ip, secret]\n" + parse;

        // The row without `redact` shows which attribute has a value.
        use(Signal.LOGS, parse);
        var clearRows = rowsOf(way, lines);
        use(Signal.LOGS, rules);
        var rows = rowsOf(way, lines);

        List<Leak> leaks = new ArrayList<>();
        for (int i = 0; i < lines.size(); i++) {
            Line line = lines.get(i);
            Map<String, @Nullable Object> columns = new HashMap<>(rows.get(i));
            if (line.isMembers() && way.readsMembers()) {
                columns.keySet().removeAll(List.of("trace_id", "span_id")); // the id of a bare line fills its column
            }
            String row = columns.toString();
            Map<?, ?> stored = (Map<?, ?>) rows.get(i).get("attributes");
            Map<?, ?> unmasked = (Map<?, ?>) clearRows.get(i).get("attributes");
            Object level = columns.get("severity_text");
            Object clearLevel = clearRows.get(i).get("severity_text");
            unmasked.forEach((key, clear) -> {
                // Of two members `level`, each row may take a different one for its column, and keep the other.
                if (key.equals("level") && clear.equals(level) && clearLevel != null && !clearLevel.equals(level)) {
                    return;
                }
                // The two rows may number the duplicates of a key differently.
                if (key.toString().contains("#") || stored.containsKey(key + "#2")
                        || unmasked.containsKey(key + "#2")) {
                    return;
                }
                String masked = String.valueOf(stored.get(key));
                for (String value : line.planted()) {
                    if (String.valueOf(clear).contains(value) && masked.contains("<") && !masked.contains(value)) {
                        searched++;
                        if (row.contains(value)) {
                            leaks.add(new Leak(value, rules, way, line, key + "=" + masked, row));
                        }
                    }
                }
            });
        }
        return leaks;
    }

    private String redact(LinesWithSecrets draw) {
        String kinds = "find: [email, card, iban, ip, secret]";
        String patterns = "patterns: {p: '%s', q: '%s'}".formatted(draw.any(PATTERNS), draw.any(PATTERNS));
        return "redact: {" + draw.any(kinds, patterns, kinds + ", " + patterns)
                + draw.any("}\n", "}\n", ", with: hash}\n");
    }

    private static Line transported(Line line, LineSource way, LinesWithSecrets draw) {
        Line sent = wrapped(line, draw.any(0, 1, 1, 1, 2, 2, 3), draw);
        if (sent.isObject() && !sent.wrappers().isEmpty() && draw.any(true, false, false, false, false, false)) {
            // A line without its last brace is invalid, so it becomes a dead letter.
            return sent.with(sent.text().substring(0, sent.text().length() - 1));
        }
        return way.joinsPieces() && draw.any(true, false) ? draw.inPieces(sent) : sent;
    }

    private static Line wrapped(Line line, int layers, LinesWithSecrets draw) {
        Wrapper wrapper = draw.any(draw.any(Wrapper.values()), draw.any(Wrapper.values()),
                draw.any(Wrapper.DOCKER, Wrapper.CONTAINERD));
        return layers == 0 ? line : wrapped(draw.wrap(line, wrapper), layers - 1, draw);
    }

    /// Sends lines that each give one row.
    private List<Map<String, @Nullable Object>> rowsOf(LineSource way, List<Line> lines) throws Exception {
        List<String> answers = submit(way, lines);
        var rows = rows();
        assertThat(rows.size()).as("%s", answers).isEqualTo(lines.size());
        return rows;
    }

    /// Sends lines, and returns the rows, the dead letters, the answers and the log.
    private List<String> everythingAfter(LineSource way, List<Line> lines) throws Exception {
        List<String> answers = submit(way, lines);
        List<String> results = new ArrayList<>();
        rows().forEach(row -> results.add("row " + row));
        results.addAll(deadLetters());
        results.addAll(answers);
        log.flush();
        results.add("log " + logged.toString(UTF_8));
        return results;
    }

    private List<String> deadLetters() throws Exception {
        List<String> results = new ArrayList<>();
        for (RejectedRowSink.Rows letter : letters.kept) {
            results.add("reason " + letter.reason());
            decoded(letter).forEach(part -> results.add("dead letter " + part));
        }
        return results;
    }

    private List<String> submit(LineSource way, List<Line> lines) throws Exception {
        Stream.of(source.batches, source.accepted, source.records, letters.kept).forEach(List::clear);
        logged.reset();
        return way.send(source.gateway, lines.stream().map(Line::text).toList());
    }

    /// Protobuf has numbers and ids in binary, so its bytes alone do not show them.
    private static List<String> decoded(RejectedRowSink.Rows letter) throws Exception {
        List<String> parts = new ArrayList<>();
        if (letter.encoding().isProtobuf()) {
            var printer = TextFormat.printer().emittingSingleLine(true);
            for (var resource : ExportLogsServiceRequest.parseFrom(letter.value()).getResourceLogsList()) {
                resource.getScopeLogsList().stream().flatMap(scope -> scope.getLogRecordsList().stream())
                        .forEach(row -> parts.add(printer.printToString(row)
                                + HexFormat.of().formatHex(row.getTraceId().concat(row.getSpanId()).toByteArray())));
                parts.add(printer.printToString(resource.getResource()));
            }
        }
        new String(letter.value(), UTF_8).lines().forEach(parts::add);
        return parts;
    }
}
