package io.openwit.config.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.keys.Config;
import io.openwit.keys.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A standalone member that cannot route by resource starts all the same, and says what that costs.
class ResourceRoutingConfigCheckTest {
    private static final String OPEN = "ingest_node.bind=192.0.2.1";

    private final Path tokens;

    ResourceRoutingConfigCheckTest(@TempDir Path directory) throws IOException {
        tokens = Files.writeString(
                directory.resolve("tokens.yaml"), "tokens:\n  - {id: a, sha256: " + "a".repeat(64) + ", tenant: a}\n");
    }

    @Test
    void memberWithAnOpenPortAndATokenHasNoWarning() throws ConfigException {
        Config config = member(OPEN, "ingest_node.tokens_file=" + tokens, "gateway.token_file=" + tokens);

        assertThat(ResourceRoutingConfigCheck.routesByResource(config)).isTrue();
        assertThat(ResourceRoutingConfigCheck.warning(config)).isEmpty();
    }

    @Test
    void warningNamesTheCostAndEachKeyThatIsMissing() throws ConfigException {
        assertThat(warnings("security.authentication.enabled=true", "security.authentication.tokens_file=" + tokens))
                .contains("stored twice", "set ingest_node.bind", "set ingest_node.tokens_file");
        assertThat(warnings(OPEN, "ingest_node.tokens_file=" + tokens)).contains("set gateway.token_file");
        assertThat(warnings(OPEN, "gateway.token_file=none.token")).contains("none.token readable");
        assertThat(warnings(OPEN, "gateway.tls.enabled=true")).contains("ingest_node.tls.enabled and gateway.tls");
        assertThat(warnings(OPEN, "metastore.postgres.connection_string="))
                .contains("the same metastore.postgres.connection_string");
    }

    /// One file may serve gateways and standalone nodes, while only the gateways have these certificates.
    @Test
    void memberWithoutItsCertificatesConnectsToNoOtherNode() throws ConfigException {
        String[] missing = {OPEN, "gateway.tls.enabled=true", "gateway.tls.ca_path=none.pem"};

        assertThat(ResourceRoutingConfigCheck.routesByResource(member(missing))).isFalse();
        assertThat(warnings(missing)).contains("gateway.tls.ca_path: none.pem: the file does not exist");
    }

    private static String warnings(String... sets) throws ConfigException {
        return String.join("\n", CrossKeyChecks.warnings(member(sets), Instant.EPOCH));
    }

    private static Config member(String... sets) throws ConfigException {
        List<String> all = new ArrayList<>(List.of(
                "networking.gossip.listen_addr=192.0.2.1:7946",
                "security.allow_unauthenticated=true",
                "metastore.postgres.connection_string=postgresql://openwit@192.0.2.2/openwit?sslmode=prefer"));
        all.addAll(List.of(sets));
        return CrossKeyChecks.read(Optional.empty(), all, Optional.empty(), _ -> null);
    }
}
