package io.openwit.source.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.source.kafka.KafkaClient.TopicId;
import io.openwit.source.kafka.SettledOffsetTracker.State;
import java.util.BitSet;
import org.junit.jupiter.api.Test;

class PartitionProgressTest {
    private static final int MAX_TEXT = 4_096;

    private static SettledOffsetTracker settle(SettledOffsetTracker offsets, long first, long last) {
        for (long offset = first; offset <= last; offset++) {
            offsets.fetched(offset);
            if (offsets.stateOf(offset) == State.NEW) {
                offsets.set(offset, State.SETTLED);
            }
        }
        return offsets;
    }

    private static SettledOffsetTracker offsets(long begin) {
        return new SettledOffsetTracker(begin, new PartitionProgress(begin, ""));
    }

    @Test
    void theNextConsumerKnowsTheSettledOffsetsBehindAnUnsettledOne() {
        SettledOffsetTracker offsets = offsets(100);
        offsets.set(100, State.TO_REFETCH);
        settle(offsets, 101, 105);
        offsets.set(106, State.IN_FLIGHT);
        settle(offsets, 107, 107);

        SettledOffsetTracker others = new SettledOffsetTracker(100, offsets.progress());
        assertThat(others.progress()).isEqualTo(offsets.progress());
        others.fetched(100);
        assertThat(others.stateOf(100)).isEqualTo(State.NEW);
        others.set(100, State.SETTLED);
        assertThat(others.toRead()).as("what is settled need not come").isEqualTo(106);
        others.fetched(101);
        assertThat(others.stateOf(101)).isEqualTo(State.SETTLED);
        others.fetched(106);
        assertThat(others.stateOf(106)).isEqualTo(State.NEW);
        assertThat(others.progress().next()).isEqualTo(106);
        assertThat(others.progress().settled().stream()).containsExactly(1);
    }

    @Test
    void settledOffsetsStayKnownWhenEarlierRecordsAreGone() {
        SettledOffsetTracker offsets = offsets(100);
        offsets.set(100, State.TO_REFETCH);
        settle(offsets, 101, 105);

        SettledOffsetTracker others = new SettledOffsetTracker(103, offsets.progress());
        others.fetched(103);
        assertThat(others.stateOf(103)).isEqualTo(State.SETTLED);
    }

    @Test
    void theTextIsNeverLongerThanBrokersKeep() {
        SettledOffsetTracker offsets = offsets(1L << 40);
        offsets.set(1L << 40, State.TO_REFETCH);
        long offset = (1L << 40) + 1;
        while (!offsets.exceedsCommitWindow(offset)) {
            settle(offsets, offset, offset);
            offset++;
        }

        assertThat(offset).isEqualTo((1L << 40) + PartitionProgress.MAX_AHEAD);
        TopicId topic = new TopicId("4L6g3nShT-eMCtK--X86sw", "lr3mTc1BRNeVvEdYwqgGtA");
        PartitionProgress told = offsets.progress().withTopicId(topic);
        assertThat(told.metadata()).hasSizeBetween(MAX_TEXT / 2, MAX_TEXT);
        assertThat(told.settled()).isEqualTo(offsets.progress().settled());
        assertThat(told.topic()).isEqualTo(topic);
        assertThat(offsets.progress().settled().cardinality()).isEqualTo(PartitionProgress.MAX_AHEAD - 1);
    }

    /// MirrorMaker changes the offset but not the metadata.
    @Test
    void aTextThatBelongsToAnotherOffsetSaysNothing() {
        SettledOffsetTracker offsets = offsets(100);
        offsets.set(100, State.TO_REFETCH);
        settle(offsets, 101, 105);

        TopicId topic = new TopicId("cluster", "topic");
        PartitionProgress copied = new PartitionProgress(90, offsets.progress().withTopicId(topic).metadata());
        assertThat(copied.settled()).isEqualTo(new BitSet());
        assertThat(copied.topic()).isEqualTo(topic);
    }

    @Test
    void aTextOfSomebodyElseSaysNothing() {
        for (String text : new String[] {"", "x", "openwit1:AQ", "openwit1:0:???", "openwit2:0:AQ"}) {
            assertThat(new PartitionProgress(0, text).settled()).isEqualTo(new BitSet());
            assertThat(new PartitionProgress(0, text).topic()).isNull();
        }
    }
}
