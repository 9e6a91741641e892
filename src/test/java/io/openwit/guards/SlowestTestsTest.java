package io.openwit.guards;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Runs [SlowestTests] as the build does, which fails on any exit code but 0.
class SlowestTestsTest {
    @ParameterizedTest
    @CsvSource({"1.9, 1", "2.1, 0"})
    void onlyTheNarrowTestsOfThisBuildCanExceedTheBudget(String budget, int exitCode, @TempDir Path project)
            throws Exception {
        Path reports = Files.createDirectories(project.resolve("target/surefire-reports"));
        Files.writeString(project.resolve(CpuTimes.FILE), """
                999 OfAnEarlierBuildTest 60000 true
                1001 FastTest 3000 true
                1002 SlowTest 9000 true
                1003 WideTest 60000 false
                """);

        Process check = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-classpath", Path.of("target", "test-classes").toAbsolutePath().toString(),
                SlowestTests.class.getName(), reports.toString(), Instant.ofEpochMilli(1000).toString(), budget)
                .directory(project.toFile())
                .redirectErrorStream(true)
                .start();

        assertThat(check.inputReader().readAllAsString()).contains("took 2.0 of their " + budget + " minutes");
        assertThat(check.waitFor()).isEqualTo(exitCode);
    }
}
