package io.openwit.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine.ParameterException;

final class ErrorTextTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            lake.yaml:3: ingestion.kafka.properties.acks is set twice | kafka.md
            --set: admin.tls.key_path: none.key does not exist        | security.md#tls
            set security.authentication.enabled or tls.enabled        | security.md#tokens
            a.yaml:9: outputs[vendor]: otlp.endpoint is missing       | outputs.md
            a.yaml:2: node.id is too long                             | reference/configuration.md
            lake.yaml: not UTF-8                                      | reference/configuration.md
            """)
    void aMistakeNamesThePageOfItsFirstKey(String mistake, String page) {
        assertThat(ErrorText.ofMistake(mistake)).isEqualTo(mistake + "; see docs/" + page);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            query  | No such column.                | No such column; see docs/sql.md
            backup | failed                         | failed; see docs/backup.md
            erase  | failed                         | failed; see docs/personal-data.md#erase-a-tenant
            erase  | no token; see docs/security.md | no token; see docs/security.md
            bench  | failed                         | failed
            """)
    void aFailedCommandNamesAtMostOnePage(String command, String message, String shown) {
        assertThat(ErrorText.withPage(message, "openwit " + command)).isEqualTo(shown);
    }

    @Test
    void aValueOfTheWrongTypeIsExplainedWithoutJavaNames() {
        assertThat(usage("erase", "--tenant=a", "--wait=soon")).contains("'soon' is not a whole number");
        assertThat(usage("run", "--config=a\0b")).contains("to a path").doesNotContain("java.", "Exception");
    }

    private static String usage(String... arguments) {
        return ErrorText.ofUsage(
                catchThrowableOfType(ParameterException.class, () -> Main.commandLine().parseArgs(arguments)));
    }
}
