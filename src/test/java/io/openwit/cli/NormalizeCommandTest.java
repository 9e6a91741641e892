package io.openwit.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.openwit.process.ExitCode;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NormalizeCommandTest {
    private static final String SPANS = """
            {"resourceSpans": [{"scopeSpans": [{"spans": [
              {"traceId": "5b8efff798038103d269b633813fc60c", "spanId": "eee19b7ec3c1b174", "name": "good",
               "startTimeUnixNano": "%1$d", "endTimeUnixNano": "%1$d",
               "attributes": [{"key": "http.method", "value": {"stringValue": "GET"}},
                              {"key": "password", "value": {"stringValue": "secret"}}]},
              {"traceId": "00", "spanId": "eee19b7ec3c1b174", "name": "bad", "startTimeUnixNano": "%1$d"}]}]}]}
            """.formatted(System.currentTimeMillis() * 1_000_000);

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    @TempDir
    private Path directory;

    private int normalize(String request, String... options) {
        InputStream before = System.in;
        System.setIn(new ByteArrayInputStream(request.getBytes(UTF_8)));
        try {
            String[] arguments = new String[options.length + 1];
            arguments[0] = "normalize";
            System.arraycopy(options, 0, arguments, 1, options.length);
            return Main.commandLine()
                    .setOut(new PrintWriter(out, true))
                    .setErr(new PrintWriter(err, true))
                    .execute(arguments);
        } finally {
            System.setIn(before);
        }
    }

    @Test
    void theRowsThatWouldBeStoredArePrintedAndTheRestIsExplained() throws Exception {
        Path file = Files.writeString(directory.resolve("openwit.yaml"), """
                node.data_dir: %s
                normalisation: {drop: [password], semantic_conventions: true}
                """.formatted(directory.resolve("data")));

        assertThat(normalize(SPANS, "--config", file.toString())).isZero();

        JsonNode spans = new ObjectMapper().readTree(out.toString()).at("/resourceSpans/0/scopeSpans/0/spans");
        assertThat(spans).hasSize(1);
        assertThat(spans.at("/0/attributes").toString())
                .isEqualTo("[{\"key\":\"http.request.method\",\"value\":{\"stringValue\":\"GET\"}}]");
        assertThat(err.toString().lines()).containsExactly(
                "stored: 1 row",
                "rejected: 1 row: span with an invalid trace id or span id: they must have 16 and 8 bytes and not be all"
                        + " zero");
        assertThat(directory.resolve("data")).doesNotExist();
    }

    @Test
    void theSchemaOfATenantAppliesToLogLines() {
        String schemas = "validation.schemas=[{tenant: acme, signal: logs, attributes: {code: int}}]";

        assertThat(normalize("{\"message\":\"m\",\"code\":\"x\"}\n", "--set", schemas, "--tenant", "acme")).isZero();
        assertThat(err.toString()).contains("rejected: 1 row: attribute code: expected int, found string");
        assertThat(normalize("{\"message\":\"m\",\"code\":\"x\"}\n", "--set", schemas, "--tenant", "other")).isZero();
        assertThat(err.toString()).contains("stored: 1 row");
    }

    @Test
    void everyKindOfMistakeInTheRowsIsNamed() {
        assertThat(normalize("""
                {"message":"1","code":"x","plan":"free"}
                {"message":"2","code":"y","plan":"free"}
                {"message":"3","code":1,"plan":2.5}
                {"message":"4","code":1,"plan":"gold"}
                """, "--set",
                "validation.schemas=[{tenant: \"*\", signal: logs, attributes: {code: int, plan: {type: bool}}}]"))
                .isZero();
        assertThat(err.toString()).contains("rejected: 4 rows: ", "attribute code: expected int, found string",
                "attribute plan: expected bool, found string", "attribute plan: expected bool, found double");
    }

    @Test
    void aMalformedRequestIsRefusedInOneLine() {
        assertThat(normalize("{\"resourceSpans\": 1}")).isEqualTo(ExitCode.FAILED);
        assertThat(err.toString().lines()).singleElement().asString().startsWith("openwit: the request is refused: ");
        assertThat(out.toString()).isEmpty();
    }
}
