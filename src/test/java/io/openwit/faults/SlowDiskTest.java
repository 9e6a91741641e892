package io.openwit.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.load.LoadCounts;
import io.openwit.load.LoadReport;
import io.openwit.load.LoadRun;
import io.openwit.pipeline.Account;
import io.openwit.pipeline.NodeProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Every force takes two seconds, while clients send more than a node can buffer.
class SlowDiskTest {
    private static final String SLOW = "fdatasync:delay_enter=2000000";
    private static final Duration SLOW_FOR = Duration.ofSeconds(12 * Surroundings.SCALE);

    /// Together, these clients send more at once than `processing.buffer.max_size_bytes` allows.
    private static final int CLIENTS = 200;

    private static final int ROWS_PER_REQUEST = 1_000;

    /// Time limit for an answer: ten seconds of waiting for the WAL's writer, two forces, and some margin.
    private static final Duration DEADLINE = Duration.ofSeconds(16);

    /// The default of `memory.max_memory_gb`.
    private static final long CEILING_BYTES = 1L << 30;

    @Test
    @Timeout(30 * 60)
    void requestsAreAnsweredByTheirDeadlineAndMemoryIsBounded(@TempDir Path directory) throws Exception {
        Needs.root();
        Needs.strace();
        long seed = System.nanoTime();
        try (Surroundings outside = new Surroundings(directory, new Random(seed))) {
            outside.openStorage();
            Map<String, String> settings = outside.settings(directory.resolve("data"));
            settings.put("processing.buffer.max_size_bytes", "64MiB");
            settings.put("processing.wal.segment_bytes", "32MiB");
            LoadReport report;
            LoadCounts slow;
            long peak;
            String errors;
            try (NodeProcess node = outside.start(settings)) {
                warmUp(outside);
                LoadRun load;
                try (Strace.Attached delay = Strace.attach(node.pid(), SLOW, "fdatasync", outside.newReport())) {
                    load = outside.load(how -> how.connections(CLIENTS)
                            .rowsPerRequest(ROWS_PER_REQUEST)
                            .requestTimeout(DEADLINE)
                            .grace(DEADLINE));
                    TimeUnit.MILLISECONDS.sleep(SLOW_FOR.toMillis());
                    slow = load.progress().counts();
                }
                Surroundings.awaitAcknowledged(load, slow.rowsAcknowledged() + CLIENTS * ROWS_PER_REQUEST);
                load.stop();
                assertThat(load.await(Duration.ofSeconds(60))).isTrue();
                report = load.report();
                peak = node.peakBytes();
                node.awaitDone("handoff", Duration.ofSeconds(60));
                assertThat(node.terminate()).isZero();
                errors = node.errors();
            }
            Account account = outside.drained(settings);

            LoadCounts total = report.total();
            System.out.printf(
                    "faults: forces of 2 s: acknowledged meanwhile=%d throttled=%d p99.9=%.1f s peak RSS=%d MiB %s seed=%d%n",
                    slow.rowsAcknowledged(), total.requestsThrottled(), report.latency().p999Nanos() / 1e9, peak >> 20,
                    account, seed);
            assertThat(slow.rowsAcknowledged()).as("it goes on").isPositive();
            assertThat(slow.requestsThrottled()).as("more was offered than fits").isPositive();
            assertThat(total.requestsRetried())
                    .as("sent again, with and without an answer: " + report.text() + errors)
                    .isLessThanOrEqualTo(total.requestsThrottled());
            assertThat(peak).isLessThan(CEILING_BYTES);
            assertThat(account.lost()).as("lost, seed " + seed).isZero();
            assertThat(account.twice()).as("stored twice, seed " + seed).isZero();
        }
    }

    /// On a busy machine, a new node can spend all of [#SLOW_FOR] on its first requests, whatever its disk does.
    private static void warmUp(Surroundings outside) throws InterruptedException {
        LoadRun load = outside.load(how -> how.rowsPerRequest(ROWS_PER_REQUEST));
        Surroundings.awaitAcknowledged(load, 30 * ROWS_PER_REQUEST);
        load.stop();
        assertThat(load.await(Duration.ofSeconds(60))).isTrue();
    }
}
