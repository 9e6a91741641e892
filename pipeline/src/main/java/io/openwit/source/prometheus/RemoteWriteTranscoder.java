package io.openwit.source.prometheus;

import io.openwit.columnar.bytes.Slice;
import io.openwit.encoding.ByteSink;
import io.openwit.encoding.LargeRequestException;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.encoding.ProtobufReader;
import io.openwit.otlp.answer.RejectReason;
import io.openwit.otlp.answer.RequestRowOutcomes;
import io.openwit.rules.AttributeDropAndHashRules;
import io.openwit.rules.RowRules;
import io.openwit.transcode.Transcoder;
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
///
/// Design note: the series of a classic histogram stay separate. They arrive in different requests, and state would
/// change the fingerprints of a retry.
///
/// Unlike a log line, a series gets no pod or host in its resource, because the label `pod` of a metric often names its
/// subject and not its sender.
public final class RemoteWriteTranscoder implements Transcoder {
    private static final int MAX_EXEMPLAR_SERIES = 1 << 16;
    private static final String NOT_EXPRESSIBLE = "native histogram that OTLP cannot express: it has float counts, is a"
            + " gauge, is inconsistent, or spans more than " + NativeHistogramConverter.MAX_BUCKETS + " buckets";

    private final boolean isV2;
    private WrittenSampleCounter written = new WrittenSampleCounter();
    private WrittenSampleCounter.Counts counts = WrittenSampleCounter.Counts.NONE;

    public RemoteWriteTranscoder(boolean isV2) {
        this.isV2 = isV2;
    }

    @Override
    public void toProtobuf(byte[] body, int length, RowRules rules, ByteSink out, RequestRowOutcomes result)
            throws MalformedRequestException {
        ProtobufReader protobuf = new ProtobufReader("a request of remote write " + (isV2 ? "2.0" : "1.0"));
        protobuf.open(body, length, length);
        written = new WrittenSampleCounter();
        long request = Slice.of(0, length);
        RemoteWriteSeriesReader series = new RemoteWriteSeriesReader(protobuf, request, isV2);
        SeriesMetricWriter metric = new SeriesMetricWriter(body, series, new AttributeDropAndHashRules(rules), out);
        SeriesPointWriter points = new SeriesPointWriter(protobuf, series, metric, written, out);
        Map<ByteBuffer, List<Long>> exemplars = findExemplars(protobuf, request, series);
        int tag = series.seriesTag;
        for (long each = protobuf.first(tag, request); each != 0; each = protobuf.after(each, tag, request)) {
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
    private static Map<ByteBuffer, List<Long>> findExemplars(ProtobufReader protobuf, long request,
            RemoteWriteSeriesReader series)
            throws MalformedRequestException {
        Map<ByteBuffer, List<Long>> found = new LinkedHashMap<>();
        int count = 0;
        int tag = series.seriesTag;
        for (long each = protobuf.first(tag, request); each != 0; each = protobuf.after(each, tag, request)) {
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
    public void decoded(RequestRowOutcomes result) {
        result.explain(RejectReason.VALUE_MISSING, NOT_EXPRESSIBLE);
        counts = written.without(result);
        written = new WrittenSampleCounter();
    }

    /// What was not rejected. Duplicates count as written, or Prometheus would report them as lost.
    public WrittenSampleCounter.Counts counts() {
        return counts;
    }
}
