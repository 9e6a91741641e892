package io.openwit.nodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.openwit.net.CutProxy;
import io.openwit.testing.Effort;
import io.openwit.testing.Guarantee;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Connections break while a node has a request and the client has no answer. The SDKs send such a request again by
/// themselves, and each line is stored once.
@Tag(Effort.WIDE)
class SdkRetriesTest {
    /// Languages and protocols. The SDK for JavaScript sends nothing again over gRPC.
    private static final List<String> ALL =
            List.of("node http", "node json", "python http", "python grpc", "java8 http", "java8 grpc");

    private static final List<String> WITH_EXACT_TIMES =
            List.of("python http", "python grpc", "java http", "java grpc");

    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final int LINES = 10;

    private static NodeInJvm storage;
    private static NodeInJvm ingest;
    private static NodeInJvm gateway;

    /// Holds the batches of the gateway back. In that time the tests break connections.
    private static CutProxy toIngest;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        ForeignClients.python();
        ForeignClients.node();
        ForeignClients.nodeModules();
        storage = NodeInJvm.start(directory, "storage", Shape.withoutPostgres(directory.resolve("storage"), "s1"));
        Map<String, String> ofIngest = Shape.common(directory.resolve("ingest"), "n1");
        ofIngest.put("handoff.flight.endpoint", "grpc://" + storage.server("flight"));
        ingest = NodeInJvm.start(directory, "ingest", ofIngest);
        toIngest = new CutProxy(ingest.port("bulk"));
        Map<String, String> ofGateway = Shape.withoutPostgres(directory.resolve("gateway"), "g1");
        ofGateway.put("gateway.ingest_nodes", "[127.0.0.1:" + toIngest.port() + "]");
        gateway = NodeInJvm.start(directory, "gateway", ofGateway);
    }

    /// All are missing if the tests are skipped.
    @AfterAll
    static void stop() throws IOException {
        if (toIngest != null) {
            toIngest.close();
        }
        Stream.of(gateway, ingest, storage).filter(Objects::nonNull).forEach(NodeInJvm::close);
    }

    @Test
    void aRetryThatComesBeforeItsOriginalIsDurableIsStoredOnce() throws Exception {
        assertEachLineIsStoredOnce(ALL, "early", SdkRetriesTest::breakConnections);
    }

    @Guarantee("recognises the retry and stores no duplicate")
    @Test
    void aRetryThatComesAfterItsOriginalIsDurableIsStoredOnce() throws Exception {
        assertEachLineIsStoredOnce(ALL, "late", proxies -> {
            breakConnections(proxies);
            toIngest.release();
        });
    }

    /// The node has written the answer and cannot know that it is lost. It recognises the request by its exact times.
    @Test
    void aRetryAfterALostAnswerIsStoredOnceIfItsTimesAreExact() throws Exception {
        assertEachLineIsStoredOnce(WITH_EXACT_TIMES, "lost", proxies -> {
            proxies.values().forEach(proxy -> proxy.lose(CutProxy.Direction.ANSWERS));
            int accepted = count("openwit_rows_accepted_total") + proxies.size() * LINES;
            toIngest.release();
            await().atMost(LIMIT).until(() -> count("openwit_rows_accepted_total") >= accepted);
            await().atMost(LIMIT).until(() -> proxies.values().stream().allMatch(proxy -> proxy.bytesLost() > 0));
            breakConnections(proxies);
        });
    }

    /// @param interruption what happens when the node has all requests and has answered none
    private static void assertEachLineIsStoredOnce(List<String> sdks, String name, Interruption interruption)
            throws Exception {
        List<SdkClient> clients = sdks.stream()
                .map(sdk -> sdk.split(" "))
                .map(sdk -> new SdkClient(name + "-" + sdk[0] + "-" + sdk[1], sdk[0], sdk[1], "batch", LINES))
                .toList();
        Map<SdkClient, CutProxy> proxies = new HashMap<>();
        for (SdkClient client : clients) {
            proxies.put(client, new CutProxy(gateway.port(client.server())));
        }
        int lines = clients.size() * LINES;
        List<String> said = new ArrayList<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            toIngest.hold();
            int before = received();
            List<Future<String>> running = SdkClient.start(clients, client -> proxies.get(client).port(), threads);
            await().atMost(LIMIT).untilAsserted(() -> assertThat(received()).isEqualTo(before + lines));

            interruption.happens(proxies);

            await("each client sends its request again").atMost(LIMIT).until(() -> received() == before + 2 * lines);
            toIngest.release();
            for (Future<String> client : running) {
                said.add(client.get());
            }
        } finally {
            for (CutProxy proxy : proxies.values()) {
                proxy.close();
            }
        }
        ingest.awaitDone("handoff", LIMIT);

        Map<String, Integer> stored = Sql.of(storage).linesByService();
        Map<String, Integer> expected = new TreeMap<>();
        clients.forEach(client -> expected.put(client.service(), LINES));
        stored.keySet().retainAll(expected.keySet());
        assertThat(stored).as("the SDKs said: %s", said).isEqualTo(expected);
    }

    /// Rows of clients that the node has read, also those of a request that came twice.
    private static int received() throws IOException, InterruptedException {
        return count("openwit_rows_received_total");
    }

    /// A counter is missing until it has counted something.
    private static int count(String metric) throws IOException, InterruptedException {
        return (int) Math.max(0, gateway.metric(metric));
    }

    /// The SDK for Java sends a request again if a new connection is reset, but not if it is closed.
    private static void breakConnections(Map<SdkClient, CutProxy> proxies) throws IOException {
        for (Map.Entry<SdkClient, CutProxy> proxy : proxies.entrySet()) {
            if (proxy.getKey().language().startsWith("java")) {
                proxy.getValue().resetConnections();
            } else {
                proxy.getValue().endConnections();
            }
        }
    }

    @FunctionalInterface
    private interface Interruption {
        void happens(Map<SdkClient, CutProxy> proxies) throws Exception;
    }
}
