package io.openwit.follower.traces;

import com.google.common.collect.Sets;
import com.google.common.primitives.ImmutableLongArray;
import io.openwit.base.model.Clocks;
import io.openwit.base.model.FailureText;
import io.openwit.base.model.MalformedBatchException;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.follower.handoff.FrameDuplicateRemover;
import io.openwit.follower.handoff.select.DroppedTraceFilter;
import io.openwit.follower.handoff.select.KeptTraceSampler;
import io.openwit.wal.Frame;
import io.openwit.wire.columnar.bytes.LongArrayList;
import io.openwit.wire.columnar.read.DecodedBatchRows;
import io.openwit.wire.columnar.read.DecodedColumn;
import io.openwit.wire.columnar.read.SealedBatchDecoder;
import io.openwit.wire.condition.Condition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.LongUnaryOperator;

/// The traces to keep or to drop in the batches that a [KeptTraceFinder] has read since its last report, and the doubts
/// about them. Times are by the WAL's clock. Owned by the finder's thread.
final class UnreportedTraces {
    /// So many ids are reported at once. If the store is away, further ones are noted up to [#MAX_IDS], and then all
    /// traces are in doubt.
    private static final int USUAL_IDS = 1 << 14;

    private static final int MAX_IDS = 1 << 18;
    private static final String TRACE = "trace_id";
    private static final String SERVICE = "service_name";

    private final Map<Signal, Condition> keeping;
    private final Map<Signal, Condition> dropping;
    private final KeptTraceShares shares;
    private final SealedBatchDecoder decoder = new SealedBatchDecoder(FrameDuplicateRemover.MAX_BYTES);

    /// The tenants whose ids had no room.
    private final Set<TenantId> refused = new HashSet<>();

    private LongArrayList ids = new LongArrayList(USUAL_IDS);
    private String doubt = "";
    private long fromNanos = Long.MAX_VALUE;
    private long toNanos = Long.MIN_VALUE;

    UnreportedTraces(KeptTraceSampler sampler, Map<Signal, Condition> dropping, Clocks clocks) {
        this.dropping = dropping;
        keeping = sampler.keeping();
        shares = new KeptTraceShares(sampler.waitTime(), clocks);
    }

    boolean looksAt(Signal signal) {
        return keeping.containsKey(signal) || dropping.containsKey(signal);
    }

    boolean isLarge() {
        return ids.size >= USUAL_IDS;
    }

    /// @param frame of a signal that it [#looksAt]
    /// @param room how many more ids the output can remember
    void note(Frame frame, int room) {
        long arrival = frame.arrivalNanos();
        TenantId tenant = frame.header().tenant();
        Signal signal = frame.header().signal();
        Optional<Condition> keeps = Optional.ofNullable(keeping.get(signal));
        Optional<Condition> drops = Optional.ofNullable(dropping.get(signal));
        Set<String> read = new HashSet<>(List.of(TRACE, SERVICE));
        keeps.ifPresent(condition -> read.addAll(condition.columns()));
        drops.ifPresent(condition -> read.addAll(Sets.union(condition.columns(), Set.of("tenant"))));
        DecodedBatchRows rows;
        try {
            rows = decoder.open(signal, frame.lentRows(), read::contains);
        } catch (IOException | MalformedBatchException e) {
            noteDoubt(arrival, arrival, "batch " + frame.id() + " cannot be read: " + FailureText.of(e));
            return;
        }
        boolean hasShare = shares.admits(tenant, room - ids.size);
        int before = ids.size;
        keeps.ifPresent(condition -> noteIds(tenant, rows, condition.on(rows), LongUnaryOperator.identity(), arrival));
        drops.ifPresent(
                condition -> noteIds(tenant, rows, condition.on(rows), DroppedTraceFilter.idsOf(rows), arrival));
        if (ids.size == before) {
            return;
        }
        widen(arrival, arrival);
        if (!hasShare && (refused.size() < KeptTraceGate.MAX_DOUBTED_TENANTS || refused.contains(tenant))) {
            refused.add(tenant);
            ids.size = before;
        }
        shares.take(tenant, ids.size - before);
    }

    private void noteIds(TenantId tenant, DecodedBatchRows rows, IntPredicate isMet, LongUnaryOperator naming,
            long arrivalNanos) {
        DecodedColumn traces = rows.column(TRACE);
        DecodedColumn services = rows.column(SERVICE);
        long last = 0;
        for (int row = 0; row < rows.rows(); row++) {
            if (!traces.isNull(row) && isMet.test(row) && KeptTraceSampler.idOf(traces, row) != last) {
                last = KeptTraceSampler.idOf(traces, row);
                if (ids.size == MAX_IDS) {
                    noteDoubt(arrivalNanos, arrivalNanos, "too many traces were kept while Postgres was away");
                    return;
                }
                ids.put(naming.applyAsLong(last));
                shares.count(tenant, services, row);
            }
        }
    }

    /// Says that any trace of this time may be kept.
    void noteDoubt(long from, long to, String why) {
        doubt = why;
        widen(from, to);
    }

    private void widen(long from, long to) {
        fromNanos = Math.min(fromNanos, from);
        toNanos = Math.max(toNanos, to);
    }

    /// @param latestFromNanos each block begins at this time or earlier
    List<KeptTraceBlock> blocks(long latestFromNanos) {
        List<KeptTraceBlock> blocks = new ArrayList<>();
        long from = Math.min(fromNanos, latestFromNanos);
        if (ids.size > 0 || !doubt.isEmpty()) {
            ImmutableLongArray all = ImmutableLongArray.copyOf(Arrays.stream(ids.array, 0, ids.size));
            blocks.add(new KeptTraceBlock(from, toNanos, all, doubt, Optional.empty()));
        }
        for (TenantId tenant : refused) {
            blocks.add(new KeptTraceBlock(
                    from, toNanos, ImmutableLongArray.of(), shares.refusal(tenant), Optional.of(tenant)));
        }
        return blocks;
    }

    /// Call this when the [#blocks] are reported.
    void clear() {
        ids = ids.size > USUAL_IDS ? new LongArrayList(USUAL_IDS) : ids;
        ids.size = 0;
        refused.clear();
        doubt = "";
        fromNanos = Long.MAX_VALUE;
        toNanos = Long.MIN_VALUE;
    }
}
