package io.openwit.cli.files;

import io.openwit.base.process.CommandException;
import io.openwit.wire.otlp.loglines.LineHeads;
import io.openwit.wire.otlp.loglines.LineHeads.Head;
import java.io.IOException;
import java.time.Instant;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Turns lines of text into log lines in JSON, and keeps a stack trace with the line before it. Not thread-safe.
final class TextRows {
    /// A longer stack trace goes on in another row, with the same time and level.
    static final int MAX_JOINED_BYTES = 256 << 10;

    /// The lines of stack traces in Java, Python, JavaScript, .NET, Go, PHP and Rust.
    private static final Pattern TRACE = Pattern.compile("[ \\t]|Caused by: |Traceback \\(most |During handling of "
            + "|The above exception |[\\w.$]{1,200}(?:Exception|Error|Throwable)(?::| \\(|$)|--- End of "
            + "|goroutine \\d++ \\[|created by \\S|[\\w/-]++\\.[\\w./()*-]{1,200}\\([^()]*+\\)$"
            + "|[Ss]tack (?:back)?trace:|#\\d++ [/{]");

    /// Lines that begin a trace only in a log with times: JavaScript's error, and the name of a function in Go.
    private static final Pattern WEAK_TRACE = Pattern.compile("Error: |[\\w/-]++\\.[\\w./()*-]{1,200}$");

    /// The message of an exception can have any lines. So many of them in a row stay with their trace.
    private static final int MAX_LOOSE_LINES = 10;

    /// The node reads the lines of container runtimes itself. `P` marks a line that the next one continues.
    private static final Pattern CONTAINER = Pattern.compile("\\d{4}-\\S{15,30} std(?:out|err) ([PF])(?:[ :]|$)");

    private final LineHeads heads;
    private final String serviceMember;
    private final boolean isRaw;
    private final Chunks chunks;
    private final FileImport.Target target;
    private final StringBuilder body = new StringBuilder();
    private Head head = Head.NONE;
    private long firstLine;
    private long lastLine;
    private boolean isPartial;

    /// How many more lines of any form the row takes.
    private int looseLines;

    TextRows(LineHeads heads, String serviceMember, boolean isRaw, Chunks chunks, FileImport.Target target) {
        this.heads = heads;
        this.serviceMember = serviceMember;
        this.isRaw = isRaw;
        this.chunks = chunks;
        this.target = target;
    }

    /// Whether a row waits for more lines.
    boolean isOpen() {
        return !body.isEmpty();
    }

    void add(String text, long line) throws IOException, CommandException {
        if (text.isBlank()) {
            return;
        }
        Head own = isRaw ? Head.NONE : heads.read(text);
        Matcher container = CONTAINER.matcher(text);
        if (own.nanos() != 0 && container.lookingAt()) {
            finishRow();
            chunks.addLine(text, line, isPartial);
            isPartial = container.group(1).equals("P");
            return;
        }
        boolean continues = !isRaw && isOpen() && own.equals(Head.NONE) && isOfTrace(text);
        if (continues && line - lastLine + body.length() + text.length() <= MAX_JOINED_BYTES) {
            body.repeat('\n', (int) (line - lastLine));
        } else {
            finishRow();
            if (!continues) {
                // A line without a time happened at about the time of the line before.
                head = new Head(own.nanos() == 0 ? head.nanos() : own.nanos(), own.level());
                looseLines = 0;
            }
            if (head.nanos() == 0 && !isRaw) {
                target.timeless(line);
            }
            firstLine = line;
        }
        body.append(text);
        lastLine = line;
    }

    private boolean isOfTrace(String text) {
        boolean isTimed = head.nanos() != 0;
        if (TRACE.matcher(text).lookingAt() || (isTimed && WEAK_TRACE.matcher(text).lookingAt())) {
            looseLines = isTimed ? MAX_LOOSE_LINES : 0;
            return true;
        }
        return looseLines-- > 0;
    }

    void finishRow() throws IOException, CommandException {
        if (isOpen()) {
            String time = head.nanos() == 0 ? "" : "\"time\":\"" + Instant.EPOCH.plusNanos(head.nanos()) + "\",";
            String level = head.level().isEmpty() ? "" : "\"level\":" + quoted(head.level()) + ',';
            String message = quoted(body.toString());
            body.setLength(0);
            chunks.addLine('{' + serviceMember + time + level + "\"message\":" + message + '}', firstLine, false);
        }
    }

    /// The node takes the other control characters without an escape.
    private static String quoted(String text) {
        return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n").replace("\r", "\\r") + '"';
    }
}
