package io.openwit.nodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.trace.v1.Span;
import io.openwit.output.otlp.FakeBackend;
import io.openwit.output.otlp.OtlpBackendConfig.Protocol;
import io.openwit.postgres.SharedPostgres;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// An output with `keep_traces` is changed while rows wait and a client sends. The node has no archive.
@Tag(Effort.SLOW)
@Tag(Effort.WIDE)
class OutputListTest {
    private static final Duration LIMIT = Duration.ofMinutes(3);

    /// The wait is longer than the time that a removed output gets for its backlog.
    private static final String KEEP = "select.keep_traces: {spans: status_code = 2, wait: 6s}";

    @TempDir
    private Path directory;

    private final FakeBackend backend = FakeBackend.of(Protocol.HTTP);
    private final FakeBackend next = FakeBackend.of(Protocol.HTTP);
    private NodeInJvm node;
    private int traces = 1_000;

    @AfterEach
    void stop() {
        node.close();
        backend.close();
        next.close();
    }

    @Test
    void aReplacedOutputSendsItsWaitingRowsWhileTheNewOneBegins() throws Exception {
        start(output("vendor", backend, KEEP));
        send(1, "early", false);
        send(2, "dull", false);

        change(output("next", next, "signals: [traces]"));
        sendUntil(() -> next.takenRows() > 0);
        send(1, "error", true);
        sendUntil(() -> !Files.exists(directory.resolve("data/outputs/vendor")) && names(next).contains("error"));

        assertThat(names(backend)).containsExactly("early");
        assertThat(names(next)).doesNotContain("early", "dull");
        assertThat(node.errors()).doesNotContain("alarm raised");
    }

    @Test
    void waitingRowsAreJudgedByTheSelectionUnderWhichTheyArrived() throws Exception {
        start(output("vendor", backend, KEEP));
        send(1, "early", false);
        send(1, "error", true);
        send(2, "dull", false);

        change(output("vendor", backend, "select.where.traces: name not like 'e%'"));
        sendUntil(() -> names(backend).contains("traffic"));

        assertThat(names(backend)).containsOnly("early", "error", "traffic");
        assertThat(node.errors()).doesNotContain("alarm raised");
    }

    @Test
    void aWiderConditionKeepsWaitingRowsTooAlsoAcrossAStop() throws Exception {
        start(output("vendor", backend, KEEP));
        send(1, "child", false);
        send(2, "dull", false);

        change(output("vendor", backend, KEEP.replace("status_code = 2", "status_code = 2 or name = 'slow'")));
        await().atMost(LIMIT).until(() -> node.errors().contains("outputs changed"));
        send(1, "slow", false);
        node.stop();
        node.startAgain();
        send(3, "error", true);
        sendUntil(() -> names(backend).contains("error"));

        assertThat(names(backend)).containsExactlyInAnyOrder("child", "slow", "error");
    }

    @Test
    void aSuccessorWithAnotherNameAndOtherConditionsSendsAllTracesAtFirst() throws Exception {
        start(output("vendor", backend, KEEP));
        send(1, "error", true);

        change(output("renamed", backend, KEEP.replace("status_code = 2", "status_code > 1")));
        await().atMost(LIMIT).until(() -> node.errors().contains("outputs changed"));
        send(1, "late", false);
        send(2, "last error", true);
        sendUntil(() -> names(backend).containsAll(List.of("error", "last error")));

        assertThat(names(backend)).containsOnlyOnce("error", "late");
        assertThat(node.errors()).contains("output renamed sends all traces");
    }

    @Test
    void anEditThatIsTakenBackInTimeChangesNothing() throws Exception {
        start(output("vendor", backend, KEEP));
        send(1, "early", false);

        change(output("vendor", backend, "select.sample: 0"));
        await().atMost(LIMIT).until(() -> node.errors().contains("output sends its waiting rows first"));
        send(1, "between", false);
        send(1, "error", true);
        change(output("vendor", backend, KEEP));
        sendUntil(() -> names(backend).contains("error"));

        assertThat(names(backend)).containsExactlyInAnyOrder("early", "between", "error");
    }

    @Test
    void aRenamedOutputRemembersItsKeptTraces() throws Exception {
        start(output("vendor", backend, KEEP));
        send(1, "error", true);
        sendUntil(() -> names(backend).contains("error"));

        change(output("renamed", backend, KEEP));
        sendUntil(() -> Files.exists(directory.resolve("data/outputs/renamed")));
        send(1, "late", false);
        send(2, "last error", true);
        sendUntil(() -> names(backend).contains("last error"));

        assertThat(names(backend)).containsExactlyInAnyOrder("error", "late", "last error");
        assertThat(node.errors()).doesNotContain("alarm raised");
    }

    private static String output(String name, FakeBackend to, String keys) {
        return "outputs: [{name: %s, otlp.endpoint: \"%s\", %s}]\n".formatted(name, to.url(), keys);
    }

    private void start(String outputs) throws IOException {
        Map<String, String> settings = Shape.withoutPostgres(directory.resolve("data"), "n1");
        settings.put("metastore.postgres.connection_string", SharedPostgres.databaseOf(directory));
        settings.put("handoff.enabled", "false");
        settings.put("archive.enabled", "false");
        node = NodeInJvm.startWithFile(directory, change(outputs), settings);
    }

    private Path change(String outputs) throws IOException {
        return Files.writeString(directory.resolve("openwit.yaml"), outputs + "\n...\n");
    }

    private void sendUntil(Callable<Boolean> condition) {
        await().atMost(LIMIT).until(() -> {
            send(traces++, "traffic", false);
            return condition.call();
        });
    }

    private void send(int trace, String name, boolean isError) throws Exception {
        ExportTraceServiceRequest.Builder request = ExportTraceServiceRequest.newBuilder();
        request.addResourceSpansBuilder().addScopeSpansBuilder().addSpansBuilder().setName(name)
                .setTraceId(ByteString.copyFrom(ByteBuffer.allocate(16).putLong(8, trace)))
                .setSpanId(ByteString.copyFromUtf8("01234567"))
                .setStartTimeUnixNano(System.currentTimeMillis() * 1_000_000)
                .getStatusBuilder().setCodeValue(isError ? 2 : 0);
        assertThat(Otlp.post(node, "traces", request.build().toByteArray()).statusCode()).isEqualTo(200);
    }

    private static List<String> names(FakeBackend of) {
        return of.taken().stream().flatMap(request -> request.spans().stream()).map(Span::getName).toList();
    }
}
