package io.openwit.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.testing.Effort;
import io.openwit.testing.Guarantee;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/// Runs of a cluster that carries rows, each determined by its seed. `-Dsimulation.seed=N` repeats a single seed.
@ExtendWith(Quiet.class)
@Tag(Effort.SLOW)
class ClusterRowsTest {
    private static final int SEEDS = Effort.of(5, 100);

    /// The bold name in the first cell of a table's row.
    private static final Pattern CASE = Pattern.compile("(?m)^\\| \\*\\*(.+?)\\*\\* \\|");

    @TempDir
    private Path directory;

    @Guarantee("a network that loses, delays or repeats messages")
    @Test
    void nothingAcknowledgedIsLostAndOnlyTheListedCasesAreStoredTwice() throws IOException {
        Long only = Long.getLong("simulation.seed");
        long first = only != null ? only : Long.getLong("simulation.first", 1);
        int seeds = only != null ? 1 : Integer.getInteger("simulation.cluster.seeds", SEEDS);
        Map<String, Integer> counts = new TreeMap<>();

        for (long seed = first; seed < first + seeds; seed++) {
            ClusterRun.Result result = ClusterRun.of(seed, directory);
            assertThat(result.violations()).as("repeat this run with -Dsimulation.seed=%d", seed).isEmpty();
            result.counts().forEach((what, count) -> counts.merge(what, count, Integer::sum));
        }

        System.out.println("simulation of a cluster with rows: " + seeds + " seeds, " + counts);
        if (seeds >= SEEDS) {
            assertChecksHadWork(counts);
        }
    }

    /// Within five minutes of a gateway's start, [Excuses] allows no copy that asking all nodes would have found.
    @Test
    @Tag(Effort.WIDE)
    @Timeout(3600)
    void thirtyNodesRecogniseEachRetryThatAskingAllOfThemWould() throws IOException {
        int foundElsewhere = 0;

        for (long seed = 1; seed <= Integer.getInteger("simulation.cluster.seeds", Effort.of(8, 60)); seed++) {
            ClusterRun.Result result = ClusterRun.ofThirtyNodes(seed, directory);
            assertThat(result.violations()).as("seed %d", seed).isEmpty();
            foundElsewhere += result.counts().getOrDefault(Oracle.ONCE_ELSEWHERE, 0);
        }

        assertThat(foundElsewhere).isPositive();
    }

    /// Without this, the runs could pass because nothing happens in them, or because every retry is excused.
    private static void assertChecksHadWork(Map<String, Integer> counts) {
        assertThat(counts).containsKeys(
                ClusterRun.ONE_FULL, Oracle.EQUAL_EVENTS, Oracle.ONCE, Oracle.ONCE_ELSEWHERE, Oracle.ONCE_REMEMBERED,
                Oracle.ONCE_BY_ORIGIN, Oracle.counted(Twice.NO_IDENTITY), KafkaTopic.READ_AGAIN, KafkaTopic.CLEAN_END);
        int twiceDespiteIdentity = Stream.of(Twice.values())
                .filter(excuse -> excuse != Twice.NO_IDENTITY)
                .mapToInt(excuse -> counts.getOrDefault(Oracle.counted(excuse), 0))
                .sum();
        assertThat(counts.get(Oracle.ONCE)).isGreaterThan(2 * twiceDespiteIdentity);
        if (Effort.isNightly()) {
            assertThat(counts.keySet())
                    .containsAll(Stream.of(Twice.values()).map(Oracle::counted).toList())
                    .contains("join", "kill", "power cut", "pause", "drain", "removal", "disk full",
                            "hung disk", "cut off",
                            "storage out of reach", "power cut of storage", "batches lost", "answers of a node lost");
        }
    }

    @Test
    @Tag(Effort.WIDE)
    void theSameSeedGivesTheSameRun() throws IOException {
        assertThat(ClusterRun.of(2, directory)).isEqualTo(ClusterRun.of(2, directory));
    }

    @Test
    void theDocumentListsExactlyTheCasesThatTheOracleExcuses() throws IOException {
        String page = Files.readString(Path.of("docs/guarantees.md"));
        String section = page.split("(?m)^## When a row is stored twice$", 2)[1].split("(?m)^## ", 2)[0];

        List<String> listed = CASE.matcher(section).results().map(found -> found.group(1)).toList();

        assertThat(listed).containsExactlyElementsOf(Stream.of(Twice.values()).map(Twice::title).toList());
    }
}
