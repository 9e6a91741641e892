package io.openwit.gateway.rules;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.UnknownFieldSet;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.logs.v1.LogRecord;
import io.openwit.gateway.RequestEncoding;
import io.openwit.model.Outcome;
import io.openwit.model.Outcome.Accepted;
import io.openwit.model.Signal;
import io.openwit.source.SourceFixture;
import io.openwit.telemetry.Metrics;
import io.openwit.telemetry.RowOutcomeCounts;
import io.openwit.testing.Effort;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/// `parse`, `discard` and `set`, from the configuration to the batches of a gateway.
class RowShapingTest extends ShapingFixture {
    private static final String DEBUG = "discard: [{name: debug, signal: logs, where: severity between 1 and 8}]";

    @Test
    void aJsonBodyFillsEmptyColumnsAndItsMessageReplacesIt() throws Exception {
        use(Signal.LOGS, "parse: [{format: json}]");
        String line = "{\"level\":\"error\",\"msg\":\"no money\",\"user\":{\"id\":7},\"pod\":\"a\"}";

        assertThat(stored(request("shop", log(line, "pod", "a"), log(line).setSeverityNumberValue(9), log("{no json"))))
                .extracting("severity", "body", "attributes")
                .containsExactly(
                        tuple(17, "no money", Map.of("user", "{\"id\":7}", "pod", "a")),
                        tuple(9, "no money", Map.of("user", "{\"id\":7}", "pod", "a", "level", "error")),
                        tuple(0, "{no json", Map.of()));
        assertThat(source.telemetry.metrics().bodiesParsed.labelValues("acme", "parsed").get()).isEqualTo(2);
        assertThat(source.telemetry.metrics().bodiesParsed.labelValues("acme", "unchanged").get()).isEqualTo(1);
    }

    @Test
    void theFirstEntryOfParseThatMatchesApplies() throws Exception {
        use(Signal.LOGS, """
                parse:
                - {where: "service_name = 'lb'", pattern: '^(?P<level>\\w+) (?P<upstream>\\S+)'}
                - {format: auto}
                """);

        assertThat(stored(request("lb", log("WARN 10.0.0.1:80 slow")))).extracting("severity", "body", "attributes")
                .containsExactly(tuple(13, "WARN 10.0.0.1:80 slow", Map.of("upstream", "10.0.0.1:80")));
        assertThat(stored(request("shop", log("ERROR: oh"), log("{\"level\":\"debug\",\"msg\":\"m\"}"))))
                .extracting("severity", "body")
                .containsExactly(tuple(17, "ERROR: oh"), tuple(5, "m"));
    }

    @Test
    void whatParseFindsIsDroppedHashedAndRedacted() throws Exception {
        use(Signal.LOGS, """
                parse: [{where: "service_name = 'lb'", pattern: 'pin (?P<pin>\\d+)'}, {format: json}]
                drop: [pin]
                hash: [user]
                redact.find: [email]
                """, "validation.schemas: [{tenant: acme, signal: logs, attributes: {n: int}}]");
        String fields = "\"pin\":\"4711\",\"user\":\"alice\",\"to\":\"bob@example.org\"";

        String all = stored(request("shop", log("{" + fields + "}"), log("{\"msg\":\"m\"," + fields + "}"),
                log("{\"n\":\"x\"," + fields + "}"))) + "" + stored(request("lb", log("pin 4711 is wrong")));

        assertThat(withoutTimes(all)).contains("user=", "to=", "pin <pin> is wrong")
                .doesNotContain("4711", "alice", "bob@");
        assertThat(letters.kept).singleElement().extracting(letter -> new String(letter.value(), UTF_8)).asString()
                .contains("user").doesNotContain("4711", "alice", "bob@");
    }

    @Test
    void aSecretGroupIsHiddenInEachMatchAndInADeadLetter() throws Exception {
        use(Signal.LOGS, "parse: [{pattern: 'pin (?P<pin>\\d+) n (?P<n>\\w+)'}]\ndrop: [pin]",
                "validation.schemas: [{tenant: acme, signal: logs, attributes: {n: int}}]");

        assertThat(stored(request("lb", log("pin 4711 n 1, pin 4712 n 2"), log("pin 4713 n x"), log("pin 4714 n y"))))
                .extracting("body").containsExactly("pin <pin> n 1, pin <pin> n 2");
        assertThat(letters.kept).singleElement().extracting(letter -> new String(letter.value(), UTF_8)).asString()
                .contains("pin <pin> n x", "pin <pin> n y").doesNotContain("471");
    }

    @Test
    void theLinesAfterAMatchStayWithItsMessage() throws Exception {
        use(Signal.LOGS, "parse: [{pattern: '^(?P<level>\\w+) (?P<message>.*)'}]");

        assertThat(stored(request("shop", log("ERROR boom\njava.lang.Error\n\tat A.b"), log("INFO fine\n"))))
                .extracting("body").containsExactly("boom\njava.lang.Error\n\tat A.b", "fine");
    }

    @Test
    void aTextDoesNotBeginAgainAfterACharacterOutsideAscii() throws Exception {
        use(Signal.LOGS, """
                parse: [{pattern: '(?m)^(?P<level>INFO|WARN) (?P<message>.*)'}]
                discard: [{signal: logs, where: 'regexp_matches(body, ''^\\s*$|^DEBUG'')'}]
                """);

        assertThat(stored(request("shop", log("ERROR Zahlung für José"), log("支付失败"), log("deploy failed ❌"),
                log("ERROR 付款INFO ok"), log("WARN 付款 🚀"), log(" "), log("DEBUG é"))))
                .extracting("severity", "body")
                .containsExactly(tuple(0, "ERROR Zahlung für José"), tuple(0, "支付失败"), tuple(0, "deploy failed ❌"),
                        tuple(0, "ERROR 付款INFO ok"), tuple(13, "付款 🚀"));
    }

    @Test
    void groupsAreFoundBesideInvalidUtf8() throws Exception {
        use(Signal.LOGS, "parse: [{pattern: '(?P<who>José) (?P<all>.* pin (?P<pin>\\d+)) (?P<n>.)$'}]\ndrop: [pin]");
        byte[] request = request("shop", log("🚀 José ~ pin 4711 é"));
        request[new String(request, ISO_8859_1).indexOf(" ~ ") + 1] = (byte) 0xf0;

        assertThat(stored(request)).extracting("body", "attributes").containsExactly(
                tuple("🚀 José \uFFFD pin <pin> é", Map.of("who", "José", "all", "\uFFFD pin <pin>", "n", "é")));
    }

    @ParameterizedTest
    @CsvSource({"^", "''"})
    void aPatternIsTriedOnTheFirstLineToo(String start) throws Exception {
        use(Signal.LOGS, "parse: [{pattern: '" + start + "(?P<level>\\w+): (?P<message>.*)$'}]");

        assertThat(stored(request("shop", log("ERROR: é\n\tat A.b\nCaused by: x"), log("WARN: slow\r\n"))))
                .extracting("severity", "body")
                .containsExactly(tuple(17, "é\n\tat A.b\nCaused by: x"), tuple(13, "slow"));
    }

    @Test
    void theLinesBeforeAMatchStayWithItsMessage() throws Exception {
        use(Signal.LOGS, "parse: [{pattern: 'cause=(?P<message>.*)'}]");

        assertThat(stored(request("shop", log("é failed\ncause=disk")))).extracting("body")
                .containsExactly("é failed\ndisk");
    }

    @Test
    void aSecretGroupOfTheFirstLineIsHiddenAlsoInADeadLetter() throws Exception {
        use(Signal.LOGS, "parse: [{pattern: '^pin (?P<pin>\\d+) n (?P<n>\\w+)$'}]\ndrop: [pin]",
                "validation.schemas: [{tenant: acme, signal: logs, attributes: {n: int}}]");

        assertThat(stored(request("lb", log("pin 4711 n 1\nmore"), log("pin 4712 n x\nmore"))))
                .extracting("body").containsExactly("pin <pin> n 1\nmore");
        assertThat(new String(letters.kept.getFirst().value(), UTF_8)).contains("pin <pin> n x").doesNotContain("471");
    }

    @Test
    void eventsThatDifferOnlyInWhatAPatternLeavesOutAreNoRetries() throws Exception {
        use(Signal.LOGS, "parse: [{pattern: '^\\S+ (?P<message>.*)'}]");

        for (String host : List.of("a", "b", "b")) {
            send(request("shop", log(host + " started"), log(host + " ready")));
        }

        assertThat(source.parts()).isEqualTo(2);
    }

    @Test
    void aWholeNumberThatDoesNotFitKeepsItsDigits() throws Exception {
        use(Signal.LOGS, "parse: [{}]");

        assertThat(stored(request("shop", log("""
                {"id":13835058055282163713,"in":{"a":[-9223372036854775809]},"max":9223372036854775807,"e":1e19}"""))))
                .extracting("attributes").containsExactly(Map.of("id", "13835058055282163713",
                        "in", "{\"a\":[\"-9223372036854775809\"]}", "max", "9223372036854775807", "e", "1.0E19"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            format: text                 | %s INFO paid
            format: text                 | time="%s" level=info
            format: json                 | {"time":"%s"}
            format: json                 | {"t":{"$date":"%s"}}
            pattern: "^at (?P<time>.+)$" | at %s
            """)
    void aLocalTimeIsReadInTheZoneOfItsEntry(String reader, String form) throws Exception {
        use(Signal.LOGS, "parse: [{where: \"attributes['in'] = 'cn'\", zone: Asia/Shanghai, %1$s}, {%1$s}]"
                .formatted(reader));
        Instant time = Instant.EPOCH.plusNanos(TIME).minus(Duration.ofHours(9)).truncatedTo(ChronoUnit.SECONDS);
        String local = form.formatted(clockIn(8, time));

        assertThat(stored(request("shop", log(local, "in", "cn"), log(local), log(local, "in", "cn"),
                log(form.formatted(time), "in", "cn"))))
                .extracting(row -> Instant.EPOCH.plusNanos((Long) row.get("time")))
                .containsExactly(time, time.plus(Duration.ofHours(8)), time, time);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {}          | 8  | %s INFO paid       | +08:00
            {}          | -5 | {"time":"%s"}      | -05:00
            {}          | 0  | %s INFO paid       |
            {}          | -5 | {"time":"%sZ"}     |
            {zone: UTC} | -5 | %s INFO paid       |
            """)
    void aLocalTimeThatIsReadAsUtcRaisesAnAlarm(String entry, int hours, String form, String zone) throws Exception {
        use(Signal.LOGS, "parse: [" + entry + "]");
        Instant observed = Instant.EPOCH.plusNanos(TIME).minus(Duration.ofHours(9));
        Instant written = observed.minusSeconds(2);

        assertThat(stored(request("shop", log(form.formatted(clockIn(hours, written)))
                .setObservedTimeUnixNano(Instant.EPOCH.until(observed, ChronoUnit.NANOS)))))
                .extracting(row -> Instant.EPOCH.plusNanos((Long) row.get("time")))
                .containsExactly(written.plus(Duration.ofHours(hours)));
        assertThat(source.telemetry.alarms().standing().getOrDefault("parse-zone", ""))
                .matches(zone == null ? "" : "parse entry 1 .*\\Q" + zone + "\\E.*");
    }

    @Test
    void eachRuleHasACountFromZero() throws Exception {
        use(Signal.LOGS, """
                parse: [{where: "service_name = 'lb'"}, {format: json}]
                discard:
                - {name: health, signal: traces}
                - {signal: logs, where: "body = 'b'"}
                - {name: no, signal: logs, where: "false"}
                set: [{attributes: {a: b}}, {signal: logs, where: "body = 'a'", attributes: {c: d}}]
                """);
        Metrics metrics = source.telemetry.metrics();

        source.gateway.rules().watch().check();
        assertThat(metrics.ruleMatches.collect().getDataPoints()).hasSize(7);
        send(request("shop", log("{\"msg\":\"a\"}"), log("b"), log("c")));

        assertThat(source.gateway.rules().watch().matches()).extracting(each -> each.rule() + ": " + each.rows())
                .containsExactly("parse entry 1: 0", "parse entry 2: 1", "discard health: 0", "discard entry 2: 1",
                        "discard no: 0", "set entry 1: 2", "set entry 2: 1");
        assertThat(metrics.rowsDiscarded.collect().getDataPoints())
                .extracting(each -> each.getLabels().get("tenant") + " " + each.getLabels().get("rule"))
                .containsExactlyInAnyOrder("default health", "default entry 2", "default no", "acme entry 2",
                        "acme no");
    }

    @Test
    void aCountStartsAgainWhenItsEntryChangesAndEndsWithIt() throws Exception {
        use(Signal.LOGS, "parse: [{}]\nset: [{attributes: {a: b}}]\n" + DEBUG);
        send(request("shop", log("INFO a"), log("INFO b")));

        use(Signal.LOGS, "parse: [{}]\nset: [{signal: traces, attributes: {c: d}}, {attributes: {a: b}}]");
        send(request("shop", log("INFO c")));
        source.gateway.rules().watch().check();

        assertThat(source.gateway.rules().watch().matches()).extracting(each -> each.rule() + ": " + each.rows())
                .containsExactly("parse entry 1: 3", "set entry 1: 0", "set entry 2: 1");
        assertThat(source.telemetry.metrics().ruleMatches.collect().getDataPoints()).hasSize(3);
    }

    private static String clockIn(int offsetHours, Instant time) {
        return DateTimeFormatter.ISO_LOCAL_DATE_TIME.format(time.atOffset(ZoneOffset.ofHours(offsetHours)));
    }

    @Test
    void aTimeThatTheNodeWouldNotStoreStaysAnAttribute() throws Exception {
        use(Signal.LOGS, "parse: [{}]");

        assertThat(stored(
                request("shop", log("{\"msg\":\"m\",\"time\":\"2099-01-01T00:00:00Z\"}").clearObservedTimeUnixNano(),
                        log("2099-01-01 00:00:00 the certificate expires").clearObservedTimeUnixNano())))
                .extracting("time", "attributes")
                .containsExactly(tuple(null, Map.of("time", "2099-01-01T00:00:00Z")), tuple(null, Map.of()));
    }

    @Test
    void aRedriveIsNotDiscardedBecauseOfAHash() throws Exception {
        String rules = "hash: [email]\ndiscard: [{signal: logs, where: \"attributes['email'] not like '%@x.org'\"}]";
        use(Signal.LOGS, rules, "validation.schemas: [{tenant: acme, signal: logs, attributes: {n: int}}]");
        send(request("shop", log("m", "email", "bob@x.org", "n", "x")));
        use(Signal.LOGS, rules);

        source.export(ACME, Signal.LOGS, letters.kept.getFirst().encoding(), letters.kept.getFirst().value());

        assertThat(rows()).extracting("body").containsExactly("m");
    }

    @Test
    void aDiscardedRowIsASuccessAndATermOfTheBalance() throws Exception {
        use(Signal.LOGS, "parse: [{format: json}]\n" + DEBUG);

        Outcome some =
                send(request("shop", log("{\"level\":\"debug\"}"), log("kept"), log("a").setSeverityNumberValue(1)));
        assertThat(rows()).extracting("body").containsExactly("kept");
        Outcome none = send(request("shop", log("a").setSeverityNumberValue(8)));

        assertThat(List.of(some, none)).allSatisfy(outcome -> assertThat(outcome)
                .isInstanceOfSatisfying(Accepted.class, accepted -> assertThat(accepted.rejected()).isZero()));
        assertThat(source.batches).isEmpty();
        assertThat(letters.kept).isEmpty();
        assertThat(source.telemetry.metrics().balances.all()).isEqualTo(new RowOutcomeCounts(4, 1, 0, 3, 0, 0, 0));
        assertThat(source.telemetry.metrics().rowsDiscarded.labelValues("acme", "logs", "debug").get()).isEqualTo(3);
    }

    @Test
    void aConditionFindsAnAttributeInAnyEncoding() throws Exception {
        String key = "k".repeat(200);
        use(Signal.LOGS,
                "discard: [{signal: logs, where: \"attributes['%s'] = 'x' or attributes['a'] like 'b\uFFFD%%'\"}]"
                        .formatted(key));
        LogRecord.Builder keyLast = log("the value stands before the key");
        keyLast.setUnknownFields(UnknownFieldSet.newBuilder().addField(LogRecord.ATTRIBUTES_FIELD_NUMBER,
                UnknownFieldSet.Field.newBuilder().addLengthDelimited(log("", "", "b\uFFFD").getAttributes(0)
                        .toByteString().concat(KeyValue.newBuilder().setKey("a").build().toByteString())).build())
                .build());
        byte[] request = request("shop", log("long key", key, "x"), keyLast, log("invalid", "a", "b~~"),
                log("stays", "a", "bc", key + "k", "x"));
        request[new String(request, ISO_8859_1).indexOf("b~~") + 1] = (byte) 0xff;

        assertThat(stored(request)).extracting("body").containsExactly("stays");
    }

    @Test
    void aConditionCanCompareTwoAttributesThatAreNoStrings() throws Exception {
        use(Signal.LOGS, "parse: [{}]\ndiscard: [{signal: logs, where: \"attributes['a'] = attributes['b']\"}]");

        assertThat(stored(request("shop", log("{\"a\":1,\"b\":2}"), log("{\"a\":3,\"b\":3}"))))
                .extracting("attributes").containsExactly(Map.of("a", "1", "b", "2"));
    }

    @Test
    void theDiscardedRowsOfARequestThatIsRepeatedCountOnce() throws Exception {
        use(Signal.LOGS, DEBUG);
        byte[] request = request("shop", log("kept"), log("a").setSeverityNumberValue(1));

        source.node = _ -> new Outcome.Throttled(false, Duration.ofSeconds(1), "the WAL is full");
        send(request);
        source.node = _ -> new Accepted(1, 0, 0, "");
        send(request);

        assertThat(source.telemetry.metrics().balances.all()).isEqualTo(new RowOutcomeCounts(4, 1, 0, 1, 0, 2, 0));
        assertThat(source.telemetry.metrics().rowsDiscarded.labelValues("acme", "logs", "debug").get()).isEqualTo(1);
    }

    @ParameterizedTest
    @EnumSource
    void setAddsConstantsToRowsAndResources(Signal signal) throws Exception {
        use(signal, "set: [{resource: {env: prod, service.name: unnamed}}, {attributes: {team: money}}]");

        source.export(ACME, signal, RequestEncoding.PROTOBUF, SourceFixture.request(signal, 3));

        assertThat(rows()).hasSize(3).extracting("service_name", "resource", "attributes").containsOnly(
                tuple("unnamed", Map.of("env", "prod", "service.name", "unnamed"), Map.of("team", "money")));
    }

    @Test
    void setLeavesAValueUnlessItOverwritesAndItsConditionIsOfTheRow() throws Exception {
        use(Signal.LOGS,
                """
                        set:
                        - {attributes: {team: none}, resource: {service.name: unnamed}}
                        - {signal: logs, where: "body like 'pay%'", attributes: {team: money}, resource: {pci: "yes"}, overwrite: true}
                        """);
        Map<String, String> shop = Map.of("service.name", "shop");

        assertThat(stored(request("shop", log("a", "team", "own"), log("pay", "team", "own"), log("b"))))
                .extracting("attributes", "resource")
                .containsExactly(
                        tuple(Map.of("team", "own"), shop),
                        tuple(Map.of("team", "money"), Map.of("service.name", "shop", "pci", "yes")),
                        tuple(Map.of("team", "none"), shop));
    }

    @Test
    @Tag(Effort.WIDE)
    void manyRowsKeepTheirOwnFieldsAlsoBesideRejectedOnes() throws Exception {
        use(Signal.LOGS, """
                parse: [{}]
                discard: [{signal: logs, where: "attributes['n'] like '%3'"}]
                set: [{signal: logs, where: "attributes['n'] like '%1'", attributes: {one: "1"}}]
                """, "validation.schemas: [{tenant: acme, signal: logs, attributes: {n: int}}]");
        IntFunction<LogRecord.Builder> row = n -> log("{\"msg\":\"%d %s\",\"service\":\"s\",\"n\":%s}"
                .formatted(n, "x".repeat(n % 300), n % 7 == 0 ? "\"no\"" : n));

        assertThat(stored(request("shop", IntStream.range(0, 5_000).mapToObj(row).toArray(LogRecord.Builder[]::new))))
                .extracting("body", "attributes")
                .containsExactlyInAnyOrderElementsOf(IntStream.range(0, 5_000).filter(n -> n % 7 != 0 && n % 10 != 3)
                        .mapToObj(n -> tuple(n + " " + "x".repeat(n % 300), n % 10 == 1
                                ? Map.of("n", "" + n, "service", "s", "one", "1")
                                : Map.of("n", "" + n, "service", "s")))
                        .toList());
    }

    @Test
    void aRetryIsRecognisedAlsoAfterAChangeOfSet() throws Exception {
        byte[] request = request("shop", log("{\"msg\":\"m\"}"), log("a").setSeverityNumberValue(1));
        use(Signal.LOGS, "parse: [{}]\n" + DEBUG);
        send(request);

        use(Signal.LOGS, "parse: [{}]\nset: [{resource: {env: prod}, attributes: {a: b}}]\n" + DEBUG);
        send(request);

        assertThat(source.parts()).isEqualTo(1);
        assertThat(source.batches.getFirst().header().partMatches(0)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"1, 7", "8, 1"})
    void discardedRowsHelpMillisecondsToTellARetryFromAnotherRequest(int kept, int discarded) throws Exception {
        use(Signal.LOGS, DEBUG);
        long second = TIME / 1_000_000_000 * 1_000_000_000;
        List<Long> names = new ArrayList<>();

        for (String debug : List.of("first", "first", "second")) {
            send(request("shop", IntStream.rangeClosed(1, kept + discarded)
                    .mapToObj(i -> (i <= kept ? log("same") : log(debug).setSeverityNumberValue(1))
                            .setObservedTimeUnixNano(second + i * 1_000_000L))
                    .toArray(LogRecord.Builder[]::new)));
            names.add(source.batches.getFirst().header().partLow(0));
        }

        assertThat(names.get(1)).isEqualTo(names.get(0)).isNotEqualTo(names.get(2));
    }

    @Test
    void noRuleGivesTwoEventsTheSameUid() throws Exception {
        String set = "set: [{attributes: {log.record.uid: a}, overwrite: true}]";
        for (String rule : List.of(set, "drop: [log.record.uid]", "redact.patterns.n: 'id\\d'")) {
            use(Signal.LOGS, rule);
            send(request("shop", log("m", "log.record.uid", "id1")));
            long first = source.batches.getFirst().header().fingerprintLow(0);

            send(request("shop", log("m", "log.record.uid", "id2"), log("m")));

            assertThat(source.batches.getFirst().header())
                    .matches(its -> its.fingerprintLow(0) != first && its.matchesAlone(0) && !its.matchesAlone(1));
        }
        use(Signal.LOGS, "parse: [{}]\nredact.patterns.n: 'uid=\\d+'");

        send(request("shop", log("msg=m log.record.uid=1"), log("msg=m log.record.uid=a")));

        assertThat(source.batches.getFirst().header()).matches(its -> !its.matchesAlone(0) && its.matchesAlone(1));
    }

    @Test
    void eventsThatDifferOnlyInWhatTheRulesRemoveAreNoRetries() throws Exception {
        use(Signal.LOGS, "set: [{attributes: {team: all}, overwrite: true}]\n" + DEBUG);
        LogRecord.Builder same = log("same");

        send(request("shop", log("m", "team", "a"), log("other")));
        send(request("shop", log("m", "team", "b"), log("other")));
        send(request("shop", same, log("first").setSeverityNumberValue(1)));
        send(request("shop", same, log("second").setSeverityNumberValue(1)));
        send(request("shop", same, log("second").setSeverityNumberValue(1)));

        assertThat(source.parts()).isEqualTo(4);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            discard: [{signal: logs, where: severty < 9}] | the nearest known one is severity
            discard: [{where: severity < 9}]              | where needs a signal
            discard: [{name: all}]                        | needs signal
            discard: [{signal: logs, wehre: severity < 9}] | wehre
            parse: [{signal: traces}]                     | only the bodies of logs
            parse: [{pattern: '(a)'}]                     | a group with a name
            parse: [{pattern: '(?P<a>.)', format: json}]  | either format or pattern
            parse: [{zone: Europe/Bonn}]                  | such as Europe/Berlin
            set: [{overwrite: true}]                      | needs resource or attributes
            set: [{resource: {a: {b: c}}}]                | a.b: c
            """)
    void aMistakeIsReportedWithItsLine(String entry, String message) {
        assertThatThrownBy(() -> config("node.id: n1\nnormalisation:\n  " + entry + "\n"))
                .hasMessageContainingAll("openwit.yaml:3: ", message);
    }
}
