package io.openwit.source.kafka;

import io.openwit.source.kafka.KafkaClient.TopicId;
import java.util.Base64;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/// How far a group has read a partition. The brokers keep it for the next member that reads the partition.
///
/// @param next first record that is not settled
/// @param behind later records that are settled already, and the topic's id, in the format of [#of] and [#in]. Brokers
///     may return any text, because other programs may commit, too.
record CommittedPartitionProgress(long next, String behind) {
    /// Limits how far behind [#next] a settled record can be noted. Brokers keep texts of up to 4,096 characters
    /// (`offset.metadata.max.bytes`).
    static final int MAX_AHEAD = 24_000;

    private static final String VERSION = "openwit1:";

    /// @param settled distances from `next`; all are below [#MAX_AHEAD]
    static CommittedPartitionProgress of(long next, BitSet settled) {
        if (settled.isEmpty()) {
            return new CommittedPartitionProgress(next, "");
        }
        String records = Base64.getEncoder().withoutPadding().encodeToString(settled.toByteArray());
        return new CommittedPartitionProgress(next, prefix(next) + records);
    }

    /// Repeats the offset in the text, because tools that copy a group to other brokers change the offset and keep the
    /// text.
    private static String prefix(long next) {
        return VERSION + next + ':';
    }

    /// Adds the topic's id, because the topic may be deleted and created again. Null if the id is not known yet.
    CommittedPartitionProgress in(@Nullable TopicId topic) {
        if (topic == null) {
            return this;
        }
        String settled = behind.isEmpty() ? prefix(next) : behind;
        return new CommittedPartitionProgress(next, settled + ':' + topic.topic() + ':' + topic.cluster());
    }

    /// The id that [#in] added; null if there is none. It is valid even if the offset has changed.
    @Nullable
    TopicId topic() {
        String[] parts = behind.split(":", 5);
        return parts.length == 5 && behind.startsWith(VERSION) ? new TopicId(parts[4], parts[3]) : null;
    }

    /// The same offset without the text, for brokers that refuse the text.
    CommittedPartitionProgress offsetOnly() {
        return new CommittedPartitionProgress(next, "");
    }

    /// The offset after the last settled record.
    long end() {
        return next + settled().length();
    }

    /// The last unsettled record before `end`. `end` has to be above [#next].
    long lastOpen(long end) {
        long distance = end - 1 - next;
        return distance > MAX_AHEAD ? end - 1 : next + settled().previousClearBit((int) distance);
    }

    /// The settled records as distances from [#next]. Empty if another program wrote the text, or if it belongs to
    /// another offset.
    BitSet settled() {
        String prefix = prefix(next);
        if (!behind.startsWith(prefix)) {
            return new BitSet();
        }
        try {
            return BitSet.valueOf(Base64.getDecoder().decode(behind.substring(prefix.length()).split(":", 2)[0]));
        } catch (IllegalArgumentException e) {
            return new BitSet(); // the records are read again
        }
    }
}
