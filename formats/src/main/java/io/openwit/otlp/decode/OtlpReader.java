package io.openwit.otlp.decode;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.columnar.OpenBatchProvider;
import io.openwit.columnar.bytes.Bytes;
import io.openwit.columnar.bytes.Slice;
import io.openwit.encoding.ByteSink;
import io.openwit.encoding.JoinedRecords;
import io.openwit.encoding.KeyValueWriter;
import io.openwit.encoding.LargeRequestException;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.encoding.OtlpMessageSchemas;
import io.openwit.encoding.OtlpMessageSchemas.MessageType;
import io.openwit.encoding.OtlpTags.EntryTag;
import io.openwit.encoding.OtlpTags.RequestTag;
import io.openwit.encoding.OtlpTags.ResourceTag;
import io.openwit.encoding.ProtobufReader;
import io.openwit.model.FingerprintKey;
import io.openwit.model.Signal;
import io.openwit.otlp.answer.RequestRowOutcomes;
import io.openwit.otlp.answer.TimeUniquenessChecker;
import io.openwit.otlp.shaping.LogBodyParser;
import io.openwit.rules.RequestContext;
import io.openwit.rules.RowContentLimits;
import io.openwit.rules.RowRules;
import io.openwit.rules.RowShaping;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/// Reads OTLP export requests from protobuf bytes directly into columns, without an object for each message or row.
///
/// A request is rejected as a whole only if its bytes are not valid OTLP. Otherwise each row is checked separately
/// (docs/reference/sources.md#bad-input): it is stored as received, corrected and counted, or rejected with a reason.
/// The same pass computes the fingerprint of each row over its tenant, signal, resource, scope and content as received.
/// Reused; not thread-safe.
///
/// The requests of the three signals have the same structure with different names:
///
/// ```
/// request            1 repeated resource entry
///   resource entry   1 Resource   2 repeated scope entry   3 schema URL
///     scope entry    1 Scope      2 repeated log record, span or metric   3 schema URL
/// ```
///
/// The fields of a message may have any order. In a long scope the first pass looks for the Scope and its URL only
/// before and after the rows, where encoders write them ([ScopeLastRowFinder]). If that pass fails, a second one looks
/// at every field, and its result counts.
///
/// The client is told only of corrections that lose data: `truncated`, `empty_key`, `time_out_of_range` and `utf8`.
/// Many clients leave out the observed time, or send zeros for ids, and SDKs would log a warning for each of those
/// requests.
///
/// Source: opentelemetry-proto 1.11; OTLP specification 1.8.
public final class OtlpReader {
    /// Tag of the scope entries in a resource entry, and of the rows in a scope entry.
    private static final byte ROW = ScopeLastRowFinder.TAG;

    /// Tags of the Resource or Scope, and of the schema URL.
    private static final byte ENVELOPE = EntryTag.ENVELOPE;

    private static final byte URL = EntryTag.SCHEMA_URL;

    private static final byte[] SERVICE_NAME = "service.name".getBytes(UTF_8);

    private final RequestReaderState row;
    private final ProtobufReader protobuf;
    private final RowBlockCollector rows;
    private final OtlpLogRecordReader logs;
    private final OtlpSpanReader spans;
    private final OtlpMetricReader points;

    /// The content of [UndecodedRow#defaultResource].
    private final ByteSink defaultResource = new ByteSink(ByteSink.MAX_BYTES);

    private final @Nullable LogBodyParser bodies;

    /// The rules of `parse`, `discard` and `set` that were used last, and for each signal that has any, their compiled
    /// form. They are the same for all tenants.
    private RowShaping shaping = RowShaping.NONE;

    private final Map<Signal, RowShaper> shapers = new EnumMap<>(Signal.class);

    /// Results of [#findEnvelope]: the Resource or Scope, and the schema URL. They are 0 if the entry has no such
    /// field.
    private long envelope;

    private long url;

    /// Result of [#findEnvelope]: the position of the first scope entry or row.
    private int firstRow;

    /// Result of [#findEnvelope]: the sum of the positions at which it found an envelope or a URL after the first row.
    private long laterFields;

    /// Whether this pass may jump over the rows of a long scope, and whether it has done so.
    private boolean mayJump;

    private boolean hasJumped;

    /// Creates a reader for rules without `parse`.
    public OtlpReader(RowContentLimits limits, FingerprintKey key) {
        this(limits, key, null, () -> {});
    }

    /// @param bodies needed for rules with `parse`
    /// @param whenHeavy runs before a request takes much more memory than a usual one; may run many times, and block
    public OtlpReader(RowContentLimits limits, FingerprintKey key, @Nullable LogBodyParser bodies, Runnable whenHeavy) {
        this.bodies = bodies;
        row = new RequestReaderState(limits, key);
        protobuf = row.protobuf;
        rows = new RowBlockCollector(row);
        logs = new OtlpLogRecordReader(row, rows);
        spans = new OtlpSpanReader(row, rows);
        points = new OtlpMetricReader(row, rows);
        row.arrayLimits.whenHeavy(whenHeavy);
    }

    /// Whether a request has left this reader with so much memory that its owner should replace it.
    public boolean isLarge() {
        return row.arrayLimits.isLarge();
    }

    /// Counts the attributes of the request that was read last. A request that is read again is counted once.
    public void countAttributes() {
        row.validator.accept();
    }

    /// Adds what was counted to the counters of the tenants. It costs as much as reading a row.
    public void publishCounts() {
        row.validator.publish();
    }

    /// Passes on how many values of each kind were redacted in the request that was read last.
    public void forEachHit(ObjLongConsumer<String> counter) {
        row.redactor.forEachHit(counter);
    }

    /// How well the times of the rows identify the request that was read last.
    public TimeUniquenessChecker.Precision times() {
        return row.times.precision();
    }

    /// Whether the times of the last request identify it, but only together with what is left out. Unless
    /// the stored rows have nanoseconds, discarded or rejected rows may be all that distinguishes two requests.
    public boolean isIdentifiedOnlyAsSent() {
        boolean needsLeftOut =
                !row.times.hasNanoseconds() && row.leftOutTimes.precision() != TimeUniquenessChecker.Precision.NONE;
        return (row.hasLostText || needsLeftOut) && row.times.isExactWith(row.leftOutTimes);
    }

    /// Reads one request.
    ///
    /// @param body the request from `offset` on, followed by [Bytes#SLACK] readable bytes; borrowed until this returns
    /// @param result the counts of this request are added to it
    /// @throws MalformedRequestException the bytes are not a request of this signal; the caller abandons all parts
    public void read(
            Signal signal,
            byte[] body,
            int offset,
            int length,
            RequestContext context,
            OpenBatchProvider target,
            RequestRowOutcomes result)
            throws MalformedRequestException {
        int end = offset + length;
        if (offset < 0 || length < 0 || end > body.length - Bytes.SLACK || end < offset) {
            throw new IllegalArgumentException("a request of " + length + " bytes at " + offset + " does not fit in "
                    + body.length + " bytes, of which the last " + Bytes.SLACK + " are slack");
        }
        OtlpRowReader reader =
                switch (signal) {
                    case LOGS -> logs;
                    case TRACES -> spans;
                    case METRICS -> points;
                };
        begin(signal, context);
        row.signal(signal);
        result.mark();
        mayJump = true;
        hasJumped = false;
        rows.grownRows.clear();
        try {
            pass(signal, reader, body, offset, length, context, target, result);
        } catch (MalformedRequestException e) {
            if (!hasJumped || e instanceof LargeRequestException) {
                throw e;
            }
            // The jump may have missed a field between the rows, or have taken a part of a row for a field.
            mayJump = false;
            target.restart();
            result.backToMark();
            pass(signal, reader, body, offset, length, context, target, result);
        }
        int grownRows = rows.grownRows.size();
        if (grownRows > 0) {
            target.restart();
            result.backToMark();
            pass(signal, reader, body, offset, length, context, target, result);
        }
        if (rows.grownRows.size() > grownRows) {
            throw RowBlockCollector.tooLongWhenRedacted();
        }
    }

    /// Copies the context into the fields that the readers of rows use.
    private void begin(Signal signal, RequestContext context) throws MalformedRequestException {
        row.beginRequest(signal, context);
        logs.recordNanos = context.recordNanos();
        logs.hasId = context.hasId();
        logs.identifiesByUid = context.identifiesByUid();
        logs.isImport = context.isImport();
        defaultResource.clear();
        String service = context.defaultService();
        if (service != null) {
            byte[] text = service.getBytes(UTF_8);
            KeyValueWriter.text(ResourceTag.ATTRIBUTES, SERVICE_NAME, Slice.of(0, SERVICE_NAME.length), text,
                    Slice.of(0, text.length), defaultResource);
        }
    }

    private void pass(
            Signal signal, OtlpRowReader reader, byte[] body, int offset, int length, RequestContext context,
            OpenBatchProvider target, RequestRowOutcomes result)
            throws MalformedRequestException {
        int end = offset + length;
        row.validator.forget();
        row.times.clear();
        row.leftOutTimes.clear();
        logs.sentTimes.open();
        row.hasMaskedLines = !result.masked().isEmpty();
        row.hasLostText = row.hasMaskedLines;
        result.rules().clear();
        row.redactor.clear();
        row.redactor.onPattern(result.rules()::run);
        protobuf.open(body, end, length);
        rows.open(reader, target, result, offset, length);
        try {
            row.sent.defaultResource = defaultResource.length() == 0
                    ? 0
                    : protobuf.append(defaultResource.array(), defaultResource.length());
            // The attributes of all records are appended first, because the shaper takes back only the last bytes.
            byte[] ofRecords = context.recordAttributes();
            int attributesAt = ofRecords.length == 0 ? 0 : Slice.at(protobuf.append(ofRecords, ofRecords.length));
            RowShaper shaper = shaperOf(signal, context.rules());
            rows.shapeWith(signal, shaper, context.rules());
            JoinedRecords records = context.records();
            if (records == null) {
                rows.record(0, Slice.of(attributesAt, ofRecords.length));
                request(reader, offset, end);
            } else {
                requests(reader, records, attributesAt);
            }
            rows.store();
            if (shaper != null) {
                shaper.finish();
            }
            row.redactor.checkGrowth();
            if (row.limits.truncate() && row.redactor.hasCut()) {
                result.advise("a redacted text was too long, and was truncated");
            }
        } finally {
            result.rules().run(null);
            rows.close();
            protobuf.close();
        }
    }

    private void requests(OtlpRowReader reader, JoinedRecords joined, int attributesAt)
            throws MalformedRequestException {
        int at = attributesAt;
        for (int i = 0; i < joined.count(); i++) {
            rows.record(joined.distance(i), Slice.of(at, joined.attributeBytes(i)));
            at += joined.attributeBytes(i);
            logs.recordNanos = joined.timeNanos(i);
            request(reader, joined.start(i), joined.start(i + 1));
        }
    }

    private void request(OtlpRowReader reader, int from, int end) throws MalformedRequestException {
        long request = Slice.of(from, end - from);
        int tag = RequestTag.RESOURCE_ENTRIES;
        for (long entry = protobuf.first(tag, request); entry != 0; entry = protobuf.after(entry, tag, request)) {
            resourceEntry(reader, Slice.at(entry), Slice.end(entry));
        }
    }

    private @Nullable RowShaper shaperOf(Signal signal, RowRules rules) throws MalformedRequestException {
        if (shaping != rules.normalisation().shaping()) {
            shaping = rules.normalisation().shaping();
            shapers.clear();
            for (Signal each : Signal.values()) {
                if (!shaping.of(each).equals(RowShaping.NONE)) {
                    shapers.put(each, new RowShaper(row, rows, each, shaping.of(each), bodies));
                }
            }
        }
        return shapers.get(signal);
    }

    private void resourceEntry(OtlpRowReader reader, int from, int end)
            throws MalformedRequestException {
        protobuf.prefetch(from);
        findEnvelope(OtlpMessageSchemas.RESOURCE, from, end);
        rows.resource(envelope, url, end - from);
        long scopes = Slice.of(firstRow, end - firstRow);
        for (long entry = protobuf.first(ROW, scopes); entry != 0; entry = protobuf.after(entry, ROW, scopes)) {
            scopeEntry(reader, Slice.at(entry), Slice.end(entry));
        }
    }

    private void scopeEntry(OtlpRowReader reader, int from, int end) throws MalformedRequestException {
        findEnvelope(OtlpMessageSchemas.SCOPE, from, end);
        long scope = envelope;
        long unseenFields = laterFields;
        int first = firstRow;
        rows.scope(scope, url);
        int at = first;
        while (at < end) {
            int field = at;
            long head = protobuf.head(at, end);
            at = ProtobufReader.behind(head);
            if (ProtobufReader.tag(head) == ROW) {
                protobuf.prefetch(at);
                at = protobuf.pass(at, end);
                reader.read(Slice.at(protobuf.content(at)), at);
                continue;
            }
            if (ProtobufReader.tag(head) == ENVELOPE || ProtobufReader.tag(head) == URL) {
                unseenFields -= field;
            }
            at = protobuf.skip(head, end);
        }
        if (unseenFields != 0) {
            throw protobuf.malformed("the jump over the rows of a scope has missed a field", first);
        }
        if (!rows.scopeRead()) {
            // Without a row, the scope is not read, but it must be well formed all the same.
            row.check.message(OtlpMessageSchemas.SCOPE, scope, 0);
        }
    }

    /// Finds the Resource or Scope (field 1) and the schema URL (field 3) of an entry. The rows need both, but clients
    /// write the URL after the rows, and may write the fields in any order. Parts of a split Resource or Scope are
    /// merged.
    ///
    /// In a long scope the first pass jumps to [ScopeLastRowFinder]. The caller compares [#laterFields] with the fields
    /// that it sees when it reads the rows.
    private void findEnvelope(MessageType type, int from, int end) throws MalformedRequestException {
        envelope = 0;
        url = 0;
        firstRow = end;
        laterFields = 0;
        int at = from;
        while (at < end) {
            int field = at;
            long head = protobuf.head(at, end);
            at = ProtobufReader.behind(head);
            switch (ProtobufReader.tag(head)) {
                case ENVELOPE -> {
                    laterFields += firstRow == end ? 0 : field;
                    long part = protobuf.slice(at, end);
                    at = Slice.end(part);
                    envelope = row.check.merge(type, envelope, part, 0);
                }
                case ROW -> {
                    at = protobuf.pass(at, end);
                    if (firstRow == end) {
                        firstRow = field;
                        boolean jumps = mayJump && type == OtlpMessageSchemas.SCOPE;
                        int next = jumps ? ScopeLastRowFinder.find(protobuf.bytes(), at, at - field, end) : at;
                        hasJumped |= next != at;
                        at = next;
                    }
                }
                case URL -> {
                    laterFields += firstRow == end ? 0 : field;
                    url = protobuf.slice(at, end);
                    at = Slice.end(url);
                }
                default -> at = protobuf.skip(head, end);
            }
        }
    }
}
