package io.openwit.door.kafka;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// The status of the Kafka door.
///
/// @param client its name and version
/// @param failure why nothing is read; null if Kafka can be read
public record KafkaStatus(String client, @Nullable String failure, List<PartitionStatus> partitions) {}
