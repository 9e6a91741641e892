package io.openwit.source.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class PartitionReaderTest {
    private final PartitionReader work = new PartitionReader(
            new Partition("otlp_logs", 0),
            new TopicRule("otlp_{signal}", PayloadFormat.OTLP_PROTO, null, null, false, true), 0, new CommittedProgress(0, ""),
            true);

    private String whyItPauses() {
        return work.status(OptionalLong.empty()).pause().orElseThrow().why();
    }

    @Test
    void thePauseThatLastsLongestIsTheOneThatIsShown() {
        work.pauseUntil(1_000, "the node is busy", 0);
        work.pauseUntil(10, "others are under way", 0);

        assertThat(whyItPauses()).isEqualTo("the node is busy");
        assertThat(work.isDue(999)).isFalse();
        assertThat(work.isDue(1_000)).isTrue();
    }

    @Test
    void aRecordThatIsTriedAgainIsShownToHoldThePartitionUpUntilItIsSettled() {
        work.came(0);
        work.waits(0);
        work.pauseUntil(1_000, "the node is busy", 0);
        work.resumed(work.toRead(), 1_000);

        assertThat(whyItPauses()).isEqualTo("the node is busy");
        work.came(0);
        work.settled(0);
        assertThat(work.status(OptionalLong.empty()).pause()).isEmpty();
    }

    @Test
    void aPartitionThatWasStoppedStaysSoWhateverElsePauses() {
        work.stop("poison", 0);
        work.pauseUntil(10, "others are under way", 0);

        assertThat(whyItPauses()).isEqualTo("poison");
        assertThat(work.isDue(1L << 62)).isFalse();
    }
}
