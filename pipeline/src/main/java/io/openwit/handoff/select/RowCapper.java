package io.openwit.handoff.select;

import io.openwit.columnar.read.DecodedBatchRows;
import io.openwit.columnar.read.DecodedColumn;
import io.openwit.model.Clocks;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.rules.condition.OperandValue;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;

/// Applies the `select` of one output to its batches, with the caps. Each row must be shown to it only once.
///
/// Owned by one thread.
///
/// Design note: the output's thread applies `select`, and the backlog pool does not, because the caps and the sent
/// record depend on the order of the rows.
public final class RowCapper {
    private static final long MIXER = 0x9E3779B97F4A7C15L;

    private final OutputRowSelection selection;
    private final List<RowCap> caps;
    private final CapCounter counter;

    /// @param selection knows the kept traces
    public RowCapper(OutputRowSelection selection, Clocks clocks) {
        this.selection = selection;
        caps = selection.caps();
        counter = new CapCounter(clocks);
    }

    public CapCounter counter() {
        return counter;
    }

    /// As [RowChooser#choose].
    ///
    /// @param keepsAllTraces whether it is in doubt which traces are kept
    public RowChoice choose(
            DecodedBatchRows rows, BitSet wanted, TenantId tenant, long arrivalNanos, boolean keepsAllTraces) {
        RowChoice choice = (keepsAllTraces ? selection.withAllTraces() : selection).choose(rows, wanted);
        for (int i = 0; i < caps.size(); i++) {
            RowCap cap = caps.get(i);
            if (cap.appliesTo(rows.signal()) && !wanted.isEmpty()) {
                IntPredicate isCounted = isOfKeptTrace(rows, keepsAllTraces).negate()
                        .and(cap.where().map(condition -> condition.on(rows)).orElse(_ -> true));
                count(cap, rows, isCounted, counter.minuteOf(i, tenant, arrivalNanos), choice);
            }
        }
        return choice;
    }

    private IntPredicate isOfKeptTrace(DecodedBatchRows rows, boolean keepsAllTraces) {
        KeptTraceSampler sampler = selection.keptTraces().orElse(null);
        if (sampler == null || sampler.keeping().isEmpty() || rows.signal() != Signal.LOGS) {
            return _ -> false;
        }
        DecodedColumn traces = rows.column("trace_id");
        return row -> !traces.isNull(row)
                && (keepsAllTraces || sampler.isKept().test(KeptTraceSampler.idOf(traces, row)));
    }

    private static void count(
            RowCap cap, DecodedBatchRows rows, IntPredicate isCounted, CapCounter.Minute minute, RowChoice choice) {
        List<IntFunction<OperandValue>> by = cap.by().stream().map(each -> each.on(rows)).toList();
        DecodedColumn services = rows.column("service_name");
        BitSet wanted = choice.rows();
        int leftOut = 0;
        for (int row = wanted.nextSetBit(0); row >= 0; row = wanted.nextSetBit(row + 1)) {
            if (!isCounted.test(row)) {
                continue;
            }
            CapCounter.Group own = minute.group(hashOf(by, row));
            CapCounter.Group group = own != null ? own : minute.groupOfService(services.hash(row));
            long number = minute.count(group);
            // A further attribute would move a metric point to a series of its own.
            if (number == cap.perMinute() && rows.signal() != Signal.METRICS) {
                choice.lastBeforeCap().set(row);
            } else if (number > cap.perMinute()) {
                wanted.clear(row);
                leftOut++;
                int at = row;
                minute.leftOut(group, RowCap.KEY,
                        () -> own != null ? nameOf(cap, by, at) : "further groups of " + services.text(at),
                        cap.perMinute());
            }
        }
        if (leftOut > 0) {
            choice.leftOut().merge(RowCap.KEY, leftOut, Integer::sum);
        }
    }

    private static long hashOf(List<IntFunction<OperandValue>> by, int row) {
        long hash = 0;
        for (int i = 0; i < by.size(); i++) {
            hash = hash * MIXER + by.get(i).apply(row).hash();
        }
        return hash;
    }

    private static String nameOf(RowCap cap, List<IntFunction<OperandValue>> by, int row) {
        return by.isEmpty() ? cap.signal().label()
                : by.stream().map(each -> each.apply(row)).map(value -> value.isNull() ? "null" : value.string())
                        .collect(Collectors.joining(" · "));
    }
}
