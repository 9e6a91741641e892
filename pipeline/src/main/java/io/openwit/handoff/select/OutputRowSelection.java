package io.openwit.handoff.select;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.columnar.read.DecodedBatchRows;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.rules.condition.Condition;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;

/// The rows that an output gets: its keys `signals`, `tenants` and `select`. Immutable.
///
/// Design note: `select.exclude` and `select.min_severity` are not translated into a `where`, because a condition
/// cannot express how they treat missing values and the names of levels.
///
/// @param tenants empty for all tenants
/// @param conditions a row must meet each one that applies to its signal
public record OutputRowSelection(Set<Signal> signals, Set<TenantId> tenants,
        List<RowCondition> conditions) implements RowChooser {

    public static final OutputRowSelection ALL = new OutputRowSelection(EnumSet.allOf(Signal.class), Set.of());

    public OutputRowSelection {
        signals = Set.copyOf(signals);
        tenants = Set.copyOf(tenants);
        conditions = List.copyOf(conditions);
    }

    /// Without `select`.
    public OutputRowSelection(Set<Signal> signals, Set<TenantId> tenants) {
        this(signals, tenants, List.of());
    }

    /// Whether the output may get rows of such a batch.
    public boolean takes(TenantId tenant, Signal signal) {
        return signals.contains(signal) && takes(tenant);
    }

    public boolean takes(TenantId tenant) {
        return tenants.isEmpty() || tenants.contains(tenant);
    }

    /// Empty without `select.keep_traces` and `select.drop_traces`.
    public Optional<KeptTraceSampler> keptTraces() {
        return conditions.stream().filter(KeptTraceSampler.class::isInstance).map(KeptTraceSampler.class::cast)
                .findAny();
    }

    /// The conditions of `select.drop_traces`.
    public Map<Signal, Condition> dropping() {
        return conditions.stream().filter(DroppedTraceFilter.class::isInstance)
                .map(each -> ((DroppedTraceFilter) each).dropping()).findAny().orElse(Map.of());
    }

    /// A short text that is equal for the selections which keep and drop the same traces. Postgres stores it.
    public String keepingKey() {
        String text = new TreeSet<>(tenants) + " " + new TreeMap<>(keptTraces().orElseThrow().keeping())
                + (dropping().isEmpty() ? "" : " " + new TreeMap<>(dropping()));
        return UUID.nameUUIDFromBytes(text.getBytes(UTF_8)).toString();
    }

    /// Whether `select.keep_traces` may keep a trace that it did not keep in an earlier selection, which had it too.
    public boolean mayKeepMoreThan(OutputRowSelection earlier) {
        KeptTraceSampler before = earlier.keptTraces().orElseThrow();
        boolean hasMoreTenants =
                !earlier.tenants.isEmpty() && (tenants.isEmpty() || !earlier.tenants.containsAll(tenants));
        return keptTraces().filter(now -> hasMoreTenants || !now.keeping().equals(before.keeping())
                || now.waitTime().compareTo(before.waitTime()) > 0).isPresent();
    }

    /// The selection of a running output that knows which traces are kept.
    public OutputRowSelection withKeptTraces(KeptTraceSampler.KeptTraces isKept) {
        return new OutputRowSelection(signals, tenants, conditions.stream()
                .map(each -> each.withKeptTraces(isKept))
                .toList());
    }

    /// The entries of `select.cap`.
    public List<RowCap> caps() {
        return conditions.stream().filter(RowCap.class::isInstance).map(RowCap.class::cast).toList();
    }

    /// The keys of `select.omit`.
    public OmittedAttributes omitted() {
        return conditions.stream().filter(OmittedAttributes.class::isInstance).map(OmittedAttributes.class::cast)
                .findAny().orElse(OmittedAttributes.NONE);
    }

    /// The same selection with further keys in `select.omit`.
    public OutputRowSelection omitting(List<String> keys) {
        List<String> all = Stream.concat(omitted().keys().stream(), keys.stream()).distinct().toList();
        return all.isEmpty() ? this : new OutputRowSelection(signals, tenants,
                Stream.concat(rowConditions().stream(), Stream.of(new OmittedAttributes(all))).toList());
    }

    /// The conditions that decide which rows are sent: all but `select.omit`.
    public List<RowCondition> rowConditions() {
        return conditions.stream().filter(each -> !(each instanceof OmittedAttributes)).toList();
    }

    @Override
    public boolean inspectsRows(Signal signal) {
        return conditions.stream().anyMatch(condition -> condition.appliesTo(signal));
    }

    @Override
    public RowChoice choose(DecodedBatchRows rows, BitSet wanted) {
        Map<String, Integer> leftOut = narrow(rows, wanted);
        return new RowChoice(wanted, leftOut, sampledAmong(rows, wanted),
                keptTraces().map(kept -> kept.lastBeforeCap(rows, wanted)).orElseGet(BitSet::new),
                omitted().appliesTo(rows.signal()) ? omitted() : OmittedAttributes.NONE);
    }

    /// Clears the bits of the rows that `select` leaves out.
    ///
    /// @param wanted has no bit beyond the last row
    /// @return the numbers of these rows, by the first key that leaves them out
    public Map<String, Integer> narrow(DecodedBatchRows rows, BitSet wanted) {
        Map<String, Integer> leftOut = new HashMap<>();
        for (RowCondition condition : conditions) {
            int before = wanted.cardinality();
            condition.narrow(rows, wanted);
            if (wanted.cardinality() < before) {
                leftOut.merge(condition.key(), before - wanted.cardinality(), Integer::sum);
            }
        }
        return leftOut;
    }

    /// The spans that must leave with a new threshold. Call this directly after [#narrow], with its result.
    public SampledSpans sampledAmong(DecodedBatchRows rows, BitSet wanted) {
        if (rows.signal() != Signal.TRACES) {
            return SampledSpans.NONE;
        }
        return conditions.stream().map(condition -> condition.sampledAmong(rows, wanted))
                .filter(sampled -> !sampled.isEmpty()).findAny().orElse(SampledSpans.NONE);
    }

    /// The key that leaves out a batch which the output does not [#takes].
    public String keyAgainst(Signal signal) {
        return signals.contains(signal) ? "tenants" : "signals";
    }

    /// The same selection without `select.sample`, `select.keep_traces` and `select.drop_traces`.
    public OutputRowSelection withAllTraces() {
        return new OutputRowSelection(signals, tenants, conditions.stream()
                .filter(each -> !(each instanceof TraceSampler || each instanceof KeptTraceSampler
                        || each instanceof DroppedTraceFilter))
                .toList());
    }

    /// The same signals and tenants, with no other key of `select` than `omit`.
    public OutputRowSelection withAllRows() {
        return new OutputRowSelection(signals, tenants).omitting(omitted().keys());
    }
}
