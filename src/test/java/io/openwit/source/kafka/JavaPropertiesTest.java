package io.openwit.source.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JavaPropertiesTest {
    @Test
    void aLoginIsSaidInTheWordsOfTheJavaClient() throws KafkaFailure {
        Map<String, String> theirs = JavaProperties.of(Map.of(
                "security.protocol", "SASL_SSL",
                "sasl.mechanisms", "SCRAM-SHA-512",
                "sasl.username", "open\"wit",
                "sasl.password", "a\\b"));

        assertThat(theirs)
                .containsEntry("security.protocol", "SASL_SSL")
                .containsEntry("sasl.mechanism", "SCRAM-SHA-512")
                .containsEntry("sasl.jaas.config", "org.apache.kafka.common.security.scram.ScramLoginModule required"
                        + " username=\"open\\\"wit\" password=\"a\\\\b\";")
                .doesNotContainKeys("sasl.mechanisms", "sasl.username", "sasl.password");
        assertThat(JavaProperties.of(Map.of("sasl.username", "u")).get("sasl.jaas.config"))
                .contains("PlainLoginModule");
    }

    @Test
    void certificatesAreReadFromTheirFiles(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("x.pem"), "pem");

        assertThat(JavaProperties.of(Map.of(
                "ssl.ca.location", file.toString(),
                "ssl.certificate.location", file.toString(),
                "ssl.key.location", file.toString())))
                .containsEntry("ssl.truststore.certificates", "pem")
                .containsEntry("ssl.keystore.certificate.chain", "pem")
                .containsEntry("ssl.keystore.key", "pem");
        assertThat(JavaProperties.of(Map.of("ssl.ca.pem", "text"))).containsEntry("ssl.truststore.certificates",
                "text");
        assertThatThrownBy(() -> JavaProperties.of(Map.of("ssl.certificate.location", file.toString())))
                .isInstanceOf(KafkaFailure.class)
                .hasMessageContaining("ssl.key.location");
        assertThatThrownBy(() -> JavaProperties.of(Map.of("ssl.ca.location", directory.resolve("y").toString())))
                .isInstanceOf(KafkaFailure.class)
                .hasMessageContaining("ssl.ca.location cannot be read");
    }

    /// If the Java client does not know the configured algorithm, it rejects every certificate.
    @Test
    void aNameThatIsNotToBeCheckedIsNot() throws KafkaFailure {
        assertThat(JavaProperties.of(Map.of("ssl.endpoint.identification.algorithm", "none")))
                .containsEntry("ssl.endpoint.identification.algorithm", "");
    }

    @Test
    void translatedPropertiesAreAcceptedAndUntranslatableOnesRefused() throws KafkaFailure {
        Map<String, Object> theirs = new HashMap<>(JavaProperties.of(Map.of(
                "metadata.broker.list", "localhost:1", "fetch.wait.max.ms", "5", "topic.metadata.refresh.interval.ms",
                "6")));
        theirs.put("key.deserializer", ByteArrayDeserializer.class);
        theirs.put("value.deserializer", ByteArrayDeserializer.class);

        ConsumerConfig config = new ConsumerConfig(theirs);

        assertThat(config.getInt("fetch.max.wait.ms")).isEqualTo(5);
        assertThat(config.getLong("metadata.max.age.ms")).isEqualTo(6);
        assertThatThrownBy(() -> JavaProperties.of(Map.of("queued.min.messages", "1")))
                .isInstanceOf(KafkaFailure.class)
                .hasMessageContaining("ingestion.kafka.properties.queued.min.messages");
    }
}
