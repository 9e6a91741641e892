package io.openwit.wire.otlp;

import io.openwit.base.model.Signal;
import io.openwit.wire.columnar.Column;
import io.openwit.wire.columnar.Columns;
import io.openwit.wire.columnar.Fingerprint;
import io.openwit.wire.columnar.SpanColumns;
import io.openwit.wire.columnar.TextKeys;
import io.openwit.wire.columnar.bytes.Bytes;
import io.openwit.wire.columnar.bytes.LittleEndian;
import io.openwit.wire.columnar.bytes.Slice;
import io.openwit.wire.otlp.answer.MendReason;
import io.openwit.wire.otlp.answer.RejectReason;
import io.openwit.wire.otlp.rules.Secrets;
import io.openwit.wire.otlp.wire.MalformedRequestException;
import io.openwit.wire.otlp.wire.OtlpMessages.MessageType;
import io.openwit.wire.otlp.wire.Tags.SpanTag;
import io.openwit.wire.otlp.wire.Tags.StatusTag;
import io.openwit.wire.otlp.wire.Wire;
import io.openwit.wire.otlp.wire.WireCheck;

/// Reads spans into rows. Not thread-safe.
///
/// Source: opentelemetry-proto 1.11, `Span`.
final class SpanReader implements RowReader {
    private static final int PARENT_TAG = 1;
    private static final int NAME_TAG = 2;
    private static final int STATE_TAG = 3;
    private static final int STATUS_TAG = 4;
    private static final int EVENTS_TAG = 5;
    private static final int LINKS_TAG = 6;

    private static final MessageType SCOPE = WireCheck.ofScope(Signal.TRACES);
    private static final MessageType SPAN = WireCheck.member(SCOPE, "spans");

    private final RowState row;
    private final Wire wire;
    private final Fingerprint fingerprint;
    private final OpenRows rows;
    private final AttributeLists attributes;
    private final SpanEvents events;
    private final SpanLinks links;

    /// The fields of the block's rows.
    private final long[] trace = new long[OpenRows.ROWS];

    private final long[] span = new long[OpenRows.ROWS];
    private final long[] parent = new long[OpenRows.ROWS];
    private final long[] state = new long[OpenRows.ROWS];
    private final long[] name = new long[OpenRows.ROWS];
    private final int[] kind = new int[OpenRows.ROWS];
    private final int[] flags = new int[OpenRows.ROWS];
    private final long[] start = new long[OpenRows.ROWS];
    private final long[] finish = new long[OpenRows.ROWS];

    /// Whether a row of the block may have a time out of range, which must be cleared before it is stored.
    private boolean hasTimeOutOfRange;

    private final int[] droppedAttributes = new int[OpenRows.ROWS];
    private final int[] droppedEvents = new int[OpenRows.ROWS];
    private final int[] droppedLinks = new int[OpenRows.ROWS];
    private final int[] statusCode = new int[OpenRows.ROWS];
    private final long[] statusMessage = new long[OpenRows.ROWS];

    /// The Status message of the open row; 0 if there is none.
    private long status;

    /// The rows that have a status, one bit for each.
    private long statuses;

    /// For each row: the end of its events and of its links.
    private final int[] eventsEnd = new int[OpenRows.ROWS];

    private final int[] linksEnd = new int[OpenRows.ROWS];

    /// The dictionary keys of the names, and those of texts that need none.
    private final TextKeys names = new TextKeys(OpenRows.ROWS);
    private final TextKeys otherTexts = new TextKeys(OpenRows.ROWS);

    SpanReader(RowState row, OpenRows rows) {
        this.row = row;
        this.rows = rows;
        wire = row.wire;
        fingerprint = row.fingerprint;
        attributes = new AttributeLists(row, row.limits.rowAttributes(), true);
        events = new SpanEvents(row);
        links = new SpanLinks(row);
    }

    @Override
    public void clear(int rows) {
        attributes.clear();
        events.clear();
        links.clear();
        statuses = 0;
        hasTimeOutOfRange = false;
    }

    @Override
    public void read(int from, int end) throws MalformedRequestException {
        int i = rows.begin(end - from);
        forget(i);
        walk(i, walkUsual(i, from, end), end);
        attributes.end();
        readStatus(i);
        if (rows.isTooLarge(end - from)) {
            cut(i);
        }
        judge(i);
        long time = judgeTimes(i);
        eventsEnd[i] = events.count();
        linksEnd[i] = links.count();
        // The trace id and the span id identify a span.
        rows.end(true, time, from, end);
    }

    @Override
    public AttributeLists attributes() {
        return attributes;
    }

    @Override
    public void readAgain(int i, int to, int from, int end) throws MalformedRequestException {
        forget(to);
        walk(to, walkUsual(to, from, end), end);
        attributes.end();
        readStatus(to);
        eventsEnd[to] = events.count();
        linksEnd[to] = links.count();
    }

    /// Shortens a span that is too large for a message.
    private void cut(int i) {
        row.lengths.clear();
        attributes.addLengths(row.lengths);
        events.attributes.addLengths(row.lengths);
        links.attributes.addLengths(row.lengths);
        row.lengths.add(name[i]);
        row.lengths.add(state[i]);
        row.lengths.add(statusMessage[i]);
        rows.cutLongest();
        name[i] = row.shortened(name[i]);
        state[i] = row.shortened(state[i]);
        statusMessage[i] = row.shortened(statusMessage[i]);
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
        byte[] bytes = wire.bytes();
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
            at = wire.pass(at + 1, end);
            state[i] = wire.content(at);
        }
        if (end - at >= 10 && bytes[at] == SpanTag.PARENT_SPAN_ID && bytes[at + 1] == 8) {
            parent[i] = Slice.of(at + 2, 8);
            at += 10;
        }
        if (end - at >= 2 && bytes[at] == SpanTag.NAME) {
            at = wire.pass(at + 1, end);
            name[i] = wire.content(at);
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
            at = wire.pass(at + 1, end);
            status = wire.content(at);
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
            long head = wire.head(at, end);
            at = Wire.behind(head);
            switch (Wire.tag(head)) {
                case SpanTag.TRACE_ID -> {
                    trace[i] = wire.slice(at, end);
                    at = Slice.end(trace[i]);
                }
                case SpanTag.SPAN_ID -> {
                    span[i] = wire.slice(at, end);
                    at = Slice.end(span[i]);
                }
                case SpanTag.TRACE_STATE -> {
                    state[i] = wire.slice(at, end);
                    at = Slice.end(state[i]);
                }
                case SpanTag.PARENT_SPAN_ID -> {
                    parent[i] = wire.slice(at, end);
                    at = Slice.end(parent[i]);
                }
                case SpanTag.NAME -> {
                    name[i] = wire.slice(at, end);
                    at = Slice.end(name[i]);
                }
                case SpanTag.KIND -> {
                    kind[i] = (int) wire.varint(at, end);
                    at = wire.next;
                }
                case SpanTag.START_TIME_UNIX_NANO -> {
                    start[i] = wire.fixed64(at, end);
                    at += 8;
                }
                case SpanTag.END_TIME_UNIX_NANO -> {
                    finish[i] = wire.fixed64(at, end);
                    at += 8;
                }
                case SpanTag.ATTRIBUTES -> at = attributes.addRun(SpanTag.ATTRIBUTES, at, end);
                case SpanTag.DROPPED_ATTRIBUTES_COUNT -> {
                    droppedAttributes[i] = (int) wire.varint(at, end);
                    at = wire.next;
                }
                case SpanTag.EVENTS -> {
                    long event = wire.slice(at, end);
                    at = Slice.end(event);
                    events.read(event);
                }
                case SpanTag.DROPPED_EVENTS_COUNT -> {
                    droppedEvents[i] = (int) wire.varint(at, end);
                    at = wire.next;
                }
                case SpanTag.LINKS -> {
                    long link = wire.slice(at, end);
                    at = Slice.end(link);
                    links.read(link);
                }
                case SpanTag.DROPPED_LINKS_COUNT -> {
                    droppedLinks[i] = (int) wire.varint(at, end);
                    at = wire.next;
                }
                case SpanTag.STATUS -> {
                    long part = wire.slice(at, end);
                    at = Slice.end(part);
                    status = row.mergeMember(SPAN, "status", status, part);
                }
                case SpanTag.FLAGS -> {
                    flags[i] = wire.fixed32(at, end);
                    at += 4;
                }
                default -> at = wire.skip(head, end);
            }
        }
    }

    @Override
    public void check(int i, long message) throws MalformedRequestException {
        row.check.memberOf(SCOPE, "spans", message);
    }

    @Override
    public void truncate(int count) {
        attributes.truncate(count);
        events.truncate(count == 0 ? 0 : eventsEnd[count - 1]);
        links.truncate(count == 0 ? 0 : linksEnd[count - 1]);
    }

    @Override
    public long innerBytes() {
        return (long) InnerRows.BYTES * (events.count() + links.count())
                + attributes.textBytes()
                + events.attributes.textBytes()
                + links.attributes.textBytes();
    }

    @Override
    public int longestList() {
        return Math.max(
                attributes.longest(), Math.max(events.attributes.longest(), links.attributes.longest()));
    }

    @Override
    public void finish(int count) throws MalformedRequestException {
        attributes.read();
        events.attributes.read();
        links.attributes.read();
        for (int i = 0; i < count; i++) {
            rows.mend(
                    i,
                    attributes.mends(i)
                            | events.mends(i == 0 ? 0 : eventsEnd[i - 1], eventsEnd[i])
                            | links.mends(i == 0 ? 0 : linksEnd[i - 1], linksEnd[i]));
        }
    }

    /// @return when the span happened; 0 if it has no time
    private long judgeTimes(int i) {
        long itsStart = start[i];
        long itsEnd = finish[i];
        if (row.isOutOfRange(itsStart) || row.isOutOfRange(itsEnd)) {
            itsStart = row.inRange(itsStart);
            itsEnd = row.inRange(itsEnd);
            hasTimeOutOfRange = true;
            row.judgeOutOfRange((itsStart | itsEnd) != 0);
        } else if (itsEnd < itsStart) {
            row.mend(MendReason.END_BEFORE_START);
        }
        return itsStart != 0 ? itsStart : itsEnd;
    }

    private void judge(int i) {
        if (!row.isId(trace[i], 16) || !row.isId(span[i], 8)) {
            row.reject(RejectReason.SPAN_IDS_INVALID);
        }
        if (Slice.length(parent[i]) != 0 && !row.isId(parent[i], 8)) {
            row.mend(MendReason.PARENT_ID);
        }
    }

    private void readStatus(int i) throws MalformedRequestException {
        int code = 0;
        long message = 0;
        int end = Slice.end(status);
        int at = Slice.at(status);
        while (at < end) {
            long head = wire.head(at, end);
            at = Wire.behind(head);
            switch (Wire.tag(head)) {
                case StatusTag.MESSAGE -> {
                    message = wire.slice(at, end);
                    at = Slice.end(message);
                }
                case StatusTag.CODE -> {
                    code = (int) wire.varint(at, end);
                    at = wire.next;
                }
                default -> at = wire.skip(head, end);
            }
        }
        statusCode[i] = code;
        statusMessage[i] = message;
        long bit = 1L << i;
        statuses = status == 0 ? statuses & ~bit : statuses | bit;
    }

    @Override
    public void store(Columns to, int count) {
        SpanColumns out = (SpanColumns) to;
        byte[] bytes = wire.bytes();
        long mendedBefore = out.mendedTexts();
        addFields(count);
        attributes.store(out.attributes, out.attributesTypes, rows.high, rows.low);
        events.store(out.events);
        links.store(out.links);
        addInner(count);

        long all = Column.all(count);
        out.traceId.append(bytes, trace, 0, all, count);
        out.spanId.append(bytes, span, 0, all, count);
        out.parentSpanId.append(bytes, parent, 0, row.ids(parent, 0, count, 8), count);
        out.traceState.append(bytes, state, 0, row.texts(state, 0, count), count);
        out.flags.append(flags, 0, all, count);
        out.name.append(bytes, name, count, names);
        out.kind.append(kind, 0, all, count);
        if (hasTimeOutOfRange) {
            row.clearOutOfRange(start, count);
            row.clearOutOfRange(finish, count);
        }
        row.times.see(start, count);
        row.times.see(finish, count);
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
        out.events.list.append(eventsEnd, all, count);
        out.links.list.append(linksEnd, all, count);
        if (out.mendedTexts() != mendedBefore) {
            noteMended(count);
        }
    }

    /// SDKs copy the message of an exception into the status, so it is searched for secrets like an attribute.
    private void storeStatusMessages(SpanColumns out, int count) {
        if (!row.rules.secrets().reachesIntoValues()) {
            out.statusMessage.append(wire.bytes(), statusMessage, 0, row.texts(statusMessage, 0, count), count);
            return;
        }
        for (int i = 0; i < count; i++) {
            Bytes redacted = row.redacted(statusMessage[i], Secrets.KEPT, row.maxValueBytes());
            if (redacted == null) {
                out.statusMessage.append(wire.bytes(), statusMessage, i, row.texts(statusMessage, i, 1), 1);
            } else {
                out.statusMessage.append(redacted.array(), 0, row.kept(redacted));
                rows.mend(i, redacted.size() > row.maxValueBytes() ? MendReason.TRUNCATED.bit() : 0);
            }
        }
    }

    private void addFields(int count) {
        byte[] bytes = wire.bytes();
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
            rows.high[i] = fingerprint.stateHigh();
            rows.low[i] = fingerprint.stateLow();
        }
        fingerprint.add(NAME_TAG, bytes, name, 0, 0, count, rows.high, rows.low, names);
        row.addOptional(STATE_TAG, state, count, rows.high, rows.low, otherTexts);
        row.addOptional(STATUS_TAG, statusMessage, count, rows.high, rows.low, otherTexts);
    }

    /// Combines two numbers in one word.
    private static long pair(int upper, int lower) {
        return (long) upper << 32 | lower & 0xffffffffL;
    }

    /// Adds the events and links to the fingerprints of their spans. They must have been stored.
    private void addInner(int count) {
        if (events.count() + links.count() == 0) {
            return;
        }
        int event = 0;
        int link = 0;
        for (int i = 0; i < count; i++) {
            fingerprint.resume(rows.high[i], rows.low[i]);
            events.addTo(fingerprint, EVENTS_TAG, event, eventsEnd[i]);
            links.addTo(fingerprint, LINKS_TAG, link, linksEnd[i]);
            event = eventsEnd[i];
            link = linksEnd[i];
            rows.high[i] = fingerprint.stateHigh();
            rows.low[i] = fingerprint.stateLow();
        }
    }

    private void noteMended(int count) {
        for (int i = 0; i < count; i++) {
            if (row.isMended(state[i])
                    || row.isMended(name[i])
                    || row.isMended(statusMessage[i])
                    || attributes.isMended(i)
                    || events.isMended(i == 0 ? 0 : eventsEnd[i - 1], eventsEnd[i])
                    || links.isMended(i == 0 ? 0 : linksEnd[i - 1], linksEnd[i])) {
                rows.mend(i, MendReason.UTF8.bit());
            }
        }
    }
}
