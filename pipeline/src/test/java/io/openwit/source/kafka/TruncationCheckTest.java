package io.openwit.source.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.model.KafkaRecordHolders;
import io.openwit.source.kafka.client.KafkaFailure;
import io.openwit.source.kafka.client.KafkaPartition;
import io.openwit.source.kafka.client.PartitionProgress;
import io.openwit.source.kafka.client.PartitionProgress.LastRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The first partition ends at 90, although the group has committed 100 and has fetched the records up to 109.
class TruncationCheckTest extends PlayedGroup {
    @TempDir
    private Path directory;

    private final Map<KafkaPartition, OptionalLong> answers = new HashMap<>(Map.of(FIRST, OptionalLong.of(80)));
    private int failingSeeks;

    @BeforeEach
    void loseTheEnd() {
        offsetReset = "earliest";
        range = new Range(0, 90);
        committed.put(FIRST, fetchedUpTo109());
    }

    @AfterEach
    void closeFixture() {
        server.close();
    }

    private PartitionProgress fetchedUpTo109() {
        return PartitionProgress.of(100, new BitSet()).withTopicId(ids.get(TOPIC))
                .withNotes(new LastRecord(109, 0), KafkaRecordHolders.ANY);
    }

    @Override
    public Map<KafkaPartition, OptionalLong> truncations(Map<KafkaPartition, PartitionProgress> known) {
        return Map.copyOf(answers);
    }

    @Override
    public void resume(KafkaPartition partition, long offset) throws KafkaFailure {
        if (failingSeeks-- > 0) {
            throw new KafkaFailure("the seek has timed out");
        }
        super.resume(partition, offset);
    }

    @Test
    void aLossIsCountedOnceAlthoughTheSeekAfterItFails() throws IOException {
        failingSeeks = 2;
        start(directory, FIRST);
        runFor(10);

        assertThat(resumed).containsEntry(FIRST, 80L);
        assertThat(lostRecords()).isEqualTo(10);
    }

    @Test
    void theOtherPartitionsAreReadWhileTheLeaderIsAsked() throws IOException {
        List<Runnable> waiting = new ArrayList<>();
        background = waiting::add;
        start(directory, FIRST, SECOND);
        runFor(5);
        assertThat(resumed).containsOnlyKeys(SECOND);
        assertThat(committed.get(SECOND).next()).isEqualTo(90);

        waiting.forEach(Runnable::run);
        runFor(1);

        assertThat(resumed).containsEntry(FIRST, 80L);
    }

    @Test
    void anAnswerFromBeforeARebalanceIsIgnored() throws IOException {
        List<Runnable> waiting = new ArrayList<>();
        background = waiting::add;
        start(directory, FIRST);
        runFor(1);
        source.onPartitionsRevoked(List.of(FIRST), false);
        committed.put(FIRST, new PartitionProgress(85, ""));
        source.onPartitionAssigned(FIRST);

        waiting.forEach(Runnable::run);
        runFor(1);

        assertThat(resumed).containsEntry(FIRST, 85L);
        assertThat(alarm()).isEmpty();
    }

    @Test
    void aPartitionWithoutAnAnswerIsAskedForAgainAndDelaysNoOther() throws IOException {
        committed.put(SECOND, fetchedUpTo109());
        start(directory, FIRST, SECOND);
        runFor(2);
        assertThat(resumed).containsOnlyKeys(FIRST);

        answers.put(SECOND, OptionalLong.of(70));
        runFor(3);

        assertThat(resumed).containsEntry(SECOND, 70L);
        assertThat(server.telemetry.alarms().standing()).containsOnlyKeys("kafka-records-lost");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPartitionWaitsWithAnAlarmForAsLongAsItGetsNoAnswer(boolean adminClientFails) throws IOException {
        answers.clear();
        whyNoTopicIds = Optional.of("the admin client has timed out").filter(_ -> adminClientFails);
        start(directory, FIRST, SECOND);
        runFor(70);
        assertThat(resumed).containsOnlyKeys(SECOND);
        assertThat(server.telemetry.alarms().standing())
                .containsOnlyKeys("kafka-partition-unplaced", "kafka-partition-stalled")
                .allSatisfy((_, detail) -> assertThat(detail).contains("otlp_logs/0"));

        range = new Range(0, 200);
        answers.put(FIRST, OptionalLong.of(80));
        runFor(3);

        assertThat(resumed).containsEntry(FIRST, 80L);
        assertThat(lostRecords()).isEqualTo(10);
        assertThat(server.telemetry.alarms().standing()).doesNotContainKey("kafka-partition-unplaced");
    }

    /// The commit has its topic id from another login, or from the cluster that the topic was mirrored from.
    @Test
    void aPartitionIsReadWithAWarningIfTheBrokersHaveNeverGivenATopicId() throws IOException {
        answers.clear();
        ids.clear();
        whyNoTopicIds = Optional.of("the brokers give no topic ids");
        try (LoggedWarnings warnings = new LoggedWarnings()) {
            start(directory, FIRST);
            runFor(10);

            assertThat(resumed).containsKey(FIRST);
            assertThat(warnings.lines).filteredOn(line -> line.contains("may be missed")).singleElement().asString()
                    .contains("otlp_logs/0");
        }
    }
}
