package io.openwit.objects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Listings and keys, with a mock of the store.
class S3ObjectStoreTest {
    private static final ObjectUrl HOME = ObjectUrl.parse("s3://telemetry/wal");
    private static final String TRUNCATED = "<IsTruncated>true</IsTruncated>";
    private static final String COMPLETE = "<IsTruncated>false</IsTruncated>";
    private static final String TOKEN = "<NextContinuationToken>next</NextContinuationToken>";

    @TempDir
    Path dir;

    private HttpServer mock;

    @AfterEach
    void stopMock() {
        mock.stop(0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "<NextMarker>wal/0</NextMarker>", "<NextContinuationToken/>", TOKEN})
    void aTruncatedListingWithoutANewTokenIsAnError(String ending) throws Exception {
        try (ObjectStore store = listing(TRUNCATED + ending, TRUNCATED + ending, COMPLETE)) {
            assertThatThrownBy(() -> store.list(HOME, _ -> {}))
                    .isInstanceOf(ObjectStoreRejectedException.class)
                    .hasMessageContainingAll(HOME + " cannot be listed", "ListObjectsV2");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {TRUNCATED + TOKEN, TOKEN})
    void aListingFollowsItsToken(String ending) throws Exception {
        List<String> names = new ArrayList<>();
        try (ObjectStore store = listing(ending, COMPLETE)) {
            store.list(HOME, object -> names.add(object.url().name()));
        }

        assertThat(names).containsExactly("0", "1");
    }

    @Test
    void aCommandTakesNewKeysFromAFileWithAnOlderTime() throws Exception {
        List<String> signatures = new CopyOnWriteArrayList<>();
        try (ObjectStore store = answering(exchange -> {
            signatures.add(exchange.getRequestHeaders().getFirst("Authorization"));
            RoutingObjectStoreTest.answer(exchange, 200, "");
        })) {
            var _ = store.readAll(HOME);
            Files.setLastModifiedTime(writeKeys("made-up-second"), FileTime.fromMillis(0));
            var _ = store.readAll(HOME);
        }

        assertThat(signatures).satisfiesExactly(
                first -> assertThat(first).contains("made-up-first"),
                second -> assertThat(second).contains("made-up-second"));
    }

    /// Each page has one object, and one of the endings.
    private ObjectStore listing(String... endings) throws IOException {
        AtomicInteger pages = new AtomicInteger();
        return answering(exchange -> {
            int page = pages.getAndIncrement();
            RoutingObjectStoreTest.answer(exchange, 200, "<ListBucketResult><Contents><Key>wal/" + page + "</Key>"
                    + "<Size>1</Size><LastModified>2026-01-01T00:00:00Z</LastModified></Contents>" + endings[page]
                    + "</ListBucketResult>");
        });
    }

    private ObjectStore answering(HttpHandler handler) throws IOException {
        mock = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0, "/", handler);
        mock.start();
        return new S3ObjectStore(new BucketConfig(
                Optional.of(URI.create("http://127.0.0.1:" + mock.getAddress().getPort())), Optional.of("us-east-1"),
                true, Optional.of(writeKeys("made-up-first"))));
    }

    private Path writeKeys(String name) throws IOException {
        return Files.writeString(dir.resolve("keys"),
                "[default]\naws_access_key_id = " + name + "\naws_secret_access_key = made-up\n");
    }
}
