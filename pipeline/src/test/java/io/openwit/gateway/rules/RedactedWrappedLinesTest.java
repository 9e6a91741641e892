package io.openwit.gateway.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.common.hash.Hashing;
import com.google.protobuf.UnknownFieldSet;
import io.openwit.encoding.OtlpTags;
import io.openwit.encoding.OtlpTags.EntryTag;
import io.openwit.gateway.RequestEncoding;
import io.openwit.model.Signal;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// `redact` searches a wrapped line as a text, and the other rules still see its values as they were sent.
///
/// The JSON here has `'` for `"`.
class RedactedWrappedLinesTest extends ShapingFixture {
    private static final String RULES =
            "redact: {find: [card, email, secret], patterns: {ssn: '\"ssn\":\"[^\"]*\"'}}\n";
    private static final String PAID = "{'level':'info','msg':'paid','card':4111111111111111,'ssn':'078-05-1120'}";
    private static final Instant NOW = Instant.EPOCH.plusNanos(TIME);

    @ParameterizedTest
    @ValueSource(strings = {
        "{'log':QUOTED,'stream':'stdout','time':'NOW'}",
        "NOW stdout F LINE",
        "{'date':'NOW','log':QUOTED,'kubernetes':{'pod_name':'shop-1'}}",
        "{'@timestamp':'NOW','input':{'type':'filestream'},'message':QUOTED}",
        "{'PRIORITY':'6','MESSAGE':QUOTED}",
        "{'PRIORITY':'6','_TRANSPORT':'stdout','__CURSOR':'s=1','MESSAGE':BYTES}",
        "{'logGroup':'/shop','logEvents':[{'id':'1','timestamp':'NOW','message':QUOTED}]}"
    })
    void aWrapperUncoversNoValue(String wrapper) throws Exception {
        use(Signal.LOGS, RULES);
        String line = json(PAID);
        String bytes = line.chars().mapToObj(Integer::toString).collect(joining(",", "[", "]"));

        var rows = read(json(wrapper).replace("NOW", NOW.toString()).replace("LINE", line)
                .replace("QUOTED", quoted(line + "\n")).replace("BYTES", bytes));

        assertThat(rows).extracting("severity_text", "body").containsExactly(tuple("info", "paid"));
        assertThat(attributes(rows)).containsEntry("card", "<card>").containsEntry("ssn", "<ssn>");
        assertThat(source.telemetry.metrics().redactions.collect().getDataPoints()).extracting("value")
                .filteredOn(value -> !value.equals(0.0)).containsExactly(1.0, 1.0);
    }

    @Test
    void aMessageThatIsReadAgainKeepsItsValuesHidden() throws Exception {
        use(Signal.LOGS, RULES);
        String wrappedTwice = "{\"log\":" + quoted(json("{'message':") + quoted(json(PAID)) + "}") + "}";

        // After the line of a logger, the reader first takes the next message for such a line too.
        var rows = read(docker(PAID) + wrappedTwice);

        assertThat(rows).extracting("body").containsExactly("paid", "paid");
        assertThat(rows.toString()).doesNotContain("4111", "078-05");
    }

    @Test
    void eachMemberOfABareLineIsSearchedAlone() throws Exception {
        use(Signal.LOGS, RULES);

        assertThat(attributes(read(json(PAID)))).isEqualTo(Map.of("card", "<card>", "ssn", "078-05-1120"));
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "{'name':'password','value':{'level':'info','message':'Zq7hunterX1'}}",
        "{'value':{'level':'info','message':'Zq7hunterX1'},'key':'DB_PASSWORD'}",
        "{'log_processed':{'name':'password','value':{'level':'info','message':'Zq7hunterX1'}}}"
    })
    void theValueOfANamedSecretDoesNotBecomeTheBody(String line) throws Exception {
        use(Signal.LOGS, RULES);

        assertThat(read(json(line)).toString()).contains("<secret>").doesNotContain("Zq7hunterX1");
    }

    @Test
    void theValueBesideAnotherNameIsTheLineOfALogger() throws Exception {
        use(Signal.LOGS, RULES);

        assertThat(read(json("{'key':'order-1','value':{'level':'info','message':'paid'}}"))).extracting("body")
                .containsExactly("paid");
    }

    @Test
    void conditionsSchemasHashesAndExceptSeeTheValuesAsSent() throws Exception {
        use(Signal.LOGS,
                """
                        redact: {patterns: {c: '"\\w*(customer|service)":"?\\w+'}, except: [open_customer]}
                        hash: [old_customer]
                        discard: [{signal: logs, where: "attributes['customer'] = 1 or service_name = 'test'"}]
                        set:
                          - {signal: logs, where: "attributes['customer'] = 22", attributes: {a: {sql: "attributes['customer']"}}}
                        """,
                "validation.schemas: [{tenant: acme, signal: logs, attributes: {customer: int}}]");

        var rows = read(docker("{'level':'info','msg':'m','customer':1}")
                + docker("{'level':'info','msg':'m','service':'test'}")
                + docker(
                        "{'level':'info','msg':'m','service':'shop','customer':22,'old_customer':3,'open_customer':4}"));

        assertThat(rows).extracting("service_name").containsExactly("<c>");
        assertThat(attributes(rows)).isEqualTo(Map.of("customer", "<c>", "a", "<c>", "open_customer", "4",
                "old_customer", Hashing.sha256().hashString("3", UTF_8).toString()));
    }

    @Test
    void parseReadsTheMessageOfALineWithAMask() throws Exception {
        use(Signal.LOGS, RULES + """
                parse: [{where: "attributes['card'] = 4111111111111111", format: logfmt}]
                discard: [{signal: logs, where: "attributes['n'] = 1"}]
                """);

        var rows = read(docker(PAID.replace("paid", "msg=paid n=1")) + docker(PAID.replace("paid", "msg=paid n=2")));

        assertThat(rows).extracting("body").containsExactly("paid");
        assertThat(attributes(rows)).isEqualTo(Map.of("card", "<card>", "ssn", "<ssn>", "n", "2"));
    }

    @Test
    void aPatternForNumbersLeavesTheTimeAndTheLevelAndAddsNoAttribute() throws Exception {
        use(Signal.LOGS, "redact.patterns: {phone: '\\d{10}', word: '[A-Z]{5}'}");
        long millis = NOW.toEpochMilli();

        var rows = read(docker("{'level':30,'time':" + millis + ",'msg':'m'}")
                + docker("{'level':'ERROR','instant':{'epochSecond':" + millis / 1000
                        + ",'nanoOfSecond':5},'msg':'m'}"));

        assertThat(rows).extracting("time", "severity", "attributes").containsExactly(
                tuple(millis * 1_000_000, 9, Map.of()), tuple(millis / 1000 * 1_000_000_000 + 5, 17, Map.of()));
    }

    @Test
    void anIdWithAMatchFillsNoColumnAndCostsNoRow() throws Exception {
        use(Signal.LOGS, "redact.patterns.n: '\\d{12}'",
                "validation.schemas: [{tenant: acme, signal: logs, unknown: reject, attributes: {n: int}}]");

        assertThat(read(docker("{'level':'info','msg':'m','span_id':'4111111111111111'}")))
                .extracting("span_id", "attributes").containsExactly(tuple(null, Map.of()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"int", "double"})
    void aMaskIsAStringWhateverTheSchemaDeclares(String type) throws Exception {
        use(Signal.LOGS, RULES, "validation.schemas: [{tenant: acme, signal: logs, attributes: {n: " + type + "}}]");

        var rows = read(docker("{'level':'info','msg':'m','n':'4111111111111111'}")
                + docker("{'level':'info','msg':'m','n':4111111111111111}"));

        assertThat(rows).extracting("attributes", "attributes_types").hasSize(2)
                .containsOnly(tuple(Map.of("n", "<card>"), null));
    }

    @Test
    void aPathOfDropReachesIntoAMessageThatHasAMatch() throws Exception {
        use(Signal.LOGS, RULES + "nested: true\ndrop: [msg.pin]");

        var rows = read(docker("{'level':'info','msg':" + quoted(json("to ann@example.com {'pin':'4711x'}")) + "}"));

        assertThat(rows.toString()).contains("<email>").doesNotContain("4711x");
    }

    @Test
    void aPathOfDropFindsAKeyThatAPatternMatches() throws Exception {
        use(Signal.LOGS, "redact.patterns.p: '\\w{20}'\nnested: true\ndrop: [log.mothers_maiden_name_x]");

        assertThat(read(docker("{'level':'info','msg':'m','mothers_maiden_name_x':'Rex'}")).toString())
                .contains("info").doesNotContain("Rex");
    }

    @ParameterizedTest
    @ValueSource(strings = {"drop", "hash"})
    void aMatchThatReachesAKeyInATextUncoversNoValueOfThatKey(String rule) throws Exception {
        use(Signal.LOGS, "redact.patterns.p: 'order\\W+\\w+'\nnested: true\n" + rule + ": [pin]");
        String text = json("{'pin':['Rex',47],'n':1,'a':'order 7'}");

        var rows = read(docker("{'level':'info','msg':'m','order':" + quoted(text) + "}"));

        assertThat(attributes(rows)).isEqualTo(Map.of("order", json("{'<p>':['<p>','<p>'],'n':1,'a':'<p>'}")));
    }

    @Test
    void aMatchInADroppedMemberOfATextLeavesNothingOfIt() throws Exception {
        use(Signal.LOGS, "redact: {find: [card], patterns: {p: 'order\\W+\\w+'}}\nnested: true\ndrop: [pin]");
        String text = json("{'n':1,'pin':4111111111111111}");

        var rows = read(docker("{'level':'info','msg':'m','order':" + quoted(text) + "}"));

        assertThat(attributes(rows)).isEqualTo(Map.of("order", json("{'<p>':1}")));
    }

    @Test
    void aPathOfDropThatALineLacksChangesNothing() throws Exception {
        use(Signal.LOGS, RULES + "nested: true\ndrop: [log.pin, msg.pin]");

        assertThat(read(docker("{'level':'info','msg':" + quoted("user \"ann@example.com\" paid") + "}")))
                .extracting("severity_text", "body").containsExactly(tuple("info", "user \"<email>\" paid"));
    }

    @Test
    void aKeyThatTheSchemaDeclaresIsNoSecret() throws Exception {
        use(Signal.LOGS, "redact.patterns.p: '[a-z]{12}'", "validation.schemas: [{tenant: acme, signal: logs,"
                + " attributes: {correlationid: {type: string, required: true}}}]");

        assertThat(attributes(read(docker("{'level':'info','msg':'m','correlationid':'1'}"))))
                .isEqualTo(Map.of("correlationid", "1"));
    }

    @Test
    void anExceptedIdFillsItsColumn() throws Exception {
        use(Signal.LOGS, "redact: {patterns: {p: '[0-9a-f]{32}'}, except: [trace_id]}");

        assertThat(read(docker("{'level':'info','msg':'m','trace_id':'" + "ab".repeat(16) + "'}")))
                .extracting("trace_id").containsExactly("ab".repeat(16));
    }

    @Test
    void aPatternForAllNumbersLeavesTheSeverity() throws Exception {
        use(Signal.LOGS, "redact.patterns.p: '\\d+'");

        assertThat(read(docker("{'level':50,'pid':1,'hostname':'a','msg':'m'}")))
                .extracting("severity", "severity_text").containsExactly(tuple(17, "<p>"));
    }

    @Test
    void theBytesOfJournaldAreSearchedInABodyAndInAWrapper() throws Exception {
        String journal = json("{'__CURSOR':'s','PRIORITY':'6','MESSAGE':"
                + json(PAID).chars().mapToObj(Integer::toString).collect(joining(", ", "[ ", " ]")) + "}");
        use(Signal.LOGS, "redact.find: [card]\nparse: [{}]");

        assertThat(attributes(stored(withoutService(journal)))).containsEntry("card", "<card>");
        use(Signal.LOGS, "redact.find: [card]");
        assertThat(attributes(read(json("{'program':'p','level':'info','msg':") + quoted(journal) + "}")))
                .containsEntry("card", "<card>");
    }

    @Test
    void aDeadLetterWithAMaskInPlaceOfANumberCanBeRedriven() throws Exception {
        String schema = "validation.schemas: [{tenant: acme, signal: logs, attributes: {card: int%s}}]";
        use(Signal.LOGS, RULES, schema.formatted(", plan: {type: string, required: true}"));
        read(docker(PAID));
        use(Signal.LOGS, RULES, schema.formatted(""));

        source.export(ACME, Signal.LOGS, letters.kept.getFirst().encoding(), letters.kept.getFirst().value());

        assertThat(attributes(rows())).containsEntry("card", "<card>");
    }

    @Test
    void masksDoNotDoubleARequestWithoutConditions() throws Exception {
        use(Signal.LOGS, RULES);

        assertThat(read(docker(PAID.replace("paid", "x".repeat(1000))).repeat(3000))).hasSize(3000);
    }

    @Test
    void aTextThatStaysWholeKeepsItsBytes() throws Exception {
        use(Signal.LOGS, RULES);

        assertThat(read(docker("{ 'to' : 'ann@example.com', 'é':'\\u00e9\\/', 'card': 4111111111111111 }")))
                .extracting("body").containsExactly(json("{ 'to' : '<email>', 'é':'\\u00e9\\/', 'card': '<card>' }"));
    }

    @Test
    void requestsThatDifferOnlyInAMaskedValueAreNoRetries() throws Exception {
        use(Signal.LOGS, RULES);
        String first = "{'time':'" + NOW + "','level':'info','msg':'a','ssn':'SSN'}";
        String second = "{'time':'" + NOW.plusNanos(7) + "','level':'info','msg':'b'}";

        for (String ssn : List.of("1", "1", "2")) {
            read(docker(first.replace("SSN", ssn)) + docker(second));
        }

        assertThat(source.parts()).isEqualTo(2);
    }

    @Test
    void aDeadLetterHasTheMasks() throws Exception {
        use(Signal.LOGS, RULES,
                "validation.schemas: [{tenant: acme, signal: logs, attributes: {n: {type: int, required: true}}}]");

        read(docker(PAID));

        assertThat(new String(letters.kept.getFirst().value(), UTF_8)).contains("paid", "<card>", "<ssn>")
                .doesNotContain("4111", "078-05");
    }

    @Test
    void aLineWithMoreMatchesThanPlaceholdersHasOnlyMasks() throws Exception {
        use(Signal.LOGS, RULES);
        String cards = IntStream.range(0, 60_000).mapToObj(_ -> "4111111111111111").collect(joining(",", "[", "]"));

        var rows = read(docker("{'level':'info','msg':'m','a':" + cards + ",'ssn':'078-05-1120'}"));

        assertThat(attributes(rows).toString()).contains("ssn=<ssn>").doesNotContain("4111", "hidden");
    }

    @Test
    void aClientCannotShowTheConditionsAnotherRow() throws Exception {
        use(Signal.LOGS, RULES + "discard: [{signal: logs, where: \"body = 'noise'\"}]");
        UnknownFieldSet other = UnknownFieldSet.newBuilder().addField(EntryTag.CONTENT >>> 3,
                UnknownFieldSet.Field.newBuilder().addLengthDelimited(log("other").build().toByteString()).build())
                .build();

        assertThat(stored(request("shop", log("noise").setUnknownFields(UnknownFieldSet.newBuilder()
                .mergeLengthDelimitedField(OtlpTags.LOG_AS_SENT >>> 3, other.toByteString()).build())))).isEmpty();
    }

    private List<Map<String, @Nullable Object>> read(String lines) throws Exception {
        source.batches.clear();
        source.export(ACME, Signal.LOGS, RequestEncoding.NDJSON, lines.getBytes(UTF_8));
        return rows();
    }

    private static Map<Object, Object> attributes(List<Map<String, @Nullable Object>> rows) {
        assertThat(rows).hasSize(1);
        return Map.copyOf((Map<?, ?>) rows.getFirst().get("attributes"));
    }

    private static String docker(String line) {
        return "{\"log\":" + quoted(json(line) + "\n") + "}\n";
    }

    private static String json(String text) {
        return text.replace('\'', '"');
    }

    private static String quoted(String text) {
        return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n") + '"';
    }
}
