package io.openwit.otlp.decode;

import io.openwit.columnar.Column;
import io.openwit.columnar.OpenBatchColumns;
import io.openwit.columnar.SpanColumns;
import io.openwit.columnar.StringDictionaryLookupKeys;
import io.openwit.columnar.bytes.Bytes;
import io.openwit.columnar.bytes.LittleEndian;
import io.openwit.columnar.bytes.Slice;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.encoding.OtlpMessageSchemas;
import io.openwit.encoding.OtlpTags.SpanTag;
import io.openwit.encoding.OtlpTags.StatusTag;
import io.openwit.encoding.ProtobufReader;
import io.openwit.otlp.answer.CorrectionReason;
import io.openwit.otlp.answer.RejectReason;
import io.openwit.rules.AttributeDropAndHashRules;

/// Reads spans into rows. Not thread-safe.
///
/// Source: opentelemetry-proto 1.11, `Span`.
final class OtlpSpanReader extends OtlpRowReader {
    private static final int PARENT_TAG = 1;
    private static final int NAME_TAG = 2;
    private static final int STATE_TAG = 3;
    private static final int STATUS_TAG = 4;
    private static final int EVENTS_TAG = 5;
    private static final int LINKS_TAG = 6;

    private final SpanEvents events = inner(new SpanEvents(row));
    private final SpanLinks links = inner(new SpanLinks(row));

    /// The fields of the block's rows.
    private final long[] trace = new long[RowBlockCollector.ROWS];

    private final long[] span = new long[RowBlockCollector.ROWS];
    private final long[] parent = new long[RowBlockCollector.ROWS];
    private final long[] state = new long[RowBlockCollector.ROWS];
    private final long[] name = new long[RowBlockCollector.ROWS];
    private final int[] kind = new int[RowBlockCollector.ROWS];
    private final int[] flags = new int[RowBlockCollector.ROWS];
    private final long[] start = new long[RowBlockCollector.ROWS];
    private final long[] finish = new long[RowBlockCollector.ROWS];

    private final int[] droppedAttributes = new int[RowBlockCollector.ROWS];
    private final int[] droppedEvents = new int[RowBlockCollector.ROWS];
    private final int[] droppedLinks = new int[RowBlockCollector.ROWS];
    private final int[] statusCode = new int[RowBlockCollector.ROWS];
    private final long[] statusMessage = new long[RowBlockCollector.ROWS];

    /// The Status message of the open row; 0 if there is none.
    private long status;

    /// The rows that have a status, one bit for each. The bits after the last row are undefined.
    private long statuses;

    /// The dictionary keys of the names, and those of texts that need none.
    private final StringDictionaryLookupKeys names = new StringDictionaryLookupKeys(RowBlockCollector.ROWS);
    private final StringDictionaryLookupKeys otherTexts = new StringDictionaryLookupKeys(RowBlockCollector.ROWS);

    OtlpSpanReader(RequestReaderState row, RowBlockCollector rows) {
        super(row, rows, row.limits.rowAttributes());
    }

    @Override
    void read(int from, int end) throws MalformedRequestException {
        if (rows.admit(from, end) == RowShaper.DISCARDED) {
            return;
        }
        int i = rows.begin(end - from);
        readFields(i, from, end);
        endAttributes(i);
        if (rows.isTooLarge()) {
            cut(i, 0, name, state, statusMessage);
        }
        validate(i);
        long time = checkTimes(i);
        // The trace id and the span id identify a span.
        rows.end(true, time, from, end);
    }

    @Override
    void readAgain(int i, int to, int from, int end) throws MalformedRequestException {
        readFields(to, from, end);
        endAttributes(i, to);
    }

    private void readFields(int i, int from, int end) throws MalformedRequestException {
        forget(i);
        walk(i, walkUsual(i, from, end), end);
        readStatus(i);
        events.endRow(i);
        links.endRow(i);
    }

    /// Sets the fields of a row to 0, the value of absent fields.
    private void forget(int i) {
        trace[i] = 0;
        span[i] = 0;
        parent[i] = 0;
        state[i] = 0;
        name[i] = 0;
        kind[i] = 0;
        flags[i] = 0;
        start[i] = 0;
        finish[i] = 0;
        droppedAttributes[i] = 0;
        droppedEvents[i] = 0;
        droppedLinks[i] = 0;
        status = 0;
    }

    /// Notes the fields as long as they have the usual encoding: in the order of their numbers, with lengths of one or
    /// two bytes.
    ///
    /// @return where another encoding begins, or `end`
    private int walkUsual(int i, int from, int end) throws MalformedRequestException {
        byte[] bytes = protobuf.bytes();
        int at = from;
        if (end - at >= 18 && bytes[at] == SpanTag.TRACE_ID && bytes[at + 1] == 16) {
            trace[i] = Slice.of(at + 2, 16);
            at += 18;
        }
        if (end - at >= 10 && bytes[at] == SpanTag.SPAN_ID && bytes[at + 1] == 8) {
            span[i] = Slice.of(at + 2, 8);
            at += 10;
        }
        if (end - at >= 2 && bytes[at] == SpanTag.TRACE_STATE) {
            at = protobuf.slice(at + 1, end, state, i);
        }
        if (end - at >= 10 && bytes[at] == SpanTag.PARENT_SPAN_ID && bytes[at + 1] == 8) {
            parent[i] = Slice.of(at + 2, 8);
            at += 10;
        }
        if (end - at >= 2 && bytes[at] == SpanTag.NAME) {
            at = protobuf.slice(at + 1, end, name, i);
        }
        if (end - at >= 2 && bytes[at] == SpanTag.KIND && bytes[at + 1] >= 0) {
            kind[i] = bytes[at + 1];
            at += 2;
        }
        if (end - at >= 18 && bytes[at] == SpanTag.START_TIME_UNIX_NANO
                && bytes[at + 9] == SpanTag.END_TIME_UNIX_NANO) {
            start[i] = LittleEndian.getLong(bytes, at + 1);
            finish[i] = LittleEndian.getLong(bytes, at + 10);
            at += 18;
        }
        if (end - at >= 2 && bytes[at] == SpanTag.ATTRIBUTES) {
            at = attributes.addRun(SpanTag.ATTRIBUTES, at + 1, end);
        }
        if (end - at >= 2 && bytes[at] == SpanTag.STATUS) {
            at = protobuf.pass(at + 1, end);
            status = protobuf.content(at);
        }
        // The tag of the flags has two bytes.
        if (end - at >= 6 && bytes[at] == (byte) SpanTag.FLAGS && bytes[at + 1] == 1) {
            flags[i] = LittleEndian.getInt(bytes, at + 2);
            at += 6;
        }
        return at;
    }

    /// Notes the remaining fields, in any order.
    private void walk(int i, int from, int end) throws MalformedRequestException {
        int at = from;
        while (at < end) {
            long head = protobuf.head(at, end);
            at = ProtobufReader.behind(head);
            switch (ProtobufReader.tag(head)) {
                case SpanTag.TRACE_ID -> at = protobuf.slice(at, end, trace, i);
                case SpanTag.SPAN_ID -> at = protobuf.slice(at, end, span, i);
                case SpanTag.TRACE_STATE -> at = protobuf.slice(at, end, state, i);
                case SpanTag.PARENT_SPAN_ID -> at = protobuf.slice(at, end, parent, i);
                case SpanTag.NAME -> at = protobuf.slice(at, end, name, i);
                case SpanTag.KIND -> at = protobuf.varint(at, end, kind, i);
                case SpanTag.START_TIME_UNIX_NANO -> at = protobuf.fixed64(at, end, start, i);
                case SpanTag.END_TIME_UNIX_NANO -> at = protobuf.fixed64(at, end, finish, i);
                case SpanTag.ATTRIBUTES -> at = attributes.addRun(SpanTag.ATTRIBUTES, at, end);
                case SpanTag.DROPPED_ATTRIBUTES_COUNT -> at = protobuf.varint(at, end, droppedAttributes, i);
                case SpanTag.EVENTS -> at = events.read(protobuf.slice(at, end));
                case SpanTag.DROPPED_EVENTS_COUNT -> at = protobuf.varint(at, end, droppedEvents, i);
                case SpanTag.LINKS -> at = links.read(protobuf.slice(at, end));
                case SpanTag.DROPPED_LINKS_COUNT -> at = protobuf.varint(at, end, droppedLinks, i);
                case SpanTag.STATUS -> {
                    long part = protobuf.slice(at, end);
                    at = Slice.end(part);
                    status = row.check.merge(OtlpMessageSchemas.STATUS, status, part, 0);
                }
                case SpanTag.FLAGS -> at = protobuf.fixed32(at, end, flags, i);
                default -> at = protobuf.skip(head, end);
            }
        }
    }

    @Override
    void check(int i, long message) throws MalformedRequestException {
        row.check.message(OtlpMessageSchemas.SPAN, message, 0);
    }

    /// @return when the span happened; its arrival if it has no time
    private long checkTimes(int i) {
        long itsStart = start[i];
        long itsEnd = finish[i];
        if ((itsStart | itsEnd) == 0) {
            row.correct(CorrectionReason.START_TIME);
            return row.arrivalNanos;
        }
        if (row.isOutOfRange(itsStart) || row.isOutOfRange(itsEnd)) {
            itsStart = row.inRange(itsStart);
            itsEnd = row.inRange(itsEnd);
            hasTimeOutOfRange = true;
            row.checkOutOfRange(start[i] != 0 ? start[i] : finish[i], (itsStart | itsEnd) != 0);
        } else if (itsEnd < itsStart) {
            row.correct(CorrectionReason.END_BEFORE_START);
        }
        return itsStart != 0 ? itsStart : itsEnd;
    }

    private void validate(int i) {
        if (!row.isId(trace[i], 16) || !row.isId(span[i], 8)) {
            row.reject(RejectReason.SPAN_IDS_INVALID);
        }
        if (Slice.length(parent[i]) != 0 && !row.isId(parent[i], 8)) {
            row.correct(CorrectionReason.PARENT_ID);
        }
    }

    private void readStatus(int i) throws MalformedRequestException {
        statusCode[i] = 0;
        statusMessage[i] = 0;
        int end = Slice.end(status);
        int at = Slice.at(status);
        while (at < end) {
            long head = protobuf.head(at, end);
            at = ProtobufReader.behind(head);
            switch (ProtobufReader.tag(head)) {
                case StatusTag.MESSAGE -> at = protobuf.slice(at, end, statusMessage, i);
                case StatusTag.CODE -> at = protobuf.varint(at, end, statusCode, i);
                default -> at = protobuf.skip(head, end);
            }
        }
        long bit = 1L << i;
        statuses = status == 0 ? statuses & ~bit : statuses | bit;
    }

    @Override
    void store(OpenBatchColumns to, int count) {
        SpanColumns out = (SpanColumns) to;
        byte[] bytes = protobuf.bytes();
        long correctedBefore = out.correctedTexts();
        addFields(count);
        attributes.store(out.attributes, out.attributesTypes, rows.high, rows.low);
        events.store(out.events);
        links.store(out.links);
        events.addTo(rows, count, EVENTS_TAG);
        links.addTo(rows, count, LINKS_TAG);

        long all = Column.all(count);
        out.traceId.append(bytes, trace, 0, all, count);
        out.spanId.append(bytes, span, 0, all, count);
        out.parentSpanId.append(bytes, parent, 0, row.ids(parent, 0, count, 8), count);
        row.names.append(out.traceState, state, 0, count);
        out.flags.append(flags, 0, all, count);
        if (hasNewTexts) {
            replaceTexts(name, count);
            row.names.append(out.name, name, 0, count);
        } else {
            row.names.append(out.name, name, count, names);
        }
        out.kind.append(kind, 0, all, count);
        keepTimes(start, finish, count);
        // Retention cannot delete a batch without any time. The end stays null, so that no duration is invented.
        for (int i = 0; i < count; i++) {
            start[i] = (start[i] | finish[i]) == 0 ? row.arrivalNanos : start[i];
        }
        out.startTime.appendTimes(start, 0, count);
        out.endTime.appendTimes(finish, 0, count);
        out.statusCode.append(statusCode, 0, statuses & all, count);
        storeStatusMessages(out, count);
        for (int i = 0; i < count; i++) {
            droppedAttributes[i] += attributes.dropped(i);
        }
        out.droppedAttributes.append(droppedAttributes, 0, all, count);
        out.droppedEvents.append(droppedEvents, 0, all, count);
        out.droppedLinks.append(droppedLinks, 0, all, count);
        out.events.list.append(events.ends, all, count);
        out.links.list.append(links.ends, all, count);
        if (out.correctedTexts() != correctedBefore) {
            noteCorrected(count);
        }
    }

    /// SDKs copy the message of an exception into the status, so it is searched for secrets like an attribute.
    private void storeStatusMessages(SpanColumns out, int count) {
        if (!row.rules.secrets().reachesIntoValues()) {
            out.statusMessage.append(protobuf.bytes(), statusMessage, 0, row.texts(statusMessage, 0, count), count);
            return;
        }
        for (int i = 0; i < count; i++) {
            Bytes redacted = row.redacted(statusMessage[i], AttributeDropAndHashRules.KEPT, row.maxValueBytes());
            if (redacted == null) {
                out.statusMessage.append(protobuf.bytes(), statusMessage, i, row.texts(statusMessage, i, 1), 1);
            } else {
                out.statusMessage.append(redacted.array(), 0, row.kept(redacted));
                rows.correct(i, redacted.size() > row.maxValueBytes() ? CorrectionReason.TRUNCATED.bit() : 0);
            }
        }
    }

    private void addFields(int count) {
        byte[] bytes = protobuf.bytes();
        for (int i = 0; i < count; i++) {
            fingerprint.resume(rows.high[i], rows.low[i]);
            fingerprint.add(start[i], finish[i]);
            fingerprint.add(pair(kind[i], flags[i]), pair(droppedAttributes[i], droppedEvents[i]));
            int hasStatus = (int) (statuses >>> i & 1);
            fingerprint.add(pair(droppedLinks[i], statusCode[i]), pair(Slice.length(parent[i]), hasStatus));
            // Both ids are complete; otherwise the span would have been rejected.
            int traceAt = Slice.at(trace[i]);
            long itsSpan = LittleEndian.getLong(bytes, Slice.at(span[i]));
            fingerprint.add(LittleEndian.getLong(bytes, traceAt), LittleEndian.getLong(bytes, traceAt + 8));
            if (Slice.length(parent[i]) == 8) {
                fingerprint.add(itsSpan, LittleEndian.getLong(bytes, Slice.at(parent[i])));
            } else {
                fingerprint.add(itsSpan, 0);
                row.addOptional(PARENT_TAG, parent[i]);
            }
            fingerprint.save(rows.high, rows.low, i);
        }
        fingerprint.add(NAME_TAG, bytes, name, 0, 0, count, rows.high, rows.low, names);
        row.addOptional(STATE_TAG, state, count, rows.high, rows.low, otherTexts);
        row.addOptional(STATUS_TAG, statusMessage, count, rows.high, rows.low, otherTexts);
    }

    /// Combines two numbers in one word.
    private static long pair(int upper, int lower) {
        return (long) upper << 32 | lower & 0xffffffffL;
    }

    private void noteCorrected(int count) {
        for (int i = 0; i < count; i++) {
            if (row.isCorrected(state[i])
                    || row.isCorrected(name[i])
                    || row.isCorrected(statusMessage[i])
                    || attributes.isCorrected(i)
                    || events.isCorrected(i)
                    || links.isCorrected(i)) {
                rows.correct(i, CorrectionReason.UTF8.bit());
            }
        }
    }
}
