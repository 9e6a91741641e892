package io.openwit.simulation.cluster;

import com.google.protobuf.ByteString;
import io.opentelemetry.proto.collector.logs.v1.ExportLogsServiceRequest;
import io.opentelemetry.proto.collector.metrics.v1.ExportMetricsServiceRequest;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.logs.v1.LogRecord;
import io.opentelemetry.proto.logs.v1.ScopeLogs;
import io.opentelemetry.proto.metrics.v1.AggregationTemporality;
import io.opentelemetry.proto.metrics.v1.Metric;
import io.opentelemetry.proto.metrics.v1.NumberDataPoint;
import io.opentelemetry.proto.metrics.v1.ScopeMetrics;
import io.opentelemetry.proto.metrics.v1.Sum;
import io.opentelemetry.proto.resource.v1.Resource;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.simulation.cluster.Request.Times;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/// Draws OTLP requests. Some of them have new events whose content equals that of earlier ones: a whole request, one
/// resource of a request, or a row within a request. docs/guarantees.md#duplicates promises to store all of them.
final class Requests {
    static final List<TenantId> TENANTS = List.of(new TenantId("acme"), new TenantId("globex"));

    private static final int SERVICES = 8;
    private static final long MILLISECOND_NANOS = 1_000_000;

    private final Timeline timeline;
    private final Random random;
    private int requests;
    private int events;
    private Draft last;

    private record Event(int number, long nanos) {
        String label() {
            return "event=" + number;
        }
    }

    /// The rows of one resource. A request may have the same resource twice.
    private record Section(int service, List<Event> events) {}

    private record Draft(TenantId tenant, Signal signal, Times times, boolean hasKey, List<Section> sections) {}

    Requests(Timeline timeline) {
        this.timeline = timeline;
        random = timeline.random();
    }

    Request next() {
        last = last != null && last.signal != Signal.TRACES && timeline.oneIn(5) ? similarTo(last) : fresh();
        return request(last);
    }

    /// The value of a Kafka record. All its events are new.
    Request record(Signal signal) {
        return request(fresh(TENANTS.getFirst(), signal));
    }

    /// A new request that can share a batch with another one.
    Request beside(Request other) {
        return request(fresh(other.tenant(), other.signal()));
    }

    private Request request(Draft draft) {
        List<Row> rows = draft.sections.stream()
                .flatMap(section -> section.events.stream())
                .map(event -> new Row(draft.tenant, event.label()))
                .toList();
        requests++;
        Optional<String> key = draft.hasKey ? Optional.of("key-" + requests) : Optional.empty();
        return new Request(requests, draft.tenant, draft.signal, draft.times, key, rows, encode(draft));
    }

    private Draft fresh() {
        Signal signal = List.of(Signal.TRACES, Signal.LOGS, Signal.LOGS, Signal.LOGS, Signal.METRICS)
                .get(random.nextInt(5));
        return fresh(TENANTS.get(random.nextInt(4) / 3), signal);
    }

    private Draft fresh(TenantId tenant, Signal signal) {
        Times times = List.of(Times.EXACT, Times.COARSE, Times.NONE).get(random.nextInt(signal == Signal.LOGS ? 3 : 2));
        List<Section> sections = new ArrayList<>(List.of(section(signal, times)));
        for (int more = random.nextInt(4); more > 0; more--) {
            // The times of the first section make the whole request exact.
            sections.add(section(signal, times == Times.EXACT && timeline.oneIn(2) ? Times.COARSE : times));
        }
        if (signal != Signal.TRACES && timeline.oneIn(8)) {
            sections.add(sections.getLast());
        }
        return new Draft(tenant, signal, times, timeline.oneIn(3), sections);
    }

    private Section section(Signal signal, Times times) {
        long millisecond = SimulatedProcess.FIRST_WALL_NANOS + timeline.now() / MILLISECOND_NANOS * MILLISECOND_NANOS;
        List<Event> drawn = new ArrayList<>();
        for (int count = random.nextInt(3) + (times == Times.EXACT ? 2 : 1); count > 0; count--) {
            drawn.add(new Event(++events, switch (times) {
                case EXACT -> millisecond + count;
                case COARSE -> millisecond;
                case NONE -> 0;
            }));
        }
        if (signal != Signal.TRACES && timeline.oneIn(8)) {
            drawn.add(drawn.getLast());
        }
        return new Section(random.nextInt(SERVICES), drawn);
    }

    /// New events with the content of earlier ones.
    private Draft similarTo(Draft earlier) {
        if (timeline.oneIn(4) && earlier.sections.stream().allMatch(section -> !isExact(section))) {
            TenantId other = TENANTS.get(1 - TENANTS.indexOf(earlier.tenant));
            return new Draft(other, earlier.signal, earlier.times, earlier.hasKey, earlier.sections);
        }
        if (earlier.hasKey || (earlier.times != Times.EXACT && timeline.oneIn(2))) {
            return earlier;
        }
        // Only the sections without exact times come again.
        List<Section> sections = new ArrayList<>(List.of(section(earlier.signal, earlier.times)));
        earlier.sections.stream().filter(section -> !isExact(section)).limit(3).forEach(sections::add);
        return new Draft(earlier.tenant, earlier.signal, earlier.times, false, sections);
    }

    private static boolean isExact(Section section) {
        return section.events.getFirst().nanos % MILLISECOND_NANOS != 0;
    }

    private static byte[] encode(Draft draft) {
        return switch (draft.signal) {
            case LOGS -> logs(draft.sections);
            case TRACES -> spans(draft.sections);
            case METRICS -> deltas(draft.sections);
        };
    }

    private static byte[] logs(List<Section> sections) {
        ExportLogsServiceRequest.Builder request = ExportLogsServiceRequest.newBuilder();
        for (Section section : sections) {
            ScopeLogs.Builder scope =
                    request.addResourceLogsBuilder().setResource(resource(section)).addScopeLogsBuilder();
            section.events.forEach(event -> scope.addLogRecords(
                    LogRecord.newBuilder().setTimeUnixNano(event.nanos).setBody(text(event.label()))));
        }
        return request.build().toByteArray();
    }

    private static byte[] spans(List<Section> sections) {
        ExportTraceServiceRequest.Builder request = ExportTraceServiceRequest.newBuilder();
        for (Section section : sections) {
            ScopeSpans.Builder scope =
                    request.addResourceSpansBuilder().setResource(resource(section)).addScopeSpansBuilder();
            section.events.forEach(event -> scope.addSpans(Span.newBuilder()
                    .setTraceId(ByteString.copyFromUtf8("%016d".formatted(event.number)))
                    .setSpanId(ByteString.copyFromUtf8("%08d".formatted(event.number)))
                    .setName("checkout")
                    .setTraceState(event.label())
                    .setStartTimeUnixNano(event.nanos)
                    .setEndTimeUnixNano(event.nanos)));
        }
        return request.build().toByteArray();
    }

    private static byte[] deltas(List<Section> sections) {
        ExportMetricsServiceRequest.Builder request = ExportMetricsServiceRequest.newBuilder();
        for (Section section : sections) {
            ScopeMetrics.Builder scope =
                    request.addResourceMetricsBuilder().setResource(resource(section)).addScopeMetricsBuilder();
            section.events.forEach(event -> scope.addMetrics(Metric.newBuilder()
                    .setName("orders")
                    .setDescription(event.label())
                    .setSum(Sum.newBuilder()
                            .setAggregationTemporality(AggregationTemporality.AGGREGATION_TEMPORALITY_DELTA)
                            .addDataPoints(NumberDataPoint.newBuilder().setTimeUnixNano(event.nanos).setAsInt(1)))));
        }
        return request.build().toByteArray();
    }

    private static Resource.Builder resource(Section section) {
        return Resource.newBuilder()
                .addAttributes(KeyValue.newBuilder().setKey("service.name").setValue(text("s" + section.service)));
    }

    private static AnyValue.Builder text(String value) {
        return AnyValue.newBuilder().setStringValue(value);
    }
}
