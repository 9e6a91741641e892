package io.openwit.cost;

import static io.openwit.cost.ErrorConditions.anyOf;
import static java.util.stream.Collectors.joining;

import io.openwit.cost.ErrorConditions.Level;
import io.openwit.handoff.select.DroppedTraceFilter;
import io.openwit.handoff.select.KeptTraceSampler;
import io.openwit.handoff.select.OutputRowSelection;
import io.openwit.handoff.select.RowCap;
import io.openwit.handoff.select.RowCondition;
import io.openwit.handoff.select.TraceSampler;
import io.openwit.handoff.select.WhereCondition;
import io.openwit.model.Signal;
import io.openwit.rules.condition.Condition;
import io.openwit.rules.condition.ValueExpression;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Writes the edits of an output's `select` that `cost` tries. No edit leaves out the first rows of an error that the
/// output gets without it: see [ErrorConditions].
///
/// An edit consists of whole keys. If `select` already has such a key, the edit includes its conditions and replaces
/// it, so a tenant gets no such suggestion: it would show the operator's conditions. No edit sets `min_severity`, which
/// would also leave out a failed request in an access log of the level DEBUG.
final class SelectEdits {
    private static final int LOGS_PER_MINUTE = 100;
    private static final double SHARE = 0.1;
    private static final Duration WAIT = Duration.ofSeconds(30);

    /// The trace of such a log may fail later.
    private static final String IN_TRACE = "trace_id is not null";

    private final OutputRowSelection present;
    private final SavingCandidates candidates;
    private final Map<Signal, Condition> keeping;
    private final TraceSampler sampler;

    /// @param yaml whole keys of `select`
    /// @param replaces whether the present `select` has some of these keys, whose conditions the YAML then repeats
    /// @param selection the present one with these keys
    record Edit(String title, String yaml, boolean replaces, OutputRowSelection selection) {}

    SelectEdits(OutputRowSelection present, SavingCandidates candidates) {
        this.present = present;
        this.candidates = candidates;
        keeping = present.keptTraces().map(KeptTraceSampler::keeping).orElse(Map.of());
        sampler = present.keptTraces().map(KeptTraceSampler::others).or(() -> all(TraceSampler.class).findAny())
                .orElse(new TraceSampler(1));
    }

    List<Edit> list() {
        List<Edit> edits = new ArrayList<>();
        offer(edits, () -> where("leave out debug logs outside traces", Stream.of(IN_TRACE), Level.DEBUG));
        candidates.dominantPattern().map(text -> "coalesce(log_pattern(body), '') != '" + text.replace("'", "''") + "'")
                .ifPresent(isOther -> offer(edits,
                        () -> where("leave out a dominant log line", Stream.of(isOther, IN_TRACE), Level.INFO)));
        if (present.caps().isEmpty()) {
            offer(edits, this::cap);
        }
        if (present.dropping().isEmpty()) {
            Condition passed =
                    Condition.parse(Signal.TRACES, String.join("\n    and ", ErrorConditions.PASSED_HEALTH_CHECK));
            offer(edits, () -> traces("leave out health checks that pass", sampler, Map.of(Signal.TRACES, passed)));
        }
        if (sampler.share() > SHARE) {
            offer(edits, () -> traces("send all traces with an error, and a tenth of the others",
                    new TraceSampler(SHARE, sampler.by()), present.dropping()));
        }
        List<String> keys = candidates.keysToOmit();
        if (!keys.isEmpty()) {
            edits.add(omit(present.omitting(keys)));
        }
        return edits;
    }

    private static void offer(List<Edit> edits, Supplier<Edit> edit) {
        try {
            edits.add(edit.get());
        } catch (IllegalArgumentException _) {
            // Together with the present condition, the edit exceeds the length or the depth that a condition may have.
        }
    }

    /// @param spared with these terms, or above the level, a log is sent
    private Edit where(String title, Stream<String> spared, Level level) {
        Map<Signal, Condition> where = new EnumMap<>(Signal.class);
        all(WhereCondition.class).forEach(each -> where.put(each.signal(), each.condition()));
        where.merge(Signal.LOGS, Condition.parse(Signal.LOGS, anyOf(Stream.concat(spared, logsAbove(level).stream()))),
                (own, added) -> Condition.parse(Signal.LOGS, "(" + own + ")\n    and (" + added + ")"));
        return edit(title, "where:" + yamlOf(where, "traces"), List.of("where"),
                where.entrySet().stream().map(each -> new WhereCondition(each.getKey(), each.getValue())));
    }

    /// It counts no errors, because the first ones of an incident may have the pattern of those that are always there.
    private Edit cap() {
        // Kept traces are exempt from a cap.
        Stream<String> spared =
                Stream.concat(Stream.of(IN_TRACE).filter(_ -> keeping.isEmpty()), logsAbove(Level.WARN).stream());
        List<String> by = List.of("service_name", "severity", "log_pattern(body)");
        String counted = "not (" + anyOf(spared) + ")";
        return edit("rate-limit repeated log lines",
                "cap:\n  - {signal: logs, by: " + by + ", per_minute: " + LOGS_PER_MINUTE + ", where: "
                        + quoted(counted) + "}",
                List.of(), Stream.of(new RowCap(Signal.LOGS, Optional.of(Condition.parse(Signal.LOGS, counted)),
                        by.stream().map(key -> ValueExpression.ofKey(Signal.LOGS, key)).toList(), LOGS_PER_MINUTE)));
    }

    private List<String> logsAbove(Level level) {
        return ErrorConditions.logsAbove(level, candidates.resultKeys());
    }

    /// Each edit that leaves out traces also keeps those with an error. It has no `per_minute`, because traces that
    /// only seem to have an error could use up any limit.
    private Edit traces(String title, TraceSampler others, Map<Signal, Condition> dropping) {
        Map<Signal, Condition> kept = new EnumMap<>(Signal.class);
        kept.put(Signal.TRACES, alsoKeeping(Signal.TRACES, ErrorConditions.FAILED_SPAN));
        kept.put(Signal.LOGS, alsoKeeping(Signal.LOGS, logsAbove(Level.WARN)));
        Duration wait = present.keptTraces().map(KeptTraceSampler::waitTime).orElse(WAIT);
        boolean hasLimit = present.keptTraces().flatMap(KeptTraceSampler::perMinute).isPresent();
        String yaml = "sample: " + BigDecimal.valueOf(others.share()).toPlainString()
                + (dropping.isEmpty() ? "" : "\ndrop_traces:" + yamlOf(dropping, "spans"))
                + "\nkeep_traces:" + yamlOf(kept, "spans")
                + (wait.equals(WAIT) ? "" : "\n  wait: " + wait.toMillis() + "ms");
        return edit(title + (hasLimit ? ", without the present per_minute" : ""), yaml,
                List.of("sample", "drop_traces", "keep_traces"),
                Stream.concat(Stream.of(new DroppedTraceFilter(dropping)).filter(_ -> !dropping.isEmpty()),
                        Stream.of(new KeptTraceSampler(kept, wait, others, Optional.empty()))));
    }

    private Condition alsoKeeping(Signal signal, List<String> terms) {
        String own = keeping.containsKey(signal) ? keeping.get(signal).toString() : "";
        String suggested = String.join(" or ", terms);
        boolean hasAll = own.equals(suggested) || own.endsWith(" or " + suggested);
        Stream<String> added = terms.stream().filter(term -> !hasAll && !term.equals(own));
        return Condition.parse(signal, anyOf(Stream.concat(Stream.of(own).filter(text -> !text.isEmpty()), added)));
    }

    private Edit omit(OutputRowSelection omitting) {
        return new Edit("omit large attributes", omitting.omitted().keys().stream().map(SelectEdits::quoted)
                .collect(joining(", ", "omit: [", "]")),
                !present.omitted().keys().isEmpty(), omitting);
    }

    /// @param keys the conditions of these keys give way to the added ones
    private Edit edit(String title, String yaml, List<String> keys, Stream<? extends RowCondition> added) {
        List<RowCondition> conditions =
                Stream.concat(present.conditions().stream().filter(each -> !keys.contains(each.key())), added).toList();
        return new Edit(title, yaml, present.conditions().stream().map(RowCondition::key).anyMatch(keys::contains),
                new OutputRowSelection(present.signals(), present.tenants(), conditions));
    }

    private <T> Stream<T> all(Class<T> type) {
        return present.conditions().stream().filter(type::isInstance).map(type::cast);
    }

    /// @param traces the key of the condition for spans
    private static String yamlOf(Map<Signal, Condition> conditions, String traces) {
        return conditions.entrySet().stream().sorted(Map.Entry.comparingByKey())
                .map(each -> "\n  " + (each.getKey() == Signal.TRACES ? traces : each.getKey().label()) + ": "
                        + quoted(each.getValue().toString()))
                .collect(joining());
    }

    /// A text in the double quotes of YAML, which reads an indented line break as a blank. The configuration would take
    /// `${` for a variable.
    private static String quoted(String text) {
        return Pattern.compile("(?!\n {4}(or|and) )[\"\\\\\\p{C}\\p{Zl}\\p{Zp}]").matcher(text.replace("${", "$${"))
                .replaceAll(found -> Matcher.quoteReplacement(switch (found.group()) {
                    case "\"", "\\" -> "\\" + found.group();
                    default -> "\\U%08x".formatted(found.group().codePointAt(0));
                })).transform(escaped -> '"' + escaped + '"');
    }
}
