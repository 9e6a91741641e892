package io.openwit.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.openwit.config.check.CrossKeyChecks;
import io.openwit.keys.ConfigException;
import io.openwit.process.CommandException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine.ParameterException;

final class CommandErrorTextTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ingestion.kafka.properties: {a: [b]}            | kafka.md
            admin.tls: {enabled: true, key_path: none.key}  | security.md#tls
            admin.bind: 0.0.0.0                             | security.md#tokens
            outputs: [{name: vendor, otlp: {timeout: x}}]   | outputs.md
            metastore.postgres.connection_string: x         | cluster.md#postgres
            lake.warehose: x                                | storage.md#the-lake
            deployment.role: handoff                        | reference/configuration.md
            [lake]                                          | reference/configuration.md
            """)
    void aMistakeNamesThePageOfItsKey(String yaml, String page, @TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("lake.yaml"), yaml);

        ConfigException e = catchThrowableOfType(ConfigException.class,
                () -> CrossKeyChecks.read(Optional.of(file), List.of(), Optional.empty(), _ -> null));

        assertThat(CommandErrorText.of(e)).isEqualTo(e.getMessage() + "; see docs/" + page)
                .containsOnlyOnce("see docs/");
        assertThat(CommandErrorText.of(e.withKeys().getFirst()))
                .isEqualTo(e.errors().getFirst() + "; see docs/" + page);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            query  | No such column.       | No such column; see docs/sql.md
            query  | no column "see docs/" | no column "see docs/"; see docs/sql.md
            backup | failed                | failed; see docs/recovery.md
            erase  | failed                | failed; see docs/recovery.md#erase-a-tenant
            bench  | failed                | failed
            """)
    void aFailedCommandNamesItsPage(String command, String message, String shown) {
        assertThat(CommandErrorText.of(CommandException.failed(message), "openwit " + command)).isEqualTo(shown);
    }

    @Test
    void thePageOfAFailureReplacesThePageOfItsCommand() {
        CommandException e = CommandException.failed("no token").see("docs/security.md");

        assertThat(CommandErrorText.of(e, "openwit erase")).isEqualTo("no token; see docs/security.md");
        assertThat(e).hasMessage("no token; see docs/security.md");
    }

    @Test
    void aValueOfTheWrongTypeIsExplainedWithoutJavaNames() {
        assertThat(usage("erase", "--tenant=a", "--wait=soon")).contains("'soon' is not a whole number");
        assertThat(usage("run", "--config=a\0b")).contains("to a path").doesNotContain("java.", "Exception");
    }

    private static String usage(String... arguments) {
        return CommandErrorText.ofUsage(
                catchThrowableOfType(ParameterException.class, () -> Main.commandLine().parseArgs(arguments)));
    }
}
