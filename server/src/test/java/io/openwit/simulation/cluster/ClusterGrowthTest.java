package io.openwit.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.simulation.cluster.LoadedGateway.Client;
import io.openwit.simulation.cluster.LoadedGateway.Counts;
import io.openwit.testing.Effort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/// How batches and duplicate lookups change with the number of ingest nodes. All times are simulated.
@ExtendWith(Quiet.class)
@Tag(Effort.WIDE)
class ClusterGrowthTest {
    @ParameterizedTest
    @EnumSource
    void batchesStayLargeWithThirtyNodesAndAGatewaysStartCausesNoLookup(Client client) {
        Counts counts = new LoadedGateway(30, client).load(client == Client.SDK ? 3 : 10);

        assertThat(counts.rowsPerBatch()).isGreaterThan(500);
        assertThat(counts.medianMillis()).isLessThanOrEqualTo(200);
        assertThat(counts.lookups).isZero();
    }

    @ParameterizedTest
    @CsvSource({"SDK, 1", "AGENT, 1", "SDK, 2", "AGENT, 3", "SDK, 16"})
    void clientsThatWaitForTheirAnswersAreNotSlowedByThirtyNodes(Client client, int clients) {
        Counts counts = new LoadedGateway(30, client).loadInTurn(clients, 2);

        assertThat(counts.answerMillis).isNotEmpty()
                .allMatch(millis -> millis <= LoadedGateway.NODE_ANSWER.toMillis() + (clients == 1 ? 1 : 15));
    }

    @Test
    void anOccasionalRequestDoesNotHoldUpAClientThatWaitsForItsAnswers() {
        LoadedGateway gateway = new LoadedGateway(30, Client.AGENT);
        IntStream.range(0, 4).forEach(second -> gateway.sendOnceAfter(Duration.ofMillis(1_000L * second + 5)));

        assertThat(gateway.loadInTurn(1, 4).answerMillis).hasSizeGreaterThan(200);
    }

    @ParameterizedTest
    @CsvSource({"3, 100000", "30, 4000"})
    void fewNodesOrFewBatchesAddNoWait(int nodes, int rowsPerSecond) {
        assertThat(new LoadedGateway(nodes, Client.SDK).load(2, rowsPerSecond).answerMillis).isNotEmpty()
                .allMatch(millis -> millis <= LoadedGateway.NODE_ANSWER.toMillis() + 11);
    }

    @Test
    void onlyTheBatchesOfARestartedNodeAskAlsoAtAGatewayThatStartsLater() {
        LoadedGateway cluster = new LoadedGateway(30, Client.SDK);
        cluster.restartNode(0);
        cluster.pass(Duration.ofMinutes(1));
        cluster.restart();

        assertThat(cluster.load(2).lookupsPerBatch()).isBetween(0.1, 0.6);
    }

    /// Prints the figures of docs/performance.md for `-Dgrowth.nodes=3,10,30`.
    @Test
    @Tag(Effort.NIGHTLY)
    void table() {
        System.out
                .println("| ingest nodes | clients | rows in a batch | median answer, ms | lookups for a batch after a"
                        + " gateway's start | after an ingest node's restart | in a rolling restart |");
        for (String nodes : System.getProperty("growth.nodes", "3,10,30").split(",", -1)) {
            Stream.of(Client.values()).forEach(client -> printRow(Integer.parseInt(nodes), client));
        }
    }

    /// The rolling restart takes a minute for each node.
    private static void printRow(int nodes, Client client) {
        LoadedGateway cluster = new LoadedGateway(nodes, client);
        Counts started = cluster.load(10);
        List<Double> lookups = new ArrayList<>();
        int last = Math.min(nodes, 8) - 1;
        for (int node = 0; node <= last; node++) {
            cluster.restartNode(node);
            cluster.pass(Duration.ofSeconds(26));
            if (node == 0 || node == last) {
                lookups.add(cluster.load(3).lookupsPerBatch());
            }
            cluster.pass(Duration.ofSeconds(24));
        }
        System.out.printf(Locale.ROOT, "| %d | %s | %,.0f | %d | %.1f | %.1f | %.1f |%n", nodes, client,
                started.rowsPerBatch(), started.medianMillis(), started.lookupsPerBatch(), lookups.getFirst(),
                lookups.getLast());
        assertThat(started.lookups).isZero();
    }
}
