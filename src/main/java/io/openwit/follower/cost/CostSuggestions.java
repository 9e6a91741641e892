package io.openwit.follower.cost;

import io.openwit.base.model.Signal;
import io.openwit.follower.archive.scan.ArchiveScan;
import io.openwit.follower.cost.CostReport.Suggestion;
import io.openwit.follower.handoff.select.DroppedTraceFilter;
import io.openwit.follower.handoff.select.KeptTraceSampler;
import io.openwit.follower.handoff.select.MinSeverityCondition;
import io.openwit.follower.handoff.select.OutputRowSelection;
import io.openwit.follower.handoff.select.RowCap;
import io.openwit.follower.handoff.select.RowCondition;
import io.openwit.follower.handoff.select.TraceSampler;
import io.openwit.follower.handoff.select.WhereCondition;
import io.openwit.wire.condition.Condition;
import io.openwit.wire.condition.ValueExpression;
import io.openwit.wire.rules.LogSeverities;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Tries some fixed entries of `select` on the rows that an output sends, each entry alone. Owned by one thread.
final class CostSuggestions {
    /// A smaller saving is not worth an entry.
    private static final double MIN_SHARE = 0.01;

    /// A log pattern with this share of the bytes is dominant.
    private static final double DOMINANT_SHARE = 0.1;

    private static final String HEALTH_CHECK = "parent_span_id is null and split_part(coalesce(attributes['url.path'],"
            + " attributes['http.route'], attributes['http.target'], name), '/', -1) in ('health', 'healthz',"
            + " 'healthcheck', 'ready', 'readyz', 'readiness', 'live', 'livez', 'liveness', 'ping')";
    private static final String FAILED = "status_code = 2";
    private static final String ERROR = "severity >= 17";
    private static final Duration WAIT = Duration.ofSeconds(30);

    private final List<Trial> trials = new ArrayList<>();
    private final boolean hasWhereForLogs;
    private final RowTally sent = new RowTally();

    private record Trial(String title, String yaml, PredictedOutput output, RowTally saved) {}

    /// @param present an entry is tried only if this selection lacks its keys
    CostSuggestions(OutputRowSelection present, Function<OutputRowSelection, PredictedOutput> outputs) {
        List<RowCondition> conditions = present.conditions();
        hasWhereForLogs =
                conditions.stream().anyMatch(each -> each instanceof WhereCondition && each.appliesTo(Signal.LOGS));
        Set<String> keys = conditions.stream().map(RowCondition::key).collect(Collectors.toSet());
        BiConsumer<List<String>, List<RowCondition>> offer = (texts, tried) -> trials.add(new Trial(
                texts.getFirst(), texts.getLast(),
                outputs.apply(new OutputRowSelection(EnumSet.allOf(Signal.class), Set.of(), tried)), new RowTally()));
        if (!keys.contains("min_severity")) {
            offer.accept(List.of("leave out debug logs", "min_severity: INFO"),
                    List.of(new MinSeverityCondition(LogSeverities.INFO)));
        }
        if (!keys.contains("drop_traces")) {
            offer.accept(List.of("leave out health checks", "drop_traces: {spans: " + quoted(HEALTH_CHECK) + "}"),
                    List.of(new DroppedTraceFilter(Map.of(Signal.TRACES, Condition.parse(Signal.TRACES, HEALTH_CHECK))),
                            new KeptTraceSampler(Map.of(), WAIT, new TraceSampler(1))));
        }
        if (!keys.contains("cap")) {
            List<ValueExpression> by = Stream.of("service_name", "log_pattern(body)")
                    .map(key -> ValueExpression.ofKey(Signal.LOGS, key)).toList();
            RowCap cap = new RowCap(Signal.LOGS, Optional.empty(), by, 100);
            offer.accept(List.of("rate-limit repeated log lines", "cap: [" + cap + "]"), List.of(cap));
        }
        if (present.keptTraces().isEmpty() && !keys.contains("sample")) {
            Map<Signal, Condition> keeping = Map.of(
                    Signal.TRACES, Condition.parse(Signal.TRACES, FAILED), Signal.LOGS,
                    Condition.parse(Signal.LOGS, ERROR));
            offer.accept(List.of("send all traces with an error, and a tenth of the others",
                    "sample: 0.1\nkeep_traces: {spans: " + quoted(FAILED) + ", logs: " + quoted(ERROR) + "}"),
                    List.of(new KeptTraceSampler(keeping, WAIT, new TraceSampler(0.1))));
        }
    }

    Stream<PredictedOutput> outputs() {
        return trials.stream().map(Trial::output);
    }

    /// @param measured the rows that the output sends
    void add(ArchiveScan.Joined joined, MeasuredRows measured) {
        sent.addAll(measured, measured.counted());
        for (Trial trial : trials) {
            BitSet saved = (BitSet) measured.counted().clone();
            saved.andNot(trial.output.choose(joined, measured.rows(), measured.counted()).rows());
            trial.saved.addAll(measured, saved);
        }
    }

    /// At most five, the largest saving first.
    ///
    /// @param patterns of the logs that the output sends
    /// @param scale as for [RowTally#total]
    List<Suggestion> list(LargestKeys patterns, double scale) {
        Stream<Suggestion> ofPattern = patterns.largest(CostBreakdown.LINES).stream()
                .filter(pattern -> !hasWhereForLogs && pattern.errors == 0 && !pattern.key.isEmpty()
                        && pattern.bytes >= DOMINANT_SHARE * sent.bytes)
                .limit(1)
                .map(pattern -> suggestion("leave out a dominant log line", without(pattern.key), pattern, scale));
        return Stream
                .concat(trials.stream().map(each -> suggestion(each.title, each.yaml, each.saved, scale)), ofPattern)
                .filter(each -> each.share() >= MIN_SHARE).sorted(Comparator.comparingLong(each -> -each.bytes()))
                .toList();
    }

    private Suggestion suggestion(String title, String yaml, RowTally saved, double scale) {
        return new Suggestion(title, yaml, saved.total(scale).rows(), saved.total(scale).bytes(),
                (double) saved.bytes / Math.max(1, sent.bytes), Math.round(saved.errors * scale));
    }

    private static String without(String pattern) {
        return "where: {logs: " + quoted("coalesce(log_pattern(body), '') != '" + pattern.replace("'", "''") + "'")
                + "}";
    }

    /// A text in the double quotes of YAML. The configuration would take `${` for a variable.
    private static String quoted(String text) {
        return Pattern.compile("[\"\\\\\\p{C}\\p{Zl}\\p{Zp}]").matcher(text.replace("${", "$${"))
                .replaceAll(found -> Matcher.quoteReplacement(switch (found.group()) {
                    case "\"", "\\" -> "\\" + found.group();
                    default -> "\\U%08x".formatted(found.group().codePointAt(0));
                })).transform(escaped -> '"' + escaped + '"');
    }
}
