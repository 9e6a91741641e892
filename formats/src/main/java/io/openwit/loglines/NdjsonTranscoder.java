package io.openwit.loglines;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.openwit.columnar.bytes.Slice;
import io.openwit.encoding.ByteSink;
import io.openwit.encoding.JsonTokenizer;
import io.openwit.encoding.JsonTokens;
import io.openwit.encoding.LargeRequestException;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.encoding.TextScans;
import io.openwit.loglines.CriLogLineReader.Line;
import io.openwit.model.Signal;
import io.openwit.otlp.answer.RejectReason;
import io.openwit.otlp.answer.RequestRowOutcomes;
import io.openwit.otlp.json.OtlpJsonTranscoder;
import io.openwit.otlp.json.TextFormatDetector;
import io.openwit.rules.RowContentLimits;
import io.openwit.rules.RowRules;
import java.util.function.LongPredicate;

/// Converts newline-delimited JSON, one object for each line, to an OTLP request of log records. It serves loggers, log
/// shippers and `curl`, and Kafka topics that applications write to. Reused; not thread-safe.
///
/// [JsonLogLineReader] reads an object. Objects may also be the elements of an array, follow each other on a line, or
/// extend over several lines. An object that is itself an OTLP request, as the Collector writes to files, is read as
/// such. [CloudLogEnvelopeReader] reads objects with several events, and [CriLogLineReader] the lines of container
/// runtimes.
///
/// Anything else is counted as a rejected row: up to the end of the line, or the element if it is one of an array.
///
/// A byte order mark, NULs before a line, and the escapes of nginx and Apache, such as `\x22`, are tolerated.
public final class NdjsonTranscoder {
    /// Longest object; a longer one is counted as a rejected row.
    public static final int MAX_LINE_BYTES = RowContentLimits.MAX_ROW_BYTES;

    /// The protobuf of a line, together with copies of nested values, is less than this many times as long as the line.
    public static final int MAX_GROWTH = 16;

    public static final String NO_OBJECT = "is not a JSON object of at most " + MAX_LINE_BYTES + " bytes";

    private static final byte[] NO_TEXT = {};
    private static final String OTLP_PREFIX = "resource";
    private static final JsonTokens OTLP_NAME = JsonTokens.of('"' + OTLP_PREFIX);

    /// Longer than the name of any member of an OTLP request.
    private static final int MAX_OTLP_NAME_BYTES = 20;

    private final JsonTokenizer json = JsonTokenizer.ofLogLines();
    private final JsonToAnyValue values = new JsonToAnyValue(json);
    private final LogMemberRules secrets = new LogMemberRules(json);
    private final JsonLogLineReader line = new JsonLogLineReader(json, secrets, MAX_GROWTH * MAX_LINE_BYTES);
    private final PlainJsonLineReader plainLine = new PlainJsonLineReader(json, MAX_GROWTH * MAX_LINE_BYTES);
    private final OtlpJsonTranscoder requests = new OtlpJsonTranscoder();
    private final ByteSink scratch = new ByteSink(MAX_GROWTH * MAX_LINE_BYTES);
    private final LogLineRequestWriter records = new LogLineRequestWriter();
    private final LogLineRowWriter rows = new LogLineRowWriter(line, secrets, records);
    private final CriLogLineReader criLines = new CriLogLineReader(json, line, rows);
    private final CloudLogEnvelopeReader envelopes = new CloudLogEnvelopeReader(json, secrets, line, rows, scratch);

    private byte[] text = NO_TEXT;
    private int at;
    private int end;

    /// The last result of [#lineEnd()]. A valid object needs neither the end nor the number of its line.
    private int lineEnd;

    /// The number of the line that contains [#countedTo].
    private long lineNumber;
    private int countedTo;

    /// How many bytes may still be read beyond a line without finding the end of an object. It bounds the time for
    /// many lines that are all cut off.
    private long spareBytes;

    /// Whether the last line has an array of objects, but no time, message or level: `{"logs":[{…}]}`.
    private boolean isUnknownEnvelope;

    /// Sets the operator's rules for the next texts. No column takes a member that they drop or hash.
    public void rules(RowRules rules) {
        secrets.rules(rules);
        plainLine.takesNumbers = !secrets.redacts();
    }

    /// As [JsonLogLineReader#preferTimes].
    public void preferTimes(LongPredicate accepted) {
        line.preferTimes(accepted);
    }

    /// Sets [LogResourceAttributeCollector#hasDefaultService] for the next texts.
    public void expectDefaultService(boolean isExpected) {
        line.fields.origin.hasDefaultService = isExpected;
        plainLine.origin.hasDefaultService = isExpected;
    }

    /// Converts a text and appends it to `out` as one request.
    ///
    /// @param text borrowed until this returns
    /// @param result receives what is not a JSON object
    /// @return number of bytes appended
    /// @throws LargeRequestException the request is larger than `out` allows
    /// @throws MalformedRequestException the text is in UTF-16 or UTF-32
    /// @throws NoBufferMemoryException the memory of `out` has no room at the moment
    public int toProtobuf(byte[] text, int offset, int length, ByteSink out, RequestRowOutcomes result)
            throws MalformedRequestException {
        int start = out.length();
        this.text = text;
        end = offset + length;
        at = TextFormatDetector.open(text, offset, end);
        lineEnd = -1;
        lineNumber = 1;
        countedTo = at;
        spareBytes = length;
        isUnknownEnvelope = false;
        envelopes.open(length);
        rows.open(result);
        int found = 0;
        int texts = 0;
        try {
            for (; findValue(); found++) {
                result.noteOrigin(out.length(), at);
                String problem = text[at] == '{' ? object(out) : criLine(out);
                if (!problem.isEmpty()) {
                    texts += text[at] == '{' ? 0 : 1;
                    reject(problem, result);
                }
            }
            criLines.finish(out);
            records.close(out);
            if (texts > found / 2) {
                result.advise("send plain text as text/plain");
            } else if (found == 1 && isUnknownEnvelope) {
                result.advise("the object was stored as one row: send the objects of its array as lines");
            }
        } finally {
            release(result);
        }
        return out.length() - start;
    }

    /// Converts plain text like [PlainTextLogTranscoder], except for the lines of container runtimes.
    ///
    /// @param text borrowed until this returns
    /// @return number of bytes appended
    public int plainToProtobuf(byte[] text, int offset, int length, ByteSink out, RequestRowOutcomes result)
            throws MalformedRequestException {
        int start = out.length();
        this.text = text;
        end = offset + length;
        rows.open(result);
        try {
            int plain = TextFormatDetector.open(text, offset, end);
            at = plain;
            lineEnd = -1;
            while (at < end) {
                Line found = criLines.findLine(text, at, lineEnd());
                if (found != null) {
                    if (plain < at) {
                        plainLines(plain, at, out);
                    }
                    criLines.read(found, text, out);
                    plain = found.end() + 1;
                }
                at = found == null ? lineEnd() + 1 : plain;
            }
            criLines.finish(out);
            plainLines(plain, end, out);
        } finally {
            release(result);
        }
        return out.length() - start;
    }

    private void plainLines(int from, int to, ByteSink out) throws MalformedRequestException {
        records.close(out);
        PlainTextLogTranscoder.append(text, from, to, out);
    }

    private void release(RequestRowOutcomes result) {
        rows.close(result);
        text = NO_TEXT;
        json.close();
        line.release();
        plainLine.release();
        scratch.release();
        records.clear();
        criLines.release();
        envelopes.release();
    }

    /// The end of the line that contains [#at].
    private int lineEnd() {
        if (lineEnd < at) {
            lineEnd = TextScans.endOfLine(text, at, end);
        }
        return lineEnd;
    }

    /// The number of the line that contains [#at].
    private long lineNumber() {
        for (; countedTo < at; countedTo++) {
            lineNumber += text[countedTo] == '\n' ? 1 : 0;
        }
        return lineNumber;
    }

    /// Moves to the next value, over white space and the brackets and commas around the elements of an array.
    ///
    /// @return false at the end of the text
    private boolean findValue() {
        while (at < end) {
            switch (text[at]) {
                // Files that were joined have a byte order mark in the middle.
                case '\n' -> at = TextFormatDetector.behindMark(text, at + 1, end);
                case 0, ' ', '\t', '\r', ',', ']' -> at++;
                case '[' -> {
                    if (!beginsObjects()) {
                        return true;
                    }
                    at++;
                }
                default -> {
                    return true;
                }
            }
        }
        return false;
    }

    /// Whether the array at the current position is empty or begins with an object.
    private boolean beginsObjects() {
        json.open(text, at + 1, end - at - 1);
        int first = json.next();
        return first == '{' || first == ']';
    }

    /// As [#object], for the line of a container runtime.
    private String criLine(ByteSink out) throws MalformedRequestException {
        Line found = criLines.findLine(text, at, lineEnd());
        if (found == null) {
            return NO_OBJECT;
        }
        criLines.read(found, text, out);
        at = found.end();
        return "";
    }

    /// Converts the object at the current position, and moves behind it.
    ///
    /// @return why it is not valid; empty if it is. The position is unchanged if it is not valid
    private String object(ByteSink out) throws MalformedRequestException {
        int limit = spareBytes > 0 ? end : lineEnd();
        return switch (firstName(limit)) {
            case "resourceLogs", "resource_logs" -> request(limit, out);
            case "resourceSpans", "resource_spans" -> "has spans: POST it to /v1/traces as application/json";
            case "resourceMetrics", "resource_metrics" -> "has metrics: POST it to /v1/metrics as application/json";
            default -> appendIfPlain(limit, out) ? "" : record(limit, out);
        };
    }

    /// The name of the object's first member, if it begins like those of an OTLP request; otherwise empty.
    private String firstName(int limit) {
        json.open(text, at + 1, limit - at - 1);
        if (!json.take(OTLP_NAME)) {
            return "";
        }
        int from = json.position() - OTLP_PREFIX.length();
        int to = from;
        while (to < limit && text[to] != '"' && to - from < MAX_OTLP_NAME_BYTES) {
            to++;
        }
        return new String(text, from, to - from, ISO_8859_1);
    }

    /// Converts an object that is an OTLP request. The Collector writes such lines to files.
    private String request(int limit, ByteSink out) throws LargeRequestException {
        records.close(out);
        int start = out.length();
        try {
            at = requests.next(Signal.LOGS, text, at, limit, out);
            return "";
        } catch (LargeRequestException e) {
            throw e;
        } catch (MalformedRequestException e) {
            out.truncate(start);
            spareBytes -= limit - lineEnd();
            return "is not an OTLP request: " + e.getMessage();
        }
    }

    private boolean appendIfPlain(int limit, ByteSink out) throws MalformedRequestException {
        json.open(text, at, Math.min(limit - at, MAX_LINE_BYTES));
        if (!secrets.allowsAll() || !plainLine.read() || !isEnd(json.position())) {
            return false;
        }
        plainLine.append(records, out);
        at = json.position();
        return true;
    }

    private String record(int limit, ByteSink out) throws MalformedRequestException {
        String problem = readLine(limit);
        if (!problem.isEmpty() && SingleQuotedJson.causesFlaw(text, json.position(), limit)) {
            return appendRepaired(limit, out) ? "" : problem;
        }
        if (line.mayHaveEvents()) {
            int behind = envelopes.read(text, at, limit);
            if (behind != CloudLogEnvelopeReader.NONE && isEnd(behind)) {
                envelopes.append(out);
                at = behind;
                return "";
            }
            spareBytes -= problem.isEmpty() ? 0 : Math.max(json.position() - lineEnd(), 0);
            problem = readLine(limit);
        }
        int behind = json.position();
        if (problem.isEmpty()) {
            rows.append(true, out);
            isUnknownEnvelope = line.looksLikeEnvelope();
            at = behind;
        } else {
            spareBytes -= Math.max(behind - lineEnd(), 0);
        }
        return problem;
    }

    private boolean appendRepaired(int limit, ByteSink out) throws MalformedRequestException {
        SingleQuotedJson copy = SingleQuotedJson.of(text, at, at + Math.min(limit - at, MAX_LINE_BYTES));
        byte[] object = copy.repaired();
        if (!isEnd(copy.end()) || !line.readWhole(object, Slice.of(0, object.length))) {
            spareBytes -= Math.max(copy.end() - lineEnd(), 0);
            return false;
        }
        if (envelopes.read(object, 0, object.length) != CloudLogEnvelopeReader.NONE) {
            envelopes.append(out);
        } else {
            line.readWhole(object, Slice.of(0, object.length));
            rows.append(true, out);
        }
        at = copy.end();
        return true;
    }

    /// @return as [#object]
    private String readLine(int limit) throws LargeRequestException {
        json.open(text, at, Math.min(limit - at, MAX_LINE_BYTES));
        try {
            line.read();
            return isEnd(json.position()) ? "" : NO_OBJECT;
        } catch (LargeRequestException e) {
            throw e;
        } catch (MalformedRequestException e) {
            return NO_OBJECT + ": " + e.getMessage();
        }
    }

    /// Whether an object may end here: at the end of the line, or before the next object or element.
    private boolean isEnd(int behind) {
        int i = behind;
        while (i < end && (text[i] == ' ' || text[i] == '\t' || text[i] == '\r' || text[i] == 0)) {
            i++;
        }
        return i == end || text[i] == '\n' || text[i] == ',' || text[i] == ']' || text[i] == '{';
    }

    /// Counts what is at the current position as a rejected row, and moves behind it.
    private void reject(String problem, RequestRowOutcomes result) throws LargeRequestException {
        int behind = endOfElement();
        result.reject(RejectReason.LINE_INVALID, 1, "line " + lineNumber() + ' ' + problem);
        result.noteLine(Slice.of(at, behind - at), problem);
        at = behind;
    }

    /// The end of a value that another element of an array follows, otherwise the end of the line.
    private int endOfElement() throws LargeRequestException {
        json.open(text, at, Math.min(lineEnd() - at, MAX_LINE_BYTES));
        try {
            values.skip(scratch);
            int behind = json.position();
            int next = json.next();
            return next == ',' || next == ']' ? behind : lineEnd();
        } catch (LargeRequestException e) {
            throw e;
        } catch (MalformedRequestException e) {
            return lineEnd();
        }
    }
}
