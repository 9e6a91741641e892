package io.openwit.follower.traces;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import io.openwit.base.model.NodeId;
import io.openwit.follower.handoff.TestClocks;
import io.openwit.guards.Effort;
import io.openwit.wire.otlp.Reading;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Two nodes that get parts of the same traces, on a simulated clock.
class KeptTracesTest {
    private static final int MAX_IDS = 100;

    @TempDir
    private Path directory;

    private final TestClocks clocks = new TestClocks(Reading.ARRIVAL);
    private final MemoryKeptTraces store = new MemoryKeptTraces(clocks);
    private final Random random = new Random(Effort.SEED);
    private SamplingNode one;
    private SamplingNode other;

    @BeforeEach
    void start() throws IOException {
        one = new SamplingNode(directory, "n1", store, MAX_IDS, clocks);
        other = new SamplingNode(directory, "n2", store, MAX_IDS, clocks);
        pass(2);
    }

    @AfterEach
    void close() throws IOException {
        one.close();
        other.close();
    }

    private void pass(int seconds) {
        for (int second = 0; second < seconds; second++) {
            clocks.advanceMillis(1_000);
            one.step();
            other.step();
        }
    }

    private Set<String> sent() {
        return Sets.union(one.sent, other.sent);
    }

    private String alarm() {
        return one.telemetry.alarms().standing().getOrDefault("output-keeps-all", "");
    }

    @Test
    void aTraceIsKeptFromWaitBeforeItsErrorToTenMinutesAfterOnAnyNode() throws Exception {
        one.accept(1, "early", false);
        one.accept(2, "dull", false);
        pass(30);
        assertThat(sent()).isEmpty();
        other.accept(1, "error", true);
        pass(600);
        one.startAgain();
        one.accept(1, "late", false);
        pass(35);

        assertThat(sent()).containsExactlyInAnyOrder("early", "error", "late");
        assertThat(alarm()).isEmpty();
        pass(180);
        assertThat(store.blocks()).as("blocks that no node needs").isZero();
    }

    @Test
    void theSentSpansEqualTheModelThroughCrashesAndOutages() throws Exception {
        Set<String> due = simulate(false);

        assertThat(sent()).as("seed %d", Effort.SEED).isEqualTo(due);
    }

    @Test
    void noKeptTraceLacksASpanAlsoIfNodesAndPostgresAreAwayForLong() throws Exception {
        Set<String> due = simulate(true);

        assertThat(sent()).as("seed %d", Effort.SEED).containsAll(due);
    }

    /// Each trace has its spans within 20 seconds. A fault that is not long ends within a minute.
    ///
    /// @return the spans of the traces with an error
    private Set<String> simulate(boolean hasLongFaults) throws Exception {
        Map<Long, Set<String>> spans = new HashMap<>();
        Set<Long> failed = new HashSet<>();
        int healthyAt = 0;
        for (int second = 0; second < Effort.of(900, 2_500); second++) {
            SamplingNode node = random.nextBoolean() ? one : other;
            long trace = second / 20 * 3 + random.nextInt(3);
            boolean isError = random.nextInt(14) == 0;
            if (node.isUp) {
                node.accept(trace, "span " + second, isError);
                spans.computeIfAbsent(trace, _ -> new HashSet<>()).add("span " + second);
                failed.addAll(isError ? Set.of(trace) : Set.of());
            }
            if (second == healthyAt) {
                heal();
            } else if (second > healthyAt + 5 && random.nextInt(10) == 0) {
                healthyAt = second + 1 + random.nextInt(hasLongFaults ? 200 : 40);
                store.isAway = random.nextInt(3) == 0;
                switch (random.nextInt(3)) {
                    case 0 -> node.isUp = false;
                    case 1 -> node.stop();
                    default -> node.startAgain();
                }
            }
            node.isBackendAway ^= random.nextInt(node.isBackendAway ? 300 : 100) == 0;
            pass(1);
        }
        heal();
        one.isBackendAway = false;
        other.isBackendAway = false;
        pass(120);
        assertThat(List.of(one, other)).as("nodes whose WAL can be recycled").allMatch(SamplingNode::holdsNoBatch);
        assertThat(failed).hasSizeBetween(spans.size() / 10, spans.size() * 2 / 3);
        return failed.stream().flatMap(trace -> spans.get(trace).stream()).collect(Collectors.toSet());
    }

    private void heal() throws IOException {
        store.isAway = false;
        for (SamplingNode node : List.of(one, other)) {
            if (!node.isUp) {
                node.startAgain();
            }
        }
    }

    @Test
    void aBacklogWithMoreKeptTracesThanFitInMemoryIsStillSampled() throws Exception {
        one.isBackendAway = true;
        for (int trace = 0; trace < 3 * MAX_IDS; trace++) {
            one.accept(2 * trace, "error " + trace, true);
            one.accept(2 * trace + 1, "dull", false);
            pass(20);
        }
        one.isBackendAway = false;
        pass(300);

        assertThat(sent()).hasSize(3 * MAX_IDS).doesNotContain("dull");
    }

    @Test
    void atTheLimitOfIdsAllTracesAreSentWithAnAlarmThatEnds() throws Exception {
        for (int trace = 0; trace <= MAX_IDS; trace++) {
            other.accept(trace, "error", true);
        }
        one.accept(1_000, "in doubt", false);
        pass(40);
        assertThat(alarm()).contains("output out sends all traces", "more than 100 traces");
        pass(600);
        one.accept(1_001, "dull", false);
        pass(40);

        assertThat(sent()).containsExactlyInAnyOrder("error", "in doubt");
        assertThat(alarm()).isEmpty();
    }

    @Test
    void theOutputWaitsAMinuteForADeadNodeAndNotAtAllForAStoppedOne() throws Exception {
        other.stop();
        one.accept(1, "first", true);
        pass(35);
        assertThat(sent()).containsExactly("first");
        other.startAgain();
        pass(2);

        one.accept(2, "in doubt", false);
        other.accept(2, "unreported error", true);
        other.isUp = false;
        pass(55);
        assertThat(sent()).containsExactly("first");
        pass(10);
        assertThat(sent()).containsExactlyInAnyOrder("first", "in doubt");
        assertThat(alarm()).contains("node n2 is silent");

        pass(620);
        one.accept(3, "dull", false);
        pass(40);
        assertThat(sent()).doesNotContain("dull");
        assertThat(alarm()).isEmpty();
    }

    @Test
    void aTraceStaysWholeIfItsClientCanSendTheErrorOnlyAfterALongDowntime() throws Exception {
        one.accept(1, "before", false);
        one.accept(2, "dull", false);
        pass(5);
        one.isUp = false;
        other.stop();
        pass(3_600);
        one.startAgain();
        pass(20);
        one.accept(1, "retried error", true);
        pass(40);

        assertThat(sent()).containsExactlyInAnyOrder("before", "retried error");
    }

    @ParameterizedTest
    @CsvSource({"n2, 0", "n2, 600", "n3, 600"})
    void aRunningNodeThatDoesNotReportCausesDoubtWhetherItHasStoppedBeforeOrIsNew(String node, int downSeconds)
            throws Exception {
        other.stop();
        pass(downSeconds);
        store.live = Set.of(new NodeId("n1"), new NodeId(node));
        one.accept(1, "in doubt", false);
        pass(55);
        assertThat(sent()).isEmpty();
        pass(1_000);
        one.accept(2, "still in doubt", false);
        pass(40);

        assertThat(sent()).containsExactlyInAnyOrder("in doubt", "still in doubt");
        assertThat(alarm()).contains("node " + node + " runs but reports no kept traces");
    }

    @Test
    void aNodeThatReportsSoonAfterItsStartCausesNoDoubt() throws Exception {
        other.stop();
        pass(600);
        one.accept(1, "dull", false);
        pass(25);
        store.live = Set.of(new NodeId("n2"));
        pass(20);
        other.startAgain();
        pass(60);

        assertThat(sent()).isEmpty();
        assertThat(one.holdsNoBatch()).isTrue();
    }

    @Test
    void withoutPostgresAllTracesAreSentAfterAMinute() throws Exception {
        store.isAway = true;
        one.accept(1, "in doubt", false);
        pass(55);
        assertThat(sent()).isEmpty();
        pass(10);

        assertThat(sent()).containsExactly("in doubt");
    }

    @Test
    void afterALossOfPostgresTheRowsThatWaitedAreSentWhole() throws Exception {
        one.accept(1, "waiting", false);
        other.accept(1, "error", true);
        pass(5);

        store.lose();
        pass(40);

        assertThat(sent()).containsExactlyInAnyOrder("waiting", "error");
    }
}
