package io.openwit.nodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.openwit.output.otlp.FakeBackend;
import io.openwit.output.otlp.OtlpBackendConfig.Protocol;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Outputs are added, changed and removed while a client sends.
@Tag(Effort.SLOW)
@Tag(Effort.WIDE)
class ChangingOutputsTest {
    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final int ROWS = 20;

    @TempDir
    private Path directory;

    /// The rows before this number have been acknowledged.
    private final AtomicInteger acknowledged = new AtomicInteger();

    private final AtomicBoolean sends = new AtomicBoolean(true);
    private volatile boolean isKilled;

    /// `steady` never changes, `changing` gets a new header each time, and each odd version has one more output.
    @Test
    void eachBackendGetsItsRowsThroughManyChangesAndAKill() throws Exception {
        int changes = Effort.of(8, 50);
        int killedAt = changes / 4 * 2 + 1;
        try (FakeBackend steady = FakeBackend.of(Protocol.HTTP);
                FakeBackend changing = FakeBackend.of(Protocol.HTTP);
                FakeBackend passing = FakeBackend.of(Protocol.GRPC);
                ExecutorService client = Executors.newSingleThreadExecutor()) {
            IntFunction<String> version = n -> """
                    handoff.enabled: false
                    outputs:
                    - {name: steady, otlp.endpoint: "%s"}
                    - {name: changing, otlp: {endpoint: "%s", headers: {X-Version: "%d"}}}
                    """.formatted(steady.url(), changing.url(), n) + (n % 2 == 0 ? "" : """
                    - name: passing
                      otlp: {endpoint: "%s", protocol: grpc}
                      select.where.logs: body like '%%7'
                    """.formatted(passing.url()));
            Path file = Files.writeString(directory.resolve("openwit.yaml"), version.apply(0));
            List<Integer> due = new ArrayList<>();
            List<Integer> notDue = new ArrayList<>();
            List<Integer> aroundKill = new ArrayList<>();
            try (NodeProcess node = NodeProcess.startWithOptions(
                    directory, List.of("--config", file.toString()), Shape.common(directory.resolve("data"), "n1"))) {
                Future<?> sending = client.submit(() -> send(node));
                try {
                    double threads = 0;
                    long heap = 0;
                    for (int n = 1; n <= changes; n++) {
                        int before = acknowledged.get();
                        Files.writeString(file, version.apply(n) + "...\n");
                        if (n == killedAt) {
                            aroundKill.add(least(steady, changing));
                            killAndStart(node);
                            aroundKill.add(acknowledged.get() + ROWS);
                        }
                        String header = Integer.toString(n);
                        await().atMost(LIMIT).until(() -> changing.requests().stream()
                                .anyMatch(request -> header.equals(request.headers().get("x-version"))));
                        int from = acknowledged.get() + ROWS;
                        await().atMost(LIMIT).until(() -> acknowledged.get() > from + ROWS || sending.isDone());
                        IntStream.range(from, acknowledged.get()).forEach((n % 2 == 1 ? due : notDue)::add);
                        assertThat(acknowledged.get()).isGreaterThan(before);
                        if (n == killedAt + 1) {
                            threads = node.metric("jvm_threads_current");
                            heap = node.liveHeapBytes();
                        }
                    }
                    System.out.printf("threads %s to %s, heap %d to %d%n", threads, node.metric("jvm_threads_current"),
                            heap, node.liveHeapBytes());
                    assertThat(node.metric("jvm_threads_current")).isLessThan(threads + 5);
                    assertThat(node.liveHeapBytes()).isLessThan(heap + (4 << 20));
                    assertThat(changing.openConnections() + passing.openConnections()).isLessThan(10);
                } finally {
                    sends.set(false);
                }
                sending.get();
                node.awaitDone("output:steady", LIMIT);
                node.awaitDone("output:changing", LIMIT);
                assertThat(node.errors()).doesNotContain("alarm raised", "SEVERE");
            }

            for (FakeBackend always : List.of(steady, changing)) {
                assertThat(new TreeSet<>(numbers(always))).hasSize(acknowledged.get());
                assertThat(numbers(always).stream().filter(n -> n < aroundKill.getFirst() || n >= aroundKill.getLast()))
                        .doesNotHaveDuplicates();
            }
            assertThat(numbers(passing)).allMatch(n -> n % 10 == 7).doesNotContainAnyElementsOf(notDue)
                    .containsAll(due.stream().filter(n -> n % 10 == 7).toList());
        }
    }

    /// An output stores its position each second, so a kill can repeat the rows after this one.
    private static int least(FakeBackend one, FakeBackend other) {
        return Math.min(one.takenRows(), other.takenRows()) - 100 * ROWS;
    }

    private void killAndStart(NodeProcess node) throws Exception {
        isKilled = true;
        node.kill();
        node.startAgain();
        int before = acknowledged.get();
        await().atMost(LIMIT).until(() -> acknowledged.get() > before);
        isKilled = false;
    }

    private @Nullable Void send(NodeProcess node) throws Exception {
        while (sends.get()) {
            try {
                assertThat(Otlp.post(node, "logs", Otlp.logs("shop", acknowledged.get(), ROWS)).statusCode())
                        .isEqualTo(200);
                acknowledged.addAndGet(ROWS);
            } catch (IOException | AssertionError e) {
                if (!isKilled) {
                    throw e;
                }
            }
            Thread.sleep(20);
        }
        return null;
    }

    private static List<Integer> numbers(FakeBackend backend) {
        return backend.takenBodies().stream().map(body -> Integer.valueOf(body.substring("row ".length()))).toList();
    }
}
