package io.openwit.nodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.openwit.net.CutProxy;
import io.openwit.postgres.SharedPostgres;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A node as an orchestrator runs it: configured by variables, watched by probes, and with its log in JSON.
@Tag(Effort.WIDE)
class OrchestratedNodeTest {
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final HttpClient HTTP = HttpClient.newHttpClient();
    private static final String RECORD = "\\{\"time\":\"[^\"]+\",\"level\":\"[A-Z]+\",.*\"node\":\"n1\",.*\"}";

    @TempDir
    Path directory;

    @Test
    void aNodeIsLiveWhileItWaitsForPostgresAndNotReadyBeforeItsSourcesClose() throws Exception {
        String database = SharedPostgres.newDatabase();
        Matcher port = Pattern.compile("(?<=127\\.0\\.0\\.1:)\\d+").matcher(database);
        assertThat(port.find()).isTrue();
        try (CutProxy postgres = new CutProxy(Integer.parseInt(port.group()))) {
            postgres.cut();
            try (NodeProcess node = launch(
                    "OPENWIT_METASTORE__POSTGRES__CONNECTION_STRING=" + port.replaceFirst("" + postgres.port()),
                    "OPENWIT_ADMIN__PROBES__ENABLED=true",
                    "OPENWIT_ADMIN__PROBES__BIND=127.0.0.1",
                    "OPENWIT_ADMIN__PROBES__PORT=0",
                    "OPENWIT_SHUTDOWN__DELAY_MS=3600000",
                    "OPENWIT_OBSERVABILITY__LOG_LEVEL=debug")) {
                awaitSource(node, "probes");
                awaitSource(node, "admin");
                await().atMost(LIMIT).until(() -> node.admin("/metrics").contains("postgres-unreachable"));
                assertThat(node.admin("/api/cluster")).contains("the node is starting");
                assertThat(probe(node, "live")).isEqualTo(200);
                assertThat(probe(node, "ready")).isEqualTo(503);

                postgres.heal();
                node.awaitReady();
                assertThat(probe(node, "ready")).isEqualTo(200);

                ProcessHandle.of(node.pid()).orElseThrow().destroy();
                await().atMost(LIMIT).until(() -> probe(node, "ready") == 503);
                assertThat(probe(node, "live")).isEqualTo(200);
                assertThat(Otlp.post(node, "logs", Otlp.logs("shop", 0, 10)).statusCode()).isEqualTo(200);
                node.kill();
                assertThat(node.errors().lines()).allMatch(line -> line.matches(RECORD));
            }
        }
    }

    @Test
    void aMistakeInTheConfigurationIsOneRecord() throws Exception {
        try (NodeProcess node = launch("OPENWIT_ADMIN__PROT=1")) {
            assertThat(node.awaitEnd(LIMIT)).isEqualTo(2);
            assertThat(node.errors().strip()).matches(RECORD).contains("ERROR", "OPENWIT_ADMIN__PROT: unknown key");
        }
    }

    private NodeProcess launch(String... variables) throws IOException {
        List<String> wrapper = new ArrayList<>(List.of("env", "OPENWIT_OBSERVABILITY__LOG_FORMAT=json"));
        wrapper.addAll(List.of(variables));
        Map<String, String> settings = Shape.withoutPostgres(directory.resolve("data"), "n1");
        return NodeProcess.launch(NodeProcess.How.plain().in(wrapper), directory, "standalone", settings);
    }

    private static void awaitSource(NodeProcess node, String name) {
        Pattern line = Pattern.compile("port open: name=" + name + " address=([^\"]+)\"");
        node.ports.put(name, await().atMost(LIMIT)
                .until(() -> line.matcher(node.errors()).results().findFirst(), Optional::isPresent)
                .orElseThrow()
                .group(1));
    }

    private static int probe(NodeProcess node, String kind) throws IOException, InterruptedException {
        URI url = node.url("probes", "/health/" + kind);
        return HTTP.send(HttpRequest.newBuilder(url).build(), HttpResponse.BodyHandlers.discarding()).statusCode();
    }
}
