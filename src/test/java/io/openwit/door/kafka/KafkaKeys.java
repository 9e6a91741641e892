package io.openwit.door.kafka;

import io.openwit.base.keys.Config;
import io.openwit.base.keys.Settings;
import io.openwit.door.DoorKeys;
import io.openwit.gateway.GatewaySettings;
import java.time.Duration;

/// The keys of a Kafka door in a test.
final class KafkaKeys {
    private KafkaKeys() {}

    static Settings of(boolean fromEarliest, long maxBytesUnderWay, Duration commitInterval) {
        Config read = DoorKeys.of(
                "ingestion.kafka.auto_offset_reset=" + (fromEarliest ? "earliest" : "latest"),
                "ingestion.kafka.properties.auto.commit.interval.ms=" + commitInterval.toMillis());
        // The checks of a node would refuse so small a buffer.
        return read.with(GatewaySettings.BUFFER_BYTES, maxBytesUnderWay * KafkaSource.BUFFER_SHARE, "test");
    }
}
