package io.openwit.gateway.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.openwit.gateway.RequestEncoding;
import io.openwit.model.BatchHeader;
import io.openwit.model.Signal;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The strings of a flat wrapped line need no placeholders if the decoder finds their matches. Rows and fingerprints
/// must not show that.
///
/// The JSON here has `'` for `"`.
class RedactedFlatMessagesTest extends ShapingFixture {
    private static final String KINDS = "redact.find: [ip, card, secret]\n";
    private static final String BEFORE_END = KINDS + pattern("[\\w.]+\",\"to\":\"END");

    /// As `LinePlaceholders.MAX_VALUES`. In a line with so many bytes, each value with a match gets a placeholder.
    private static final int MAX_PLACEHOLDERS = 50_000;

    private static final String CARD_AS_INT =
            "validation.schemas: [{tenant: acme, signal: logs, attributes: {card: int}}]";

    static Stream<Arguments> lines() {
        return Stream.of(
                arguments("an attribute", KINDS, logged("'ip':'10.1.2.3'"), "10.1.2.3"),
                arguments("a message", KINDS, docker("{'level':'info','msg':'from 10.1.2.3'}"), "10.1.2.3"),
                arguments("a line that stays whole", KINDS, docker("{'ip':'10.1.2.3'}"), "10.1.2.3"),
                arguments("a technical name", KINDS, logged("'version':'from 10.1.2.3'"), "10.1.2.3"),
                arguments("a text that is not the message", KINDS,
                        docker("{'ip':'10.1.2.3'}").replace("\\n", "").replace("log", "version"), "10.1.2.3"),
                arguments("a copy in the resource", pattern("/\\w+"), logged("'container_name':'/hunter2'"), "hunter2"),
                arguments("a key", pattern("a\",\"\\w+|Zq\\d+"), logged("'x':'a','ann':'Zq12'"), "ann"),
                arguments("a line in the line", KINDS, logged("'version':'\\u007b\\'ip\\':\\'10.1.2.3\\'}'"),
                        "10.1.2.3"),
                arguments("a message that loses the hint of its key", BEFORE_END + "rename: {msg: password}",
                        docker("{'level':'info','msg':'hunter2','to':'END'}"), "hunter2"),
                arguments("a payload that loses the hint of its key", BEFORE_END + "rename: {body: version}",
                        docker("{'level':'info','program':'p','schema':1,'payload':'10.1.2.3','to':'END'}"),
                        "10.1.2.3"),
                arguments("a line break that is stored", pattern("Zq\\d+(?:\"\\})?$"),
                        docker("{'a':'Zq12'}").replace("log", "message"), "Zq12"),
                arguments("a string that decides about an object", pattern("record(?:\",|$)"),
                        docker("{'level':'info','msg':'record','record':{'error_severity':'ERROR','message':'m'}}"),
                        "body=record"),
                arguments("paths of drop", KINDS + "drop: ['session.*', msg.pin]",
                        logged("'ip':'10.1.2.3'") + logged("'ip':'none'"), "10.1.2.3"),
                arguments("paths of drop that only the next line has", KINDS + "drop: ['session.*', message.pin]",
                        logged("'ip':'10.1.2.3'") + docker("{'level':'info','message':'m'}"), "10.1.2.3"));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("lines")
    void aShortLineGivesTheRowOfALongOne(String name, String rules, String lines, String hidden) throws Exception {
        use(Signal.LOGS, rules);

        assertSameAsWithPlaceholders(lines);

        assertThat(rows().toString()).doesNotContain(hidden);
    }

    @Test
    void aStringThatTheSchemaMakesANumberKeepsItsFingerprint() throws Exception {
        use(Signal.LOGS, KINDS, CARD_AS_INT);

        assertSameAsWithPlaceholders(logged("'card':'4111111111111111'"));
    }

    @Test
    void allStringsOfALongLineCountTowardsTheLimitOfPlaceholders() throws Exception {
        use(Signal.LOGS, KINDS + "drop: [a]");
        String many = Stream.generate(() -> "'a':'10.1.2.3'").limit(MAX_PLACEHOLDERS).collect(joining(","));

        // Beyond the limit, a value is masked before its row gets a fingerprint.
        assertThat(fingerprintsOf(logged(many + ",'b':'10.0.0.1'"))).hasSize(1)
                .isEqualTo(fingerprintsOf(logged(many + ",'b':'10.0.0.2'")));
    }

    /// With one of the paddings, the message has the same position in its line as that line has in the request.
    @Test
    void parseSearchesAWrappedLineWhereverItsMessageBegins() throws Exception {
        use(Signal.LOGS, pattern("^\\{\"a\":\"x*\",\"msg\":\"\\w+") + "parse: [{}]");

        for (int padding = 0; padding < 80; padding++) {
            String line = docker("{'a':'" + "x".repeat(padding) + "','msg':'hunter2','level':'info'}");

            assertThat(stored(request("shop", log(line.strip())))).extracting("body").containsExactly("<p>");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"jdbc:oracle:thin:ann/hunter2@db", "/bot123456:hunter2",
        "123456:AAhunter2xxxxxxxxxxxxxxxxxxxxxxxxxx"})
    void aSecretAfterAColonIsFoundInATextWithoutTheNameOfASecret(String secret) throws Exception {
        use(Signal.LOGS, KINDS);

        var rows = stored(request("shop", log("step: call " + secret)));

        assertThat(rows.toString()).contains("<secret>").doesNotContain("hunter2");
    }

    /// The reader of plain lines would leave the text to the decoder, which looks for no address under this key.
    @Test
    void anObjectInATextIsSearchedAsALineBesideANumberAsTheLevel() throws Exception {
        use(Signal.LOGS, KINDS);

        fingerprintsOf("{'level':30,'msg':'m','client_version':'{\\'ip\\':\\'10.1.2.3\\'}'}".replace('\'', '"'));

        assertThat(rows().toString()).contains("<ip>").doesNotContain("10.1.2.3");
    }

    private void assertSameAsWithPlaceholders(String lines) throws Exception {
        List<Long> expected = fingerprintsOf(lines.replace("}\n", " ".repeat(MAX_PLACEHOLDERS) + "}\n"));
        var expectedRows = rows();

        assertThat(fingerprintsOf(lines)).isNotEmpty().isEqualTo(expected);
        assertThat(rows()).usingRecursiveComparison().ignoringFields("ingest_time", "observed_time")
                .isEqualTo(expectedRows);
    }

    private List<Long> fingerprintsOf(String lines) throws Exception {
        source.batches.clear();
        source.export(ACME, Signal.LOGS, RequestEncoding.NDJSON, lines.getBytes(UTF_8));
        BatchHeader header = source.batches.getFirst().header();
        return IntStream.range(0, header.rows()).mapToObj(header::fingerprintLow).toList();
    }

    private static String pattern(String pattern) {
        return "redact.patterns: {p: '" + pattern + "'}\n";
    }

    private static String logged(String members) {
        return docker("{'level':'info','msg':'m'," + members + "}");
    }

    private static String docker(String line) {
        return "{\"log\":" + LinesWithSecrets.json(line.replace('\'', '"') + "\n") + "}\n";
    }
}
