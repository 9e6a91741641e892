package io.openwit.gateway.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.common.primitives.Bytes;
import io.opentelemetry.proto.collector.logs.v1.ExportLogsServiceRequest;
import io.opentelemetry.proto.collector.metrics.v1.ExportMetricsServiceRequest;
import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.logs.v1.ResourceLogs;
import io.opentelemetry.proto.logs.v1.ScopeLogs;
import io.openwit.columnar.ArrowSchemas;
import io.openwit.gateway.RequestEncoding;
import io.openwit.model.Signal;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// `redact` masks numbers, keys, cookies and the arguments of commands in the same way, however a row arrives.
///
/// The JSON here has `'` for `"`.
class RedactedNumbersAndKeysTest extends ShapingFixture {
    private static final String RULES = "redact: {find: [card, email, ip, secret], patterns: {ssn: '078\\d{6}'}}\n";
    private static final String REJECTING =
            "validation.schemas: [{tenant: acme, signal: logs, attributes: {plan: {type: string, required: true}}}]";
    private static final long CARD = 4111111111111111L;

    /// `«sent→stored»` encloses what changes.
    @ParameterizedTest
    @ValueSource(strings = {
        "'card':«4111111111111111→'<card>'»,'n':4111111111111112",
        "'a':«-378282246310005→'<card>'»,'b':«4111111111111111.0→'<card>'»,'c':«4.111111111111111e15→'<card>'»",
        "'pay':{'card':«4111111111111111→'<card>'»,'all':[1,«5500005555555559→'<card>'»,[2.5]]}",
        "'part':«1078051120999→'<ssn>'»,'short':78051120",
        "'«ann@example.com→<email>»':1,'seen «10.0.0.1→<ip>» twice':true",
        "'«bob@example.com→<email>»':1,'«ann@example.com→<email>»':'x','«cy@example.com→<email>»':1",
        "'millis':1800000000008,'micros':1800000000000000,'nanos':1800000000000000004,'id':4111111111111111110",
        "'bytes_sent':4000000000006,'disk_free':30000000000004,'up':{'uptime_ms':4000000000006,'sizeOf':[4000000000006]}",
        "'card':«30569309025904→'<card>'»,'payment':{'number':«4222222222222→'<card>'»}",
        "'transactions':[«30569309025904→'<card>'»],'centime':«4222222222222→'<card>'»",
        "'row_count':'«4000000000006→<card>»','card_count':«4111111111111111→'<card>'»",
        "'uptime':'«4111111111111111→<card>»','up':{'monotonic_ns':«378282246310005→'<card>'»}",
        "'req':{'cookies':{'PHPSESSID':'«12345678901234567890→<secret>»','session':'«abcSEKRET→<secret>»','age':60}}",
        "'cookie':{'sid':«987654321→'<secret>'»,'trace_id':«4300048273064350→'<secret>'»}",
        "'cookies':[{'name':'sid','value':'«abc→<secret>»'}]",
        "'a':['sudo','-u','mysql','mkdir','-pv','/data'],'b':['curl','-pedantic'],'c':['mysql','-b','a=b']",
        "'a':['/opt/x/curl','-4su','a:«x→<secret>»'],'b':['docker','exec','db','mysql','-p«x→<secret>»']",
        "'a':['time','-p','mysql','-p«x→<secret>»'],'b':['watch','-d','mysql','-u','root','-p«x→<secret>»','shop']",
        "'a':['strace','-t','curl','-u','a:«x→<secret>»'],'b':['time','-p','mysql','-p«123→<secret>»']",
        "'a':['ssh','-l','mysql','-p22','db'],'b':['docker','run','-h','mysql','-p3306:3306','img']",
        "'cmd':'curl','args':['-u','a:«x→<secret>»']",
        "'args':['-u','root','-p«x→<secret>»'],'dir':'/','executable':'/usr/bin/mysql'",
        "'job':{'command':'curl','args':['-s','--user','a:«x→<secret>»']}",
        "'cmd':'mysql','args':'-u root -p«x→<secret>» shop'",
        "'cmd':'ssh','args':['-p22'],'name':'reset_password','value':'«x→<secret>»'",
        "'cmd':'mysql','value':'-px','job':{'name':'reset_password','args':['a']}",
        "'size':'paid by «4111111111111111→<card>»','time':'«4111 1111 1111 1111→<card>»'",
        "'req':{'headers':{'host':'a','cookie':'«sid=a; theme=dark→<secret>»'}}",
        "'res':{'headers':{'set-cookie':['«a=1; Path=/; HttpOnly→<secret>»','«b=2→<secret>»']}}",
        "'http.request.header.cookie':['«a=1; b=2→<secret>»'],'cookie':'oatmeal with raisins','cookies':1234567",
        "'raw':['Host','a','Cookie','«a=1→<secret>»','Accept','b']",
        "'args':['/usr/bin/curl','-s','-u','ann:«a b→<secret>»','--user=bob:«x→<secret>»','-d','','http://a']",
        "'args':['mysql','-u','root','-p«x→<secret>»','-p','shop'],'other':['docker','-u','1000:1000','-p22']"
    })
    void aBareLineAWrappedLineAndTheirDeadLettersGiveOneRow(String members) throws Exception {
        String line = "{'level':'info','msg':'m'," + members + "}";
        String sent = line.replaceAll("«(.*?)→.*?»", "$1");
        use(Signal.LOGS, "drop: []");
        var expected = attributesAndTypes(read(line.replaceAll("«.*?→(.*?)»", "$1")));

        for (String way : List.of(sent, docker(sent))) {
            use(Signal.LOGS, RULES);
            // The first line makes its keys known, so the second takes another way through the decoder.
            assertThat(attributesAndTypes(read(way))).as(way).isEqualTo(expected);
            assertThat(attributesAndTypes(read(way))).as(way).isEqualTo(expected);

            use(Signal.LOGS, RULES, REJECTING);
            read(way);
            use(Signal.LOGS, "drop: []");
            source.export(ACME, Signal.LOGS, letters.kept.getLast().encoding(), letters.kept.getLast().value());
            assertThat(attributesAndTypes(rows())).as("dead letter of %s", way).isEqualTo(expected);
        }
    }

    @Test
    void aPatternLeavesADoubleWithAFraction() throws Exception {
        use(Signal.LOGS, "redact: {find: [card], patterns: {phone: '\\+?\\d{10,12}'}}");

        assertThat(read("{'ratio':0.9560342718892494,'a':1234567890,'b':-1234567890.0,'c':123456789}"))
                .extracting("attributes").containsExactly(
                        Map.of("ratio", "0.9560342718892494", "a", "<phone>", "b", "<phone>", "c", "123456789"));
    }

    @Test
    void aMeasurementStaysANumberWhenAPatternSearchesIt() throws Exception {
        use(Signal.LOGS, RULES);

        assertThat(read("{'ns':4000000000006}")).extracting("attributes")
                .containsExactly(Map.of("ns", "4000000000006"));
    }

    @Test
    void aNumberAndAKeyHaveTheHashThatTheyHaveInAText(@TempDir Path keys) throws Exception {
        Path key = Files.writeString(keys.resolve("hash.key"), "5e".repeat(32));
        use(Signal.LOGS, "redact: {find: [card, email], with: hash}\nhash_key_file: " + key);

        var row = read("{'msg':'ann@example.com 4111111111111111','ann@example.com':4111111111111111}").getFirst();

        String[] hashes = String.valueOf(row.get("body")).split(" ", -1);
        assertThat(row.get("attributes")).isEqualTo(Map.of(hashes[0], hashes[1]));
    }

    @Test
    void logfmtGivesTheSameMasks() throws Exception {
        use(Signal.LOGS, RULES + "parse: [{format: logfmt}]");

        assertThat(stored(withoutService("msg=m card=4111111111111111 time_ns=4111111111111111 cookie=\"a=1; b=2\"")))
                .extracting("attributes")
                .containsExactly(Map.of("card", "<card>", "time_ns", "<card>", "cookie", "<secret>"));
    }

    @Test
    void theBodyTheResourceAndTheScopeOfOtlpAreMasked() throws Exception {
        AnyValue card = AnyValue.newBuilder().setIntValue(CARD).build();
        KeyValue attribute = KeyValue.newBuilder().setKey("ann@example.com").setValue(card).build();
        ExportLogsServiceRequest.Builder request = ExportLogsServiceRequest.newBuilder();
        ResourceLogs.Builder resource = request.addResourceLogsBuilder();
        resource.getResourceBuilder().addAttributes(attribute);
        ScopeLogs.Builder scope = resource.addScopeLogsBuilder();
        scope.getScopeBuilder().addAttributes(attribute);
        scope.addLogRecords(log("").setBody(card).addAttributes(attribute));
        use(Signal.LOGS, RULES);
        Map<String, String> masked = Map.of("<email>", "<card>");

        assertThat(stored(request.build().toByteArray()))
                .extracting("body", "body_type", "attributes", "resource", "scope")
                .containsExactly(tuple("<card>", null, masked, masked, masked));
        assertThat(source.telemetry.metrics().redactions.collect().getDataPoints()).extracting("value")
                .filteredOn(value -> !value.equals(0.0)).containsExactlyInAnyOrder(4.0, 3.0);
    }

    @Test
    void theArrowApiGivesTheSameMasks() throws Exception {
        read("{'ann@example.com':4111111111111111}");
        ByteBuffer batch = source.batches.getFirst().rows().duplicate();
        byte[] rows = new byte[batch.remaining()];
        batch.get(rows);
        source.batches.clear();
        use(Signal.LOGS, RULES);

        source.export(ACME, Signal.LOGS, RequestEncoding.ARROW,
                Bytes.concat(ArrowSchemas.schemaMessage(Signal.LOGS), rows, ArrowSchemas.endMark()));

        assertThat(attributesAndTypes(rows())).containsExactly(tuple(Map.of("<email>", "<card>"), null));
    }

    @Test
    void theTimeAndTheValueOfAPointStayNumbers() throws Exception {
        ExportMetricsServiceRequest.Builder request = ExportMetricsServiceRequest.newBuilder();
        request.addResourceMetricsBuilder().addScopeMetricsBuilder().addMetricsBuilder().setName("m").getSumBuilder()
                .addDataPointsBuilder().setTimeUnixNano(TIME).setAsInt(CARD);
        use(Signal.METRICS, "redact: {find: [card], patterns: {n: '\\d{4}'}}");

        source.export(ACME, Signal.METRICS, RequestEncoding.PROTOBUF, request.build().toByteArray());

        assertThat(rows().getFirst().values()).contains(TIME, CARD);
    }

    @ParameterizedTest
    @ValueSource(strings = {"int", "double", "string"})
    void aMaskIsAStringAndCostsNoRowWhateverTheSchemaDeclares(String type) throws Exception {
        use(Signal.LOGS, RULES, "validation.schemas: [{tenant: acme, signal: logs, attributes: {n: " + type + "}}]");

        assertThat(attributesAndTypes(read("{'n':4111111111111111}\n{'n':'4111111111111111'}"))).hasSize(2)
                .containsOnly(tuple(Map.of("n", "<card>"), null));
    }

    @Test
    void keysWithOneMaskHaveNoConflictOfTypes() throws Exception {
        use(Signal.LOGS, RULES, "validation.type_conflicts: reject");
        String line = "{'level':'info','msg':'m','ann@example.com':1,'bob@example.com':'x'}";

        assertThat(read(line + "\n" + docker(line))).extracting("attributes").hasSize(2)
                .containsOnly(Map.of("<email>", "1", "<email>#2", "x"));
    }

    @Test
    void theReasonForARejectionHasTheMaskOfAKey() throws Exception {
        use(Signal.LOGS, RULES,
                "validation.schemas: [{tenant: acme, signal: logs, unknown: reject, attributes: {n: int}}]");

        assertThat(send(request("shop", log("m", "ann@example.com", "x"))).toString())
                .contains("attribute <email>: not declared");
    }

    @Test
    void theKeysThatTheRulesNameStay() throws Exception {
        use(Signal.LOGS, """
                redact: {find: [card], patterns: {p: 'key\\d'}, except: [key1]}
                rename: {key2: key3}
                set: [{signal: logs, attributes: {key4: x}}]
                """, "validation.schemas: [{tenant: acme, signal: logs, attributes: {key5: int}}]");

        assertThat(read("{'key1':4111111111111111,'key2':2,'key5':5,'key6':6}")).extracting("attributes")
                .containsExactly(Map.of("key1", "4111111111111111", "key3", "2", "key4", "x", "key5", "5", "<p>", "6"));
    }

    @Test
    void aComputedValueCopiesTheMaskOfANumber() throws Exception {
        use(Signal.LOGS, RULES + "set: [{signal: logs, attributes: {copy: {sql: \"concat('x', attributes['n'])\"}}}]");

        assertThat(read("{'n':4111111111111111}\n{'n':4.111111111111111e15}")).extracting("attributes").hasSize(2)
                .containsOnly(Map.of("n", "<card>", "copy", "x<card>"));
    }

    private List<Map<String, @Nullable Object>> read(String lines) throws Exception {
        source.batches.clear();
        source.export(ACME, Signal.LOGS, RequestEncoding.NDJSON, lines.replace('\'', '"').getBytes(UTF_8));
        return rows();
    }

    private static List<Object> attributesAndTypes(List<Map<String, @Nullable Object>> rows) {
        assertThat(rows).isNotEmpty();
        return rows.stream().<Object>map(row -> tuple(row.get("attributes"), row.get("attributes_types"))).toList();
    }

    private static String docker(String line) {
        return "{'log':'" + line.replace("'", "\\'") + "\\n'}";
    }
}
