package io.openwit.wire.otlp;

import io.openwit.base.model.Signal;
import io.openwit.wire.columnar.Columns;
import io.openwit.wire.columnar.Fingerprint;
import io.openwit.wire.columnar.PointColumns;
import io.openwit.wire.columnar.bytes.Slice;
import io.openwit.wire.otlp.PointFields.MetricKind;
import io.openwit.wire.otlp.answer.MendReason;
import io.openwit.wire.otlp.answer.RejectReason;
import io.openwit.wire.otlp.wire.MalformedRequestException;
import io.openwit.wire.otlp.wire.OtlpMessages.MessageType;
import io.openwit.wire.otlp.wire.Tags.DataTag;
import io.openwit.wire.otlp.wire.Tags.MetricTag;
import io.openwit.wire.otlp.wire.Wire;
import io.openwit.wire.otlp.wire.WireCheck;

/// Reads metrics into rows, one row for each data point. Not thread-safe.
///
/// Source: opentelemetry-proto 1.11, `Metric`.
final class PointReader implements RowReader {
    private static final int NAME_TAG = 1;
    private static final int UNIT_TAG = 2;
    private static final int DESCRIPTION_TAG = 3;
    private static final int EXEMPLARS_TAG = 6;

    /// The value CUMULATIVE of AggregationTemporality.
    private static final int CUMULATIVE = 2;

    static final MessageType METRIC = WireCheck.member(WireCheck.ofScope(Signal.METRICS), "metrics");

    private final RowState row;
    private final Wire wire;
    private final Fingerprint fingerprint;
    private final OpenRows rows;

    /// The fields of the block's points.
    private final PointFields points;

    /// The metadata of the current metric: one list. A block contains points of several metrics only if none of them
    /// has metadata.
    private final AttributeLists metadata;
    private final AttributeLists attributes;
    private final Exemplars exemplars;
    private final DataPointReader fields;
    private final int[] exemplarsEnd = new int[OpenRows.ROWS];

    /// Whether a point of the block may have a start time out of range, which must be cleared before it is stored.
    private boolean hasStartOutOfRange;

    /// Fields of the current metric.
    private MetricKind kind = MetricKind.GAUGE;

    private long name;
    private long unit;
    private long description;
    private final Positions metadataEntries;

    /// Whether the name, the unit or the description of the metric is too long and is stored shortened.
    private boolean isCut;

    private boolean hasMetadata;

    /// What was mended in the metadata when it was stored.
    private int metadataMends;
    private int temporality;
    private boolean monotonic;
    private boolean metricRead;

    /// The fingerprint state from which the points of the metric continue.
    private long metricHigh;

    private long metricLow;

    PointReader(RowState row, OpenRows rows) {
        this.row = row;
        this.rows = rows;
        wire = row.wire;
        fingerprint = row.fingerprint;
        metadata = new AttributeLists(row, row.limits.scopeAttributes());
        points = new PointFields(row.arrayLimits);
        metadataEntries = new Positions(row.arrayLimits);
        attributes = new AttributeLists(row, row.limits.pointAttributes(), true);
        exemplars = new Exemplars(row);
        fields = new DataPointReader(row, points, attributes, exemplars);
    }

    @Override
    public void clear(int rows) {
        points.clear();
        attributes.clear();
        exemplars.clear();
        hasStartOutOfRange = false;
    }

    @Override
    public void read(int from, int end) throws MalformedRequestException {
        metadataEntries.clear();
        name = 0;
        unit = 0;
        description = 0;
        int tagOfData = 0;
        long data = 0;
        int dataFrom = 0;
        int at = from;
        while (at < end) {
            int field = at;
            long head = wire.head(at, end);
            at = Wire.behind(head);
            int tag = Wire.tag(head);
            switch (tag) {
                case MetricTag.NAME -> {
                    name = wire.slice(at, end);
                    at = Slice.end(name);
                }
                case MetricTag.DESCRIPTION -> {
                    description = wire.slice(at, end);
                    at = Slice.end(description);
                }
                case MetricTag.UNIT -> {
                    unit = wire.slice(at, end);
                    at = Slice.end(unit);
                }
                case MetricTag.GAUGE, MetricTag.SUM, MetricTag.HISTOGRAM, MetricTag.EXPONENTIAL_HISTOGRAM,
                        MetricTag.SUMMARY -> {
                    if (tagOfData != 0) {
                        // A later kind replaces this part, but the part must be well formed all the same.
                        row.check.memberOf(METRIC, member(tagOfData), data);
                    }
                    data = wire.slice(at, end);
                    at = Slice.end(data);
                    dataFrom = tagOfData == tag ? dataFrom : field;
                    tagOfData = tag;
                }
                case MetricTag.METADATA -> {
                    long entry = wire.slice(at, end);
                    at = Slice.end(entry);
                    metadataEntries.add(entry);
                }
                default -> at = wire.skip(head, end);
            }
        }
        metricRead = false;
        if (tagOfData != 0) {
            kind = kind(tagOfData);
            if (hasMetadata || metadataEntries.count() > 0) {
                rows.share(0, 0);
            }
            hasMetadata = metadataEntries.count() > 0;
            readData(tagOfData, dataFrom, Slice.end(data));
        }
        if (!metricRead) {
            // Without a point, the metric leaves no row, but it must be well formed all the same.
            row.check.memberOf(WireCheck.ofScope(Signal.METRICS), "metrics", Slice.of(from, end - from));
        }
    }

    /// The kind of metric of a tag in Metric's oneof `data`.
    private static MetricKind kind(int tag) {
        return switch (tag) {
            case MetricTag.GAUGE -> MetricKind.GAUGE;
            case MetricTag.SUM -> MetricKind.SUM;
            case MetricTag.HISTOGRAM -> MetricKind.HISTOGRAM;
            case MetricTag.EXPONENTIAL_HISTOGRAM -> MetricKind.EXPONENTIAL;
            case MetricTag.SUMMARY -> MetricKind.SUMMARY;
            default -> throw new IllegalStateException("no kind of metric has the tag " + tag);
        };
    }

    private static String member(int tag) {
        return member(kind(tag));
    }

    /// The name of a kind in Metric's oneof `data`.
    private static String member(MetricKind kind) {
        return switch (kind) {
            case GAUGE -> "gauge";
            case SUM -> "sum";
            case HISTOGRAM -> "histogram";
            case EXPONENTIAL -> "exponentialHistogram";
            case SUMMARY -> "summary";
        };
    }

    /// Reads the Gauge, Sum or other data of a metric. If it is split, its parts are read where they are, so a split
    /// costs no memory.
    ///
    /// @param from where the field of the first part begins
    /// @param end where the last part ends
    private void readData(int tag, int from, int end) throws MalformedRequestException {
        temporality = 0;
        monotonic = false;
        // Clients write the temporality after the points, but the points need it.
        for (int at = from; at < end && kind.isTemporal();) {
            long part = nextPart(tag, at, end);
            at = Slice.end(part);
            readTemporality(Slice.at(part), at);
        }
        for (int at = from; at < end;) {
            long part = nextPart(tag, at, end);
            at = Slice.end(part);
            readPoints(Slice.at(part), at);
        }
    }

    /// The content of the next field with this tag. There must be one.
    private long nextPart(int tag, int from, int end) throws MalformedRequestException {
        long head = wire.head(from, end);
        while (Wire.tag(head) != tag) {
            head = wire.head(wire.skip(head, end), end);
        }
        return wire.slice(Wire.behind(head), end);
    }

    private void readTemporality(int from, int end) throws MalformedRequestException {
        int at = from;
        while (at < end) {
            long head = wire.head(at, end);
            at = Wire.behind(head);
            int tag = Wire.tag(head);
            if (tag == DataTag.AGGREGATION_TEMPORALITY) {
                temporality = (int) wire.varint(at, end);
                at = wire.next;
            } else if (tag == DataTag.IS_MONOTONIC && kind == MetricKind.SUM) {
                monotonic = wire.varint(at, end) != 0;
                at = wire.next;
            } else {
                at = wire.skip(head, end);
            }
        }
    }

    private void readPoints(int from, int end) throws MalformedRequestException {
        int at = from;
        while (at < end) {
            long head = wire.head(at, end);
            at = Wire.behind(head);
            if (Wire.tag(head) == DataTag.DATA_POINTS) {
                long point = wire.slice(at, end);
                at = Slice.end(point);
                readPoint(Slice.at(point), at);
            } else {
                at = wire.skip(head, end);
            }
        }
    }

    private void readPoint(int from, int end) throws MalformedRequestException {
        int i = rows.begin(end - from);
        if (!metricRead) {
            addMetric();
        }
        points.begin(i);
        points.kind[i] = kind;
        points.name[i] = name;
        points.unit[i] = unit;
        points.description[i] = description;
        points.temporality[i] = temporality;
        points.monotonic[i] = monotonic;
        fields.read(kind, i, from, end);
        attributes.end();
        if (rows.isTooLarge(end - from)) {
            cut();
        }
        judge(i);
        points.end(i);
        exemplarsEnd[i] = exemplars.count();
        rows.end(hasIdentity(), points.time[i], metricHigh, metricLow, from, end);
    }

    @Override
    public AttributeLists attributes() {
        return attributes;
    }

    @Override
    public void readAgain(int i, int to, int from, int end) throws MalformedRequestException {
        points.moveMetric(i, to);
        points.begin(to);
        fields.read(points.kind[to], to, from, end);
        attributes.end();
        points.end(to);
        exemplarsEnd[to] = exemplars.count();
    }

    /// Shortens a point that is too large for a message.
    private void cut() {
        row.lengths.clear();
        attributes.addLengths(row.lengths);
        exemplars.attributes.addLengths(row.lengths);
        rows.cutLongest();
    }

    /// Whether the metric's name, the attributes and the time identify a point. They do not identify a delta: two
    /// processes with equal attributes may each send the same delta at the same time, and both count.
    private boolean hasIdentity() {
        return !kind.isTemporal() || temporality == CUMULATIVE;
    }

    /// Adds the fields that all points of the metric share to the fingerprint of its scope.
    private void addMetric() throws MalformedRequestException {
        metadata.clear();
        int metadataBytes = 0;
        for (int i = 0; i < metadataEntries.count(); i++) {
            metadata.add(metadataEntries.slice(i));
            metadataBytes += Slice.length(metadataEntries.slice(i));
        }
        metadata.end();
        metadata.read();
        if (hasMetadata) {
            rows.share(metadata.stored(0), metadataBytes);
        }
        rows.resumeScope();
        row.add(NAME_TAG, name);
        row.add(UNIT_TAG, unit);
        row.add(DESCRIPTION_TAG, description);
        fingerprint.add((long) kind.ordinal() << 32 | temporality & 0xffffffffL, monotonic ? 1 : 0);
        metadata.addTo(0, fingerprint);
        metricHigh = fingerprint.stateHigh();
        metricLow = fingerprint.stateLow();
        metricRead = true;
        // The texts are cut here once, because each block of points stores them again.
        int longest = Math.max(Slice.length(name), Math.max(Slice.length(unit), Slice.length(description)));
        isCut = longest > row.maxValueBytes();
        name = row.cut(name);
        unit = row.cut(unit);
        description = row.cut(description);
    }

    private void judge(int i) {
        if (kind.isTemporal() && temporality == 0) {
            row.mend(MendReason.TEMPORALITY_UNSPECIFIED);
        }
        if (points.time[i] == 0) {
            row.reject(RejectReason.POINT_TIME_MISSING);
        }
        long time = points.time[i];
        if (row.isOutOfRange(points.start[i]) || row.isOutOfRange(time)) {
            hasStartOutOfRange = true;
            // The start does not say when the point was measured.
            row.judgeOutOfRange(!row.isOutOfRange(time));
        }
        if (isCut) {
            row.mend(MendReason.TRUNCATED);
        }
        if (!row.limits.truncate() && (isCut || (metadata.mends(0) & MendReason.TRUNCATED.bit()) != 0)) {
            row.reject(RejectReason.LIMIT_EXCEEDED);
        }
    }

    @Override
    public void finish(int count) throws MalformedRequestException {
        attributes.read();
        exemplars.attributes.read();
        for (int i = 0; i < count; i++) {
            rows.mend(
                    i,
                    metadata.mends(0)
                            | attributes.mends(i)
                            | exemplars.mends(i == 0 ? 0 : exemplarsEnd[i - 1], exemplarsEnd[i]));
        }
    }

    @Override
    public void check(int i, long message) throws MalformedRequestException {
        row.check.memberOf(WireCheck.member(METRIC, member(points.kind[i])), "dataPoints", message);
    }

    @Override
    public void truncate(int count) {
        points.truncate(count);
        attributes.truncate(count);
        exemplars.truncate(count == 0 ? 0 : exemplarsEnd[count - 1]);
    }

    @Override
    public long innerBytes() {
        return (long) InnerRows.BYTES * exemplars.count()
                + points.listBytes()
                + attributes.textBytes()
                + exemplars.attributes.textBytes();
    }

    @Override
    public int longestList() {
        return Math.max(attributes.longest(), exemplars.attributes.longest());
    }

    @Override
    public void store(Columns to, int count) {
        PointColumns out = (PointColumns) to;
        long mendedBefore = out.mendedTexts();
        for (int i = 0; i < count; i++) {
            fingerprint.resume(rows.high[i], rows.low[i]);
            points.addTo(fingerprint, i);
            rows.high[i] = fingerprint.stateHigh();
            rows.low[i] = fingerprint.stateLow();
        }
        attributes.store(out.attributes, out.attributesTypes, rows.high, rows.low);
        exemplars.store(out.exemplars);
        int exemplar = 0;
        long withExemplars = 0;
        for (int i = 0; i < count; i++) {
            fingerprint.resume(rows.high[i], rows.low[i]);
            exemplars.addTo(fingerprint, EXEMPLARS_TAG, exemplar, exemplarsEnd[i]);
            exemplar = exemplarsEnd[i];
            rows.high[i] = fingerprint.stateHigh();
            rows.low[i] = fingerprint.stateLow();
            withExemplars |= (points.kind[i] == MetricKind.SUMMARY ? 0L : 1L) << i;
        }
        out.exemplars.list.append(exemplarsEnd, withExemplars, count);
        if (hasStartOutOfRange) {
            row.clearOutOfRange(points.start, count);
        }
        row.times.see(points.start, count);
        row.times.see(points.time, count);
        points.store(out, wire.bytes(), count);
        if (out.mendedTexts() != mendedBefore) {
            noteMended(count);
        }
        storeMetadata(out, count);
    }

    /// Stores the metadata, which all points of the block share. It is written with the first point in some columns and
    /// repeated for the others.
    private void storeMetadata(PointColumns out, int count) {
        int written = 0;
        if (!rows.sharedStored()) {
            long mendedBefore = out.mendedTexts();
            metadata.store(out.metadata, out.metadataTypes);
            out.metadataDropped.append(metadata.dropped(0));
            metadataMends = out.mendedTexts() == mendedBefore ? 0 : MendReason.UTF8.bit();
            written = 1;
        }
        out.repeatMetadata(count - written);
        for (int i = 0; i < count && metadataMends != 0; i++) {
            rows.mend(i, metadataMends);
        }
    }

    private void noteMended(int count) {
        boolean metricMended = false;
        for (int i = 0; i < count; i++) {
            // Points of the same metric refer to the same slices of the request, so these are checked once.
            if (i == 0
                    || points.name[i] != points.name[i - 1]
                    || points.unit[i] != points.unit[i - 1]
                    || points.description[i] != points.description[i - 1]) {
                metricMended = row.isMended(points.name[i])
                        || row.isMended(points.unit[i])
                        || row.isMended(points.description[i]);
            }
            if (metricMended
                    || attributes.isMended(i)
                    || exemplars.isMended(i == 0 ? 0 : exemplarsEnd[i - 1], exemplarsEnd[i])) {
                rows.mend(i, MendReason.UTF8.bit());
            }
        }
    }
}
