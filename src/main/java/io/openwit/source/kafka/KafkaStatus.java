package io.openwit.source.kafka;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// The status of the Kafka source.
///
/// @param client its name and version
/// @param failure why nothing is read; null if Kafka can be read
public record KafkaStatus(String client, @Nullable String failure, List<PartitionStatus> partitions) {}
