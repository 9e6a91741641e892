package io.openwit.wire.otlp.prometheus;

import io.openwit.wire.columnar.bytes.Slice;
import io.openwit.wire.otlp.answer.ReadResult;
import io.openwit.wire.otlp.answer.RejectReason;
import io.openwit.wire.otlp.foreign.Transcoder;
import io.openwit.wire.otlp.rules.RowRules;
import io.openwit.wire.otlp.rules.Secrets;
import io.openwit.wire.otlp.wire.ByteSink;
import io.openwit.wire.otlp.wire.LargeRequestException;
import io.openwit.wire.otlp.wire.MalformedRequestException;
import io.openwit.wire.otlp.wire.Wire;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Converts a request of Prometheus remote write to OTLP, with one point for each sample or native histogram.
///
/// Prometheus sends an exemplar as a series of its own, and OTLP keeps it in a point. So an exemplar joins a point of
/// its series. If the request has none, it becomes a point of the gauge `NAME_exemplar`: in the series itself, a point
/// without a value would be a stale marker.
public final class RemoteWriteTranscoder implements Transcoder {
    private static final int MAX_EXEMPLAR_SERIES = 1 << 16;
    private static final String NOT_EXPRESSIBLE = "native histogram that OTLP cannot express: it has float counts, is a"
            + " gauge, is inconsistent, or spans more than " + NativeHistogram.MAX_BUCKETS + " buckets";

    private final boolean isV2;
    private Written written = new Written();
    private Written.Counts counts = Written.Counts.NONE;

    public RemoteWriteTranscoder(boolean isV2) {
        this.isV2 = isV2;
    }

    @Override
    public void toProtobuf(byte[] body, int length, RowRules rules, ByteSink out, ReadResult result)
            throws MalformedRequestException {
        Wire wire = new Wire("a request of remote write " + (isV2 ? "2.0" : "1.0"));
        wire.open(body, length, length);
        written = new Written();
        long request = Slice.of(0, length);
        Series series = new Series(wire, request, isV2);
        OpenMetric metric = new OpenMetric(body, series, new Secrets(rules), out);
        Points points = new Points(wire, series, metric, written, out);
        Map<ByteBuffer, List<Long>> exemplars = findExemplars(wire, request, series);
        int tag = series.seriesTag;
        for (long each = wire.first(tag, request); each != 0; each = wire.after(each, tag, request)) {
            series.read(each);
            if (points.begin()) {
                List<Long> further = exemplars.isEmpty() ? null : exemplars.remove(series.identity(each));
                points.end(further == null ? List.of() : further);
            }
        }
        for (List<Long> left : exemplars.values()) {
            for (long each : left) {
                series.read(each);
                points.exemplarsAlone();
            }
        }
        metric.close();
    }

    /// The series that have only exemplars, by their labels.
    private static Map<ByteBuffer, List<Long>> findExemplars(Wire wire, long request, Series series)
            throws MalformedRequestException {
        Map<ByteBuffer, List<Long>> found = new LinkedHashMap<>();
        int count = 0;
        int tag = series.seriesTag;
        for (long each = wire.first(tag, request); each != 0; each = wire.after(each, tag, request)) {
            if (series.hasOnlyExemplars(each)) {
                if (++count > MAX_EXEMPLAR_SERIES) {
                    throw new LargeRequestException("the request has more than " + MAX_EXEMPLAR_SERIES + " exemplars");
                }
                series.read(each);
                found.computeIfAbsent(series.identity(each), _ -> new ArrayList<>()).add(each);
            }
        }
        return found;
    }

    @Override
    public void decoded(ReadResult result) {
        result.explain(RejectReason.VALUE_MISSING, NOT_EXPRESSIBLE);
        counts = written.without(result);
        written = new Written();
    }

    /// What was not rejected. Duplicates count as written, or Prometheus would report them as lost.
    public Written.Counts counts() {
        return counts;
    }
}
