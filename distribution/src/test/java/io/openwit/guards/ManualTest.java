package io.openwit.guards;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.api.OpenTelemetry;
import io.openwit.config.check.CrossKeyChecks;
import io.openwit.ingest.IngestConfig;
import io.openwit.ingest.IngestSettings;
import io.openwit.ingest.SteppedNode;
import io.openwit.keys.Config;
import io.openwit.model.Outcome;
import io.openwit.process.DataDirectory;
import io.openwit.telemetry.Telemetry;
import io.openwit.testing.FaultDisk;
import io.openwit.testing.ManualClocks;
import io.openwit.wal.TestBatches;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Checks the index of the manual, what its guides must have in common, and its example of the two dedup windows.
class ManualTest {
    private static final String MANUAL_AND_REFERENCE = "docs/(reference/)?[a-z-]+\\.md";

    @Test
    void eachPageIsInTheIndex() throws IOException {
        Path index = Path.of("docs/README.md");
        List<Path> listed =
                Markdown.relativeLinks(Files.readString(index)).stream().map(index::resolveSibling).toList();

        assertThat(listed).containsAll(pages(MANUAL_AND_REFERENCE));
    }

    @Test
    void aNodeDropsEqualSpansForAnHourWithTheShortWindowOfTheManual(@TempDir Path data) throws Exception {
        Matcher example = Pattern.compile("equal request of spans for an hour, even with `(\\w+): (\\d+)`")
                .matcher(Files.readString(Path.of("docs/guarantees.md")));
        assertThat(example.find()).as("the manual's example").isTrue();
        List<String> sets =
                List.of("processing." + example.group(1) + "=" + example.group(2), "processing.wal.segment_bytes=8MiB");
        Config config = CrossKeyChecks.read(Optional.empty(), sets, Optional.empty(), _ -> null);
        ManualClocks clocks = new ManualClocks();

        try (DataDirectory directory = DataDirectory.open(data);
                SteppedNode node = SteppedNode.open(
                        IngestSettings.read(config, directory, 1_000, 1_000, IngestConfig.MAX_TAIL_BYTES),
                        new FaultDisk(), clocks, new Random(1), new Telemetry(clocks, OpenTelemetry.noop()),
                        () -> {})) {
            assertThat(duplicates(node, "a")).isZero();

            clocks.passSeconds(59 * 60);
            assertThat(duplicates(node, "a")).as("in an equal request").isOne();
            assertThat(duplicates(node, "a", "b")).as("in a different request").isZero();

            clocks.passSeconds(2 * 60);
            assertThat(duplicates(node, "a")).as("after the hour").isZero();
        }
    }

    /// The answer to a client, and the commit to Kafka, come before storage has the row.
    @Test
    void theFirstQueryOfTheTourAndOfTheReadmeWaitsForItsRow() throws IOException {
        assertThat(Files.readString(Path.of("docs/tour.md")))
                .containsPattern("sleep 1; done\nquery \"select tenant, body, attributes from logs\"");
        assertThat(Files.readString(Path.of("README.md"))).containsPattern("\nsleep 1 .*\n\\./openwit query ");
    }

    /// A new root CA must reach every client, so a root must outlast many of its certificates.
    @Test
    void eachGuideMakesACaForTenYears() throws IOException {
        for (Path page : pages(MANUAL_AND_REFERENCE)) {
            String text = Files.readString(page).replace("\\\n", "");
            assertThat(text.lines().filter(line -> line.contains("-keyout ca.key")))
                    .allSatisfy(command -> assertThat(command).contains("-days 3650 "));
        }
    }

    @Test
    void theDocumentedBuildIsThatOfTheImage() throws IOException {
        String options = "-Dlight -Dmaven.test.skip=true package";

        assertThat(Files.readString(Path.of("packaging/docker/Dockerfile"))).contains("mvn -B " + options);
        assertThat(Files.readString(Path.of("docs/install.md")))
                .contains("\nmvn " + options + "\n", "target/light/openwit-VERSION.tar.gz");
    }

    @Test
    void theBuildOfTheImageGetsEachModule() throws IOException {
        List<String> copied = Files.readAllLines(Path.of(".dockerignore"));

        assertThat(Modules.names()).isNotEmpty()
                .allSatisfy(
                        module -> assertThat(copied).contains("!" + module + "/pom.xml", "!" + module + "/src/main"));
    }

    /// Sends one request of rows that are recognised one by one, as spans are.
    private static long duplicates(SteppedNode node, String... rows) {
        SteppedNode.Call call = node.offer(TestBatches.parts(List.of(new TestBatches.Part(true, true, rows))));
        node.stepWriter();
        return ((Outcome.Accepted) call.outcome().orElseThrow()).duplicates();
    }

    private static List<Path> pages(String pattern) throws IOException {
        try (Stream<Path> files = Files.walk(Path.of("docs"))) {
            return files.filter(file -> file.toString().matches(pattern)).toList();
        }
    }
}
