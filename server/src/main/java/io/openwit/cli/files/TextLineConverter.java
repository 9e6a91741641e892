package io.openwit.cli.files;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.loglines.ImportTimeWarning;
import io.openwit.loglines.LinePrefixParser;
import io.openwit.loglines.LinePrefixParser.Head;
import io.openwit.loglines.RepeatedHourResolver;
import io.openwit.process.CommandException;
import java.io.IOException;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/// Turns lines of text into log lines in JSON, and keeps a stack trace with the line before it. Not thread-safe.
final class TextLineConverter {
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

    /// In the output of a container, a line that comes this much later than the one before begins a row.
    private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /// An indented line of this form with a time in it is a row, and not a part of a trace.
    private static final Pattern PADDED_DATE = Pattern.compile(" {1,2}\\d");

    private final LinePrefixParser prefixes;
    private final String members;
    private final String bodyName;
    private final boolean isRaw;
    private final ImportRequestPacker packer;
    private final ImportFileReader.Target target;
    private final StringBuilder body = new StringBuilder();
    private final RepeatedHourResolver hours = new RepeatedHourResolver();

    /// The level of the open row, and the last time that a line has named.
    private Head head = Head.NONE;

    private long rowNanos;
    private long lastRuntimeNanos;
    private long firstLine;
    private long blankLines;

    /// How many more lines of any form the row takes.
    private int looseLines;

    /// @param members of each row, in JSON and each with a comma
    /// @param bodyName the member that gets the text
    TextLineConverter(LinePrefixParser prefixes, String members, String bodyName, boolean isRaw,
            ImportRequestPacker packer,
            ImportFileReader.Target target) {
        this.prefixes = prefixes;
        this.members = members;
        this.bodyName = bodyName;
        this.isRaw = isRaw;
        this.packer = packer;
        this.target = target;
    }

    /// Whether a row waits for more lines.
    boolean isOpen() {
        return !body.isEmpty();
    }

    /// @param runtimeNanos the time that a container runtime has given the line, which wins; 0 if there is none
    void add(String text, long line, long runtimeNanos) throws IOException, CommandException {
        if (text.isBlank()) {
            blankLines++;
            return;
        }
        Head own = isRaw ? Head.NONE : prefixes.read(text);
        boolean continues = !isRaw && isOpen() && runtimeNanos - lastRuntimeNanos <= MAX_PAUSE_NANOS
                && !beginsRow(own, text) && isOfTrace(text);
        if (continues && 1 + blankLines + body.length() + text.length() <= MAX_JOINED_BYTES) {
            body.repeat('\n', 1 + (int) blankLines);
        } else {
            finishRow();
            if (!continues) {
                // A line without a time happened at about the time of the line before.
                head = new Head(own.nanos() == 0 ? head.nanos() : hours.resolve(own), own.level());
                rowNanos = runtimeNanos == 0 ? head.nanos() : runtimeNanos;
                looseLines = 0;
                if (runtimeNanos == 0 && !isRaw) {
                    target.doubt(line, rowNanos == 0 ? ImportTimeWarning.NO_TIME : own.doubt());
                }
            }
            firstLine = line;
        }
        body.append(text);
        blankLines = 0;
        lastRuntimeNanos = runtimeNanos;
    }

    /// A time of an unknown form begins a row too, except in a line that has the form of a trace.
    private static boolean beginsRow(Head own, String text) {
        return own.nanos() != 0 || !own.level().isEmpty() || (own.doubt().equals(ImportTimeWarning.UNKNOWN_FORM)
                && (!TRACE.matcher(text).lookingAt() || PADDED_DATE.matcher(text).lookingAt()));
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
            String time = rowNanos == 0 ? "" : "\"time\":\"" + Instant.EPOCH.plusNanos(rowNanos) + "\",";
            String levelBytes = new String(head.level().getBytes(UTF_8), ISO_8859_1);
            String level = levelBytes.isEmpty() ? "" : "\"level\":" + quoted(levelBytes) + ',';
            String message = quoted(body.toString());
            body.setLength(0);
            packer.addLine('{' + members + time + level + quoted(bodyName) + ':' + message + '}', firstLine);
        }
    }

    /// The node takes the other control characters without an escape.
    private static String quoted(String text) {
        return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n").replace("\r", "\\r") + '"';
    }
}
