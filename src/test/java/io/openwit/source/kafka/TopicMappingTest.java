package io.openwit.source.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.source.kafka.KafkaRecord.Header;
import io.openwit.source.kafka.TopicMapping.Stream;
import java.util.List;
import org.junit.jupiter.api.Test;

class TopicMappingTest {
    private static TopicMapping rule(String pattern) {
        return new TopicMapping(pattern, KafkaPayloadFormat.OTLP_PROTO, null, null, false, false);
    }

    private static Header header(String name, String value) {
        return new Header(name, value.getBytes(UTF_8));
    }

    @Test
    void theNameOfATopicTellsSignalAndTenant() {
        TopicMapping rule = rule("otlp_{signal}_{tenant}");

        assertThat(rule.matches("otlp_traces_acme_eu")).isTrue();
        assertThat(rule.matches("x_otlp_traces_acme")).isFalse();
        assertThat(rule.streamOf("otlp_traces_acme_eu", List.of()))
                .isEqualTo(new Stream(Signal.TRACES, new TenantId("acme_eu")));
    }

    @Test
    void spansAreTracesAsTheCollectorNamesItsTopics() {
        TopicMapping rule = rule("otlp_{signal}");

        assertThat(rule.matches("otlp_spans")).isTrue();
        assertThat("otlp_spans").matches(rule.subscription());
        assertThat(rule.streamOf("otlp_spans", List.of())).isEqualTo(new Stream(Signal.TRACES, TenantId.DEFAULT));
        assertThat(rule("{signal}_{tenant}").streamOf("spans_acme", List.of()))
                .isEqualTo(new Stream(Signal.TRACES, new TenantId("acme")));
        assertThat(rule.matches("otlp_span")).isFalse();
        assertThat(rule.matches("otlp_profiles")).isFalse();
    }

    @Test
    void aDotInAPatternIsADot() {
        assertThat(rule("app.{signal}").matches("app.logs")).isTrue();
        assertThat(rule("app.{signal}").matches("appxlogs")).isFalse();
    }

    @Test
    void headersTellWhatTheNameDoesNotWhereTheyAreAsked() {
        TopicMapping asked = new TopicMapping("mixed", KafkaPayloadFormat.OTLP_PROTO, null, null, true, false);
        List<Header> headers = List.of(header("signal", "metrics"), header("tenant", "a"), header("tenant", "b"));

        assertThat(asked.streamOf("mixed", headers)).isEqualTo(new Stream(Signal.METRICS, new TenantId("b")));
        assertThatThrownBy(() -> asked.streamOf("mixed", List.of(header("signal", "logs"))))
                .hasMessage("the record has no header tenant");
        assertThat(rule("{signal}").streamOf("logs", headers).tenant()).isEqualTo(TenantId.DEFAULT);
    }

    @Test
    void aPatternWithoutASignalIsRefused() {
        assertThatThrownBy(() -> rule("app")).isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("names no signal");
        assertThatThrownBy(() -> rule("{signal}{signal}{x}")).hasMessageContaining("cannot be a topic's name");
        assertThatThrownBy(() -> new TopicMapping("x", KafkaPayloadFormat.NDJSON, Signal.TRACES, null, false, false))
                .hasMessageContaining("ndjson is for logs only");
        assertThat(
                new TopicMapping("x", KafkaPayloadFormat.NDJSON, null, null, false, false).streamOf("x", List.of())
                        .signal())
                .isEqualTo(Signal.LOGS);
    }
}
