/// The Kafka door: reads OTLP requests from topics, submits them to the gateway, and commits the offsets whose records
/// are in the WAL. [io.openwit.door.kafka.KafkaSource] does this through one of two clients.
@NullMarked
package io.openwit.door.kafka;

import org.jspecify.annotations.NullMarked;
