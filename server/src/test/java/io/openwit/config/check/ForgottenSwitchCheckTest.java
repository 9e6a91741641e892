package io.openwit.config.check;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.openwit.config.ConfigOverrides;
import io.openwit.config.EnvironmentSettings;
import io.openwit.keys.Config;
import io.openwit.keys.ConfigException;
import io.openwit.tls.Authority;
import io.openwit.tls.Authority.Signed;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// A configuration that means to protect a node protects it, or does not start.
class ForgottenSwitchCheckTest {
    private static final String AUTHENTICATION = "security.authentication.enabled";
    private static final String TOKENS_FILE = "security.authentication.tokens_file";
    private static final String TOKENS = "tokens: [{id: a, tenant: t, sha256: " + "ab".repeat(32) + "}]\n";
    private static final String QUOTAS = "quotas: {acme: {rows_per_second: 5}}\n";

    @TempDir
    private Path directory;

    private Authority authority;
    private Signed node;

    @BeforeEach
    void sign() throws Exception {
        authority = new Authority(directory, "root");
        node = authority.sign("node");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            security.authentication.tokens_file,  security.authentication.enabled
            admin.token_file,                     security.authentication.enabled
            tls.cert_path,                        tls.enabled
            tls.key_path,                         tls.enabled
            tls.ca_path,                          tls.enabled
            tls.client_ca_path,                   tls.enabled
            ingestion.grpc.tls.cert_path,         ingestion.grpc.tls.enabled
            ingestion.http.tls.key_path,          ingestion.http.tls.enabled
            ingest_node.tls.client_ca_path,       ingest_node.tls.enabled
            storage_node.tls.cert_path,           storage_node.tls.enabled
            admin.tls.client_ca_path,             admin.tls.enabled
            gateway.tls.ca_path,                  gateway.tls.enabled
            handoff.flight.cert_path,             handoff.flight.tls
            ingestion.kafka.brokers,              ingestion.sources.kafka.enabled
            """)
    void aKeyWithoutItsSwitchIsAnErrorFromEachOriginUnlessTheSwitchIsFalse(String key, String toggle) throws Exception {
        Path file = Files.writeString(directory.resolve("openwit.yaml"), key + ": none\n");
        var environment = new ConfigOverrides(
                Map.of(EnvironmentSettings.variableOf(key), "none"), List.of(), Optional.empty(), Optional.empty());
        String[] words = {key + " is set, but", "set " + toggle + ": true"};

        assertThat(errors(key + "=none")).singleElement().asString().contains(words);
        assertThatThrownBy(() -> CrossKeyChecks.read(Optional.of(file), List.of(), Optional.empty(), _ -> null))
                .hasMessageContainingAll(words);
        assertThatThrownBy(() -> CrossKeyChecks.read(Optional.empty(), environment, _ -> null))
                .hasMessageContainingAll(words);
        read(key + "=none", toggle + "=false");
    }

    @ParameterizedTest
    @ValueSource(strings = {"security: {authentication: {enabled: }}", "security.allow_unauthenticated: true"})
    void onlyTheValueFalseCountsAsAChoice(String other) throws Exception {
        Path file = Files.writeString(directory.resolve("openwit.yaml"), other + "\nadmin.token_file: none\n");

        assertThatThrownBy(() -> CrossKeyChecks.read(Optional.of(file), List.of(), Optional.empty(), _ -> null))
                .hasMessageContaining(AUTHENTICATION);
    }

    @Test
    void theOperatorsTokenGetsAWarningIfAuthenticationIsSwitchedOff() throws Exception {
        assertThat(CrossKeyChecks.warnings(read("admin.token_file=none", AUTHENTICATION + "=false"), Instant.now()))
                .singleElement().asString().contains("admin.token_file is set, but clients need no token");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "tokens:\n", "tokens: []\n", "ALL"})
    void aTokensFileNeedsTheSwitchUnlessItHasOnlyQuotas(String content) throws Exception {
        assertThat(errors(tokensFile(content.replace("ALL", TOKENS + QUOTAS)))).singleElement().asString()
                .contains("set " + AUTHENTICATION + ": true");
    }

    @ParameterizedTest
    @ValueSource(strings = {QUOTAS, "quotas:\n", "tokens: []\n" + QUOTAS})
    void quotasAloneNeedNoSwitchAndGetNoWarning(String content) throws Exception {
        assertThat(CrossKeyChecks.warnings(read(tokensFile(content)), Instant.now())).isEmpty();
    }

    @Test
    void theSectionTlsMaySwitchAllPortsOff() throws Exception {
        read("tls.enabled=false", "admin.tls.cert_path=none", "gateway.tls.ca_path=none");
    }

    @Test
    void aFileOfTheSectionTlsMustServeSomePortOrClient() throws Exception {
        String[] pair = {"tls.cert_path=" + node.certificate(), "tls.key_path=" + node.key()};
        String[] ofNodes = with(pair, "ingest_node.tls.enabled=true", "tls.ca_path=" + authority.file());

        read(ofNodes);
        read(with(pair, "handoff.flight.endpoint=grpc+tls://a:1", "handoff.flight.ca_path=" + authority.file()));
        assertThat(errors(with(ofNodes, "tls.client_ca_path=" + authority.file()))).singleElement().asString()
                .contains("tls.client_ca_path is set, but");
        assertThat(errors(with(pair, "admin.tls.enabled=true", "admin.tls.cert_path=" + node.certificate(),
                "admin.tls.key_path=" + node.key()))).singleElement().asString().contains("tls.cert_path is set, but");
    }

    /// Only the gateways have the file of quotas, and only they get the switches of Kafka and of their client.
    @ParameterizedTest
    @ValueSource(strings = {"ingest", "storage", "control"})
    void aSharedFileStartsOnTheRolesThatDoNotUseItsKeys(String role) throws Exception {
        read("deployment.role=" + role, "networking.gossip.seeds=127.0.0.1:7946",
                "metastore.postgres.connection_string=postgresql://a/b", "handoff.flight.endpoint=grpc://a:1",
                "tls.cert_path=none", "tls.key_path=none", "ingestion.grpc.tls.enabled=true",
                "gateway.tls.ca_path=none", "ingestion.kafka.brokers=a:1", TOKENS_FILE + "=none");
    }

    @Test
    void theAdminPortOfAStorageNodeNeedsTheSwitchToo() throws Exception {
        assertThat(errors("deployment.role=storage", tokensFile(TOKENS))).singleElement().asString()
                .contains("set " + AUTHENTICATION + ": true");
    }

    @ParameterizedTest
    @CsvSource({"ssl.ca.location, SSL", "sasl.password, SASL_SSL"})
    void aKafkaLoginNeedsItsProtocol(String property, String protocol) throws Exception {
        String[] kafka = {"ingestion.sources.kafka.enabled=true", "ingestion.kafka.brokers=a:1",
            "ingestion.kafka.topics=otlp_logs", "ingestion.kafka.properties." + property + "=" + authority.file()};

        assertThat(errors(kafka)).singleElement().asString()
                .contains(property + " is set, but", "set ingestion.kafka.properties.security.protocol: " + protocol);
        read(with(kafka, "ingestion.kafka.properties.security.protocol=PLAINTEXT"));
    }

    @Test
    void aCaForPostgresNeedsItsMode() throws Exception {
        String postgres = "metastore.postgres.connection_string=postgresql://a/b?sslrootcert=";

        assertThat(errors(postgres + authority.file())).singleElement().asString().contains("sslmode=verify-full");
        read(postgres + authority.file() + "&sslmode=prefer");
        read(postgres + authority.file() + "&ssl=true");
    }

    @Test
    void aNodeWithTlsOrTokensNeedsTheModeOfAPostgresOnAnotherMachine() throws Exception {
        String key = "metastore.postgres.connection_string=";
        String[] tls = {"tls.enabled=true", "tls.cert_path=" + node.certificate(), "tls.key_path=" + node.key()};
        String[] tokens = {AUTHENTICATION + "=true", tokensFile(TOKENS)};

        for (String[] secured : List.of(tls, tokens)) {
            for (String open : List.of("postgresql://u:hush@a/b", "postgresql://localhost,192.0.2.1/b",
                    "host=localhost hostaddr=192.0.2.1", "jdbc:postgresql://a/b?ssl=false")) {
                assertThat(errors(with(secured, key + open))).as(open).singleElement().asString()
                        .contains("sslmode=verify-full").doesNotContain("hush");
            }
            for (String chosen : List.of("postgresql://a/b?sslmode=prefer", "postgresql://a/b?sslrootcert=system",
                    "postgresql://localhost,127.0.0.2,[::1]/b", "host=a hostaddr=127.0.0.1")) {
                read(with(secured, key + chosen));
            }
        }
        read(key + "postgresql://a/b");
    }

    @Test
    void aChangedFileIsCheckedAsAtTheStart() throws Exception {
        Path file = Files.writeString(directory.resolve("openwit.yaml"), "node.id: a\n");
        Config started = CrossKeyChecks.read(Optional.of(file), List.of(), Optional.empty(), _ -> null);

        assertThatThrownBy(() -> started.withContent("admin.token_file: none\n".getBytes(StandardCharsets.UTF_8)))
                .hasMessageContaining("set " + AUTHENTICATION + ": true");
    }

    private String tokensFile(String yaml) throws Exception {
        return TOKENS_FILE + "=" + Files.writeString(directory.resolve("tokens.yaml"), yaml);
    }

    private static String[] with(String[] sets, String... more) {
        return Stream.concat(Stream.of(sets), Stream.of(more)).toArray(String[]::new);
    }

    private static List<String> errors(String... sets) {
        ConfigException refusal = catchThrowableOfType(ConfigException.class, () -> read(sets));
        return refusal == null ? List.of() : refusal.errors();
    }

    private static Config read(String... sets) throws ConfigException {
        return CrossKeyChecks.read(Optional.empty(), List.of(sets), Optional.empty(), _ -> null);
    }
}
