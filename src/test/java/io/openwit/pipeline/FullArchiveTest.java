package io.openwit.pipeline;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.openwit.guards.Effort;
import io.openwit.handoff.FakeStorage;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A node whose archive has reached `archive.retention.max_bytes` while its bucket is down.
@Tag(Effort.SLOW)
class FullArchiveTest {
    private int rowsSent;

    /// A stop that waited for the archive would take an hour.
    @Test
    @Timeout(300)
    void aStopDoesNotWaitForTheArchive(@TempDir Path directory) throws Exception {
        try (FakeStorage storage = new FakeStorage(0)) {
            Map<String, String> settings = Shape.common(directory.resolve("data"), "n1");
            settings.put("handoff.flight.endpoint", "grpc://127.0.0.1:" + storage.port());
            settings.put("archive.retention.max_bytes", "1MiB");
            Path bucket = Files.createDirectory(directory.resolve("bucket"));
            settings.put("archive.url", bucket.toUri().toString());
            settings.put("shutdown.timeout_ms", "3600000");
            try (NodeInJvm node = NodeInJvm.start(directory, "standalone", settings)) {
                // No pack can be written below a file.
                Files.createDirectories(bucket.resolve("n1"));
                LocalDate today = LocalDate.now(ZoneOffset.UTC);
                Files.createFile(bucket.resolve("n1/day=" + today));
                Files.createFile(bucket.resolve("n1/day=" + today.plusDays(1)));
                await().atMost(Duration.ofMinutes(2)).until(() -> {
                    send(node, 10_000);
                    return node.errors().contains("alarm raised: archive-full");
                });
                send(node, 1);

                node.stop();

                assertThat(node.errors()).doesNotContain("follower=handoff", "follower=metastore");
            }
        }
    }

    private void send(NodeInJvm node, int rows) throws Exception {
        assertThat(Otlp.post(node, "logs", Otlp.logs("shop", rowsSent, rows)).statusCode()).isEqualTo(200);
        rowsSent += rows;
    }
}
