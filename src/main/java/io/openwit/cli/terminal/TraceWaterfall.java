package io.openwit.cli.terminal;

import static java.util.Objects.requireNonNullElse;

import io.openwit.admin.console.flow.UnitFormat;
import io.openwit.base.model.DurationText;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Draws a trace for a terminal: each span below its parent, and each event and log below its span. Times are
/// nanoseconds since 1970. Used once.
public final class TraceWaterfall {
    private static final int BAR_WIDTH = 24;

    /// Deeper spans are not indented any further.
    private static final int MAX_DEPTH = 12;

    private final List<Span> spans;
    private final List<Note> logs;
    private final long first;
    private final long last;
    private final Set<Span> drawn = Collections.newSetFromMap(new IdentityHashMap<>());
    private final StringBuilder out = new StringBuilder();

    /// @param failure the message of its status; null unless the span has failed
    /// @param earlierEvents the number of those before `events`
    public record Span(
            String id, @Nullable String parent, @Nullable String service, @Nullable String name, @Nullable Long start,
            @Nullable Long end, @Nullable String failure, int earlierEvents, @Nullable List<Note> events) {}

    /// A log record, or an event with its name as the level.
    public record Note(@Nullable String span, @Nullable Long time, @Nullable String level, @Nullable String text) {}

    public TraceWaterfall(List<Span> spans, List<Note> logs) {
        this.spans = spans;
        this.logs = new ArrayList<>(logs);
        LongSummaryStatistics times = Stream
                .concat(spans.stream().flatMap(span -> Stream.of(span.start, span.end)), logs.stream().map(Note::time))
                .filter(Objects::nonNull).mapToLong(Long::longValue).summaryStatistics();
        first = times.getCount() == 0 ? 0 : times.getMin();
        last = Math.max(first, times.getMax());
    }

    public String text() {
        out.append("%s and %s in %s, from %s\n\n".formatted(UnitFormat.about(spans.size(), "span"),
                UnitFormat.about(logs.size(), "log record"), between(first, last), Instant.ofEpochSecond(0, first)));
        line("start", "duration", "", "service: span");
        Set<String> ids = spans.stream().map(Span::id).collect(Collectors.toSet());
        // The second pass draws the spans that are their own ancestors.
        spans.stream().filter(span -> !ids.contains(span.parent)).forEach(span -> draw(span, 0));
        spans.forEach(span -> draw(span, 0));
        logs.forEach(log -> draw(log, ""));
        return out.toString();
    }

    private void draw(Span span, int depth) {
        if (!drawn.add(span)) {
            return;
        }
        String indent = "  ".repeat(Math.min(depth, MAX_DEPTH));
        String failure = span.failure == null ? "" : "  FAILED " + span.failure;
        line(between(first, span.start), between(span.start, span.end), bar(span.start, span.end, "█"),
                indent + requireNonNullElse(span.service, "-") + ": " + requireNonNullElse(span.name, "-") + failure);
        if (span.earlierEvents > 0) {
            line("", "", "", indent + "  (" + UnitFormat.about(span.earlierEvents, "earlier event") + " not shown)");
        }
        List<Note> notes = new ArrayList<>(requireNonNullElse(span.events, List.of()));
        logs.removeIf(log -> span.id.equals(log.span) && notes.add(log));
        notes.sort(Comparator.comparingLong(note -> requireNonNullElse(note.time, first)));
        notes.forEach(note -> draw(note, indent + "  "));
        for (Span child : spans) {
            if (span.id.equals(child.parent)) {
                draw(child, depth + 1);
            }
        }
    }

    private void draw(Note note, String indent) {
        line(between(first, note.time), "", bar(note.time, note.time, "·"),
                indent + "[" + requireNonNullElse(note.level, "") + "] " + requireNonNullElse(note.text, ""));
    }

    /// The further lines of a text are marked, so that none can be taken for a span.
    private void line(String start, String duration, String bar, String text) {
        String head = ("%9s %9s  %-" + BAR_WIDTH + "s  ").formatted(start, duration, bar);
        String below = "\n" + " ".repeat(head.length() + text.length() - text.stripLeading().length()) + "| ";
        out.append(head).append(String.join(below, text.stripTrailing().lines().toList())).append('\n');
    }

    private String bar(@Nullable Long from, @Nullable Long to, String mark) {
        if (from == null) {
            return "";
        }
        int left = Math.clamp(column(from), 0, BAR_WIDTH - 1);
        return " ".repeat(left) + mark.repeat(Math.clamp(column(to == null ? from : to) - left, 1, BAR_WIDTH - left));
    }

    private long column(long time) {
        return Math.round(BAR_WIDTH * ((double) (time - first) / Math.max(1, last - first)));
    }

    private static String between(@Nullable Long from, @Nullable Long to) {
        return from == null || to == null ? "-" : DurationText.of(Duration.ofNanos(to).minusNanos(from));
    }
}
