package io.openwit.source.kafka;

import io.openwit.source.kafka.KafkaClient.TopicId;
import java.util.Base64;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/// How far a group has read a partition. The brokers keep it for the next member that reads the partition.
///
/// @param next first record that is not settled
/// @param metadata later records that are settled already, and the topic's id, in the format of [#of] and
///     [#withTopicId]. Brokers may return any text, because other programs may commit, too.
record PartitionProgress(long next, String metadata) {
    /// Limits how far after [#next] a settled record can be noted. Brokers keep metadata of up to 4,096 characters
    /// (`offset.metadata.max.bytes`).
    static final int MAX_AHEAD = 24_000;

    private static final String VERSION = "openwit1:";

    /// @param settled distances from `next`; all are below [#MAX_AHEAD]
    static PartitionProgress of(long next, BitSet settled) {
        if (settled.isEmpty()) {
            return new PartitionProgress(next, "");
        }
        String records = Base64.getEncoder().withoutPadding().encodeToString(settled.toByteArray());
        return new PartitionProgress(next, prefix(next) + records);
    }

    /// Repeats the offset in the metadata, because tools that copy a group to other brokers change the offset and keep
    /// the metadata.
    private static String prefix(long next) {
        return VERSION + next + ':';
    }

    /// Adds the topic's id, because the topic may be deleted and created again.
    ///
    /// @param topic null if it is not known yet; the progress is then unchanged
    PartitionProgress withTopicId(@Nullable TopicId topic) {
        if (topic == null) {
            return this;
        }
        String settled = metadata.isEmpty() ? prefix(next) : metadata;
        return new PartitionProgress(next, settled + ':' + topic.topic() + ':' + topic.cluster());
    }

    /// The id that [#withTopicId] added; null if there is none. It is valid even if the offset has changed.
    @Nullable
    TopicId topic() {
        String[] parts = metadata.split(":", 5);
        return parts.length == 5 && metadata.startsWith(VERSION) ? new TopicId(parts[4], parts[3]) : null;
    }

    /// The same offset without metadata, for brokers that refuse it.
    PartitionProgress offsetOnly() {
        return new PartitionProgress(next, "");
    }

    /// The offset after the last settled record.
    long end() {
        return next + settled().length();
    }

    /// The last unsettled record before `end`. `end` has to be above [#next].
    long lastUnsettledBefore(long end) {
        long distance = end - 1 - next;
        return distance > MAX_AHEAD ? end - 1 : next + settled().previousClearBit((int) distance);
    }

    /// The settled records as distances from [#next]. Empty if another program wrote the metadata, or if it belongs to
    /// another offset.
    BitSet settled() {
        String prefix = prefix(next);
        if (!metadata.startsWith(prefix)) {
            return new BitSet();
        }
        try {
            return BitSet.valueOf(Base64.getDecoder().decode(metadata.substring(prefix.length()).split(":", 2)[0]));
        } catch (IllegalArgumentException e) {
            return new BitSet(); // the records are read again
        }
    }
}
