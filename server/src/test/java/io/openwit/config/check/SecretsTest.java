package io.openwit.config.check;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdOutputStream;
import io.opentelemetry.proto.collector.logs.v1.ExportLogsServiceRequest;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.common.v1.AnyValue;
import io.openwit.columnar.OpenedRows;
import io.openwit.encoding.ByteSink;
import io.openwit.gateway.FakeRejects;
import io.openwit.gateway.RedactedKafkaRecord;
import io.openwit.gateway.RejectedRowSink;
import io.openwit.gateway.RequestEncoding;
import io.openwit.gateway.rules.RowRulesReader;
import io.openwit.model.Batch;
import io.openwit.model.Outcome.Accepted;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.otlp.json.OtlpJsonTranscoder;
import io.openwit.source.SourceFixture;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.zip.Deflater;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.GZIPOutputStream;
import net.jpountz.lz4.LZ4FrameOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that dropped and hashed values reach neither batches nor dead letters. The JSON here has `'` for `"`.
class SecretsTest {
    private static final String SECRET = "tulip";
    private static final String REJECT_ALL =
            "validation.schemas=[{tenant: default, signal: logs, attributes: {absent: {type: int, required: true}}}]";

    private final FakeRejects rejects = new FakeRejects();
    private final List<RejectedRowSink.Rows> letters = rejects.kept;
    private SourceFixture server = new SourceFixture(rejects);

    @AfterEach
    void close() {
        server.close();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`',
            textBlock = """
                    pin            | nested=false keys=lowercase | {'msg':'m','PIN':'tulip'}
                    Pin            | nested=false keys=lowercase | {'msg':'m','PIN':'tulip'}
                    card_pin       | nested=false keys=snake_case | {'msg':'m','cardPin':'tulip','card-pin':'tulip'}
                    card.*         | nested=false keys=lowercase | {'msg':'m','resource':{'Card.Pin':'tulip'}}
                    card.pin       | rename.code=card.pin      | {'msg':'m','code':'tulip'}
                    pin            | keys=keep                 | {'msg':'m','pin':'tulip','pin':'tulip','pin#7':'tulip'}
                    pin#2          | keys=keep                 | {'msg':'m','pin':'other','pin':'tulip'}
                    http.url       | semantic_conventions=true | {'msg':'m','url.full':'tulip'}
                    url.full       | semantic_conventions=true | {'msg':'m','http.url':'tulip'}
                    db.name        | semantic_conventions=true | {'msg':'m','db.hbase.namespace':'tulip'}
                    pin            | nested=true               | {'msg':'m','a':{'b':[1,[{'pin':'tulip','c':2.5}],null,true]}}
                    pin            | nested=true               | {'msg':'m','a':{'pin':{'old':['tulip']},'pin':'tulip'}}
                    a.b.pin        | nested=true               | {'msg':'m','a':{'b':{'pin':'tulip'},'b.pin':'tulip'}}
                    a.b.pin        | nested=true               | {'msg':'m','a.b':[{'pin':'tulip'}],'x':{'a':{'b.pin':'tulip'}}}
                    a.*            | nested=true               | {'msg':'m','a':{'b':'tulip'}}
                    a.pin          | nested=true rename.z=a    | {'msg':'m','z':{'pin':'tulip'}}
                    pin            | nested=true keys=lowercase| {'msg':'m','a':{'Pin':'tulip'}}
                    pin            | nested=true               | {'msg':{'pin':'tulip'},'resource':{'a':{'pin':'tulip'}}}
                    pin            | nested=true               | {'msg':'{\\'a\\':[{\\'pin\\':\\'tulip\\'}]}'}
                    msg.pin        | nested=true               | {'msg':{'pin':'tulip'}}
                    resource.pin   | nested=true               | {'msg':'m','resource':{'pin':'tulip'}}
                    pin            | nested=false              | {'log':'{\\'level\\':\\'info\\',\\'pin\\':\\'tulip\\'}\\n'}
                    pin            | nested=false              | {'log':'{\\'msg\\':\\'m\\',\\'p\\\\u0069n\\':\\'tulip\\'}'}
                    pin            | nested=false              | {'log':'{\\'pin\\':\\'tulip\\'}','msg':'m','pin':'tulip'}
                    pin            | nested=false              | {'event':{'line':'{\\'level\\':30,\\'pin\\':\\'tulip\\'}'}}
                    pin            | nested=false              | {'log':'{\\'a\\':1,\\'pin\\':\\'tulip and so o'}
                    pin            | nested=false              | {'msg':'{\\'log\\':\\'{\\\\\\'pin\\\\\\':\\\\\\'tulip\\\\\\'}\\'}'}
                    card.pin       | nested=false rename.code=card.pin | {'log':'{\\'level\\':\\'info\\',\\'code\\':\\'tulip\\'}'}
                    pin            | nested=false              | {'log':'end of a text\\',\\'pin\\':\\'tulip\\'}'}
                    pin            | nested=false              | NOW stdout F {'a':1,'pin':'tulip'}
                    pin            | nested=false              | {'log':'{\\'pin\\':\\'tulip\\'}','log_processed':{'pin':'tulip'}}
                    log_processed.pin | nested=true            | {'log_processed':{'pin':'tulip'}}
                    pin            | nested=false              | {'pin':'tulip','logEvents':[{'message':'{\\'pin\\':\\'tulip\\'}'}]}
                    user.pin       | nested=true               | {'Records':[{'eventVersion':'1','user':{'pin':'tulip'}}]}
                    Records.pin    | nested=true               | {'Records':[{'eventVersion':'1','pin':'tulip'}]}
                    records        | nested=false              | {'records':[{'resourceId':'tulip'}]}
                    pin            | nested=true               | {'msg':'INFO req {\\'pin\\':\\'tulip\\'} took 3ms'}
                    a.pin          | nested=true               | {'msg':'m','b':['got {\\'a\\':{\\'pin\\':\\'tulip\\'}}.']}
                    msg.pin        | nested=true               | {'msg':'got {\\'pin\\':\\'tulip\\'}.'}
                    pin            | nested=true               | {'msg':'m','a':'\\'{\\\\\\'pin\\\\\\':\\\\\\'tulip\\\\\\'}\\''}
                    pin            | nested=true               | {'log':'NOW stdout P {\\'pin\\':\\'tulip\\',\\'a\\':\\'b'}
                    pin            | nested=true               | NOW stdout F text','pin':'tulip','a':'b
                    body           | nested=false              | {'body':'tulip'}
                    error          | nested=false              | {'error':{'message':'tulip'}}
                    message        | nested=true               | {'fields':{'message':'tulip'}}
                    service        | nested=false              | {'msg':'m','service':'tulip'}
                    service.name   | nested=false              | {'msg':'m','service':'tulip'}
                    level          | nested=false              | {'msg':'m','level':'tulip'}
                    password       | keys=keep                 | {'req':{'body':{'password':'tulip'}}}
                    password       | keys=keep                 | {'Password':'tulip','a':[{'PASSWORD':'tulip'}]}
                    PassWord       | keys=keep                 | {'password':'tulip','msg':'got {\\'passworD\\':\\'tulip\\'}'}
                    user.email     | keys=keep                 | {'user':{'email':'tulip'},'User':{'EMail':'tulip'}}
                    Session.*      | keys=keep                 | {'session':{'id':'tulip'},'SESSION.id':'tulip'}
                    level          | keys=keep                 | {'msg':'m','Level':'tulip'}
                    card_pin       | keys=snake_case           | {'a':{'CardPin':'tulip','CARD-PIN':'tulip'}}
                    card.pin       | rename.code=Card.Pin      | {'code':'tulip'}
                    URL.Full       | semantic_conventions=true | {'http.url':'tulip','HTTP.URL':'tulip'}
                    пароль         | keys=keep                 | {'ПАРОЛЬ':'tulip'}
                    şifre          | keys=keep                 | {'ŞİFRE':'tulip'}
                    straße         | keys=keep                 | {'STRASSE':'tulip'}
                    ΚΩΔΙΚΟΣ*       | keys=keep                 | {'κωδικος':'tulip','ΚΩΔΙΚΟΣΑ':'tulip'}
                    """)
    void aListedValueIsInNoRowAndInNoLetter(String key, String others, String written) throws Exception {
        String line = written.replace("NOW", Instant.ofEpochSecond(0, SourceFixture.TIME).toString());
        for (String rule : List.of("drop=" + key, "hash=" + key)) {
            rules(rule + " " + others);
            // The second line takes the path for lists whose keys are known.
            List<Map<String, Object>> rows = store(RequestEncoding.NDJSON, line + "\n" + line);
            rows.addAll(store(RequestEncoding.NDJSON, line));
            rules(rule + " " + others, REJECT_ALL);
            store(RequestEncoding.NDJSON, line);

            assertThat(rows).hasSize(3);
            assertThat(rows.toString()).as(rule).doesNotContain(SECRET);
            assertThat(letters.getLast().reason()).doesNotContain(SECRET);
            assertThat(new String(letters.getLast().value(), ISO_8859_1)).as(rule).isNotEmpty().doesNotContain(SECRET);
        }
    }

    @Test
    void unlistedAttributesStayAsTheyWereSent() throws Exception {
        rules("drop=pin,head.token hash=mail nested=true");

        Map<String, Object> row = store(RequestEncoding.NDJSON,
                """
                        {'msg':{'pin':1,'z':[{'mail':'tulip','pin':2},{'mail':null}]},'card.pin':'x','head':{'token':3,'v':4},\
                        'tail':{'token':5},'raw':'{ \\'pin\\': [1, {}], \\'a\\': 1.50, \\'mail\\': \\'tulip\\', \\'pin\\': 2 }'}""")
                .getFirst();

        assertThat(row.get("body")).isEqualTo(json("{'z':[{'mail':'" + hash(SECRET) + "'},{'mail':null}]}"));
        assertThat(row.get("attributes")).isEqualTo(Map.of(
                "card.pin", "x",
                "head", json("{'v':4}"),
                "tail", json("{'token':5}"),
                "raw", json("{ 'a': 1.50, 'mail': '" + hash(SECRET) + "' }")));
    }

    @Test
    void withNestedOffTheInsideOfValuesAndKeysInAnotherCaseStay() throws Exception {
        rules("drop=pin nested=false");

        Map<String, Object> row =
                store(RequestEncoding.NDJSON, "{'msg':{'pin':1},'a':{'pin':2},'pin':3,'Pin':4}").getFirst();

        assertThat(row.get("body")).isEqualTo(json("{'pin':1}"));
        assertThat(row.get("attributes")).isEqualTo(Map.of("a", json("{'pin':2}"), "Pin", "4"));
    }

    @Test
    void anExceptionFromRedactHoldsOnlyInItsOwnLetterCase() throws Exception {
        rules("drop=pin redact.find=ip redact.except=peer");

        assertThat(store(RequestEncoding.NDJSON, "{'peer':'10.0.0.1','Peer':'10.0.0.2'}").getFirst().get("attributes"))
                .isEqualTo(Map.of("peer", "10.0.0.1", "Peer", "<ip>"));
    }

    @Test
    void aServiceThatIsHashedFillsItsColumn() throws Exception {
        rules("hash=service.name");

        assertThat(store(RequestEncoding.NDJSON, "{'service.name':'tulip'}").getFirst().get("service_name"))
                .isEqualTo(hash(SECRET));
    }

    @Test
    void aLineWhoseMessageIsHashedIsNoEnvelope() throws Exception {
        rules("hash=msg");

        assertThat(store(RequestEncoding.NDJSON, "{'msg':'m','records':[{'resourceId':'a'},{'resourceId':'b'}]}"))
                .hasSize(1);
    }

    @Test
    void aLineOfJsonThatComesAsPlainTextLosesItsSecrets() throws Exception {
        rules("drop=pin nested=false");

        assertThat(store(RequestEncoding.TEXT, "{'pin':'tulip','a':1}").getFirst().get("body"))
                .isEqualTo(json("{'a':1}"));
    }

    @Test
    void everyListOfASpanIsSearched() throws Exception {
        rules("drop=pin nested=true");
        String list =
                "'attributes':[{'key':'a','value':{'kvlistValue':{'values':[{'key':'pin','value':{'stringValue':'tulip'}}]}}},"
                        + "{'key':'b','value':{'stringValue':'{\\'pin\\':\\'tulip\\'}'}}]";
        String ids = "'traceId':'" + "12".repeat(16) + "','spanId':'" + "34".repeat(8) + "',";
        String request = ("{'resourceSpans':[{'resource':{%1$s},'scopeSpans':[{'scope':{%1$s},'spans':[{%2$s'name':'s',"
                + "'status':{'message':'400 {\\'pin\\':\\'tulip\\'}'},"
                + "'startTimeUnixNano':%3$d,'endTimeUnixNano':%3$d,%1$s,'events':[{%1$s}],'links':[{%2$s%1$s}]}]}]}]}")
                .formatted(list, ids, SourceFixture.TIME);

        export(Signal.TRACES, RequestEncoding.JSON, json(request).getBytes(UTF_8));

        assertThat(rows(Signal.TRACES).toString()).contains("b={}", "400 {}").doesNotContain(SECRET);
        assertThat(new String(
                server.gateway.rules().redact(json(request).getBytes(UTF_8), false).orElseThrow().value(), ISO_8859_1))
                .contains("400 {}")
                .doesNotContain(SECRET);
    }

    @Test
    void rowsOfAnExporterFollowTheSameRules() throws Exception {
        rules("hash=service.name");

        export(Signal.LOGS, RequestEncoding.ARROW,
                Files.readAllBytes(Path.of("formats/src/test/resources/arrow/pyarrow.arrows")));

        assertThat(rows(Signal.LOGS).toString()).contains(hash("shop")).doesNotContain("shop");
    }

    @Test
    void aLetterThatIsSentAgainGivesTheRowThatWouldHaveBeenStored() throws Exception {
        String line = "{'time':" + SourceFixture.TIME + ",'msg':{'mail':7,'pin':1},'a':[{'mail':{'b':[1.5,true]}}],"
                + "'raw':'{\\'mail\\':\\'tulip\\'}'}";
        rules("drop=pin hash=mail nested=true", REJECT_ALL);
        store(RequestEncoding.NDJSON, line);
        rules("drop=pin hash=mail nested=true");
        Map<String, Object> direct = store(RequestEncoding.NDJSON, line).getFirst();

        export(Signal.LOGS, letters.getFirst().encoding(), letters.getFirst().value());

        Map<String, Object> again = rows(Signal.LOGS).getFirst();
        assertThat(again.get("body")).isEqualTo(direct.get("body")).isEqualTo(json("{'mail':'" + hash("7") + "'}"));
        assertThat(again.get("attributes")).isEqualTo(direct.get("attributes"));
    }

    @Test
    void aLineThatWasCutOffIsKeptWithoutItsSecrets() throws Exception {
        rules("drop=pin");

        store(RequestEncoding.NDJSON, "{'msg':'m','pin':'tulip','a':[1,");

        assertThat(new String(letters.getFirst().value(), UTF_8)).isEqualTo(json("{'msg':'m','a':[1,\n"));
    }

    @Test
    void aRefusedRecordLosesItsSecretsWhateverItsFormatAndSignal() throws Exception {
        rules("drop=pin hash=mail nested=false");
        var spans = ExportTraceServiceRequest.newBuilder();
        spans.addResourceSpansBuilder().addScopeSpansBuilder().addSpansBuilder().setName("kept").addAttributesBuilder()
                .setKey("mail").getValueBuilder().setStringValue(SECRET);
        String otlp = json("{'resourceSpans':[{'scopeSpans':[{'spans':[{'name':'kept','attributes':["
                + "{'key':'pin','value':{'stringValue':'tulip'}}]}]}]}]}");
        String lines = json("{'msg':'cut\n{'msg':'kept','mail':'tulip'}\n");

        for (byte[] value : List.of(
                spans.build().toByteArray(),
                otlp.getBytes(UTF_8),
                otlp.substring(0, otlp.length() - 4).getBytes(UTF_8),
                lines.getBytes(UTF_8))) {
            assertThat(new String(server.gateway.rules().redact(value, false).orElseThrow().value(), ISO_8859_1))
                    .contains("kept")
                    .doesNotContain(SECRET);
        }
        assertThat(server.gateway.rules().redact("no secret".getBytes(UTF_8), false)).isEmpty();
        RedactedKafkaRecord letter = server.gateway.rules().redact(lines.getBytes(UTF_8), false).orElseThrow();
        export(Signal.LOGS, letter.encoding(), letter.value());
        assertThat(rows(Signal.LOGS).getFirst().get("attributes")).isEqualTo(Map.of("mail", hash(SECRET)));
    }

    @Test
    void inputThatIsRefusedIsSearchedAtAnyDepth() throws Exception {
        rules("drop=pin nested=false");

        store(RequestEncoding.NDJSON, "{'logEvents':[{'message':'m','pin':'tulip'},");

        assertThat(new String(letters.getFirst().value(), UTF_8)).isEqualTo(json("{'logEvents':[{'message':'m'},\n"));
    }

    @Test
    void aRefusedRecordLosesItsSecretsInAnyLetterCase() throws Exception {
        rules("drop=pin");
        var spans = ExportTraceServiceRequest.newBuilder();
        spans.addResourceSpansBuilder().addScopeSpansBuilder().addSpansBuilder().setName("kept").setFlags(1)
                .addAttributesBuilder().setKey("PIN").getValueBuilder().setStringValue(SECRET);
        byte[] protobuf = spans.build().toByteArray();

        for (byte[] value : List.of(protobuf, Arrays.copyOf(protobuf, protobuf.length - 1),
                json("{'msg':'kept','a':{'Pin':'tulip'").getBytes(UTF_8),
                json("'kept','attributes':[{'key':'Pin','value':{'stringValue':'tulip'}}").getBytes(UTF_8))) {
            assertThat(new String(server.gateway.rules().redact(value, false).orElseThrow().value(), ISO_8859_1))
                    .contains("kept")
                    .doesNotContain(SECRET);
        }
    }

    @Test
    void aRefusedRecordThatIsCutOffOrCompressedLosesItsSecrets() throws Exception {
        rules("drop=head.pin hash=mail nested=true");
        String otlp = json("{'resourceLogs':[{'scopeLogs':[{'logRecords':[{'severityText':'kept','attributes':["
                + "{'key':'head','value':{'kvlistValue':{'values':[{'key':'pin','value':{'stringValue':'tulip'}}]}}},"
                + "{'key':'pin','value':{'stringValue':'rose'}},"
                + "{'key':'mail','value':{'stringValue':'" + SECRET.repeat(40) + "'}}]}]}]}]}");
        ByteSink sink = new ByteSink(1 << 20);
        new OtlpJsonTranscoder().toProtobuf(Signal.LOGS, otlp.getBytes(UTF_8), 0, otlp.length(), sink);
        byte[] protobuf = Arrays.copyOf(sink.array(), sink.length());

        for (byte[] whole : List.of(protobuf, otlp.getBytes(UTF_8))) {
            byte[] cut = Arrays.copyOf(whole, whole.length - 20);
            byte[] zipped = gzip(whole);
            for (byte[] value : List.of(cut, zipped, gzip(cut), Arrays.copyOf(zipped, zipped.length - 9),
                    Zstd.compress(whole), gzip(Zstd.compress(zipped)))) {
                assertThat(new String(server.gateway.rules().redact(value, false).orElseThrow().value(), ISO_8859_1))
                        .contains("kept", "rose")
                        .doesNotContain(SECRET);
            }
        }
        assertThat(server.gateway.rules().redact(gzip("no secret".getBytes(UTF_8)), false)).isEmpty();
        assertThat(server.gateway.rules().redact(gzip(new byte[5 << 20]), false).orElseThrow().value()).isEmpty();
        assertThat(server.gateway.rules().redact(Zstd.compress(new byte[5 << 20]), false).orElseThrow().value())
                .isEmpty();
        assertThat(server.gateway.rules().redact(gzip(gzip(gzip(gzip(protobuf)))), false).orElseThrow().value())
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"lz4", "snappy", "zlib", "deflate", "large window", "large window in a later frame"})
    void aRefusedRecordThatCannotBeUnpackedKeepsNoValue(String compression) throws Exception {
        rules("drop=pin");
        byte[] line = json("{'msg':'wrong pin at the door','tries':3,'user':'ann','pin':'tulip'}").getBytes(UTF_8);
        ByteArrayOutputStream value = new ByteArrayOutputStream();
        if (compression.endsWith("later frame")) {
            value.write(Zstd.compress("no secret\n".getBytes(UTF_8)));
        }
        try (OutputStream out = switch (compression) {
            case "lz4" -> new LZ4FrameOutputStream(value);
            case "snappy" -> value;
            case "zlib" -> new DeflaterOutputStream(value);
            case "deflate" -> new DeflaterOutputStream(value, new Deflater(Deflater.BEST_SPEED, true));
            default -> new ZstdOutputStream(value).setLong(27);
        }) {
            // The block of snappy has a literal of 13 bytes, a copy of `"pin"`, and a literal of 9 bytes.
            byte[] block = json("\33\60{'key':'pin',\5\6\40:'tulip'}").getBytes(UTF_8);
            out.write(compression.equals("snappy") ? block : line);
            out.flush();
        }

        assertThat(server.gateway.rules().redact(value.toByteArray(), false))
                .hasValueSatisfying(kept -> assertThat(kept.value()).isEmpty());
    }

    @Test
    void linesThatDifferOnlyInADroppedMemberAreDifferentEvents() throws Exception {
        rules("drop=msg,pin nested=true");

        for (String member : List.of("'msg':'a'", "'msg':'b'", "'a':'x {\\'pin\\':1} y'", "'a':'x {\\'pin\\':2} y'")) {
            String lines =
                    "{'time':" + (SourceFixture.TIME + 7) + "}{'time':" + (SourceFixture.TIME + 1_001) + "," + member
                            + "}";
            store(RequestEncoding.NDJSON, lines);
            store(RequestEncoding.NDJSON, lines);
        }

        assertThat(server.parts()).isEqualTo(4);
    }

    @Test
    void aRequestIsRecognisedAfterNestedRulesHaveChanged() throws Exception {
        // Two exact times identify the request.
        byte[] line = json("{'time':" + (SourceFixture.TIME + 7) + "}{'time':" + (SourceFixture.TIME + 1_001)
                + ",'log':'{\\'level\\':30,\\'pin\\':1}',"
                + "'a':{'pin':1,'mail':[2],'raw':'{\\'pin\\':1}'}}").getBytes(UTF_8);
        export(Signal.LOGS, RequestEncoding.NDJSON, line);
        Batch before = server.batches.getFirst();

        rules("drop=pin hash=mail nested=true");
        export(Signal.LOGS, RequestEncoding.NDJSON, line);

        assertThat(server.batches.getFirst().header().partHigh(0)).isEqualTo(before.header().partHigh(0));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRowThatItsHashesMakeTooLongIsRejectedAlone(boolean isInBody) throws Exception {
        rules("hash=k nested=true");
        String many = json("[" + "{'k':1},".repeat(50_000) + "1]");
        var request = ExportLogsServiceRequest.newBuilder();
        var scope = request.addResourceLogsBuilder().addScopeLogsBuilder();
        var large = scope.addLogRecordsBuilder();
        (isInBody ? large.getBodyBuilder() : large.addAttributesBuilder().setKey("a").getValueBuilder())
                .setStringValue(many);
        scope.addLogRecordsBuilder().getBodyBuilder().setStringValue("small");

        Accepted answer = export(Signal.LOGS, RequestEncoding.PROTOBUF, request.build().toByteArray());

        assertThat(answer.rejected()).isOne();
        assertThat(rows(Signal.LOGS)).extracting("body").containsExactly("small");
    }

    @Test
    void aRowIsNotRejectedForTheSizeOfAValueThatIsDropped() throws Exception {
        rules("drop=payload");
        var request = ExportLogsServiceRequest.newBuilder();
        var log = request.addResourceLogsBuilder().addScopeLogsBuilder().addLogRecordsBuilder();
        log.getBodyBuilder().setStringValue("order failed");
        log.addAttributesBuilder().setKey("payload").getValueBuilder().setStringValue("x".repeat(3_500_000));

        assertThat(export(Signal.LOGS, RequestEncoding.PROTOBUF, request.build().toByteArray()).notice()).isEmpty();
        assertThat(rows(Signal.LOGS)).extracting("body").containsExactly("order failed");
    }

    @Test
    void valuesThatGrowByTheirHashesKeepToTheLimit() throws Exception {
        server.close();
        server = SourceFixture.truncating(rejects);
        rules("hash=k nested=true");
        String many = "[" + "{'k':1},".repeat(17_000) + "1]";
        var request = ExportLogsServiceRequest.newBuilder();
        request.addResourceLogsBuilder().addScopeLogsBuilder().addLogRecordsBuilder()
                .setBody(AnyValue.newBuilder().setStringValue(json(many)));

        Accepted answer = export(Signal.LOGS, RequestEncoding.PROTOBUF, request.build().toByteArray());

        assertThat(answer.notice()).isNotEmpty();
        assertThat((String) rows(Signal.LOGS).getFirst().get("body")).hasSize(1 << 20).doesNotContain(":1}");
        assertThat(store(RequestEncoding.NDJSON, "{'a':[]}\n{'a':" + many + "}").getLast().get("attributes"))
                .isEqualTo(Map.of());
    }

    @Test
    void equalValuesUnderAnOldAndAStableNameBecomeOneAttribute() throws Exception {
        rules("semantic_conventions=true");
        String equal =
                "{'http.method':'PUT','http.request.method':'PUT','http.status_code':201,'http.response.status_code':201}\n";
        String different = equal.replaceFirst("201", "202");
        Map<String, String> one = Map.of("http.request.method", "PUT", "http.response.status_code", "201");
        Map<String, String> two =
                Map.of("http.request.method", "PUT", "http.response.status_code", "201", "http.response.status_code#2",
                        "202");

        for (int request = 0; request < 3; request++) {
            assertThat(store(RequestEncoding.NDJSON, equal + different + different + equal))
                    .extracting(row -> row.get("attributes"))
                    .containsExactly(one, two, two, one);
        }
    }

    /// @param normalisation keys of that section, with spaces between them
    private void rules(String normalisation, String... others) throws Exception {
        List<String> sets = new ArrayList<>(List.of(others));
        sets.add("normalisation.hash_algorithm=plain_sha256");
        Arrays.stream(normalisation.split(" ", -1)).forEach(set -> sets.add("normalisation." + set));
        server.rules = RowRulesReader.book(CrossKeyChecks.read(Optional.empty(), sets, Optional.empty(), _ -> null))
                .of(TenantId.DEFAULT, Signal.LOGS);
    }

    private List<Map<String, Object>> store(RequestEncoding encoding, String text) throws Exception {
        export(Signal.LOGS, encoding, json(text).getBytes(UTF_8));
        return rows(Signal.LOGS);
    }

    private Accepted export(Signal signal, RequestEncoding encoding, byte[] bytes) throws Exception {
        server.batches.clear();
        return (Accepted) server.export(TenantId.DEFAULT, signal, encoding, bytes);
    }

    private List<Map<String, Object>> rows(Signal signal) throws Exception {
        List<Map<String, Object>> rows = new ArrayList<>();
        for (Batch batch : server.batches) {
            rows.addAll(OpenedRows.of(signal, batch.rows()));
        }
        return rows;
    }

    private static byte[] gzip(byte[] bytes) throws Exception {
        ByteArrayOutputStream zipped = new ByteArrayOutputStream();
        try (GZIPOutputStream out = new GZIPOutputStream(zipped)) {
            out.write(bytes);
        }
        return zipped.toByteArray();
    }

    private static String json(String text) {
        return text.replace('\'', '"');
    }

    private static String hash(String text) throws Exception {
        return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(text.getBytes(UTF_8)));
    }
}
