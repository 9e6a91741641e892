package io.openwit.nodes;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Maps;
import io.openwit.net.CutProxy;
import io.openwit.net.CutProxy.Direction;
import io.openwit.nodes.ClusterEvents.Event;
import io.openwit.nodes.ProcessFaults.Fault;
import io.openwit.testing.Effort;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// A cluster of processes suffers up to three random faults at once. `-Dfaults.scale=11` runs half an hour of them.
///
/// The seed fixes the faults and their lengths. How they overlap also depends on the speed of the machine.
@Tag(Effort.NIGHTLY)
@Tag(Effort.TIMED)
class CombinedFaultsTest extends ClusterUnderLoad {
    private static final Duration ROUND = Duration.ofSeconds(150);
    private static final int FAULTS_AT_ONCE = 3;

    /// Apache's Kafka client logs a refused commit as severe, although a paused gateway must expect it.
    private static final Pattern BUG_IN_LOG = Pattern.compile("SEVERE(?!.*Offset commit failed)|^\\s+at \\S+\\(");

    /// What the present faults affect. The end of a second fault there would end the first one too.
    private final Set<String> affected = ConcurrentHashMap.newKeySet();

    /// @param target a process, or its disk, links or gossip
    private record Outage(String target, String effect, Event begin, Event end) {}

    static int[] seeds() {
        return Effort.seeds(1, Effort.faults(1, 1));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void rowsFromKafkaAreStoredOnceAndTheClusterHeals(int seed) throws Exception {
        Map<String, Integer> logged = Maps.toMap(NODES, name -> node(name).errors().length());

        List<Future<?>> series = new SplittableRandom(seed).splits(FAULTS_AT_ONCE)
                .<Future<?>>map(choices -> inBackground(() -> causeFaults(choices))).toList();
        for (Future<?> each : series) {
            each.get();
        }

        assertThat(NODES).as("nodes that must be alive").allMatch(name -> node(name).isAlive());
        assertStoredOnce();
        measure("all nodes are ready", () -> command("cluster").out().lines()
                .filter(line -> line.contains("  ready  ")).count() == NODES.size());
        print("possible_duplicates=" + sumOfGateways("openwit_possible_duplicates_total"));
        print(command("cluster").out());
        for (String name : NODES) {
            String log = node(name).errors().substring(logged.get(name));
            assertThat(log.lines().filter(BUG_IN_LOG.asPredicate())).as("the log of " + name).isEmpty();
        }
    }

    private void causeFaults(RandomGenerator choices) throws Exception {
        while (elapsed().compareTo(ROUND) < 0) {
            MILLISECONDS.sleep(choices.nextInt(4_000));
            Outage outage = chooseOutage(choices);
            int seconds = choices.nextInt(2, choices.nextBoolean() ? 11 : 31);
            if (affected.add(outage.target())) {
                print("%s %s: %s for %d s".formatted(Instant.now(), outage.target(), outage.effect(), seconds));
                outage.begin().happen();
                SECONDS.sleep(seconds);
                outage.end().happen();
                affected.remove(outage.target());
            }
        }
    }

    private Outage chooseOutage(RandomGenerator choices) {
        String gateway = oneOf(GATEWAYS, choices);
        String ingest = oneOf(INGEST, choices);
        String drainable = oneOf(List.of(gateway, ingest), choices);
        String any = oneOf(List.of(drainable, oneOf(NODES, choices)), choices);
        return switch (choices.nextInt(12)) {
            case 0, 1 -> new Outage(any, "killed", node(any)::kill, node(any)::startAgain);
            case 2, 3 -> new Outage(
                    any, "paused", () -> signal("STOP", List.of(any)), () -> signal("CONT", List.of(any)));
            case 4 -> ofProcess("disk", oneOf(List.of(ingest, any), choices), Fault.FSYNC_HANGS);
            case 5 -> ofProcess("gossip", any, Fault.UDP_IS_LOST);
            case 6 -> new Outage(
                    "state of " + drainable, "draining",
                    () -> order(drainable, "drain"), () -> order(drainable, "undrain"));
            case 7 -> ofLinks("to s1", links.column("s1").values(), choices);
            case 8 -> ofLinks("to " + ingest, links.column(ingest).values(), choices);
            case 9 -> ofLinks("from " + gateway, links.row(gateway).values(), choices);
            default -> ofLinks("from " + gateway + " to " + ingest, List.of(links.get(gateway, ingest)), choices);
        };
    }

    private Outage ofProcess(String part, String name, Fault fault) {
        return new Outage(
                part + " of " + name, fault.name(), () -> faults.begin(name, fault), () -> faults.end(name, fault));
    }

    private static Outage ofLinks(String which, Collection<CutProxy> proxies, RandomGenerator choices) {
        String target = "links " + which;
        if (choices.nextBoolean()) {
            return new Outage(
                    target, "held", () -> proxies.forEach(CutProxy::hold), () -> proxies.forEach(CutProxy::release));
        }
        return new Outage(target, "answers lost", () -> proxies.forEach(link -> link.lose(Direction.ANSWERS)), () -> {
            for (CutProxy link : proxies) {
                link.endConnections();
            }
        });
    }

    /// Repeats the order while another fault keeps the node from answering.
    private void order(String name, String what) {
        await().atMost(LIMIT).ignoreExceptions().untilAsserted(() -> Cluster.command(node(name), what));
    }

    private static String oneOf(List<String> names, RandomGenerator choices) {
        return names.get(choices.nextInt(names.size()));
    }
}
