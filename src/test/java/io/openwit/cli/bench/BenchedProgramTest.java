package io.openwit.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.base.model.Signal;
import io.openwit.cli.load.LoadOptions;
import io.openwit.config.rules.CrossKeyChecks;
import io.openwit.follower.output.OutputSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class BenchedProgramTest {
    @Test
    void aNodeThatForwardsGetsValidSettingsWithOneOutput(@TempDir Path directory) throws Exception {
        ComparisonBenchPlan plan =
                new ComparisonBenchPlan(Optional.empty(), true, List.of(BenchClientKind.SDK), LoadOptions.Protocol.HTTP,
                        Signal.LOGS, 1, Duration.ZERO, Duration.ZERO);

        List<String> command = new BenchedProgram.OpenWit(Path.of("openwit"), plan)
                .prepare(directory, new BenchedProgram.Ports(20_001, 20_002, 20_003, 20_004));

        List<String> sets = command.stream().skip(2).map(word -> word.substring("--set=".length())).toList();
        assertThat(sets).contains("handoff.enabled=false");
        assertThat(CrossKeyChecks.read(Optional.empty(), sets, Optional.empty(), _ -> null).get(OutputSettings.OUTPUTS))
                .hasSize(1);
    }
}
