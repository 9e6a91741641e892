package io.openwit.objects;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.opentelemetry.api.OpenTelemetry;
import io.openwit.net.CutProxy;
import io.openwit.process.SystemClocks;
import io.openwit.telemetry.Telemetry;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// A bucket and a directory keep the same contract, and a failure is one line that tells a mistake from an outage.
@Tag(Effort.WIDE)
class RoutingObjectStoreTest {
    private static final ObjectUrl OBJECT = ObjectUrl.parse("s3://telemetry/one");

    @TempDir
    Path dir;

    private HttpServer mock;

    @AfterEach
    void stopMock() {
        if (mock != null) {
            mock.stop(0);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"SeaweedFS", "MinIO", "directory"})
    void objectsArePutReadListedAndDeleted(String kind) throws Exception {
        boolean inBucket = !kind.equals("directory");
        ObjectUrl home = inBucket ? server(kind).newDirectory() : ObjectUrl.of(dir.resolve("objects"));
        ObjectUrl large = home.resolve("a/day=1/large");
        ObjectUrl empty = home.resolve("a/empty");
        byte[] bytes = new byte[300_000];
        new Random(1).nextBytes(bytes);
        try (ObjectStore store = open(inBucket ? server(kind).config() : at(1))) {
            store.probe(home, "n1");
            store.put(large, ObjectUploadBody.of(new byte[] {1}));
            store.put(large, ObjectUploadBody.of(bytes));
            store.put(empty, ObjectUploadBody.of(new byte[0]));
            store.put(home.resolve("ab"), ObjectUploadBody.of(new byte[] {2}));

            assertThat(store.readAll(large)).isEqualTo(bytes);
            assertThat(store.readAll(empty)).isEmpty();
            try (InputStream part = store.read(large, 1_000)) {
                assertThat(part.readNBytes(10)).isEqualTo(Arrays.copyOfRange(bytes, 1_000, 1_010));
            }
            assertThat(store.size(large)).hasValue(bytes.length);
            assertThat(sizes(store, home.resolve("a"))).isEqualTo(Map.of(large, 300_000L, empty, 0L));

            store.delete(large);
            store.delete(large);
            assertThat(store.size(large)).isEmpty();
            assertThatThrownBy(() -> store.readAll(large)).isInstanceOf(NoSuchFileException.class);
            assertThat(sizes(store, home)).containsOnlyKeys(empty, home.resolve("ab"));
            assertThat(sizes(store, home.resolve("none"))).isEmpty();
        }
    }

    @Test
    void aDownloadThatIsCutOffFails() throws Exception {
        try (ObjectStore store = answering(exchange -> {
            exchange.sendResponseHeaders(200, 1_000);
            exchange.getResponseBody().write(new byte[400]);
            exchange.getResponseBody().flush();
            throw new IOException("the server closes the connection");
        })) {
            assertThatThrownBy(() -> store.readAll(OBJECT)).isInstanceOf(IOException.class)
                    .isNotInstanceOfAny(NoSuchFileException.class, ObjectStoreRejectedException.class);
        }
    }

    /// Source: Amazon S3 API Reference, "Error responses".
    @ParameterizedTest
    @CsvSource({
        "301, PermanentRedirect, set object_store.region to eu-west-1",
        "400, AuthorizationHeaderMalformed, set object_store.region to eu-west-1",
        "403, InvalidAccessKeyId, correct the keys",
        "403, SignatureDoesNotMatch, correct the keys",
        "403, AccessDenied, check the keys",
        "404, NoSuchBucket, create the bucket",
        "400, InvalidArgument, 400 InvalidArgument: its words on ***",
        "501, NotImplemented, 501 NotImplemented: its words",
        "404, NoSuchKey, 404 NoSuchKey",
        "500, InternalError, the store answers 500"
    })
    void anAnswerOfS3BecomesOneLineWithoutTheKey(int status, String code, String words) throws Exception {
        byte[] body = ("<Error><Code>" + code + "</Code><Message>its\nwords on " + SharedS3.KEY
                + "\n</Message></Error>").getBytes(UTF_8);
        try (ObjectStore store = answering(exchange -> {
            exchange.getRequestBody().readAllBytes();
            exchange.getResponseHeaders().add("x-amz-bucket-region", "eu-west-1");
            exchange.sendResponseHeaders(status, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        })) {
            assertThatThrownBy(() -> store.probe(OBJECT, "n1"))
                    .isExactlyInstanceOf(status == 500 ? IOException.class : ObjectStoreRejectedException.class)
                    .message().contains(words).doesNotContain(SharedS3.KEY, "\n");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "400, Client sent an HTTP request to an HTTPS server., true, 400: Client sent an HTTP request",
        "400, <Error><Code>RequestTimeout</Code></Error>, false, 400 RequestTimeout",
        "429, '', false, 429",
        "404, <html><h1>no route</h1></html>, false, 404: no route",
        "200, <html>a console</html>, true, is read with other bytes"
    })
    void aProbeTellsARefusalFromAnOutage(int status, String body, boolean isRefusal, String words) throws Exception {
        try (ObjectStore store = answering(exchange -> answer(exchange, status, body))) {
            assertThatThrownBy(() -> store.probe(OBJECT, "n1"))
                    .isExactlyInstanceOf(isRefusal ? ObjectStoreRejectedException.class : IOException.class)
                    .hasMessageContaining(words);
        }
    }

    @Test
    void a404OfAnIngressIsNoMissingObject() throws Exception {
        try (ObjectStore store = answering(exchange -> answer(exchange, 404, ""))) {
            assertThatThrownBy(() -> store.readAll(OBJECT)).isExactlyInstanceOf(IOException.class);
            assertThatThrownBy(() -> store.size(OBJECT)).isExactlyInstanceOf(IOException.class);
            assertThatThrownBy(() -> store.delete(OBJECT)).isExactlyInstanceOf(IOException.class);
        }
    }

    @Test
    void aStoreWithAnEndpointGetsNoOptionalChecksums() throws Exception {
        Set<String> headers = ConcurrentHashMap.newKeySet();
        try (ObjectStore store = answering(exchange -> {
            headers.addAll(exchange.getRequestHeaders().keySet());
            answer(exchange, 200, "");
        })) {
            store.put(OBJECT, ObjectUploadBody.of(new byte[] {1}));
            var _ = store.readAll(OBJECT);
        }

        assertThat(headers).contains("Authorization").noneMatch(name -> name.matches(".*(checksum|trailer|-te$).*"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"SeaweedFS", "MinIO"})
    void theBucketInTheEndpointIsRefusedAlsoIfTheStoreWasAwayAtTheProbe(String kind) throws Exception {
        ObjectUrl home = server(kind).newDirectory();
        try (CutProxy way = new CutProxy(server(kind).port());
                ObjectStore right = open(at(way.port()));
                ObjectStore wrong = open(at("http://127.0.0.1:" + way.port() + "/" + SharedS3.BUCKET))) {
            way.cut();
            assertThatThrownBy(() -> right.probe(home, "n1")).isExactlyInstanceOf(IOException.class);
            assertThatThrownBy(() -> wrong.probe(home, "n1")).isExactlyInstanceOf(IOException.class);

            way.heal();

            right.put(home.resolve("a"), ObjectUploadBody.of(new byte[1]));
            assertThat(sizes(right, home)).containsOnlyKeys(home.resolve("a"));
            for (ThrowingCallable use : List.<ThrowingCallable>of(
                    () -> wrong.put(home.resolve("b"), ObjectUploadBody.of(new byte[1])),
                    () -> sizes(wrong, home),
                    () -> wrong.probe(home, "n1"))) {
                assertThatThrownBy(use).isInstanceOf(ObjectStoreRejectedException.class)
                        .hasMessageContaining("object_store.endpoint");
            }
        }
    }

    @Test
    @Tag("nightly")
    void aStoreThatNeverAnswersIsAnOutage() throws Exception {
        try (ObjectStore store = answering(_ -> {})) {
            assertThatThrownBy(() -> store.readAll(OBJECT)).isExactlyInstanceOf(IOException.class);
        }
    }

    @Test
    void aFileInPlaceOfTheDirectoryIsAMistake() throws Exception {
        ObjectUrl file = ObjectUrl.of(Files.createFile(dir.resolve("file")));
        try (ObjectStore store = open(at(1))) {
            assertThatThrownBy(() -> store.probe(file, "n1")).isInstanceOf(ObjectStoreRejectedException.class);
        }
    }

    private ObjectStore answering(HttpHandler handler) throws IOException {
        mock = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0, "/", handler);
        mock.start();
        return open(at(mock.getAddress().getPort()));
    }

    static void answer(HttpExchange exchange, int status, String text) throws IOException {
        byte[] body = text.getBytes(UTF_8);
        exchange.getRequestBody().readAllBytes();
        exchange.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
        exchange.getResponseBody().write(body);
        exchange.close();
    }

    private static SharedS3 server(String kind) throws IOException, InterruptedException {
        return kind.equals("MinIO") ? SharedS3.minio() : SharedS3.get();
    }

    private BucketConfig at(int port) throws IOException {
        return at("http://127.0.0.1:" + port);
    }

    private BucketConfig at(String endpoint) throws IOException {
        Path keys = Files.writeString(dir.resolve("keys"),
                "[default]\naws_access_key_id = " + SharedS3.KEY + "\naws_secret_access_key = " + SharedS3.SECRET);
        return new BucketConfig(
                Optional.of(URI.create(endpoint)), Optional.of(SharedS3.REGION), true, Optional.of(keys));
    }

    private static ObjectStore open(BucketConfig config) {
        return new RoutingObjectStore(config, new Telemetry(new SystemClocks(), OpenTelemetry.noop()).metrics());
    }

    private static Map<ObjectUrl, Long> sizes(ObjectStore store, ObjectUrl directory) throws IOException {
        Map<ObjectUrl, Long> sizes = new HashMap<>();
        store.list(directory, object -> sizes.put(object.url(), object.bytes()));
        return sizes;
    }
}
