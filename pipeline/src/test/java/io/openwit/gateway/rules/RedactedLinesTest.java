package io.openwit.gateway.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.common.hash.Hashing;
import io.openwit.model.Signal;
import io.openwit.testing.RandomCases;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// What `redact` hides in a line without `parse`, it hides with `parse` too, unless the match fits into one field.
class RedactedLinesTest extends ShapingFixture {
    private static final String CUSTOMER = "redact.patterns.c: 'customer\\W+\\d+'\n";

    private static final List<String> KEYS = List.of("msg", "log", "customer", "a", "b", "service", "app", "host",
            "level", "trace_id", "name", "value", "password", "version", "log_processed", "fields", "message");

    private static final List<String> PATTERNS = List.of("customer=\\d+", "customer\\W+\\w+", "\"a\":\"[^\"]*\"",
            "a\\W+\\w+\\W+b\\W+\\w+", "(service|app|host|level|trace_id)\\W+\\w+", "msg.{40}", "\\d{7}", "^.{30}",
            ".{25}$",
            "\\\\\"\\w+", "\\d+\\W+[a-z]", "é\\W*\\w+", "\\\\ud83d.*?\\d{7}", "b\\W+\\d{3}.*?value",
            "(?s)\\d\\W*\\n.{12}");

    private static String shown(Map<String, @Nullable Object> row) {
        return Stream.of("body", "attributes", "resource", "service_name", "severity_text", "trace_id").map(row::get)
                .map(value -> value instanceof byte[] id ? HexFormat.of().formatHex(id) : String.valueOf(value))
                .collect(joining(" "));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`',
            textBlock = """
                    {}                | level=info msg=login customer=1234567                       | {customer=<c>}
                    {format: logfmt}  | msg=login customer="1234567 x" n=1                          | {customer=<c> x, n=1}
                    {format: json}    | {"msg":"login","customer":1234567,"n":1}                    | {customer=<c>, n=1}
                    {}                | {"msg":"login","o":[{"customer":"1234567"}]}                | {o=[{"customer":"<c>"}]}
                    {}                | {"log":"{\\"level\\":1,\\"msg\\":\\"login\\",\\"customer\\":1234567}"} | {customer=<c>}
                    {pattern: '(?P<msg>\\w+) customer (?P<id>.*)'} | login customer 1234567         | {id=<c>}
                    """)
    void aMatchThatNeedsTheKeyHidesTheValue(String entry, String line, String attributes) throws Exception {
        use(Signal.LOGS, CUSTOMER + "parse: [" + entry + "]");

        assertThat(stored(withoutService(line)))
                .extracting(row -> row.get("body"), row -> row.get("attributes").toString())
                .containsExactly(tuple("login", attributes));
        assertThat(source.telemetry.metrics().redactions.collect().getDataPoints()).extracting("value")
                .containsOnlyOnce(1.0).isSubsetOf(0.0, 1.0);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`',
            textBlock = """
                    token=\\S+ | {"url":"/pay?token=a1","level":"error","n":502,"msg":"no pay"} | {n=502, url=/pay?<p>}
                    token=\\S+ | {"a":"?token=1","b":"/?token=2","level":"error","msg":"no pay"} | {a=?<p>, b=/?<p>}
                    token=\\S+ | {"a":"?token=","level":"error","msg":"no pay"}                | {a=?<p>}
                    Auth.+     | {"a":[["Auth","b"],["c"]],"level":"error","msg":"no pay"}     | {a=[["<p>","<p>"],["c"]]}
                    pin.*      | {"db_pin":"mypin1","level":"error","msg":"no pay"}            | {db_pin=<p>}
                    token=\\S+ | token=1&token=2 level=error msg="no pay"                      | {token=<p>}
                    Auth: .*   | h="Auth: Basic a" level=error msg="no pay"                    | {h=<p>}
                    Auth: .*$  | {"h":"é Auth: a","level":"error","msg":"no pay"}              | {h=é <p>}
                    Auth: .*   | {"log":"{\\"h\\":\\"Auth: a\\",\\"level\\":\\"error\\",\\"msg\\":\\"no pay\\"}\\n"} | {h=<p>}
                    Auth: .*   | [Auth: a] error no pay                                        | {h=<p>}
                    \\S+@\\S+  | {"level":"error","to":"ann@example.com","msg":"no pay"}       | {to=<p>}
                    \\S+@\\S+  | level=error to=ann@example.com msg="no pay"                   | {to=<p>}
                    pin\\W+\\S+ | {"pin":"1%202","level":"error","msg":"no pay"}               | {pin=<p>}
                    pin.*      | {"pin":["pin",2],"level":"error","msg":"no pay"}              | {pin=["<p>","<p>"]}
                    x=\\S+     | {"a":"x=1","n":4111111111111111,"level":"error","msg":"no pay"} | {a=<p>, n=<card>}
                    B.*?E      | {"a":["B","1","B2E"],"level":"error","msg":"no pay"}          | {a=["<p>","<p>","<p>"]}
                    `x=\\S+|B.*E` | {"a":["x=1","B","2","E"],"level":"error","msg":"no pay"}    | {a=["<p>","<p>","<p>","<p>"]}
                    BEGIN.*END | {"a":["BEGIN","1","END"],"level":"error","msg":"no pay"}      | {a=["<p>","<p>","<p>"]}
                    """)
    void aMatchThatIsCompleteWithinAFieldEndsThere(String pattern, String line, String attributes) throws Exception {
        use(Signal.LOGS, "redact: {find: [card], patterns: {p: '" + pattern + "'}}\nparse: ["
                + (line.startsWith("[") ? "{pattern: '.(?P<h>.*)] (?P<level>\\w+) (?P<msg>.*)'}]" : "{}]"));

        assertThat(stored(withoutService(line)))
                .extracting(row -> row.get("severity_text") + " " + row.get("body") + " " + row.get("attributes"))
                .containsExactly("error no pay " + attributes);
    }

    @Test
    void anAnchoredPatternDoesNotUncoverAMessageThatAStackTraceJoins() throws Exception {
        use(Signal.LOGS, """
                redact.patterns: {p: '\\d+ paid', q: '\\d+$'}
                parse: [{pattern: '(?P<msg>\\w+ \\d+) (?P<state>\\w+)'}]
                """);

        assertThat(stored(withoutService("card 1234567 paid\n\tat checkout"))).extracting("body")
                .containsExactly("card <p>\n\tat checkout");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`',
            textBlock = """
                    {"url":"/pay?token=a1","password":"correct horse"} | horse
                    {"email":"ann@example.com"}                        | example
                    {"n":4111111111111111}                             | 4111
                    """)
    void aStackTraceDoesNotChangeWhatTheRulesMakeOfAMessage(String json, String secret) throws Exception {
        use(Signal.LOGS, """
                nested: true
                drop: [password]
                hash: [email]
                redact: {find: [card, email], patterns: {p: 'token=\\S+'}}
                parse: [{pattern: '(?P<level>\\w+) (?P<msg>.*)'}]
                """);

        var rows = stored(withoutService("ERROR sent " + json, "ERROR sent " + json + "\n\tat checkout"));

        assertThat(rows.getLast().get("body")).asString().doesNotContain(secret)
                .isEqualTo(rows.getFirst().get("body") + "\n\tat checkout");
    }

    @Test
    void anObjectUnderTheNameOfASecretIsNotTakenForTheLineOfALogger() throws Exception {
        use(Signal.LOGS, "redact.find: [secret]\nparse: [{}]");

        assertThat(stored(withoutService("{\"n\":1,\"password\":{\"level\":\"info\",\"message\":\"hunter2\"}}")))
                .map(RedactedLinesTest::shown).singleElement().asString().contains("n=1").doesNotContain("hunter2");
    }

    @Test
    void theBuiltInKindsAreHiddenInNumbersAndKeys() throws Exception {
        use(Signal.LOGS, "redact.find: [card, email]\nparse: [{}]");

        assertThat(stored(withoutService("{\"msg\":\"m\",\"n\":4111111111111111,\"ann@example.com\":1}")))
                .extracting("attributes").containsExactly(Map.of("n", "<card>", "<email>", "1"));
    }

    @Test
    void theOtherRulesStillSeeTheValuesAsSent() throws Exception {
        use(Signal.LOGS,
                """
                        redact: {patterns: {c: '\\w*customer=\\d+'}, except: [open_customer]}
                        hash: [old_customer]
                        parse: [{}]
                        discard: [{signal: logs, where: "attributes['customer'] = 1"}]
                        set:
                          - {signal: logs, where: "attributes['customer'] = 22", attributes: {a: {sql: "attributes['customer']"}}}
                          - {signal: logs, where: "attributes['customer'] = 22", attributes: {b: met}}
                        """,
                "validation.schemas: [{tenant: acme, signal: logs, attributes: {customer: int}}]");

        assertThat(stored(withoutService("msg=m customer=1", "msg=m customer=22 old_customer=3 open_customer=4")))
                .extracting("attributes").containsExactly(Map.of("customer", "<c>", "a", "<c>", "b", "met",
                        "open_customer", "4", "old_customer", Hashing.sha256().hashString("3", UTF_8).toString()));
    }

    @Test
    void aTimeFillsItsColumnAlthoughAPatternMatchesIt() throws Exception {
        use(Signal.LOGS, "redact.patterns.phone: '\\d{10}'\nparse: [{}]");

        assertThat(stored(withoutService("{\"time\":1789984800000,\"msg\":\"m\"}"))).extracting("time")
                .containsExactly(1_789_984_800_000_000_000L);
    }

    @Test
    void requestsThatDifferOnlyInAHiddenValueAreNoRetries() throws Exception {
        use(Signal.LOGS, CUSTOMER + "parse: [{}]");

        for (String id : List.of("1", "1", "2")) {
            send(withoutService("msg=m customer=" + id, "msg=other n=1"));
        }

        assertThat(source.parts()).isEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`',
            value = {"{}", "{pattern: 'pin=(?P<pin>\\d+) .* n=(?P<n>.*)'}"})
    void theMarkOfADroppedValueDoesNotUncoverTheRestOfAMatch(String entry) throws Exception {
        use(Signal.LOGS, "redact.patterns.c: 'pin=\\d+ id=\\d+'\ndrop: [pin]\nparse: [" + entry + "]",
                "validation.schemas: [{tenant: acme, signal: logs, attributes: {n: int}}]");

        List<Map<String, @Nullable Object>> rows =
                stored(withoutService("pin=4711 id=1234567 n=1", "pin=4711 id=1234567 n=x"));

        assertThat(shown(rows.getFirst()) + new String(letters.kept.getFirst().value(), UTF_8)).contains("n=1", "n=x")
                .doesNotContain("4711", "1234567");
    }

    @Test
    void whatIsHiddenWithoutParseIsHiddenWithIt() {
        RandomCases.check(Integer.getInteger("openwit.property.tries", 300) / 5, seed -> {
            Random random = new Random(seed);
            String redact = "redact: {find: [%s], patterns: {p: '%s', q: '%s'}}\n".formatted(
                    any(random, List.of("", "email, card, ip, secret")), any(random, PATTERNS), any(random, PATTERNS));
            String entry = any(random, List.of("{}", "{}", "{format: logfmt}", "{format: json}", "{format: text}",
                    "{pattern: '(?P<msg>\\S+)\\W+\\w+\\W+(?P<service>\\w+)\\W*(?P<token>.*)'}",
                    "{pattern: '(?P<all>.*?(?P<x>\\d{7})(?P<pin>.{3}).*)'}"));
            List<String> secrets = new ArrayList<>();
            String[] lines = IntStream.range(0, 30).mapToObj(_ -> line(random, secrets)).toArray(String[]::new);

            use(Signal.LOGS, redact);
            List<String> whole = stored(withoutService(lines)).stream().map(RedactedLinesTest::shown).toList();
            use(Signal.LOGS, redact + "parse: [" + entry + "]\ndrop: [" + any(random, List.of("", "pin")) + "]");
            List<String> parsed = stored(withoutService(lines)).stream().map(RedactedLinesTest::shown).toList();

            assertThat(parsed).hasSameSizeAs(lines);
            for (int i = 0; i < lines.length; i++) {
                String before = whole.get(i);
                assertThat(secrets.stream().filter(parsed.get(i)::contains))
                        .as("%s%s%nsent    %s%nwhole   %s%nparsed  %s", redact, entry, lines[i], before, parsed.get(i))
                        .allMatch(before::contains);
            }
        });
    }

    private static String line(Random random, List<String> secrets) {
        String line = random.nextBoolean() ? object(random, secrets, 2)
                : keys(random).map(key -> any(random, List.of(key, key, key, key, "pin", secret(random, secrets))) + "="
                        + (random.nextBoolean() ? secret(random, secrets) : quoted(text(random, secrets, 1))))
                        .collect(joining(" "));
        return any(random, List.of("", "", "", "", "ERROR ")) + line
                + (random.nextInt(8) == 0 ? "\n\tat " + secret(random, secrets) : "");
    }

    private static String object(Random random, List<String> secrets, int depth) {
        return keys(random).map(key -> quoted(random.nextInt(9) == 0 ? secret(random, secrets) : key)
                + any(random, List.of(":", ": ")) + switch (random.nextInt(depth == 0 ? 3 : 5)) {
                    case 0 -> number(random, secrets);
                    case 3 -> object(random, secrets, depth - 1);
                    case 4 -> "[" + number(random, secrets) + "," + quoted(secret(random, secrets)) + "]";
                    default -> quoted(text(random, secrets, depth));
                }).collect(joining(",", "{", "}"));
    }

    private static Stream<String> keys(Random random) {
        List<String> keys = new ArrayList<>(KEYS);
        Collections.shuffle(keys, random);
        return keys.stream().limit(2 + random.nextInt(4));
    }

    private static String text(Random random, List<String> secrets, int depth) {
        return switch (random.nextInt(depth == 0 ? 3 : 4)) {
            case 0 -> any(random, List.of("error", "DB_PASSWORD", ""));
            case 3 -> "{\"level\":\"info\"," + object(random, secrets, depth - 1).substring(1);
            default -> any(random, List.of("", "", "customer=", "é ", "\"", "\\", "\n", "😀", "%40"))
                    + secret(random, secrets);
        };
    }

    private static String quoted(String text) {
        return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n").replace("é", "\\u00e9")
                .replace("😀", "\\ud83d\\ude00") + '"';
    }

    private static String secret(Random random, List<String> secrets) {
        String number = number(random, secrets);
        return any(random, List.of(number, number, number + "@example.com", "abcdefabc" + number));
    }

    private static String number(Random random, List<String> secrets) {
        secrets.add(String.valueOf(random.nextInt(2_000_000, 10_000_000)));
        return secrets.getLast();
    }

    private static String any(Random random, List<String> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
