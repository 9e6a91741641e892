package io.openwit.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.openwit.base.process.ExitCode;
import io.openwit.cli.bench.DiskWritingBench.Setup;
import io.openwit.cli.bench.KafkaBench.Case;
import io.openwit.cli.bench.KafkaBench.Plan;
import io.openwit.cli.demo.KafkaBrokerProcess;
import io.openwit.container.BuiltPackage;
import io.openwit.guards.Effort;
import io.openwit.pipeline.Ended;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KafkaBenchTest {
    @TempDir
    Path directory;

    @Test
    @Tag(Effort.WIDE)
    void eachCaseGetsItsFiguresUntilANodeDeliversAWrongNumberOfRows() throws Exception {
        Plan plan = new Plan(
                List.of(Case.P1, Case.BAD), 1_000, 1, nodeThatAcceptsBadLines(), Optional.empty(), Optional.empty());
        StringWriter table = new StringWriter();

        // The benchmark counts the bytes of the broker's process, so it cannot use the shared broker.
        try (BenchDirectory files = BenchDirectory.below(directory);
                var broker = new KafkaBrokerProcess(Files.createDirectory(files.resolve("broker")), "")) {
            KafkaBench bench = new KafkaBench(new Setup(files, Duration.ZERO, System.out::println), plan, broker);

            assertThatThrownBy(() -> bench.run(new PrintWriter(table)))
                    .hasMessageStartingWith("OpenWit delivered 1,000 rows instead of 990 in the case bad");
        }
        assertThat(table.toString()).containsPattern("`p1` \\| OpenWit( \\| [0-9][0-9,.]+){5} \\|\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"--records", "--rounds", "--cases", "--seconds"})
    void aWrongOptionIsNamed(String option) throws Exception {
        Ended bench = Ended.openwit(directory, "bench", "kafka", "--dir", directory.toString(), option, "0");

        assertThat(bench.code()).isEqualTo(ExitCode.USAGE);
        assertThat(bench.errors()).contains(option);
    }

    /// A script whose node reads the lines as plain text, with either client.
    private Path nodeThatAcceptsBadLines() throws IOException {
        Path script = Files.writeString(directory.resolve("node"), """
                #!/bin/sh
                for word; do
                    shift
                    set -- "$@" "$(echo "$word" | sed 's/format: ndjson/format: text/; s/=librdkafka/=auto/')"
                done
                exec env OPENWIT_AOT=off JAVA_HOME='%s' '%s' "$@"
                """.formatted(System.getProperty("java.home"), BuiltPackage.scriptIn(directory.resolve("package"))));
        return Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
    }
}
