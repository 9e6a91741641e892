package io.openwit.cli.files;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.openwit.process.CommandException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A file is imported again, later or after it has grown.
final class ImportJournalTest {
    private static final String LINE = "2026-01-31 14:05:06 ERROR failed\n";

    @TempDir
    Path directory;

    private Instant now = Instant.parse("2026-02-10T00:00:00Z");
    private final List<String> messages = new ArrayList<>();

    @ParameterizedTest
    @ValueSource(strings = {"%s\n", "{\"msg\":\"%s\"}\n", "2026-01-31T14:05:06Z stdout F %s\n"})
    void aGrownFileRepeatsEachRequestAndKeepsItsEqualLines(String form) throws Exception {
        String text = form.formatted("x".repeat(999)).repeat(600);
        ImportTarget first = run(text, false);

        ImportTarget second = run(text + text, false);
        ImportTarget third = run(text + text + text, true);

        assertThat(second.requests.subList(0, 2)).isEqualTo(first.requests);
        assertThat(second.logs()).hasSize(1_200);
        assertThat(third.logs()).hasSize(600);
    }

    @Test
    void afterAnHourTheFileIsRefusedUntilItIsResumed() throws Exception {
        run(LINE, false);
        now = now.plus(Duration.ofHours(1));

        ImportTarget refused = run(LINE.repeat(3), false);

        assertThat(refused.requests).isEmpty();
        assertThat(refused.faults).singleElement().asString().contains("--resume", "--name");
        assertThat(run(LINE.repeat(3), true).logs()).hasSize(2);
        assertThat(run(LINE.repeat(3), true).requests).isEmpty();
    }

    @Test
    void aLastRowThatHasGrownIsSentWholeAndAlone() throws Exception {
        run(LINE + LINE + LINE.substring(0, 28), false);

        assertThat(run(LINE.repeat(3), false).requests).isEmpty();
        assertThat(run(LINE.repeat(3), true).bodies()).containsExactly(LINE.strip());
        assertThat(run(LINE.repeat(3), true).requests).isEmpty();
    }

    @Test
    void aRotatedFileIsNewAlthoughItBeginsAlike() throws Exception {
        run("header\na\nb\n", false);
        now = now.plus(Duration.ofDays(1));

        assertThat(run("header\nc\nd\n", true).bodies()).containsExactly("header", "c", "d");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 61})
    void aRequestWithoutAnAnswerIsNeverSkipped(int minutes) throws Exception {
        ImportJournal.Slot slot = new ImportJournal.Slot("a", 0);
        ImportJournal.Prefix body = new ImportJournal.Prefix(1, "key");
        assertThatThrownBy(() -> journal(false).sendNew(slot, body, body, () -> {
            throw CommandException.failed("no answer");
        })).hasMessage("no answer");
        now = now.plus(Duration.ofMinutes(minutes));
        List<String> sent = new ArrayList<>();

        ImportJournal later = journal(true);
        later.repeat(slot, later.find(slot).orElseThrow(), () -> sent.add("again"), messages::add);

        assertThat(sent).hasSize(1);
        assertThat(messages).hasSize(minutes / 60);
        assertThat(later.find(slot).orElseThrow().isAcknowledged()).isTrue();
    }

    @Test
    void aJournalThatCannotBeWrittenIsReportedOnceAndStopsNothing() throws Exception {
        Files.createFile(directory.resolve("imports"));

        assertThat(run(LINE, true).logs()).hasSize(1);
        assertThat(messages).singleElement().asString().contains("XDG_CACHE_HOME");
    }

    private ImportTarget run(String text, boolean resumes) throws CommandException {
        return ImportTarget.of(text.getBytes(UTF_8), "a", ImportTarget.USUAL, Integer.MAX_VALUE, journal(resumes));
    }

    private ImportJournal journal(boolean resumes) {
        return new ImportJournal(Optional.of(directory.resolve("imports")), "node", resumes, () -> now, messages::add);
    }
}
