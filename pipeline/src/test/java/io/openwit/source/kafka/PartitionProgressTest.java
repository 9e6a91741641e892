package io.openwit.source.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.model.KafkaRecordHolders;
import io.openwit.model.NodeId;
import io.openwit.source.kafka.SettledOffsetTracker.State;
import io.openwit.source.kafka.client.KafkaClient.TopicId;
import io.openwit.source.kafka.client.PartitionProgress;
import io.openwit.source.kafka.client.PartitionProgress.LastRecord;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PartitionProgressTest {
    private static final TopicId TOPIC = new TopicId("cluster", "topic");
    private static final LastRecord LAST = new LastRecord(104, 3);
    private static final KafkaRecordHolders TWO = KafkaRecordHolders.of(List.of(new NodeId("n-2"), new NodeId("n.1")));
    private static final BitSet SECOND = BitSet.valueOf(new byte[] {2});

    @Test
    void theNotesHaveThisText() {
        PartitionProgress progress = PartitionProgress.of(100, SECOND).withTopicId(TOPIC).withNotes(LAST, TWO);

        assertThat(progress.metadata()).isEqualTo("openwit1:100:Ag:topic:cluster next=100 last=104@3 nodes=n-2,n.1");
        assertThat(progress).extracting(PartitionProgress::settled, PartitionProgress::topic,
                PartitionProgress::lastRecord, PartitionProgress::holders).containsExactly(SECOND, TOPIC, LAST, TWO);
    }

    /// The settled records stand between the second and the third colon.
    @Test
    void notesWithoutATopicIdLeaveTheSettledRecordsReadable() {
        PartitionProgress progress = PartitionProgress.of(100, SECOND).withNotes(null, KafkaRecordHolders.NONE);

        assertThat(progress.metadata()).isEqualTo("openwit1:100:Ag: next=100 nodes=");
        assertThat(progress.holders()).isEqualTo(KafkaRecordHolders.NONE);
        assertThat(progress.topic()).isNull();
        assertThat(progress.withNotes(LAST, TWO).metadata())
                .isEqualTo("openwit1:100:Ag: next=100 last=104@3 nodes=n-2,n.1");
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "", "openwit:latest", "openwit1:100::topic:cluster", "other next=100 nodes=",
        "openwit1:99::topic:cluster next=99 nodes=", // a tool has changed the offset
        "openwit1:100::topic:cluster next=99 nodes=", // the notes belong to an earlier offset
        "openwit1:100::topic:cluster next=100 nodes=a b", "openwit1:100::topic:cluster next=100 last=1@2"})
    void anyNodeMayHaveRecordsUnlessTheNotesOfThisOffsetListTheNodes(String metadata) {
        assertThat(new PartitionProgress(100, metadata).holders()).isEqualTo(KafkaRecordHolders.ANY);
    }

    @Test
    void notesThatTheBrokersWouldRefuseAreLeftOut() {
        BitSet farthest = new BitSet();
        farthest.set(PartitionProgress.MAX_AHEAD - 1);
        KafkaRecordHolders many =
                KafkaRecordHolders.of(IntStream.range(0, 30).mapToObj(i -> new NodeId("ingest-" + i)).toList());
        PartitionProgress plain = PartitionProgress.of(100, farthest).withTopicId(TOPIC);

        assertThat(plain.withNotes(LAST, many).withinLimit()).isEqualTo(plain);
        assertThat(plain.withNotes(LAST, many).lastRecord()).isEqualTo(LAST);
    }

    @Test
    void recordsThatTheBrokersHaveLostAreNotSettled() {
        BitSet two = BitSet.valueOf(new byte[] {0b10010});
        PartitionProgress progress = PartitionProgress.of(100, two).withTopicId(TOPIC).withNotes(LAST, TWO);

        assertThat(progress.before(103))
                .isEqualTo(PartitionProgress.of(100, SECOND).withTopicId(TOPIC).withNotes(null, TWO));
        assertThat(progress.before(7)).isEqualTo(new PartitionProgress(7, "").withTopicId(TOPIC).withNotes(null, TWO));
    }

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
