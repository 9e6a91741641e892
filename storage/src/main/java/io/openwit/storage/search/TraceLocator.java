package io.openwit.storage.search;

import io.openwit.model.Clocks;
import io.openwit.model.Signal;
import io.openwit.storage.sql.QueryFailedException;
import io.openwit.storage.sql.QueryResultSink;
import io.openwit.storage.sql.SqlQueryRunner;
import io.openwit.storage.sql.VisibleTenants;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Finds when a trace has happened. It searches the slices of a time from new to old, up to the first row, and then the
/// time around the trace until that has no further rows.
///
/// A search of a week takes minutes, so it has [Step]s, between which the caller can show progress or give up.
/// Owned by one thread, and used for one step.
///
/// The margin around a trace is one minute at 10,000 rows/s, and a small storage is searched completely. The search
/// misses rows beyond a longer pause, unless the caller asks for the whole time.
public final class TraceLocator {
    private static final long STEP_NANOS = Duration.ofSeconds(1).toNanos();
    private static final long HOUR_SECONDS = Duration.ofHours(1).toSeconds();

    /// The time that is searched on both sides of a trace, in seconds: the longest of these that takes only one slice.
    private static final List<Long> MARGINS = List.of(60L, 600L, HOUR_SECONDS, 24 * HOUR_SECONDS, TimeSlice.ALL.to());

    /// A program may use one trace id for ever, so the time around a trace grows only so often.
    private static final int MAX_WIDENINGS = 16;

    /// A root span may have begun long before its children, and is looked for in so many earlier slices.
    private static final int MAX_ROOT_SLICES = 3;

    private final SqlQueryRunner store;
    private final TimeSlicer slicer;
    private final Clocks clocks;
    private final Question question;
    private final List<Hit> hits = new ArrayList<>();
    private final Set<String> warnings = new LinkedHashSet<>();
    private boolean hasRoot;

    /// @param id 32 hex digits
    /// @param near the second of a row that may belong to the trace, where the search begins
    /// @param isWhole whether all of `time` is searched, and nothing else
    public record Question(String id, VisibleTenants visible, TimeSlice time, Optional<Long> near, boolean isWhole) {}

    /// A page of the admin port.
    ///
    /// @param spans conditions in SQL for the rows that this step has found, and `logs` likewise
    /// @param searched the time of this step, or in the last step that of the whole search, in words
    /// @param isPartial whether the trace may have further rows outside of that time
    /// @param next continues the search; empty in the last step
    public record Step(List<Found> spans, List<Found> logs, String searched, boolean isPartial, List<String> warnings,
            Optional<String> next) {}

    /// @param from the second of the first row that `where` selects
    public record Found(long from, String where) {}

    private enum Rows {
        SPANS(Signal.TRACES, "start_time", ""),
        LOGS(Signal.LOGS, "event_time", ""),
        SPANS_WITHOUT_START(Signal.TRACES, "end_time", " and start_time is null");

        private final Signal signal;
        private final String time;
        private final String condition;

        Rows(Signal signal, String time, String condition) {
            this.signal = signal;
            this.time = time;
            this.condition = condition;
        }
    }

    private record Pass(Rows rows, TimeSlice time) {}

    /// @param time by the column that the slices divide
    /// @param reach up to the end of the last span
    private record Hit(Rows rows, TimeSlice time, TimeSlice reach) {}

    public TraceLocator(SqlQueryRunner store, TimeSlicer slicer, Clocks clocks, Question question) {
        this.store = store;
        this.slicer = slicer;
        this.clocks = clocks;
        this.question = question;
    }

    /// @param next of the step before
    /// @throws IllegalArgumentException no step gives such a text
    public Step step(Optional<String> next) throws QueryFailedException, IOException {
        // The text has the second at which the search began, the pass, and the second before which the pass goes on.
        String place = next.orElse(clocks.wallNanos() / TimeSlice.SECOND_NANOS + "-0-" + TimeSlice.ALL.to());
        if (!place.matches("\\d{1,10}-\\d-\\d{1,10}")) {
            throw new IllegalArgumentException("next must be that of the last answer");
        }
        List<Long> numbers = Stream.of(place.split("-")).map(Long::valueOf).toList();
        List<Pass> passes = passes(numbers.getFirst());
        long began = clocks.monotonicNanos();
        for (int index = numbers.get(1).intValue(); index < passes.size(); index++) {
            Pass pass = passes.get(index);
            Slices slices =
                    new Slices(pass.rows, index == numbers.get(1) ? pass.time.before(numbers.get(2)) : pass.time);
            while (slices.searchNext()) {
                if (!hits.isEmpty() && !question.isWhole) {
                    return searchAround(hits.removeFirst().time);
                }
                if (slices.rest.seconds() > 0 && clocks.monotonicNanos() - began > STEP_NANOS) {
                    return stepOf(question.time.since(slices.rest.to()),
                            Optional.of(numbers.getFirst() + "-" + index + "-" + slices.rest.to()));
                }
            }
        }
        return stepOf(question.time, Optional.empty());
    }

    /// A trace may have only logs, and a recent one must not wait for the spans of all history.
    private List<Pass> passes(long now) {
        TimeSlice all = question.time;
        TimeSlice near = question.near.filter(_ -> !question.isWhole).map(second -> new TimeSlice(second, second + 1))
                .orElse(all.before(0));
        Stream<Pass> usual = Stream.of(near, all.since(now - HOUR_SECONDS), all.before(now - HOUR_SECONDS))
                .flatMap(time -> Stream.of(new Pass(Rows.SPANS, time), new Pass(Rows.LOGS, time)));
        return Stream.concat(usual, Stream.of(new Pass(Rows.SPANS_WITHOUT_START, all))).toList();
    }

    private Step searchAround(TimeSlice first) throws QueryFailedException, IOException {
        long spanMargin = marginOf(Signal.TRACES, first);
        long margin = Math.min(spanMargin, marginOf(Signal.LOGS, first));
        TimeSlice searched = first.before(first.from());
        // The first round looks a little further, which spares most traces a second one.
        TimeSlice wanted = first.widened(margin + margin / 4);
        for (int round = 0; round < MAX_WIDENINGS && !wanted.equals(searched); round++) {
            for (TimeSlice added : round == 0 ? List.of(wanted)
                    : List.of(wanted.before(searched.from()), wanted.since(searched.to()))) {
                for (Rows rows : Rows.values()) {
                    new Slices(rows, added).searchAll();
                }
            }
            searched = wanted;
            // The end of a span may be wrong by years.
            wanted = hits.stream().map(hit -> hit.reach.widened(margin)).reduce(searched, TimeSlice::with)
                    .before(searched.to() + 4 * margin);
        }
        if (!wanted.equals(searched)) {
            warnings.add("the trace goes on beyond the time that was read");
        }
        boolean isRootNear = hasRoot;
        // Many logs must not narrow the search of few spans.
        TimeSlice ofSpans =
                first.widened(spanMargin).since(question.time.from()).before(question.time.to()).with(searched);
        new Slices(Rows.SPANS, ofSpans.since(searched.to())).searchAll();
        new Slices(Rows.SPANS, ofSpans.before(searched.from())).searchAll();
        if (!isRootNear && searched.from() > 0 && hits.stream().anyMatch(hit -> hit.rows == Rows.SPANS)) {
            searchStart(ofSpans.from(), searched.from(), margin);
        }
        return stepOf(searched, Optional.empty());
    }

    /// Looks for the root span and the logs near it, before the seconds from which spans and logs have been searched.
    private void searchStart(long spansFrom, long logsFrom, long margin) throws QueryFailedException, IOException {
        Slices earlier = new Slices(Rows.SPANS, TimeSlice.ALL.before(spansFrom));
        for (int slice = 0; slice < MAX_ROOT_SLICES && !hasRoot; slice++) {
            earlier.searchNext();
        }
        long start = hits.getLast().time.from();
        if (!hasRoot) {
            warnings.add("the root span was not found; it may have begun earlier");
        } else if (start < logsFrom) {
            new Slices(Rows.LOGS, new TimeSlice(start, start + 1).widened(margin).before(logsFrom)).searchAll();
            warnings.add("the trace began earlier: those spans are shown too, but only the logs near its start");
        }
    }

    private long marginOf(Signal signal, TimeSlice first) throws QueryFailedException {
        for (int longer = 1; longer < MARGINS.size(); longer++) {
            TimeSlice time = first.widened(MARGINS.get(longer));
            if (!slicer.slices(signal, time, question.visible, TimeSlicer.USUAL_BYTES).contains(time)) {
                return MARGINS.get(longer - 1);
            }
        }
        return MARGINS.getLast();
    }

    private Step stepOf(TimeSlice searched, Optional<String> next) {
        return new Step(found(Signal.TRACES), found(Signal.LOGS), searched.inWords(), !searched.equals(TimeSlice.ALL),
                List.copyOf(warnings), next);
    }

    private List<Found> found(Signal signal) {
        return hits.stream().filter(hit -> hit.rows.signal == signal)
                .map(hit -> new Found(hit.time.from(), where(hit.rows, hit.time))).toList();
    }

    private String where(Rows rows, TimeSlice time) {
        return time.conditionOn(rows.time) + rows.condition + " and trace_id = '" + question.id + "'";
    }

    /// Goes through the slices of a time, and adds a [Hit] for each that has rows of the trace.
    private final class Slices implements QueryResultSink {
        private final Rows rows;
        private final Deque<TimeSlice> planned = new ArrayDeque<>();
        private TimeSlice rest;

        Slices(Rows rows, TimeSlice time) {
            this.rows = rows;
            rest = time;
        }

        void searchAll() throws QueryFailedException, IOException {
            while (rest.seconds() > 0) {
                searchNext();
            }
        }

        /// @return false if no slice is left
        boolean searchNext() throws QueryFailedException, IOException {
            if (rest.seconds() == 0) {
                return false;
            }
            if (planned.isEmpty()) {
                planned.addAll(slicer.slices(rows.signal, rest, question.visible, TimeSlicer.USUAL_BYTES));
            }
            TimeSlice slice = planned.removeFirst();
            rest = rest.before(slice.from());
            String end = rows == Rows.SPANS ? "greatest(start_time, end_time)" : rows.time;
            String isRoot = rows == Rows.LOGS ? "false" : "parent_span_id is null";
            try {
                store.query("select min(%1$s), max(%1$s), max(%2$s), bool_or(%3$s) from %4$s where %5$s".formatted(
                        rows.time, end, isRoot, rows.signal.label(), where(rows, slice)), question.visible, this);
            } catch (QueryFailedException e) {
                if (e.reason() != QueryFailedException.Reason.TOO_LARGE || rows != Rows.LOGS) {
                    throw e;
                }
                warnings.add("some logs were not searched, because " + e.getMessage());
                rest = rest.before(0);
            }
            return true;
        }

        @Override
        public void warning(String text) {
            warnings.add(text);
        }

        @Override
        public void columns(List<QueryResultSink.Column> columns) {}

        @Override
        public void row(List<@Nullable Object> values) {
            if (values.get(0) instanceof QueryResultSink.Timestamp(long first)
                    && values.get(1) instanceof QueryResultSink.Timestamp(long last)
                    && values.get(2) instanceof QueryResultSink.Timestamp(long end)) {
                hits.add(new Hit(rows, TimeSlice.around(first, last), TimeSlice.around(first, end)));
                hasRoot |= Objects.equals(values.get(3), true);
            }
        }
    }
}
