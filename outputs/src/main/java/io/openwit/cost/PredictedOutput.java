package io.openwit.cost;

import io.openwit.archive.ArchiveCatalogueEntry.Archived;
import io.openwit.archive.scan.ArchiveScan;
import io.openwit.archive.scan.ArchiveScan.Part;
import io.openwit.archive.scan.OtlpSizeMeter;
import io.openwit.columnar.read.DecodedBatchRows;
import io.openwit.handoff.select.OutputRowSelection;
import io.openwit.handoff.select.RowCap;
import io.openwit.handoff.select.RowCapper;
import io.openwit.handoff.select.RowChoice;
import io.openwit.handoff.select.RowCondition;
import io.openwit.model.Clocks;
import io.openwit.model.MalformedBatchException;
import io.openwit.model.NodeId;
import io.openwit.sampling.PredictedTraces;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/// Runs the selection of an output on archived rows, with the code that a running output uses. Owned by one thread.
///
/// The prediction assumes that tail sampling never fell back to sending all traces.
final class PredictedOutput {
    private static final long MINUTE_NANOS = Duration.ofMinutes(1).toNanos();

    /// Empty without `keep_traces` and `drop_traces`.
    final Optional<PredictedTraces> traces;

    private final OutputRowSelection configured;
    private final OutputRowSelection selection;
    private final Function<OutputRowSelection, PredictedTraces> newTraces;
    private final OtlpSizeMeter meter;
    private final double scaleInMinute;
    private final Clocks clocks;

    /// The caps hold for each node.
    private final Map<NodeId, RowCapper> cappers = new HashMap<>();

    /// The rows that the output would send.
    ///
    /// @param choices each covers some of them
    record Chosen(BitSet rows, List<RowChoice> choices) {
        boolean changesRows() {
            return choices.stream().anyMatch(RowChoice::changesRows);
        }

        DecodedBatchRows outgoing(DecodedBatchRows stored) {
            DecodedBatchRows changed = stored;
            for (RowChoice choice : choices) {
                changed = choice.outgoing(changed);
            }
            return changed;
        }
    }

    /// @param known the traces of a selection that keeps and drops the same ones, or empty
    /// @param scaleInMinute as [ArchiveSample#scaleInMinute]; 1 for all rows
    PredictedOutput(OutputRowSelection configured, Optional<PredictedTraces> known,
            Function<OutputRowSelection, PredictedTraces> newTraces, OtlpSizeMeter meter, double scaleInMinute,
            Clocks clocks) {
        this.scaleInMinute = scaleInMinute;
        this.configured = configured;
        this.newTraces = newTraces;
        this.meter = meter;
        this.clocks = clocks;
        traces = known.or(() -> configured.keptTraces().map(_ -> newTraces.apply(configured)));
        OutputRowSelection scaled = new OutputRowSelection(configured.signals(), configured.tenants(),
                configured.conditions().stream().map(this::scaled).toList());
        selection = traces.map(own -> scaled.withKeptTraces(own::isKept)).orElse(scaled);
    }

    private RowCondition scaled(RowCondition condition) {
        return condition instanceof RowCap cap
                ? new RowCap(cap.signal(), cap.where(), cap.by(), (int) Math.ceil(cap.perMinute() / scaleInMinute))
                : condition;
    }

    /// An output with another selection. The two share their traces if they keep and drop the same ones.
    PredictedOutput with(OutputRowSelection other) {
        boolean isAlike =
                other.keptTraces().equals(configured.keptTraces()) && other.dropping().equals(configured.dropping());
        return new PredictedOutput(other, traces.filter(_ -> isAlike), newTraces, meter, scaleInMinute, clocks);
    }

    /// The chosen rows as the backend gets them.
    MeasuredRows measure(ArchiveScan.Joined joined, DecodedBatchRows stored, Chosen chosen)
            throws MalformedBatchException {
        DecodedBatchRows rows = chosen.outgoing(stored);
        return MeasuredRows.of(rows, joined.parts(), chosen.rows, meter.measure(rows, joined.parts(), chosen.rows));
    }

    /// Call this once for each batch, because the caps count its rows.
    Chosen choose(ArchiveScan.Joined joined, DecodedBatchRows rows) {
        BitSet among = joined.rows();
        Chosen chosen = new Chosen(new BitSet(), new ArrayList<>());
        List<Part> parts = selection.takes(joined.tenant(), joined.signal()) ? joined.parts() : List.of();
        // The batches of one minute are chosen together, because a choice has a cost whatever its size.
        for (int first = 0, end = 0; first < parts.size(); first = end) {
            Archived batch = parts.get(first).batch();
            while (end < parts.size()
                    && parts.get(end).batch().arrivalNanos() / MINUTE_NANOS == batch.arrivalNanos() / MINUTE_NANOS) {
                end++;
            }
            BitSet wanted = among.get(0, parts.get(end - 1).end());
            wanted.clear(0, parts.get(first).from());
            chosen.choices.add(cappers.computeIfAbsent(batch.id().node(), _ -> new RowCapper(selection, clocks))
                    .choose(rows, wanted, joined.tenant(), batch.arrivalNanos(), false));
            chosen.rows.or(wanted);
        }
        return chosen;
    }
}
