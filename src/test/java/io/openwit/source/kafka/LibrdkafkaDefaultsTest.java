package io.openwit.source.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LibrdkafkaDefaultsTest {
    @Test
    void onlyAVersionThatKnowsThePropertyGetsAShortBackoff() {
        assertThat(Librdkafka.defaults(0x020101ff)).isEmpty();
        assertThat(Librdkafka.defaults(0x020200ff)).containsEntry("fetch.queue.backoff.ms", "10");
    }
}
