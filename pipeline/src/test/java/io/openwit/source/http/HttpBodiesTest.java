package io.openwit.source.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.github.luben.zstd.Zstd;
import com.google.common.primitives.Bytes;
import io.openwit.columnar.OpenedRows;
import io.openwit.model.Batch;
import io.openwit.model.Signal;
import io.openwit.source.SourceFixture;
import io.openwit.source.SourceKeys;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// A body is read as its sender means it, or is refused with its cause.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Execution(ExecutionMode.SAME_THREAD)
class HttpBodiesTest {
    private static final String PROTOBUF = "application/x-protobuf";
    private static final String JSON = "application/json";
    private static final String NDJSON = "application/x-ndjson";
    private static final String TEXT = "text/plain";
    private static final int MAX_BYTES = 1 << 20;
    private static final Duration NEVER = Duration.ofMinutes(10);

    private final SourceFixture behind = new SourceFixture();
    private final HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final OtlpHttpServer server = new OtlpHttpServer(
            SourceKeys.http(0, 10, NEVER, MAX_BYTES), Optional.empty(),
            behind.gateway, behind.telemetry, behind.clocks, behind.virtualThreads);

    /// @param bodies of the rows that were stored
    private record Answer(int status, String text, List<String> bodies) {
        void storedSilently(String... expected) {
            assertThat(this).isEqualTo(new Answer(200, "{}", List.of(expected)));
        }

        void is(int expected, String words, String... stored) {
            assertThat(text).contains(words);
            assertThat(status).as(text).isEqualTo(expected);
            assertThat(bodies).containsExactly(stored);
        }
    }

    @BeforeAll
    void open() throws IOException {
        server.start();
    }

    @AfterAll
    void close() {
        client.close();
        server.close();
        behind.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "{'level':'error','message':'one'}",
        "\uFEFF{\r\n  'Message':  'one',\r\n  'Properties': [\r\n    {\r\n 'Value': 1 }\r\n  ]\r\n}\r\n",
        "{'resource':{'service.name':'shop'},'body':'one'}",
        "{'resourceId':'/a/b','kind':'resourceLogs','request':{'resourceLogs':[]},'msg':'one'}",
        "{'about':'\\'resourceLogs\\':[','msg':'one'}",
    })
    void oneObjectWithoutAMemberOfOtlpIsALogLine(String object) throws Exception {
        post(JSON, json(object)).storedSilently("one");
    }

    @ParameterizedTest
    @ValueSource(strings = {"{'resourceLogs':", "{ 'resource_logs' : ", "{'future':{'a':[1]},'resourceLogs':"})
    void anObjectWithAMemberOfOtlpIsARequest(String start) throws Exception {
        post(JSON, json(start + "[{'scopeLogs':[{'logRecords':[{'body':{'stringValue':'one'}}]}]}]}"))
                .storedSilently("one");
    }

    @ParameterizedTest
    @ValueSource(strings = {"{}", " { }\n", "{'resourceLogs':[]}", "{'resourceLogs':null}"})
    void anEmptyRequestIsNoLogLine(String object) throws Exception {
        post(JSON, json(object)).storedSilently();
    }

    @ParameterizedTest
    @ValueSource(strings = {"resourceSpans", "resource_metrics", "ResourceLogs", "resourcelogs", "scopeLogs"})
    void aRequestOfAnotherSignalOrWithAMisspeltMemberIsNoLogLine(String member) throws Exception {
        post(JSON, json("{'" + member + "':[{}]}")).is(200, "fields that were not understood: " + member);
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "{'logs':[{'msg':'one'},{'msg':'two'}]}",
        "{'streams':[ {'stream':{},'values':[['1','one']]} ]}",
        "{'resouceLogs':[{'scopeLogs':[]}]}",
    })
    void theClientIsToldIfAnUnknownEnvelopeBecomesOneRow(String object) throws Exception {
        post(JSON, json(object)).is(200, "was stored as one row", "null");
        post(JSON, json(object), "X-OpenWit-Dry-Run", "true").is(200, "was stored as one row");
    }

    @ParameterizedTest
    @ValueSource(strings = {"{'msg':'a 'quoted' word'}", "{'msg':'cut", "{\n 'a':[\n{'b':1}\n],\n}"})
    void oneObjectThatIsNoJsonIsRefused(String object) throws Exception {
        post(JSON, json(object)).is(400, "JSON");
    }

    @Test
    void aLineThatWasCutOffDoesNotCostTheOthers() throws Exception {
        post(JSON, json("{'date':1,'log':'cu\n{'log':'two'}")).is(200, "line 1 is not a JSON object", "two");
    }

    @Test
    void textThatIsSentAsLinesOfJsonIsToldItsType() throws Exception {
        post(NDJSON, json("GET /a\nGET /b\n{'msg':'one'}")).is(200, "send plain text as text/plain", "one");
    }

    @Test
    void gzipAndZstdAreKnownByTheirFirstBytes() throws Exception {
        byte[] line = json("{'msg':'one'}\n");
        byte[] skippableFrame = HexFormat.of().parseHex("502a4d180100000007");

        post(TEXT, Bytes.concat(gzip(utf8("one\n")), gzip(utf8("two\n")))).storedSilently("one", "two");
        post(JSON, Zstd.compress(line)).storedSilently("one");
        post(NDJSON, Bytes.concat(skippableFrame, Zstd.compress(line))).storedSilently("one");
        post(NDJSON, gzip(Zstd.compress(line))).storedSilently("one");
        post(NDJSON, gzip(gzip(line)), "Content-Encoding", "gzip").storedSilently("one");
        post(TEXT + ";charset=latin1", gzip("für".getBytes(ISO_8859_1))).storedSilently("für");
        post(NDJSON, gzip(line), "X-OpenWit-Dry-Run", "true").is(200, "\"one\"");
        assertThat(post(PROTOBUF, gzip(SourceFixture.request(Signal.LOGS, 3))).bodies()).hasSize(3);
    }

    @Test
    void aCompressedBodyHasTheLimitsOfItsContent() throws Exception {
        byte[] packed = gzip(utf8("one\n".repeat(100)));

        post(TEXT, gzip(gzip(new byte[MAX_BYTES + 1]))).is(413, "larger than " + MAX_BYTES);
        post(TEXT, Arrays.copyOf(packed, packed.length - 9)).is(400, "truncated");
        post(TEXT, gzip(gzip(gzip(packed)))).is(400, "compressed more than 3 times");
        assertThat(behind.gateway.admission().usedShare()).isZero();
    }

    @ParameterizedTest
    @CsvSource({
        "zip, 0, 504b0304", "bzip2, 0, 425a6839314159265359", "xz, 0, fd377a585a00", "lz4, 0, 04224d18",
        "7z, 0, 377abcaf271c", "tar, 257, 7573746172003030", "tar, 257, 7573746172202000", "PNG, 0, 89504e47"
    })
    void otherFormatsAreRefusedByTheirName(String name, int at, String magic) throws Exception {
        byte[] file = Bytes.concat(utf8("a".repeat(at)), HexFormat.of().parseHex(magic), utf8("a line\n".repeat(99)));

        for (String type : List.of(TEXT, TEXT + "; charset=ISO-8859-1", NDJSON, JSON, PROTOBUF)) {
            post(type, file).is(400, "the format " + name);
        }
        post(TEXT, gzip(file)).is(400, "the format " + name);
    }

    @Test
    void otherBinaryDataIsRefused() throws Exception {
        Random random = new Random(19);
        for (int length : new int[] {64, 300, 100_000}) {
            byte[] noise = new byte[length];
            random.nextBytes(noise);
            for (String type : List.of(TEXT, NDJSON, JSON, TEXT + "; charset=ISO-8859-1")) {
                post(type, noise).is(400, "binary data");
            }
        }
        byte[] joined = new byte[3_000];
        random.nextBytes(joined);
        post(TEXT, Bytes.concat(utf8("a line\n".repeat(9_999)), joined)).is(400, "binary data");
        byte[] smallGzip = {0x1F, (byte) 0x8B, 8, 0, 0, 0, 0, 0, 0, 3, 'K', 'L', 'J', 6, 0};
        post(TEXT, Bytes.concat(utf8("a line\n".repeat(99)), smallGzip)).is(400, "binary data");
        post(TEXT, SourceFixture.request(Signal.LOGS, 1)).is(400, PROTOBUF);
        post(TEXT + "; charset=ISO-8859-1", SourceFixture.request(Signal.LOGS, 9)).is(400, PROTOBUF);
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "\033[1m\033[31mE\033[0m \033[32ma\033[0m \033[33mb\033[0m\7\b\b\b",
        "a stray \0 in a line",
        "8=FIX.4.2\u00019=5\u000135=A\u000149=S\u000156=C\u000134=1\u000198=0\u0001108=30\u000110=062\u0001",
        "BZh is no archive, and PK is none",
        "支払いに失敗しました 😀",
    })
    void logsWithUnusualCharactersAreText(String line) throws Exception {
        post(TEXT, utf8("\n" + line + "\n")).storedSilently(line);
        post(TEXT, utf8(line)).storedSilently(line);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            charset=windows-1252       | windows-1252   | 5 € für Müller
            CHARSET="iso-8859-1"       | ISO-8859-1     | für Müller
            charset=ISO-8859-1         | windows-1252   | „5 €“
            a=b; charset=shift_jis; c=d | Shift_JIS     | 支払いに失敗しました: ソ表
            charset=ISO-2022-JP        | ISO-2022-JP    | 支払い
            charset=koi8-r             | KOI8-R         | платёж не прошёл
            charset=UTF-16             | UTF-16         | für 😀
            charset=utf-16             | x-UTF-16LE-BOM | 一
            charset=utf-16             | UTF-16LE       | für 😀
            charset=utf-16             | UTF-16BE       | für 😀
            charset=UTF-16LE           | x-UTF-16LE-BOM | für
            charset=UTF-16LE           | UTF-16         | für
            charset=utf-32             | UTF-32LE       | für
            charset=ISO-8859-1         | UTF-8          | für Müller 😀
            charset=us-ascii           | UTF-8          | für Müller
            charset=UTF8               | UTF-8          | für
            charset=                   | UTF-8          | für
            """)
    void aDeclaredCharsetIsDecoded(String parameters, String sent, String text) throws Exception {
        post(TEXT + "; " + parameters, (text + "\r\ntwo\r\n").getBytes(sent)).storedSilently(text, "two");
        post(JSON + ";" + parameters, ("{\"msg\":\"" + text + "\"}").getBytes(sent)).storedSilently(text);
    }

    @Test
    void aLongTextIsDecodedWithinTheLimit() throws Exception {
        String line = "a😀".repeat(20_000);

        post(TEXT + "; charset=UTF-16BE", line.getBytes("UTF-16BE")).storedSilently(line);
        post(TEXT + "; charset=latin1", "ü".repeat(MAX_BYTES / 2 + 1).getBytes(ISO_8859_1)).is(413, "larger");
    }

    @Test
    void aWrongCharsetIsRefusedUnlessTheBodySaysWhatItIs() throws Exception {
        post(TEXT + "; charset=klingon", utf8("one")).is(415, "klingon");
        post(NDJSON + "; charset=\"a b\"", utf8("one")).is(415, "charset");
        post(TEXT + "; charset=UTF-16", utf8("one\ntwo\n")).is(400, "not UTF-16");
        post(TEXT + "; charset=Shift_JIS", utf8("\uFEFFfür")).storedSilently("für");
        assertThat(post(PROTOBUF + "; charset=binary", SourceFixture.request(Signal.LOGS, 3)).bodies()).hasSize(3);
    }

    @Test
    void theClientIsToldOfBytesThatAreNoCharacters() throws Exception {
        String told = "invalid UTF-8 became U+FFFD in 1 row";

        post(TEXT, "für Müller\ntwo".getBytes(ISO_8859_1)).is(200, told, "f\uFFFDr M\uFFFDller", "two");
        post(JSON, "{\"msg\":\"für\"}".getBytes(ISO_8859_1)).is(200, "charset", "f\uFFFDr");
        post(TEXT + "; charset=US-ASCII", "für".getBytes(ISO_8859_1)).is(200, told, "f\uFFFDr");
        post(TEXT + "; charset=Shift_JIS", "cut \u0083\ntwo".getBytes(ISO_8859_1)).is(200, told, "cut \uFFFD", "two");
        post(TEXT + "; charset=ISO-8859-1", Arrays.copyOf(utf8("für Mü"), 7)).is(200, told, "für M\uFFFD");
        post(NDJSON, json("{'__CURSOR':'s','MESSAGE':[97,255]}\n{'msg':[97]}")).is(200, told, "a\uFFFD", "[97]");
        post(TEXT, "платёж не прошёл".getBytes("KOI8-R")).is(400, "charset");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 20_000})
    void nulsBeforeALineAreSkipped(int count) throws Exception {
        String hole = "\0".repeat(count);

        post(TEXT, utf8(hole + "one\n" + hole + "two\n" + hole)).storedSilently("one", "two");
        post(NDJSON, json(hole + "{'msg':'one'}\n" + hole + "{'msg':'two'}\n" + hole)).storedSilently("one", "two");
        post(JSON, json(hole + "\uFEFF{'msg':'one'}")).storedSilently("one");
        post(JSON, json(hole + "[{'msg':'one'}]")).storedSilently("one");
        post(JSON, json(hole + "{'resourceLogs':[]}")).storedSilently();
        post(TEXT, utf8(hole)).storedSilently();
    }

    @ParameterizedTest
    @CsvSource({
        "UTF-16, UTF-16", "UTF-16BE, UTF-16", "UTF-16LE, UTF-16", "x-UTF-16LE-BOM, UTF-16",
        "UTF-32BE, UTF-32", "UTF-32LE, UTF-32", "X-UTF-32BE-BOM, UTF-32", "X-UTF-32LE-BOM, UTF-32"
    })
    void wideTextThatIsNotDeclaredIsRefusedByItsName(String sent, String name) throws Exception {
        for (String type : List.of(TEXT, NDJSON, JSON, TEXT + "; charset=ISO-8859-1")) {
            post(type, "{\"msg\":\"one\"}".getBytes(sent)).is(400, "encoded in " + name);
        }
    }

    private Answer post(String type, byte[] body, String... headers) throws Exception {
        URI logs = URI.create("http://127.0.0.1:" + server.port() + "/v1/logs");
        HttpRequest.Builder request = HttpRequest.newBuilder(logs)
                .header("Content-Type", type)
                .header("Authorization", "Bearer " + SourceFixture.TOKEN)
                .POST(HttpRequest.BodyPublishers.ofByteArray(body));
        if (headers.length > 0) {
            request.headers(headers);
        }
        behind.batches.clear();
        HttpResponse<String> answer = client.send(request.build(), HttpResponse.BodyHandlers.ofString());
        List<String> bodies = new ArrayList<>();
        for (Batch batch : behind.batches) {
            OpenedRows.of(Signal.LOGS, batch.rows()).forEach(row -> bodies.add(String.valueOf(row.get("body"))));
        }
        return new Answer(answer.statusCode(), answer.body(), bodies);
    }

    private static byte[] json(String text) {
        return utf8(text.replace('\'', '"'));
    }

    private static byte[] utf8(String text) {
        return text.getBytes(UTF_8);
    }

    private static byte[] gzip(byte[] content) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try (OutputStream packing = new GZIPOutputStream(out)) {
            packing.write(content);
        }
        return out.toByteArray();
    }
}
