package io.openwit.door.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.openwit.door.DoorFixture;
import io.openwit.guards.Effort;
import io.openwit.wire.otlp.answer.Places;
import io.openwit.wire.otlp.loglines.BulkTranscoder;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BulkDialectTest extends DialectFixture {
    private static final String TYPE = "application/vnd.elasticsearch+x-ndjson; compatible-with=8";

    @Test
    void documentsAreReadAsLogLinesWithTheirIndexAndHost() throws Exception {
        HttpResponse<String> answer = send("PUT /es/b%C3%BCro/_doc/_bulk/?refresh=true", TYPE, json("""
                {'create':{'_type':'doc'}}\r
                {'message':'one','log.level':'warn','host':{'name':'web-1'}}\r

                { 'index' : {'_index':'other','_id':7} }
                {'message':'two'}"""));

        assertThat(answer.body().replace('"', '\''))
                .isEqualTo("{'took':1,'errors':false,'items':[{'create':{'status':201}},{'index':{'status':201}}]}");
        assertThat(bodies()).containsExactly("one", "two");
        assertThat(map(resources().getFirst().getResource().getAttributesList()))
                .isEqualTo(Map.of("host.name", "web-1"));
        assertThat(records().getFirst().getSeverityText()).isEqualTo("warn");
        assertThat(map(records().getFirst().getAttributesList())).containsEntry("_index", "büro");
        assertThat(map(records().getLast().getAttributesList())).isEqualTo(Map.of("_index", "other", "_id", "7"));
    }

    @Test
    void eachActionOfAnyMixGetsItsOwnItem() throws Exception {
        List<String> kinds = List.of(
                "{'index':{}}\n{'message':'@'}", "{'create':{}}\n{'message':'@','hostname':'@'}",
                "{'delete':{'_id':'@'}}", "{'update':{}}\n{'doc':{'a':'@'}}", "{'index':{}}\n{'message':'@'",
                "{'index':{}}\n['@']", "{'create':{}}\n{'message':'@','time':'1999-01-01T00:00:00Z'}");
        Random random = new Random(Effort.SEED);
        StringBuilder request = new StringBuilder();
        List<String> items = new ArrayList<>();
        List<String> good = new ArrayList<>();
        List<String> bad = new ArrayList<>();
        for (int i = 0; i < 1_000; i++) {
            int kind = random.nextInt(kinds.size());
            String text = "<" + i + ">".repeat(random.nextInt(1, 200));
            request.append(kinds.get(kind).replace("@", text)).append('\n');
            items.add(kinds.get(kind).split("'", -1)[1] + (kind < 2 ? 201 : 400));
            (kind < 2 ? good : bad).add(text);
        }

        HttpResponse<String> answer = bulk(request.toString());

        assertAnswer(answer, 200, "\"errors\":true");
        assertThat(Pattern.compile("\"(\\w+)\":\\{\"status\":(\\d+)").matcher(answer.body()).results()
                .map(item -> item.group(1) + item.group(2)).toList()).isEqualTo(items);
        assertThat(answer.body()).contains("only the actions", "not a JSON object", "time is too far");
        assertThat(bodies()).containsExactlyInAnyOrderElementsOf(good);
        assertThat(letterText()).contains(bad).doesNotContain(good);
    }

    @Test
    void fluentBitIsGivenNoCauseToSendStoredDocumentsAgain() throws Exception {
        HttpResponse<String> answer =
                send("POST /es/_bulk", TYPE, json("{'index':{}}\n\n{'index':{}}\n{}\n"), "User-Agent", "Fluent-Bit");

        assertAnswer(answer, 200, "\"errors\":false,\"items\":[{\"index\":{\"status\":400");
        assertThat(behind.rows()).isOne();
    }

    @ParameterizedTest
    @CsvSource({"_id, 1", "routing, 2"})
    void anEqualRequestIsARetryOnlyIfEachDocumentHasAnId(String member, int different) throws Exception {
        String request = "{'index':{'_id':'a'}}\n{'message':'m'}\n{'index':{'" + member + "':'b'}}\n{'message':'m'}\n";
        int before = behind.parts();

        bulk(request);
        bulk(request);

        assertThat(behind.parts() - before).isEqualTo(different);
    }

    @Test
    void aBrokenBodyIsRefusedWithItsCause() throws Exception {
        assertAnswer(bulk("{'index':{}}\n"), 400, "has no document");
        assertAnswer(bulk("{'delete':{}}\n".repeat(BulkTranscoder.MAX_ACTIONS + 1)), 413, "actions");
        assertAnswer(bulk("{'index':{}}\n{}\n{'message':'one'}\n"), 400, "line 3 is not an action");
        assertThat(behind.rows()).isZero();
    }

    @Test
    void aLongAnswerKeepsItsPermitsUntilItIsReadOrItsClientIsGone() throws Exception {
        String request = "{'delete':{}}\n".repeat(Places.MAX);
        try (Socket unread = new Socket()) {
            unread.setReceiveBufferSize(1024);
            unread.connect(new InetSocketAddress("127.0.0.1", server.port()));
            unread.getOutputStream().write(json("POST /es/_bulk HTTP/1.1\r\nHost: h\r\nX-Auth-Token: "
                    + DoorFixture.TOKEN + "\r\nContent-Length: " + request.length() + "\r\n\r\n" + request));

            assertThat(unread.getInputStream().readNBytes(12)).asString(UTF_8).isEqualTo("HTTP/1.1 200");
            assertThat(behind.gateway.waiting()).isOne();
        }
        assertThat(bulk(request).statusCode()).isEqualTo(200);
        await().until(behind.gateway::idle);
    }

    private HttpResponse<String> bulk(String lines) throws Exception {
        return send("POST /es/_bulk", TYPE, json(lines));
    }
}
