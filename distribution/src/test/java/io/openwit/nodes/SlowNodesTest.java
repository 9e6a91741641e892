package io.openwit.nodes;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.net.CutProxy;
import io.openwit.net.CutProxy.Direction;
import io.openwit.nodes.KafkaLoad.Balance;
import io.openwit.nodes.ProcessFaults.Fault;
import io.openwit.testing.Effort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A cluster of processes takes rows from Kafka and over HTTP while its nodes are slow, half reachable or killed.
///
/// A fault lasts until the cluster has reacted to it, so a slow machine only changes the waits that the tests print.
@Tag(Effort.NIGHTLY)
@Tag(Effort.TIMED)
class SlowNodesTest extends ClusterUnderLoad {
    private static final String UNDELIVERED = "openwit_follower_lag_rows{follower=\"handoff\"}";
    private static final String NOT_ASKED = "openwit_possible_duplicates_total{reason=\"node_not_asked\"}";

    @Test
    void spansThatAProducerRepeatsAreStoredOnce() throws Exception {
        kafka.send(500);

        Balance balance = assertStoredOnce();
        // On a slow machine a gateway may leave the node that has the first copy.
        if (sumOfGateways(ROUTING_CHANGES) == earlierRoutingChanges) {
            assertThat(balance.repeatsStored()).isZero();
        }
    }

    @Test
    void aBacklogIsStoredOnceAlthoughAnswersAreLost() throws Exception {
        INGEST.forEach(name -> links.column(name).values().forEach(link -> lose(link, Direction.ANSWERS)));
        kafka.send(500);
        SECONDS.sleep(10);
        for (String gateway : GATEWAYS) {
            links.get(gateway, "n1").endConnections();
            links.get(gateway, "n2").endConnections();
        }
        SECONDS.sleep(10);

        assertStoredOnce();
    }

    @Test
    void aBacklogIsStoredOnceByColdNodesThatRunForAnEighthOfTheTime() throws Exception {
        List<String> cold = Stream.concat(GATEWAYS.stream(), INGEST.stream()).toList();
        for (String name : cold) {
            node(name).stop();
        }
        kafka.send(500);
        Callable<Boolean> isRead = kafka.mark(GROUP);

        List<Future<?>> starts = new ArrayList<>();
        cold.forEach(name -> starts.add(inBackground(() -> node(name).startAgain())));
        until(() -> cold.stream().allMatch(name -> node(name).isAlive()));
        Future<?> read = inBackground(() -> measure("the backlog is read", isRead));
        signal("STOP", cold);
        // A slow machine does the rest at its full speed.
        for (int turn = 0; !read.isDone() && elapsed().toSeconds() < 90; turn++) {
            List<String> running = cold.stream().skip(turn % 8).limit(1).toList();
            signal("CONT", running);
            MILLISECONDS.sleep(100);
            signal("STOP", running);
        }
        signal("CONT", cold);
        for (Future<?> start : starts) {
            start.get();
        }
        read.get();

        print("routing_changes=" + sumOfGateways(ROUTING_CHANGES));
        assertStoredOnce();
    }

    @Test
    void rowsArriveWhileEachIngestNodeStandsStillForFourSecondsOfSix() throws Exception {
        signal("STOP", INGEST);
        Future<?> served = inBackground(() -> measure("rows arrive from all sources", progress(GATEWAYS)));
        for (int turn = 0; turn < 12 || !served.isDone(); turn++) {
            List<String> running = List.of(INGEST.get(turn % INGEST.size()));
            signal("CONT", running);
            SECONDS.sleep(2);
            signal("STOP", running);
        }

        served.get();
        print("routing_changes=" + (sumOfGateways(ROUTING_CHANGES) - earlierRoutingChanges));
        assertStoredOnce();
    }

    @Test
    void anIngestNodeIsLeftOutUntilItsFsyncEnds() throws Exception {
        faults.begin("n2", Fault.FSYNC_HANGS);

        measure("n2 is left out", () -> sumOfGateways("openwit_routed_nodes") == 4);
        measure("the table says why", () -> tableHas("n2 +ingest +failing .* 0.0 % .*wal-stalled"));
        measure("rows arrive from all sources", progress(GATEWAYS));
        for (int second = 0; second < 10; second++) {
            assertThat(sumOfGateways("openwit_routed_nodes")).as("nodes in both routing tables").isLessThan(5);
            SECONDS.sleep(1);
        }
        assertStoredOnce();
        measure("the alarm has ended", () -> !tableHas("wal-stalled"));
    }

    @Test
    void aGatewayThatIsCutOffIsNotReadyAndGivesUpItsPartitions() throws Exception {
        links.row(victim).values().forEach(CutProxy::hold);

        measure(victim + " is not ready", () -> !isReady(victim));
        measure(survivor + " has all partitions", () -> partitions(survivor) == ALL_PARTITIONS);
        measure(survivor + " serves Kafka and its clients", progress(List.of(survivor)));
        until(() -> tableHas(victim + " +gateway +cut off .*gateway-cut-off"));
        // The proxies deliver the old batches of the victim after the survivor has stored their records.
        assertStoredOnce();
        measure(victim + " reads Kafka again", () -> isReady(victim) && partitions(victim) > 0);
    }

    @Test
    void gatewaysThatAreAllCutOffStayReadyAndGiveARetryableAnswer() throws Exception {
        GATEWAYS.forEach(gateway -> links.row(gateway).values().forEach(CutProxy::hold));

        measure("a client gets 503", () -> Otlp.post(node("g1"), "logs", Otlp.logs("cut", 0, 2)).statusCode() == 503);
        until(() -> tableHas("g1 .*gateway-cut-off") && tableHas("g2 .*gateway-cut-off"));
        measure("both are ready", () -> isReady("g1") && isReady("g2"));
        assertStoredOnce();
    }

    @Test
    void theTableShowsNoShareForAnIngestNodeThatNoGatewayReaches() throws Exception {
        links.column("n1").values().forEach(CutProxy::hold);

        measure("the table shows it", () -> tableHas("n1 +ingest +failing .* 0.0 % "));
        until(() -> tableHas("n2 +ingest +ready .* 50.0 % "));
        measure("rows arrive from all sources", progress(GATEWAYS));
        assertStoredOnce();
    }

    @Test
    void theDrainOfANodeThatFallsSilentWithUndeliveredRowsFails() throws Exception {
        links.get("n3", "s1").hold();
        until(() -> node("n3").metric(UNDELIVERED) > 100);
        try {
            Future<?> silenced = inBackground(() -> {
                until(() -> node("n3").admin("/health/ready").contains("draining"));
                faults.begin("n3", Fault.UDP_IS_LOST);
            });
            Ended drain = command("drain", "n3");
            silenced.get();

            assertThat(drain.code()).as(drain.out()).isEqualTo(1);
            assertThat(drain.errors()).contains("n3 does not answer, and has not reported that it is drained");
            repair();
            measure("a second drain succeeds", () -> command("drain", "n3").out().contains("n3 is empty"));
        } finally {
            command("undrain", "n3");
        }
        assertStoredOnce();
    }

    @Test
    void aNodeLogsHowManyUndeliveredRowsItReplays() throws Exception {
        lose(links.get("n3", "s1"), Direction.DATA);
        kafka.send(300);
        until(() -> node("n3").metric(UNDELIVERED) > 100);
        kafka.close();
        loads.finish();
        until(() -> broker.isReadBy(GROUP));
        List.of("n1", "n2").forEach(name -> node(name).awaitDone("handoff", LIMIT));
        long undelivered = (long) node("n3").metric(UNDELIVERED);
        int logged = node("n3").errors().length();

        node("n3").kill();
        node("n3").startAgain();

        until(() -> node("n3").errors().indexOf("WAL replay: rows=", logged) >= 0);
        print("undelivered=" + undelivered);
        assertThat(node("n3").errors().substring(logged)).containsOnlyOnce("WAL replay: rows=" + undelivered + " ");
        assertStoredOnce();
    }

    @Test
    void theRecordsOfAKilledGatewayAreStoredOnce() throws Exception {
        storeWithoutCommitAndKill(victim);

        measure(survivor + " serves Kafka and its clients", progress(List.of(survivor)));
        assertStoredOnce();
    }

    @Test
    void theRecordsOfAGatewayThatWakesAfterItHasLostItsPartitionsAreStoredOnce() throws Exception {
        signal("STOP", List.of(victim));
        measure(survivor + " serves Kafka and its clients", progress(List.of(survivor)));
        // The two gateways then send the same records to different nodes.
        links.get(survivor, "n1").hold();
        until(() -> node(survivor).metric("openwit_routed_nodes") == 2);
        kafka.send(200);
        until(kafka.mark(GROUP));

        assertStoredOnce();
    }

    @Test
    void possibleDuplicatesAreCountedIfAnIngestNodeDiesWithAGatewayAndStaysAway() throws Exception {
        double before = node(survivor).metric(NOT_ASKED);

        storeWithoutCommitAndKill(victim, "n3");

        measure("the alarm is on", () -> node(survivor).admin("/health/ready").contains("kafka-duplicates-possible"));
        measure(survivor + " serves Kafka and its clients", progress(List.of(survivor)));
        assertThat(elapsed()).as("Kafka's wait for n3").isGreaterThan(Duration.ofMinutes(1));
        Balance balance = repairAndCount();
        long counted = (long) (node(survivor).metric(NOT_ASKED) - before);
        print("possible_duplicates=" + counted);
        assertThat(counted).isPositive().isGreaterThanOrEqualTo(balance.doubled());
    }

    /// Kills the nodes when the victim has sent records whose answers are lost.
    private void storeWithoutCommitAndKill(String... names) throws Exception {
        links.row(victim).values().forEach(link -> lose(link, Direction.ANSWERS));
        kafka.send(200);
        SECONDS.sleep(2);
        for (String name : names) {
            node(name).kill();
        }
        sinceNanos = System.nanoTime();
    }
}
