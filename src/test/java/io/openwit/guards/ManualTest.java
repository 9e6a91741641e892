package io.openwit.guards;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/// Keeps the manual short, and in one vocabulary. Words are counted as `wc -w` does, so examples count too.
class ManualTest {
    private static final int MAX_WORDS_OF_MANUAL = 24_000;

    /// The code's words that docs/concepts.md replaces with those of the field.
    private static final String PRIVATE_WORDS = "(?i)\\b(doors?|handoff|followers?|metastore|mended|owed|refused"
            + "|landing files?|(short|long)-term WAL|balance of rows|tail cache|committer|ledger|epochs?)\\b";

    private static final Map<Path, Integer> BUDGETS = new TreeMap<>();

    @BeforeAll
    static void readBudgets() throws IOException {
        for (String line : Files.readAllLines(Path.of("src/test/resources/word-budgets.txt"))) {
            String[] cells = line.strip().split(" ", 2);
            BUDGETS.put(Path.of(cells[1]), Integer.valueOf(cells[0]));
        }
    }

    @Test
    void eachPageKeepsItsBudget() {
        assertThat(BUDGETS.keySet()).allSatisfy(page -> assertThat(Files.readString(page).split("\\s+").length)
                .as("words of %s", page)
                .isLessThanOrEqualTo(BUDGETS.get(page)));
    }

    @Test
    void eachWrittenPageHasABudgetAndIsInTheIndex() throws IOException {
        Path index = Path.of("docs/README.md");
        List<Path> listed =
                Markdown.relativeLinks(Files.readString(index)).stream().map(index::resolveSibling).toList();
        try (Stream<Path> files = Files.walk(Path.of("docs"))) {
            for (Path page : files.filter(file -> file.toString().matches("docs/(reference/)?[a-z-]+\\.md")).toList()) {
                assertThat(listed).contains(page);
                if (!Files.readString(page).startsWith("<!-- Generated")) {
                    assertThat(BUDGETS).containsKey(page);
                }
            }
        }
    }

    @Test
    void theBudgetsAddUpToAnEvening() {
        assertThat(manual().mapToInt(BUDGETS::get).sum()).isLessThanOrEqualTo(MAX_WORDS_OF_MANUAL);
    }

    @Test
    void theProseHasNoPrivateWords() {
        assertThat(manual()).allSatisfy(page -> assertThat(Markdown.sentences(Files.readString(page)).lines())
                .allSatisfy(line -> assertThat(line).doesNotContainPattern(PRIVATE_WORDS)));
    }

    /// The pages on tasks. The measurements belong to the reference.
    private static Stream<Path> manual() {
        return BUDGETS.keySet().stream().filter(page -> page.toString().matches("docs/(?!performance)[^/]+"));
    }
}
