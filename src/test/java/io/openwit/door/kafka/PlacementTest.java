package io.openwit.door.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.door.DoorFixture;
import io.openwit.door.kafka.KafkaClient.Range;
import io.openwit.door.kafka.Offsets.State;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class PlacementTest {
    private static final Partition PARTITION = new Partition("otlp_logs", 0);

    private final DoorFixture door = new DoorFixture();
    private final PlayedClient client = new PlayedClient();
    private final Placement placement = new Placement(
            KafkaKeys.of(true, 1, Duration.ofSeconds(1)),
            List.of(new TopicRule("otlp_{signal}", PayloadFormat.OTLP_PROTO, null, null, false, false)),
            client,
            new LostRecords(door.telemetry),
            door.clocks,
            door.telemetry);

    @AfterEach
    void close() {
        door.close();
    }

    /// Record 100 is still open, and the hundred records after it are done.
    private PartitionWork begin(Range range) {
        BitSet settled = new BitSet();
        settled.set(1, 101);
        client.committed.put(PARTITION, Progress.of(100, settled));
        client.range = range;
        placement.add(PARTITION);
        List<PartitionWork> begun = new ArrayList<>();
        placement.place(begun::add);
        return begun.getFirst();
    }

    private static State stateWhenItComes(PartitionWork work, long offset) {
        work.came(offset);
        return work.stateOf(offset);
    }

    @Test
    void offsetsThatTheGroupCommittedAsSettledStaySettled() {
        PartitionWork work = begin(new Range(0, 201));

        assertThat(stateWhenItComes(work, 100)).isEqualTo(State.NEW);
        assertThat(stateWhenItComes(work, 101)).isEqualTo(State.SETTLED);
    }

    /// The topic was created again, or the broker lost its last records in an election. The offsets then belong to
    /// other records.
    @Test
    void aPartitionThatEndsBeforeWhatWasSettledIsReadFromItsBeginning() {
        PartitionWork work = begin(new Range(0, 150));

        assertThat(work.toRead()).isZero();
        assertThat(stateWhenItComes(work, 101)).isEqualTo(State.NEW);
        assertThat(door.telemetry.alarms().standing().get("kafka-records-lost"))
                .contains("offsets 150 to 200 are lost");
    }

    @Test
    void onlyUnsettledRecordsCountAsLostWhenRetentionDropsThem() {
        PartitionWork work = begin(new Range(150, 201));

        assertThat(door.telemetry.alarms().standing().get("kafka-records-lost"))
                .contains("offsets 100 to 100 are lost");
        assertThat(stateWhenItComes(work, 150)).isEqualTo(State.SETTLED);
    }
}
