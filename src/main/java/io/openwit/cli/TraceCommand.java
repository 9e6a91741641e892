package io.openwit.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.base.process.CommandException;
import io.openwit.base.process.ExitCode;
import io.openwit.base.process.TerminalEscaper;
import io.openwit.cli.client.AdminClient;
import io.openwit.cli.terminal.TraceWaterfall;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/// `trace ID`.
@Command(
        name = "trace",
        description = {
            "Prints the spans of one trace as a waterfall, each with its events and logs. It asks a node with storage.",
            "It shows the first " + TraceCommand.MAX_ROWS + " spans and log records. Exit code 1 if storage has none."
        })
final class TraceCommand extends AdminClientCommand {
    static final int MAX_ROWS = 1_000;

    private static final Pattern ID = Pattern.compile(
            "H{2}-(H{32})-H{16}-H{2}|(H{1,32}|H{8}(?:-H{4}){3}-H{12})".replace("H", "\\p{XDigit}"));

    /// A text is cut after 16,384 characters. A span shows its last 32 events, because an exception usually ends it.
    private static final String SPANS = """
            select span_id as id, parent_span_id as parent, service_name as service, left(name, 200) as name,
                   epoch_ns(start_time) as start, epoch_ns(end_time) as "end",
                   case when status_code = 2 then left(coalesce(status_message, ''), 16384) end as failure,
                   greatest(0, len(events) - 32) as earlier_events, list_transform(events[-32:], lambda e: {
                       'span': span_id, 'time': epoch_ns(e.time), 'level': left(e.name, 200),
                       'text': left(coalesce(e.attributes['exception.stacktrace'], e.attributes['exception.message']),
                                    16384)}) as events
            from traces where trace_id = '%s' order by start_time limit %d""";

    private static final String LOGS = """
            select span_id as span, epoch_ns(event_time) as time, left(coalesce(severity_text, 'log'), 200) as level,
                   left(concat_ws(chr(10), coalesce(body, event_name), attributes['exception.stacktrace']),
                        16384) as text
            from logs where trace_id = '%s' order by event_time limit %d""";

    @Parameters(paramLabel = "ID", description = "The id of the trace, or a traceparent header.")
    private String id;

    private final Set<String> warnings = new LinkedHashSet<>();

    @Override
    int run(AdminClient admin) throws CommandException, InterruptedException {
        Matcher parts = ID.matcher(id.strip());
        if (!parts.matches()) {
            throw CommandException.usage("ID must be up to 32 hex digits, a UUID or a traceparent header, not " + id);
        }
        String digits = Objects.requireNonNullElse(parts.group(1), parts.group(2));
        List<TraceWaterfall.Span> spans = ask(admin, SPANS.formatted(digits, MAX_ROWS + 1), TraceWaterfall.Span.class);
        List<TraceWaterfall.Note> logs = ask(admin, LOGS.formatted(digits, MAX_ROWS + 1), TraceWaterfall.Note.class);
        warnings.forEach(this::warn);
        if (spans.isEmpty() && logs.isEmpty()) {
            throw CommandException.failed("storage has no span and no log of the trace " + digits);
        }
        System.out.writeBytes(TerminalEscaper.lines(new TraceWaterfall(spans, logs).text()).getBytes(UTF_8));
        System.out.flush();
        return ExitCode.DONE;
    }

    private <R> List<R> ask(AdminClient admin, String sql, Class<R> row) throws CommandException, InterruptedException {
        List<R> rows = admin.rows(sql, row, warnings::add);
        if (rows.size() > MAX_ROWS) {
            warnings.add("the trace has more than " + MAX_ROWS + " spans or log records; query shows the later ones");
        }
        return rows.subList(0, Math.min(rows.size(), MAX_ROWS));
    }
}
