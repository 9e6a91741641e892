package io.openwit.config.check;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.openwit.config.ConfigOverrides;
import io.openwit.config.EnvironmentSettings;
import io.openwit.keys.Config;
import io.openwit.model.Signal;
import io.openwit.source.kafka.KafkaClients;
import io.openwit.source.kafka.KafkaSettings;
import io.openwit.source.kafka.client.KafkaRecord;
import io.openwit.source.kafka.client.Librdkafka;
import io.openwit.source.kafka.client.RecentLibrdkafka;
import io.openwit.testing.Effort;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class KafkaConfigCheckTest {
    private static final String ENABLED = "ingestion.sources.kafka.enabled=true";
    private static final String BROKERS = "ingestion.kafka.brokers=a:1";
    private static final String TOPICS = "ingestion.kafka.topics=[{pattern: app, signal: logs}]";

    @TempDir
    private Path directory;

    @Test
    void topicsWithoutTheSourceCauseAWarning() throws Exception {
        assertThat(warnings(TOPICS)).singleElement().asString()
                .contains("ingestion.kafka.topics", "set ingestion.sources.kafka.enabled to true");
    }

    @Test
    void aLoginThatLacksAPropertyIsRefused() {
        String key = "ingestion.kafka.properties.";

        assertThatThrownBy(() -> warnings(ENABLED, BROKERS, TOPICS, key + "security.protocol=SASL_SSL",
                key + "sasl.mechanisms=OAUTHBEARER", key + "sasl.oauthbearer.method=file"))
                .hasMessageContaining("sasl.oauthbearer.token.file is required");
    }

    @Test
    @Tag(Effort.WIDE)
    void aLibraryThatCanMissRecordsCausesAWarningThatNamesTheOtherClient() throws Exception {
        KafkaClients.need("librdkafka");

        assertThat(warnings(BROKERS, TOPICS, ENABLED, "ingestion.kafka.client=librdkafka"))
                .hasSize(Librdkafka.load().knowsEpochs() ? 0 : 1)
                .allMatch(line -> line.contains("can miss") && line.contains("client: java"));
        assertThat(warnings(BROKERS, TOPICS, ENABLED)).as("auto does not take such a library").isEmpty();
    }

    @Test
    @Tag(Effort.WIDE)
    void aPropertyThatNeedsAWeakLibraryIsRefusedUnlessThatLibraryIsNamed() throws Exception {
        KafkaClients.need("librdkafka");
        String property = "ingestion.kafka.properties.enable.sasl.oauthbearer.unsecure.jwt";

        assertThatThrownBy(() -> read(BROKERS, TOPICS, ENABLED, property + "=true"))
                .hasMessageContainingAll(property, "client: librdkafka");
        read(BROKERS, TOPICS, ENABLED, property + "=true", "ingestion.kafka.client=librdkafka");
    }

    @ParameterizedTest
    @Tag(Effort.WIDE)
    @CsvSource({"librdkafka, SASL_SSL, mechanisms=SCRAM-SHA-512, true",
        "java, SASL_SSL, mechanisms=SCRAM-SHA-512, false", "auto, SASL_SSL, mechanisms=SCRAM-SHA-512, false",
        "librdkafka, sasl_plaintext, mechanism=SCRAM-SHA-256, true", "librdkafka, SASL_SSL, mechanisms=PLAIN, false",
        "librdkafka, SSL, mechanisms=SCRAM-SHA-512, false"})
    void scramWithAnOldLibraryCausesAWarning(String client, String protocol, String mechanism, boolean isAffected)
            throws Exception {
        KafkaClients.need("librdkafka");
        String key = "ingestion.kafka.properties.";

        List<String> warnings = warnings(BROKERS, TOPICS, ENABLED, "ingestion.kafka.client=" + client,
                key + "security.protocol=" + protocol, key + "sasl." + mechanism);

        assertThat(warnings).filteredOn(line -> line.contains("SCRAM"))
                .hasSize(isAffected && RecentLibrdkafka.isLoadedOlderThan("2.6.1") ? 1 : 0)
                .allMatch(line -> line.contains("Kafka 4") && line.contains("client: java"));
    }

    @Test
    void anExplicitChoiceOrARoleWithoutAGatewayCausesNoWarning() throws Exception {
        assertThat(warnings()).isEmpty();
        assertThat(warnings(BROKERS, TOPICS, ENABLED, "ingestion.kafka.client=java")).isEmpty();
        assertThat(warnings(BROKERS, TOPICS, "ingestion.sources.kafka.enabled=false")).isEmpty();
        assertThat(warnings(BROKERS, TOPICS, "deployment.role=storage")).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {"[a:1, b:2] | a:1,b:2", "a:1,b:2 | a:1,b:2", "[a:1] | a:1",
        "[\"[::1]:1\", b:2] | [::1]:1,b:2"})
    void brokersAreAListOrText(String written, String servers) throws Exception {
        assertThat(fromEachOrigin("ingestion.kafka.brokers", written, TOPICS)).allSatisfy(
                config -> assertThat(KafkaConfigCheck.properties(config)).containsEntry("bootstrap.servers", servers));
    }

    @ParameterizedTest
    @ValueSource(strings = {"[::1]:9092", "[::1]", "[fd00::1]:1,[fd00::2]"})
    void anIpv6AddressIsNotTakenForAList(String brokers) throws Exception {
        assertThat(read(ENABLED, TOPICS, "ingestion.kafka.brokers=" + brokers).get(KafkaSettings.KAFKA_BROKERS))
                .contains(brokers);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {"otlp_logs | otlp_logs | LOGS", "[otlp_spans] | otlp_spans | TRACES",
        "otlp_logs, otlp_metrics | otlp_metrics | METRICS", "[{pattern: otlp_logs}] | otlp_logs | LOGS",
        "[{pattern: app, format: text}, \"app_{signal}\"] | app_spans | TRACES"})
    void aPlainNameIsAPatternAndTheCollectorsTopicsNeedNoSignal(String written, String topic, Signal signal)
            throws Exception {
        assertThat(fromEachOrigin("ingestion.kafka.topics", written, BROKERS)).allSatisfy(config -> assertThat(
                KafkaConfigCheck.topics(config).getLast().streamOf(topic, List.of()).signal()).isEqualTo(signal));
    }

    @ParameterizedTest
    @ValueSource(strings = {"signal: logs", "format: ndjson", "from_header: true, tenant: acme"})
    void theFieldsOfAnEntryWinOverTheCollectorsName(String fields) throws Exception {
        Config config = read("ingestion.kafka.topics=[{pattern: otlp_spans, " + fields + "}]");
        List<KafkaRecord.Header> headers = List.of(new KafkaRecord.Header("signal", "logs".getBytes(UTF_8)));

        assertThat(KafkaConfigCheck.topics(config).getFirst().streamOf("otlp_spans", headers).signal())
                .isEqualTo(Signal.LOGS);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {"topics=[app] | {pattern: \"app\", signal: logs}",
        "topics=*.app | {pattern: \"*.app\", format: ndjson}", "topics=[[app]] | each entry must be a name or {",
        "topics={pattern: app, signal: logs} | each entry must be a name or {", "brokers=[] | brokers is required",
        "topics=[{pattern: otlp_logs, attributes: true}] | a list of topic, partition, offset and key, not true",
        "topics=[{pattern: otlp_logs, headers: [x-*]}] | up to 16 names, without *",
        "brokers=[{host: a}] | each entry must be HOST:PORT"})
    void aMistakeShowsWhatToWrite(String set, String advice) {
        assertThatThrownBy(() -> read(ENABLED, BROKERS, TOPICS, "ingestion.kafka." + set)).hasMessageContaining(advice);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {"false | true | require_token needs security.authentication.enabled",
        "true | yes | require_token must be true or false, not yes",
        "true | true, headers: [a, Authorization] | headers must not list Authorization",
        "true | true, headers: [x-auth-token] | headers must not list x-auth-token"})
    void requireTokenNeedsAuthenticationAndKeepsTokensOutOfRows(boolean hasTokens, String value, String advice)
            throws Exception {
        Path tokens = Files.writeString(directory.resolve("tokens.yaml"), "tokens: []");

        assertThatThrownBy(() -> read(ENABLED, BROKERS, "security.authentication.enabled=" + hasTokens,
                "security.authentication.tokens_file=" + tokens,
                "ingestion.kafka.topics=[{pattern: otlp_logs, require_token: " + value + "}]"))
                .hasMessageContaining(advice);
    }

    @Test
    void withAuthenticationAHeaderNamesTheTenantOnlyIfRequireTokenIsWritten() {
        assertThatThrownBy(() -> readWithAuthentication("pattern: app, format: text, from_header: true"))
                .hasMessageContainingAll("pattern \"app\"", "require_token: true", "require_token: false");
    }

    @ParameterizedTest
    @ValueSource(strings = {"pattern: app, require_token: true", "pattern: app, require_token: false",
        "pattern: app, tenant: acme", "pattern: \"app_{tenant}\""})
    void withAuthenticationFromHeaderIsAcceptedIfTheEntryDecidesOnTokensOrTenant(String fields) throws Exception {
        assertThat(KafkaConfigCheck.topics(readWithAuthentication("from_header: true, " + fields))).hasSize(1);
    }

    private Config readWithAuthentication(String fields) throws Exception {
        Path tokens = Files.writeString(directory.resolve("tokens.yaml"), "tokens: []");
        return read(ENABLED, BROKERS, "security.authentication.enabled=true",
                "security.authentication.tokens_file=" + tokens, "ingestion.kafka.topics=[{" + fields + "}]");
    }

    /// Sets the key in a file, with `--set` and in the environment.
    private List<Config> fromEachOrigin(String key, String value, String otherSet) throws Exception {
        Path file = Files.writeString(directory.resolve("openwit.yaml"), key + ": " + value + "\n");
        List<String> sets = List.of(ENABLED, otherSet);
        ConfigOverrides environment = new ConfigOverrides(
                Map.of(EnvironmentSettings.variableOf(key), value), sets, Optional.empty(), Optional.empty());
        return List.of(
                CrossKeyChecks.read(Optional.of(file), sets, Optional.empty(), _ -> null),
                read(ENABLED, otherSet, key + "=" + value),
                CrossKeyChecks.read(Optional.empty(), environment, _ -> null));
    }

    private static List<String> warnings(String... sets) throws Exception {
        return CrossKeyChecks.warnings(read(sets), Instant.EPOCH).stream().filter(line -> line.contains("kafka"))
                .toList();
    }

    private static Config read(String... sets) throws Exception {
        return CrossKeyChecks.read(Optional.empty(), List.of(sets), Optional.empty(), _ -> null);
    }
}
