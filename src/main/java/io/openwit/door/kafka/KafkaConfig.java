package io.openwit.door.kafka;

import java.time.Duration;
import java.util.List;

/// How a [KafkaSource] reads.
///
/// @param topics the first rule that matches a topic applies to it
/// @param fromEarliest where to begin if the group has no committed offset, or if the next records are gone: at the
///     oldest record, or at the next one that arrives
/// @param maxBytesUnderWay of records that the gateway has not answered yet
/// @param commitInterval between two commits
public record KafkaConfig(
        List<TopicRule> topics, boolean fromEarliest, long maxBytesUnderWay, Duration commitInterval) {
    public KafkaConfig {
        topics = List.copyOf(topics);
    }
}
