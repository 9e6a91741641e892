package io.openwit.source.kafka;

import io.openwit.guards.Effort;
import org.junit.jupiter.api.Tag;

/// A build runs the tests that are marked for each client; the profile `nightly` runs all.
@Tag("second-kafka-client")
@Tag(Effort.WIDE)
class JavaKafkaClientTest extends KafkaSourceTest {
    JavaKafkaClientTest() {
        super(KafkaClientOpener.JAVA);
    }
}
