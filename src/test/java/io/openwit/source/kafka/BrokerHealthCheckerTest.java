package io.openwit.source.kafka;

import static org.assertj.core.api.Assertions.assertThatCode;

import io.opentelemetry.api.OpenTelemetry;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.source.kafka.client.KafkaFailure;
import io.openwit.wal.ManualClocks;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A real broker delays a query for topics only now and then. Here each one times out.
class BrokerHealthCheckerTest {
    private final ManualClocks clocks = new ManualClocks();
    private final PlayedClient client = new PlayedClient() {
        @Override
        public List<String> topics(Duration limit) throws KafkaFailure {
            throw new KafkaFailure("timed out");
        }
    };
    private final BrokerHealthChecker checker =
            new BrokerHealthChecker(client, List.of(), clocks, new Telemetry(clocks, OpenTelemetry.noop()));

    @ParameterizedTest
    @CsvSource({"0, 1", "6, 25"})
    void slowAnswersAreNoFailureWhileRecordsCome(int throttledSeconds, int secondsBetweenRecords) {
        client.throttle = Duration.ofSeconds(throttledSeconds);

        for (int second = 0; second < 300; second++) {
            clocks.passSeconds(1);
            if (second % secondsBetweenRecords == 0) {
                checker.onRecord();
            }
            assertThatCode(() -> checker.check(clocks.monotonicNanos())).doesNotThrowAnyException();
        }
    }
}
