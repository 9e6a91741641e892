package io.openwit.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.config.ConfigOverrides;
import io.openwit.config.ConfigReader;
import io.openwit.config.check.CrossKeyChecks;
import io.openwit.keys.Config;
import io.openwit.tls.Authority;
import io.openwit.tls.Authority.Signed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Checks the configurations on the pages about deployment, also where [ClusterRecipesTest] cannot run.
class PageConfigurationsTest {
    private static final Optional<String> COMMON = Optional.of("common.yaml");

    @TempDir
    private Path directory;

    @ParameterizedTest
    @EnumSource
    void eachRoleOfARecipePassesConfigCheckWithoutAWarning(Recipe recipe) throws Exception {
        createTheFilesOfAMachine();
        List<Block> files = yaml(recipe.blocks());
        Block common = files.stream().filter(block -> block.file().equals(COMMON)).findFirst().orElseThrow();

        assertThat(files).filteredOn(block -> !block.equals(common)).isNotEmpty().allSatisfy(role -> {
            Path file = write("networking.advertise_address: m1.example\n" + common.text() + role.text());
            Config config = CrossKeyChecks.read(Optional.of(file), List.of(), Optional.empty(), _ -> null);
            assertThat(CrossKeyChecks.warnings(config, Instant.now())).isEmpty();
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"gateway", "ingest", "storage"})
    void theConfigurationForProductionPassesConfigCheckWithoutAWarning(String role) throws Exception {
        createTheFilesOfAMachine();
        Map<String, String> variables = Map.of("ROLE", role, "ADDRESS", "10.0.0.1", "STORAGE_ADDRESS", "10.0.0.3",
                "POSTGRES_URL", "postgresql://openwit@db.example/openwit?sslmode=verify-full&sslrootcert=system",
                "CONFIG_DIR", directory.toString());

        Config config = CrossKeyChecks.read(
                Optional.of(Path.of("packaging/production.yaml")), List.of(), Optional.empty(), variables::get);

        assertThat(CrossKeyChecks.warnings(config, Instant.now())).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"docs/cluster.md", "docs/install.md", "docs/security.md", "docs/reference/operation.md"})
    void eachBlockHasOnlyKnownKeysAndValidValues(Path page) throws Exception {
        ConfigOverrides overrides = new ConfigOverrides(List.of(), Optional.empty(), Optional.empty());
        assertThat(yaml(Block.of(page))).isNotEmpty().allSatisfy(block -> ConfigReader.read(
                Optional.of(write(block.text())), overrides, _ -> null, _ -> List.of()));
    }

    @Test
    void eachBlockOfARecipeSaysWhereItBelongs() throws Exception {
        for (Recipe recipe : Recipe.values()) {
            assertThat(recipe.blocks()).allSatisfy(block -> assertThat(block.place())
                    .matches("your machine|each node|lb|" + String.join("|", recipe.nodes())));
        }
    }

    private static List<Block> yaml(List<Block> blocks) {
        return blocks.stream().filter(block -> block.language().equals("yaml")).toList();
    }

    private Path write(String configuration) throws IOException {
        return Files.writeString(
                directory.resolve("openwit.yaml"), configuration.replace("/etc/openwit", directory.toString()));
    }

    private void createTheFilesOfAMachine() throws Exception {
        Authority authority = new Authority(directory, "root");
        Signed signed = authority.sign("tls");
        Files.move(signed.certificate(), directory.resolve("tls.crt"));
        Files.move(authority.file(), directory.resolve("ca.pem"));
        for (String tokens : List.of("clients.yaml", "nodes.yaml")) {
            Files.writeString(directory.resolve(tokens), "tokens: []");
        }
        for (String secret : List.of("gossip.secret", "admin.token", "node.token", "postgres.password")) {
            Files.writeString(directory.resolve(secret), "0".repeat(64));
        }
    }
}
