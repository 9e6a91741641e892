package io.openwit.cost;

import com.google.common.collect.Streams;
import io.openwit.archive.scan.ArchiveScan.Joined;
import io.openwit.columnar.read.DecodedBatchRows;
import io.openwit.cost.CostReport.Suggestion;
import io.openwit.cost.SelectEdits.Edit;
import io.openwit.model.MalformedBatchException;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/// Runs each edit of an output's `select` beside the present `select`, and counts the difference. Owned by one thread.
///
/// A suggestion spares each row that may show an error, even if the archive has none, because it stays in the
/// configuration until the next incident.
final class CostSuggestions implements CostPass<CostSuggestions> {
    /// A smaller saving is not worth an entry.
    private static final double MIN_SHARE = 0.01;

    private final PredictedOutput present;
    private final List<Trial> trials;

    private record Trial(Edit edit, PredictedOutput output, RowTally saved) {}

    CostSuggestions(PredictedOutput present, List<Edit> edits) {
        this.present = present;
        trials = edits.stream().map(edit -> new Trial(edit, present.with(edit.selection()), new RowTally())).toList();
    }

    @Override
    public List<PredictedOutput> outputs() {
        return Stream.concat(Stream.of(present), trials.stream().map(Trial::output)).toList();
    }

    @Override
    public void add(Joined joined, DecodedBatchRows rows) throws MalformedBatchException {
        PredictedOutput.Chosen chosen = present.choose(joined, rows);
        MeasuredRows sent = present.measure(joined, rows, chosen);
        for (Trial trial : trials) {
            PredictedOutput.Chosen own = trial.output.choose(joined, rows);
            if (!own.rows().equals(chosen.rows()) || own.changesRows() || chosen.changesRows()) {
                // Rows share the bytes of their resource, and sampled spans grow, so the rest is measured again.
                trial.saved.bytes += sent.bytes() - trial.output.measure(joined, rows, own).bytes();
                trial.saved.rows += chosen.rows().cardinality() - own.rows().cardinality();
                BitSet lost = (BitSet) sent.errors().clone();
                lost.andNot(own.rows());
                trial.saved.errors += lost.cardinality();
            }
        }
    }

    /// @param other has the same edits
    @Override
    public void merge(CostSuggestions other) {
        Streams.forEachPair(trials.stream(), other.trials.stream(), (own, added) -> own.saved.merge(added.saved));
    }

    /// The largest saving first.
    ///
    /// @param sentBytes all bytes that the output sends
    /// @param scale as for [RowTally#total]
    List<Suggestion> list(long sentBytes, double scale) {
        return trials.stream()
                .map(trial -> new Suggestion(
                        titleOf(trial.edit), trial.edit.yaml(), trial.saved.total(scale).rows(),
                        trial.saved.total(scale).bytes(), (double) trial.saved.bytes / Math.max(1, sentBytes),
                        Math.round(trial.saved.errors * scale),
                        scale > 1 && trial.edit.selection().keptTraces().isPresent()))
                .filter(each -> each.share() >= MIN_SHARE).sorted(Comparator.comparingLong(each -> -each.bytes()))
                .toList();
    }

    private static String titleOf(Edit edit) {
        return edit.title() + (edit.replaces() ? " (replaces the present keys of the same names)" : "");
    }
}
