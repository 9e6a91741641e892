/// The Kafka source: reads OTLP requests from topics, submits them to the gateway, and commits the offsets whose
/// records are in the WAL. [io.openwit.source.kafka.KafkaSource] does this through one of two clients.
@NullMarked
package io.openwit.source.kafka;

import org.jspecify.annotations.NullMarked;
