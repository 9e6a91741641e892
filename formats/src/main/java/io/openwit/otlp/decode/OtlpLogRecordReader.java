package io.openwit.otlp.decode;

import io.openwit.columnar.Column;
import io.openwit.columnar.LogColumns;
import io.openwit.columnar.OpenBatchColumns;
import io.openwit.columnar.StringDictionaryLookupKeys;
import io.openwit.columnar.bytes.Bytes;
import io.openwit.columnar.bytes.LittleEndian;
import io.openwit.columnar.bytes.Slice;
import io.openwit.encoding.LevelNames;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.encoding.OtlpMessageSchemas;
import io.openwit.encoding.OtlpTags.LogTag;
import io.openwit.encoding.OtlpTags.ValueTag;
import io.openwit.encoding.ProtobufReader;
import io.openwit.otlp.answer.CorrectionReason;
import io.openwit.otlp.shaping.AddedAttributes;
import io.openwit.otlp.shaping.SetRuleValues;
import io.openwit.rules.AttributeDropAndHashRules;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/// Reads log records into rows. Not thread-safe.
///
/// Source: opentelemetry-proto 1.11, `LogRecord`.
///
/// Design note: each log record gets a fingerprint, although most logs match only as a whole request. The request's
/// fingerprint is made from those of its rows, so without them a retry across an upgrade would not be recognised.
final class OtlpLogRecordReader extends OtlpRowReader {
    private static final int TEXT_TAG = 1;
    private static final int ID_TAG = 2;
    private static final int EVENT_TAG = 3;

    /// Type letter of a record without a body.
    private static final byte NO_BODY = 0;

    /// Source of one-letter texts for the column of body types.
    private static final byte[] LETTERS = "abcdefghijklmnopqrstuvwxyz________".getBytes(StandardCharsets.US_ASCII);

    /// The records of the block, which `parse` may have put in the place of those that were sent.
    private final long[] messages = new long[RowBlockCollector.ROWS];

    /// The fields of the block's rows.
    private final long[] time = new long[RowBlockCollector.ROWS];

    private final long[] observed = new long[RowBlockCollector.ROWS];

    /// The time for records without one; 0 if there is none. The rows of a block may have different ones.
    long recordNanos;

    private final long[] defaultTime = new long[RowBlockCollector.ROWS];

    /// As in [io.openwit.rules.RequestContext#hasId].
    @Nullable
    IntPredicate hasId;

    /// As in [io.openwit.rules.RequestContext#identifiesByUid].
    boolean identifiesByUid;

    /// As in [io.openwit.rules.RequestContext#isImport].
    boolean isImport;

    final SentTimeAttribute sentTimes = new SentTimeAttribute(protobuf);

    private final int[] severity = new int[RowBlockCollector.ROWS];
    private final long[] severityText = new long[RowBlockCollector.ROWS];
    private final int[] dropped = new int[RowBlockCollector.ROWS];
    private final int[] flags = new int[RowBlockCollector.ROWS];
    private final long[] trace = new long[RowBlockCollector.ROWS];
    private final long[] span = new long[RowBlockCollector.ROWS];
    private final long[] event = new long[RowBlockCollector.ROWS];

    /// Type letter of the body, and its content as in [AnyValueReader].
    private final byte[] letter = new byte[RowBlockCollector.ROWS];

    private final long[] body = new long[RowBlockCollector.ROWS];

    /// Whether all bodies are strings within the limit.
    private boolean allPlain = true;

    /// JSON of nested bodies, and scratch space for other texts.
    private final Bytes texts = new Bytes(1024);

    /// Where the texts of the last row begin in [#texts].
    private int textsFrom;

    private final StringDictionaryLookupKeys severities = new StringDictionaryLookupKeys(RowBlockCollector.ROWS);
    private final StringDictionaryLookupKeys events = new StringDictionaryLookupKeys(RowBlockCollector.ROWS);
    private final StringDictionaryLookupKeys bodies = new StringDictionaryLookupKeys(RowBlockCollector.ROWS);

    /// Pairs of fields that are added to the fingerprint as one word.
    private final long[] one = new long[RowBlockCollector.ROWS];

    private final long[] two = new long[RowBlockCollector.ROWS];

    OtlpLogRecordReader(RequestReaderState row, RowBlockCollector rows) {
        super(row, rows, row.limits.rowAttributes());
    }

    @Override
    void clear(int count) {
        super.clear(count);
        clear(0, count);
        texts.truncate(0);
        textsFrom = 0;
        allPlain = true;
    }

    @Override
    void read(int from, int end) throws MalformedRequestException {
        long message = rows.admit(from, end);
        if (message == RowShaper.DISCARDED) {
            return;
        }
        int i = rows.begin(Slice.length(message));
        messages[i] = message;
        defaultTime[i] = recordNanos;
        textsFrom = texts.size();
        walk(i, Slice.at(message), Slice.end(message));
        endAttributes(i);
        if (rows.isTooLarge()) {
            cut(i, body[i], severityText, event);
        }
        readBody(i);
        long itsTime = timeOf(i);
        long itsObserved = observed[i];
        if (row.isOutOfRange(itsTime) || row.isOutOfRange(itsObserved)) {
            long sent = itsTime != 0 ? itsTime : itsObserved;
            itsTime = row.inRange(itsTime);
            itsObserved = row.inRange(itsObserved);
            hasTimeOutOfRange = true;
            row.checkOutOfRange(sent, (itsTime | itsObserved) != 0 || !isImport || isWithoutTimes(i));
        }
        if (itsObserved == 0) {
            row.correct(CorrectionReason.OBSERVED_TIME);
        }
        row.correctIds(trace[i], span[i]);
        long checkedTime = itsTime != 0 ? itsTime : itsObserved != 0 ? itsObserved : row.arrivalNanos;
        // Equal log records may be different events, unless their client has given them an id.
        rows.end(hasId != null && hasId.test(end), checkedTime, from, end);
    }

    @Override
    void readAgain(int i, int to, int from, int end) throws MalformedRequestException {
        messages[to] = messages[i];
        defaultTime[to] = defaultTime[i];
        walk(to, Slice.at(messages[to]), Slice.end(messages[to]));
        endAttributes(i, to);
        readBody(to);
    }

    /// A record keeps the time that would have dated it, if that is out of range.
    @Override
    AddedAttributes withOwnAttributes(int i, AddedAttributes ofRules) throws MalformedRequestException {
        long sent = isTime(time[i]) ? time[i] : observed[i];
        return row.isOutOfRange(sent) && isTime(sent) ? ofRules.withDefault(sentTimes.write(i, sent)) : ofRules;
    }

    private long timeOf(int i) {
        return (time[i] | observed[i]) == 0 ? row.inRange(defaultTime[i]) : time[i];
    }

    /// Whether a record has no times. Such a record happened at its arrival.
    private boolean isWithoutTimes(int i) {
        return !isTime(time[i]) && !isTime(observed[i]);
    }

    private static boolean isTime(long nanos) {
        return nanos != 0 && nanos != RequestReaderState.YEAR_ONE;
    }

    /// Notes the position of each field of a record.
    private void walk(int i, int from, int end) throws MalformedRequestException {
        int at = walkUsual(i, from, end);
        while (at < end) {
            long head = protobuf.head(at, end);
            at = ProtobufReader.behind(head);
            switch (ProtobufReader.tag(head)) {
                case LogTag.TIME_UNIX_NANO -> at = protobuf.fixed64(at, end, time, i);
                case LogTag.SEVERITY_NUMBER -> at = protobuf.varint(at, end, severity, i);
                case LogTag.SEVERITY_TEXT -> at = protobuf.slice(at, end, severityText, i);
                case LogTag.BODY -> {
                    at = protobuf.pass(at, end);
                    body[i] = row.check.merge(OtlpMessageSchemas.ANY_VALUE, body[i], protobuf.content(at), 0);
                }
                case LogTag.ATTRIBUTES -> at = attributes.addRun(LogTag.ATTRIBUTES, at, end);
                case LogTag.DROPPED_ATTRIBUTES_COUNT -> at = protobuf.varint(at, end, dropped, i);
                case LogTag.FLAGS -> at = protobuf.fixed32(at, end, flags, i);
                case LogTag.TRACE_ID -> at = protobuf.slice(at, end, trace, i);
                case LogTag.SPAN_ID -> at = protobuf.slice(at, end, span, i);
                case LogTag.OBSERVED_TIME_UNIX_NANO -> at = protobuf.fixed64(at, end, observed, i);
                case LogTag.EVENT_NAME -> at = protobuf.slice(at, end, event, i);
                default -> at = protobuf.skip(head, end);
            }
        }
    }

    /// Notes the fields as long as they have the usual encoding: in the order of their numbers, with lengths of one or
    /// two bytes.
    ///
    /// @return where another encoding begins, or `end`
    private int walkUsual(int i, int from, int end) {
        byte[] bytes = protobuf.bytes();
        int at = from;
        if (end - at >= 9 && bytes[at] == LogTag.TIME_UNIX_NANO) {
            time[i] = LittleEndian.getLong(bytes, at + 1);
            at += 9;
        }
        if (end - at >= 2 && bytes[at] == LogTag.SEVERITY_NUMBER && bytes[at + 1] >= 0) {
            severity[i] = bytes[at + 1];
            at += 2;
        }
        if (end - at >= 2 && bytes[at] == LogTag.SEVERITY_TEXT) {
            long text = ProtobufReader.shortSlice(bytes, at + 1, end);
            if (text < 0) {
                return at;
            }
            severityText[i] = text;
            at = Slice.end(text);
        }
        if (end - at >= 2 && bytes[at] == LogTag.BODY) {
            long value = ProtobufReader.shortSlice(bytes, at + 1, end);
            if (value < 0) {
                return at;
            }
            body[i] = value;
            at = Slice.end(value);
        }
        at = attributes.entries.addShort(LogTag.ATTRIBUTES, at, end);
        if (end - at >= 5 && bytes[at] == LogTag.FLAGS) {
            flags[i] = LittleEndian.getInt(bytes, at + 1);
            at += 5;
        }
        if (end - at >= 18 && bytes[at] == LogTag.TRACE_ID && bytes[at + 1] == 16) {
            trace[i] = Slice.of(at + 2, 16);
            at += 18;
        }
        if (end - at >= 10 && bytes[at] == LogTag.SPAN_ID && bytes[at + 1] == 8) {
            span[i] = Slice.of(at + 2, 8);
            at += 10;
        }
        if (end - at >= 9 && bytes[at] == LogTag.OBSERVED_TIME_UNIX_NANO) {
            observed[i] = LittleEndian.getLong(bytes, at + 1);
            at += 9;
        }
        return at;
    }

    @Override
    void check(int i, long message) throws MalformedRequestException {
        row.check.message(OtlpMessageSchemas.LOG_RECORD, message, 0);
    }

    @Override
    void truncate(int count) {
        super.truncate(count);
        texts.truncate(textsFrom);
        clear(count, RowBlockCollector.ROWS);
    }

    /// Sets the fields of the given rows to 0, the value of absent fields.
    private void clear(int from, int end) {
        Arrays.fill(time, from, end, 0);
        Arrays.fill(observed, from, end, 0);
        Arrays.fill(severity, from, end, 0);
        Arrays.fill(severityText, from, end, 0);
        Arrays.fill(dropped, from, end, 0);
        Arrays.fill(flags, from, end, 0);
        Arrays.fill(trace, from, end, 0);
        Arrays.fill(span, from, end, 0);
        Arrays.fill(event, from, end, 0);
        Arrays.fill(body, from, end, 0);
    }

    @Override
    long innerBytes() {
        return super.innerBytes() + texts.size();
    }

    private void readBody(int i) throws MalformedRequestException {
        long value = body[i];
        if (value == 0) {
            letter[i] = NO_BODY;
            allPlain = false;
            return;
        }
        byte[] bytes = protobuf.bytes();
        int end = Slice.end(value);
        // Fast path for the most common body, a string and nothing else.
        if (bytes[Slice.at(value)] == ValueTag.STRING_VALUE) {
            long text = ProtobufReader.shortSlice(bytes, Slice.at(value) + 1, end);
            if (Slice.end(text) == end && Slice.length(text) <= row.maxValueBytes()) {
                letter[i] = 's';
                body[i] = text;
                return;
            }
        }
        allPlain = false;
        AnyValueReader values = row.values;
        values.open(value, 1);
        byte kind = values.letter;
        long content = values.content;
        if (AnyValueReader.isNested(kind)) {
            content = values.rendered(kind, content, texts, row.rules.secrets().insideBody());
        }
        if (AnyValueReader.isSized(kind) && Slice.length(content) > row.maxValueBytes()) {
            row.correct(CorrectionReason.TRUNCATED);
        }
        letter[i] = kind;
        body[i] = content;
    }

    @Override
    void store(OpenBatchColumns to, int count) {
        LogColumns out = (LogColumns) to;
        byte[] bytes = protobuf.bytes();
        long correctedBefore = out.correctedTexts();
        addFields(count);
        if (allPlain && !mayHaveSecrets(count)) {
            fingerprint.add(AnyValueReader.TEXT_TAG, bytes, body, 0, 0, count, rows.high, rows.low, bodies);
            out.body.append(bytes, body, 0, Column.all(count), count);
            out.bodyType.appendNulls(count);
        } else {
            storeBodies(out, count);
        }
        if (identifiesByUid) {
            attributes.identifyByUid(rows);
        }
        attributes.store(out.attributes, out.attributesTypes, rows.high, rows.low);

        // The fingerprints are complete. So a line is recognised whether or not the node that took it knew this time.
        for (int i = 0; i < count; i++) {
            rows.recordTimes[i] = (time[i] | observed[i]) == 0 ? defaultTime[i] : 0;
            time[i] = timeOf(i);
        }
        keepTimes(time, observed, count);
        out.time.appendTimes(time, 0, count);
        for (int i = 0; i < count; i++) {
            observed[i] = observed[i] == 0 ? row.arrivalNanos : observed[i];
            dropped[i] += attributes.dropped(i);
        }
        long all = Column.all(count);
        out.observedTime.appendTimes(observed, 0, count);
        storeSeverities(out, count);
        out.traceId.append(bytes, trace, 0, row.ids(trace, 0, count, 16), count);
        out.spanId.append(bytes, span, 0, row.ids(span, 0, count, 8), count);
        out.flags.append(flags, 0, all, count);
        row.names.append(out.eventName, event, count, events);
        out.droppedAttributes.append(dropped, 0, all, count);
        if (out.correctedTexts() != correctedBefore) {
            noteCorrected(count);
        }
    }

    private void storeSeverities(LogColumns out, int count) {
        if (hasNewTexts) {
            for (int i = 0; i < count; i++) {
                if (severity[i] == 0 && newText(i) != 0) {
                    // The views cannot take the severity from a text that has been replaced.
                    severity[i] = LevelNames.ofText(StoredKeyNames.text(protobuf.bytes(), severityText[i]));
                }
                severity[i] = SetRuleValues.severityOf(StoredKeyNames.text(protobuf.bytes(), newText(i)), severity[i]);
            }
            replaceTexts(severityText, count);
            row.names.append(out.severityText, severityText, 0, count);
        } else {
            row.names.append(out.severityText, severityText, count, severities);
        }
        out.severity.append(severity, 0, Column.all(count), count);
    }

    private void addFields(int count) {
        long[] high = rows.high;
        long[] low = rows.low;
        fingerprint.add(time, observed, count, high, low);
        for (int i = 0; i < count; i++) {
            one[i] = (long) severity[i] << 32 | flags[i] & 0xffffffffL;
            two[i] = (long) letter[i] << 32 | dropped[i] & 0xffffffffL;
        }
        fingerprint.add(one, two, count, high, low);
        row.addIds(ID_TAG, trace, span, count, high, low);
        row.addOptional(TEXT_TAG, severityText, count, high, low, severities);
        row.addOptional(EVENT_TAG, event, count, high, low, events);
    }

    /// Whether one of the bodies, which are all strings, must be searched for secrets.
    private boolean mayHaveSecrets(int count) {
        for (int i = 0; i < count && row.rules.secrets().reachesIntoValues(); i++) {
            if (row.redactor.isOn() || row.mayHaveKeys(body[i])) {
                return true;
            }
        }
        return false;
    }

    /// Adds the bodies as received to the fingerprints, and stores them.
    private void storeBodies(LogColumns out, int count) {
        AttributeDropAndHashRules.Verdict owner = row.rules.secrets().insideBody();
        for (int i = 0; i < count; i++) {
            byte kind = letter[i];
            long content = body[i];
            fingerprint.resume(rows.high[i], rows.low[i]);
            if (kind == 's') {
                row.add(AnyValueReader.TEXT_TAG, content);
                storeText(out, i, owner);
                out.bodyType.appendNull();
            } else if (kind == NO_BODY) {
                out.body.appendNull();
                out.bodyType.appendNull();
            } else if (row.secretMasker.masked(kind, content, owner) instanceof Bytes mask) {
                row.values.add(kind, content, texts);
                out.body.append(mask.array(), 0, row.kept(mask));
                out.bodyType.appendNull();
            } else {
                row.values.add(kind, content, texts);
                if (AnyValueReader.isNested(kind) && Slice.length(content) > row.maxValueBytes()) {
                    // JSON that has been cut is stored as a string.
                    int kept = RequestReaderState.cutText(texts.array(), Slice.at(content), row.maxValueBytes());
                    out.body.append(texts.array(), Slice.at(content), kept);
                    out.bodyType.appendNull();
                } else {
                    storeOther(out, kind, content);
                    out.bodyType.append(LETTERS, kind - 'a', 1);
                }
            }
            fingerprint.save(rows.high, rows.low, i);
        }
    }

    private void storeText(LogColumns out, int i, AttributeDropAndHashRules.@Nullable Verdict owner) {
        Bytes redacted = row.redacted(body[i], owner, row.maxValueBytes());
        if (redacted == null) {
            out.body.append(protobuf.bytes(), Slice.at(body[i]), row.kept((byte) 's', body[i]));
            return;
        }
        out.body.append(redacted.array(), 0, row.kept(redacted));
        if (redacted.size() > row.maxValueBytes()) {
            rows.correct(i, CorrectionReason.TRUNCATED.bit());
        }
    }

    /// Stores a body that is not a string.
    private void storeOther(LogColumns out, byte kind, long content) {
        if (kind == 'n') {
            out.body.appendNull();
        } else {
            long text = row.storedText(kind, content, texts);
            out.body.append(texts.array(), Slice.at(text), Slice.length(text));
        }
    }

    private void noteCorrected(int count) {
        for (int i = 0; i < count; i++) {
            if (row.isCorrected(severityText[i])
                    || row.isCorrected(event[i])
                    || letter[i] == 's' && row.isCorrectedValue(body[i])
                    || attributes.isCorrected(i)) {
                rows.correct(i, CorrectionReason.UTF8.bit());
            }
        }
    }
}
