package io.openwit.admin.console.rejects;

import io.openwit.admin.api.DeadLetterContent;
import io.openwit.admin.console.DisplayedTelemetryRow;
import io.openwit.config.DraftRulesReader;
import io.openwit.config.check.DryRunOutputReport;
import io.openwit.config.check.GatewayConfigFactory;
import io.openwit.gateway.DryRun;
import io.openwit.gateway.rules.RowRulesReader;
import io.openwit.keys.Config;
import io.openwit.keys.ConfigException;
import io.openwit.model.CountText;
import io.openwit.model.Outcome.Accepted;
import io.openwit.model.Outcome.Rejected;
import io.openwit.output.OutputSettings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Shows what a redrive of one dead letter would store if the node had the rules of a draft.
///
/// The dead letter must be a record or rows, of at most 4 MiB. The draft may have no variable such as `${NAME}`, and
/// its `hash_key_file` can name only the node's own file.
final class DeadLetterDryRun {
    /// An answer names only the first errors of a draft.
    private static final int MAX_ERRORS = 5;

    record Page(long accepted, long rejected, List<String> notes, List<DisplayedTelemetryRow.Fields> rows) {}

    private DeadLetterDryRun() {}

    /// Why rules cannot be tried on a dead letter; empty if they can.
    static Optional<String> obstacle(DeadLetterContent deadLetter) {
        if (deadLetter.batch() != null) {
            return Optional.of("a batch is sent again as it is, without rules");
        }
        if (deadLetter.request().isEmpty()) {
            return Optional.of("the dead letter has no content, or does not name its tenant and signal");
        }
        return deadLetter.value().length > DryRun.MAX_BYTES
                ? Optional.of("the dead letter has more than " + DryRun.MAX_BYTES + " bytes, the limit for a dry run")
                : Optional.empty();
    }

    /// The answer of `/api/rules/try`.
    ///
    /// @param present the node's configuration, with the rules that are in force
    /// @throws IllegalArgumentException the draft has an error, or the dead letter has an [#obstacle]
    static Page of(DeadLetterContent deadLetter, String draft, Config present, DryRun dryRun) throws IOException {
        Optional<String> obstacle = obstacle(deadLetter);
        if (obstacle.isPresent()) {
            throw new IllegalArgumentException("no rules can be tried: " + obstacle.get());
        }
        Config drafted = read(draft, present);
        DryRunRowCollector rows = new DryRunRowCollector(deadLetter);
        DryRunOutputReport outputs =
                new DryRunOutputReport(present.get(OutputSettings.OUTPUTS), DeadLetterPreviewer.tenantOf(deadLetter));
        DryRun.Result result = dryRun.with(GatewayConfigFactory.of(drafted), RowRulesReader.book(drafted)).run(
                DeadLetterPreviewer.tenantOf(deadLetter),
                deadLetter.request().orElseThrow(),
                deadLetter.value(),
                deadLetter.value().length,
                rows.andThen(outputs::add),
                Function.identity());
        List<String> notes = verdicts(result);
        if (result.outcome() instanceof Accepted) {
            Stream.of(result.rules().notes(), outputs.lines())
                    .flatMap(lines -> lines.stream().limit(DeadLetterContent.SHOWN_ROWS))
                    .forEach(line -> notes.add(Character.toUpperCase(line.charAt(0)) + line.substring(1) + "."));
            if (Math.max(result.rules().notes().size(), outputs.lines().size()) > DeadLetterContent.SHOWN_ROWS) {
                notes.add("Further notes on rules and outputs are left out.");
            }
        }
        if (deadLetter.hasHashes()) {
            notes.add("The dead letter was kept without the values that the rules hide. No draft brings them"
                    + " back.");
        }
        present.differences(drafted).stream()
                .filter(key -> !RowRulesReader.isReloaded(key))
                .forEach(key -> notes.add("A change of `" + key + "` takes effect after a restart."));
        List<DisplayedTelemetryRow.Fields> shown = rows.after(result.outcome());
        return result.outcome() instanceof Accepted accepted
                ? new Page(accepted.rows(), accepted.rejected(), notes, shown)
                : new Page(0, 0, notes, shown);
    }

    private static Config read(String draft, Config present) {
        try {
            return DraftRulesReader.apply(draft, present);
        } catch (ConfigException e) {
            throw new IllegalArgumentException(
                    e.errors().stream().limit(MAX_ERRORS).collect(Collectors.joining("; ")), e);
        }
    }

    private static List<String> verdicts(DryRun.Result result) {
        List<String> notes = new ArrayList<>();
        if (result.outcome() instanceof Rejected rejected) {
            notes.add("Rejected as a whole: " + rejected.detail() + ".");
        }
        result.reasons().forEach(reason -> notes.add("Rejected: " + reason + "."));
        result.corrected().forEach((reason, rows) -> notes
                .add("Corrected in " + CountText.count(rows, "row") + ": " + reason.text() + "."));
        return notes;
    }
}
