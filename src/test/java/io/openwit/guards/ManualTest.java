package io.openwit.guards;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Keeps the manual short, and in one vocabulary. Words are counted as `wc -w` does, so examples count too.
class ManualTest {
    private static final int MAX_WORDS_OF_MANUAL = 27_000;

    /// The pages on tasks. The measurements belong to the reference.
    private static final String MANUAL = "docs/(?!performance)[^/]+\\.md";

    private static final String MANUAL_AND_REFERENCE = "docs/(reference/)?[a-z-]+\\.md";

    /// Words that the prose avoids, because docs/concepts.md has plainer ones for them.
    private static final String PRIVATE_WORDS = "(?i)\\b(doors?|handoff|followers?|metastore|mended|owed|refused"
            + "|landing files?|(short|long)-term WAL|balance of rows|tail cache|committer|ledger|epochs?)\\b";

    @Test
    void theManualKeepsItsBudget() throws IOException {
        int words = 0;
        for (Path page : pages(MANUAL)) {
            words += Files.readString(page).split("\\s+").length;
        }

        assertThat(words).as("words of the manual").isPositive().isLessThanOrEqualTo(MAX_WORDS_OF_MANUAL);
    }

    @Test
    void eachPageIsInTheIndex() throws IOException {
        Path index = Path.of("docs/README.md");
        List<Path> listed =
                Markdown.relativeLinks(Files.readString(index)).stream().map(index::resolveSibling).toList();

        assertThat(listed).containsAll(pages(MANUAL_AND_REFERENCE));
    }

    @Test
    void theProseHasNoPrivateWords() throws IOException {
        assertThat(pages(MANUAL)).allSatisfy(page -> assertThat(Markdown.sentences(Files.readString(page)).lines())
                .allSatisfy(line -> assertThat(line).doesNotContainPattern(PRIVATE_WORDS)));
    }

    /// No alarm covers a root CA, so it must outlast many of its certificates.
    @Test
    void eachGuideMakesACaForTenYears() throws IOException {
        for (Path page : pages(MANUAL_AND_REFERENCE)) {
            String text = Files.readString(page).replace("\\\n", "");
            assertThat(text.lines().filter(line -> line.contains("-keyout ca.key")))
                    .allSatisfy(command -> assertThat(command).contains("-days 3650 "));
        }
    }

    private static List<Path> pages(String pattern) throws IOException {
        try (Stream<Path> files = Files.walk(Path.of("docs"))) {
            return files.filter(file -> file.toString().matches(pattern)).toList();
        }
    }
}
