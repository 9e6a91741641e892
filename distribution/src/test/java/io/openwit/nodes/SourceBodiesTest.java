package io.openwit.nodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.openwit.cli.load.LoadRequestTemplate;
import io.openwit.otlp.generate.LoadRequestFormat;
import io.openwit.testing.Effort;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The comparison of `bench doors` is fair only if a node makes the same rows of all formats.
@Tag(Effort.WIDE)
class SourceBodiesTest {
    @Test
    void allFormatsGiveTheSameRowsAndNoCopyIsADuplicate(@TempDir Path directory) throws Exception {
        Instant start = Instant.now();
        try (NodeInJvm node = NodeInJvm.start(directory, "standalone", Shape.common(directory.resolve("data"), "n1"))) {
            int serial = 0;
            for (LoadRequestFormat format : LoadRequestFormat.values()) {
                LoadRequestTemplate body = new LoadRequestTemplate(format, 1, start);
                for (int copy = 0; copy < 2; copy++) {
                    var answer = Otlp.post(node.url("http", format.path), format.contentType, body.copy(serial++),
                            "Content-Encoding", format.needsSnappy() ? "snappy" : "identity");
                    assertThat(answer.statusCode()).as(format.label).isIn(200, 204);
                }
            }

            String groups =
                    "select count(*) from (select service_name, %s, count(*) n from %s group by all) where n = %d";
            String logs = groups.formatted("time, severity, body, trace_id, span_id", "logs", 12);
            String samples = groups.formatted("name, value, attributes, resource", "metrics", 4);
            await().untilAsserted(() -> assertThat(Sql.of(node).number(logs)).isEqualTo(1_000));
            await().untilAsserted(() -> assertThat(Sql.of(node).number(samples)).isEqualTo(2_000));
        }
    }
}
