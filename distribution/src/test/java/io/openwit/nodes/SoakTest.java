package io.openwit.nodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.openwit.cli.load.LoadCounts;
import io.openwit.cli.load.LoadOptions;
import io.openwit.cli.load.LoadOptions.Protocol;
import io.openwit.net.CutProxy;
import io.openwit.net.CutProxy.Direction;
import io.openwit.nodes.Shape.Deployment;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/// Load arrives over gRPC and HTTP, a tenth of it twice. Each part is killed in turn, and the connection between ingest
/// node and storage is cut while data or answers are on it. This takes half an hour with `-Pdeep`. A nightly run
/// kills each part once, and a build kills the gateway, and then ingest node and storage together.
@Tag(Effort.WIDE)
class SoakTest {
    private static final Duration LENGTH = Duration.ofSeconds(Integer.getInteger("openwit.soak.seconds", 8));
    private static final Duration LONGEST_BETWEEN_KILLS = Duration.ofSeconds(20);

    /// Twice the length of the load, because storage can be slower than the node on a busy machine.
    private static final Duration DRAIN_LIMIT = Duration.ofMinutes(2).plus(LENGTH);

    private static final double ROWS_PER_SECOND = Effort.of(1_000, 10_000);
    private static final long MIB = 1L << 20;

    /// Average time between two cuts. Before a cut, the proxy drops data or answers for about [#LOSING_MILLIS].
    private static final long CUT_MILLIS = 700;

    private static final long LOSING_MILLIS = 30;

    /// Two processes that are killed at the same time.
    private record Both(Killable first, Killable second) implements Killable {
        @Override
        public void kill() throws IOException, InterruptedException {
            first.kill();
            second.kill();
        }

        @Override
        public void startAgain() throws IOException, InterruptedException {
            second.startAgain();
            first.startAgain();
        }

        @Override
        public long peakBytes() throws IOException {
            return Math.max(first.peakBytes(), second.peakBytes());
        }
    }

    /// Repeatedly cuts the connections of a proxy until it is closed.
    private static final class Cuts implements AutoCloseable {
        private final CutProxy proxy;
        private final Random random;
        private final Thread thread;
        private final AtomicInteger count = new AtomicInteger();

        private Cuts(CutProxy proxy, Random random) {
            this.proxy = proxy;
            this.random = random;
            thread = Thread.ofPlatform().name("cuts").start(this::cut);
        }

        private void cut() {
            try {
                while (true) {
                    TimeUnit.MILLISECONDS.sleep(random.nextLong(2 * CUT_MILLIS));
                    proxy.lose(random.nextBoolean() ? Direction.DATA : Direction.ANSWERS);
                    TimeUnit.MILLISECONDS.sleep(random.nextLong(2 * LOSING_MILLIS));
                    proxy.endConnections();
                    count.incrementAndGet();
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void close() throws IOException {
            thread.interrupt();
            try {
                thread.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            // The last connection may have lost data without ending.
            proxy.endConnections();
        }
    }

    /// A part that is killed in turn, with the results so far.
    private static final class Part {
        private final String name;
        private final Killable process;

        /// Memory limit of the part.
        private final long ceilingBytes;

        private long peakBytes;
        private int kills;
        private Duration longestStall = Duration.ZERO;

        private Part(String name, Killable process, long ceilingBytes) {
            this.name = name;
            this.process = process;
            this.ceilingBytes = ceilingBytes;
        }

        private void lookAtMemory() throws IOException {
            peakBytes = Math.max(peakBytes, process.peakBytes());
        }
    }

    @Test
    @Timeout(2 * 60 * 60)
    void everyAcknowledgedRowIsStoredOnceWhateverIsKilled(
            @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws Exception {
        long seed = Effort.SEED;
        Map<String, String> settings = Map.of("storage_node.sql.memory_bytes", "256MiB");
        AtomicReference<CutProxy> proxy = new AtomicReference<>();
        try (Deployment nodes = Shape.split(directory, settings, port -> {
            proxy.set(new CutProxy(port));
            return proxy.get().port();
        });
                CutProxy toStorage = proxy.get();
                Loads loads = new Loads(new Random(seed))) {
            // Gateway and ingest node are limited by `memory.max_memory_gb`, storage by its heap, SQL memory and data
            // in flight.
            List<Part> parts = List.of(
                    new Part("gateway", nodes.gateway(), 1024 * MIB),
                    new Part("ingest", nodes.ingest(), 1024 * MIB),
                    new Part("storage", nodes.storage(), 1024 * MIB),
                    new Part("postgres", nodes.postgres(), 256 * MIB),
                    new Part("ingest and storage", new Both(nodes.ingest(), nodes.storage()), 1024 * MIB));
            loads.start(half(nodes.gateway(), Protocol.GRPC).connections(2));
            loads.start(half(nodes.gateway(), Protocol.HTTP).connections(12));
            long dropped;
            int cuts;
            try (Cuts cutting = new Cuts(toStorage, new Random(seed))) {
                dropped = killInTurn(victims(parts), loads, nodes.gateway());
                long repeated = loads.counts().duplicateRequests();
                await().atMost(DRAIN_LIMIT)
                        .until(() -> cutting.count.get() > 0 && loads.counts().duplicateRequests() > repeated);
                cuts = cutting.count.get();
            }
            loads.finish();
            dropped += dropped(nodes.gateway());
            for (String follower : List.of("handoff", "archive", "metastore")) {
                nodes.ingest().awaitDone(follower, DRAIN_LIMIT);
            }
            for (Part part : parts) {
                part.lookAtMemory();
            }
            assertThat(nodes.storage().admin("/health/ready")).doesNotContain("storage-set-back");
            assertThat(nodes.gateway().terminate()).isZero();
            assertThat(nodes.ingest().terminate()).isZero();
            assertThat(nodes.storage().terminate()).isZero();

            Account account = loads.account(directory.resolve("storage"));
            System.out.print(report(parts, cuts, loads.counts(), dropped, account, seed));
            assertThat(account.lost()).as("lost, seed " + seed + " in " + directory).isZero();
            assertThat(account.twice()).as("stored twice, seed " + seed + " in " + directory).isZero();
            assertThat(account.foreign()).as("never sent, seed " + seed + " in " + directory).isZero();
            assertThat(loads.counts().rowsUnacknowledged()).isZero();
            assertThat(dropped).as("duplicates dropped").isPositive();
            assertThat(parts).allSatisfy(
                    part -> assertThat(part.peakBytes).as("peak memory of " + part.name).isLessThan(part.ceilingBytes));
        }
    }

    /// Other tests of a build kill an ingest node, storage or Postgres alone.
    private static List<Part> victims(List<Part> parts) {
        return Effort.isNightly() ? parts : List.of(parts.getFirst(), parts.getLast());
    }

    private static LoadOptions half(NodeProcess gateway, Protocol protocol) {
        String source = protocol.label();
        return LoadOptions.to(source + "://" + gateway.server(source), protocol)
                .rowsPerRequest(100)
                .rowsPerSecond(ROWS_PER_SECOND / 2)
                .grace(DRAIN_LIMIT)
                .duplicates(0.1);
    }

    /// @return number of duplicates that the gateways counted before they were killed
    private static long killInTurn(List<Part> parts, Loads loads, NodeProcess gateway) throws Exception {
        Duration between = LENGTH.dividedBy(parts.size());
        if (between.compareTo(LONGEST_BETWEEN_KILLS) > 0) {
            between = LONGEST_BETWEEN_KILLS;
        }
        long dropped = 0;
        long began = System.nanoTime();
        try (Stalls stalls = new Stalls(loads)) {
            for (int kill = 0; kill < LENGTH.dividedBy(between); kill++) {
                loads.awaitAcknowledged(loads.counts().rowsAcknowledged() + 1_000);
                Part part = parts.get(kill % parts.size());
                part.lookAtMemory();
                if (part.process == gateway) {
                    dropped += dropped(gateway);
                }
                stalls.takeLongest();
                part.process.kill();
                part.process.startAgain();
                part.kills++;
                long next = began + between.toNanos() * (kill + 1);
                TimeUnit.NANOSECONDS.sleep(next - System.nanoTime());
                Duration stall = stalls.takeLongest();
                part.longestStall = stall.compareTo(part.longestStall) > 0 ? stall : part.longestStall;
            }
        }
        return dropped;
    }

    private static long dropped(NodeProcess gateway) throws IOException, InterruptedException {
        return (long) gateway.metric("openwit_rows_duplicate_total");
    }

    private static String report(
            List<Part> parts, int cuts, LoadCounts counts, long dropped, Account account, long seed) {
        StringBuilder table = new StringBuilder("soak: %s of load, seed %d%n".formatted(LENGTH, seed));
        table.append("  part                kills  longest stall  peak memory    ceiling%n".formatted());
        for (Part part : parts) {
            table.append("  %-18s %6d %12.1f s %8d MiB %6d MiB%n".formatted(
                    part.name, part.kills, part.longestStall.toMillis() / 1e3, part.peakBytes / MIB,
                    part.ceilingBytes / MIB));
        }
        table.append("  connection from ingest node to storage cut %,d times%n".formatted(cuts));
        table.append("  rows      acknowledged %,d, stored %,d, lost %,d, stored twice %,d%n".formatted(
                account.acknowledged(), account.stored(), account.lost(), account.twice()));
        table.append(
                "  repeats   requests sent twice %,d, sent again without an answer %,d; duplicates dropped %,d rows%n"
                        .formatted(counts.duplicateRequests(), counts.requestsRetried(), dropped));
        return table.toString();
    }

    /// Measures how long no row is acknowledged.
    private static final class Stalls implements AutoCloseable {
        private static final long POLL_MILLIS = 20;

        private final Thread thread;
        private long lastNanos = System.nanoTime();
        private long longestNanos;

        private Stalls(Loads loads) {
            thread = Thread.ofPlatform().name("stalls").start(() -> watch(loads));
        }

        private void watch(Loads loads) {
            long acknowledged = 0;
            while (!Thread.currentThread().isInterrupted()) {
                long now = loads.counts().rowsAcknowledged();
                if (now > acknowledged) {
                    acknowledged = now;
                    moved();
                }
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MILLIS));
            }
        }

        private synchronized void moved() {
            long now = System.nanoTime();
            longestNanos = Math.max(longestNanos, now - lastNanos);
            lastNanos = now;
        }

        /// The longest stall since the last call, including one that still lasts.
        synchronized Duration takeLongest() {
            long longest = Math.max(longestNanos, System.nanoTime() - lastNanos);
            longestNanos = 0;
            return Duration.ofNanos(longest);
        }

        @Override
        public void close() {
            thread.interrupt();
        }
    }
}
