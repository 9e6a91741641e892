package io.openwit.output;

import io.openwit.handoff.BacklogSkipper;
import io.openwit.handoff.WalRange;
import io.openwit.model.WalEpochStart;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Records as gaps the batches of which a backend has rejected a whole request. A backend may do that for hours, so
/// further batches extend the latest gap and need no file of their own.
///
/// The gap is recorded when all earlier batches have an answer. If the output restarts before that, it sends the
/// rejected rows again. If the backend answers other rows of the same batch with an error, the dead letter of that
/// batch takes the rejected rows too, and the batch leaves no gap. A backfill of the gap leaves out the rows that were
/// in other requests.
///
/// Owned by the handoff's thread.
final class RejectedBatchGaps implements BacklogSkipper.Recorder {
    private static final Logger LOG = Logger.getLogger(RejectedBatchGaps.class.getName());

    /// Each extension writes the whole file, so a gap with this many ranges is followed by a new one.
    static final int MAX_RANGES = 4096;

    private final OutputDirectory output;
    private final WalEpochStart start;
    private final LongSupplier newRows;
    private @Nullable OutputGap latest;
    private long latestRows;

    /// @param newRows gives the rows in the ranges of the present call of [#record]
    RejectedBatchGaps(OutputDirectory output, WalEpochStart start, LongSupplier newRows) {
        this.newRows = newRows;
        this.output = output;
        this.start = start;
    }

    @Override
    public void record(List<WalRange> ranges) throws IOException {
        OutputGap gap = latest;
        latest = null; // after a failure, the file may have some of the ranges already
        // The list is empty if a backfill or an operator has deleted the file.
        List<WalRange> all = new ArrayList<>(gap == null ? List.of() : gap.ranges(output.disk()));
        if (gap == null || all.isEmpty() || all.size() >= MAX_RANGES) {
            OutputGap first = OutputGap.leave(output, start, ranges);
            latestRows = newRows.getAsLong();
            OutputGapRows.write(output.disk(), first, latestRows);
            latest = first;
            LOG.warning("output left a gap, because its backend rejected rows: file=" + latest.file());
        } else {
            all.addAll(ranges);
            latestRows += newRows.getAsLong();
            latest = gap.extend(output, start, all, latestRows);
        }
    }
}
