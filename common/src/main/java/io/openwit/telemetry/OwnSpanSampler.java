package io.openwit.telemetry;

import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.opentelemetry.sdk.trace.IdGenerator;
import io.openwit.model.BatchHeader;
import io.openwit.model.BatchId;
import io.openwit.model.Clocks;
import io.openwit.model.Signal;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Decides which requests and batches are traced, and starts their spans. Thread-safe.
///
/// A request or a batch that is not sampled gets a constant, and no span is built for it.
///
/// Design note: the node alone samples a request, because otherwise a client would decide what tracing costs. A batch
/// with rows of a traced request is traced too, so that the request's link leads to spans.
public final class OwnSpanSampler {
    /// Most links from a batch to its requests, and from a request to its batches.
    public static final int MAX_LINKS = 32;

    /// The header by which a source knows the requests of [OwnSpanExporter] before it has read their bodies.
    static final String OWN_HEADER = "openwit-own-spans";

    /// The instrumentation scope of all spans.
    static final String SCOPE = "io.openwit";

    /// A longer `traceparent` or `tracestate` is ignored. Source: W3C Trace Context, "tracestate Limits".
    private static final int MAX_HEADER_CHARS = 512;

    /// The ids of the span that [#root] is starting. The API of OpenTelemetry has no parameter for them.
    private static final ScopedValue<SpanContext> ROOT = ScopedValue.newInstance();

    /// Gives the root of a batch the ids of its [BatchTrace], and all other spans random ones.
    static final IdGenerator IDS = new IdGenerator() {
        @Override
        public String generateSpanId() {
            return ROOT.isBound() ? ROOT.get().getSpanId() : IdGenerator.random().generateSpanId();
        }

        @Override
        public String generateTraceId() {
            return ROOT.isBound() ? ROOT.get().getTraceId() : IdGenerator.random().generateTraceId();
        }
    };

    private static final TextMapGetter<Function<String, @Nullable String>> HEADERS = new TextMapGetter<>() {
        @Override
        public Iterable<String> keys(Function<String, @Nullable String> headers) {
            return List.of("traceparent", "tracestate");
        }

        @Override
        public @Nullable String get(@Nullable Function<String, @Nullable String> headers, String name) {
            String value = headers == null ? null : headers.apply(name);
            return value == null || value.length() > MAX_HEADER_CHARS ? null : value;
        }
    };

    private final Clocks clocks;
    private volatile Tracer tracer = OpenTelemetry.noop().getTracer(SCOPE);

    /// 0 while spans are sent nowhere.
    private volatile double ratio;

    /// Null if the operator has chosen the ratio.
    private volatile @Nullable SelfTracingRateLimiter rateLimiter;

    OwnSpanSampler(Clocks clocks) {
        this.clocks = clocks;
    }

    /// Switches tracing on. Called before the first request.
    ///
    /// @param ratio the share of the requests that are traced, 0 to 1
    public void sendTo(OpenTelemetry receiver, double ratio) {
        tracer = receiver.getTracer(SCOPE);
        this.ratio = ratio;
    }

    /// As [#sendTo], with every request that fits into the [SelfTracingRateLimiter].
    void sendWithinBudgetTo(OpenTelemetry receiver) {
        rateLimiter = new SelfTracingRateLimiter(clocks);
        sendTo(receiver, 1);
    }

    public boolean isOn() {
        return ratio > 0;
    }

    /// Begins the trace of a request, if it is sampled. The node alone decides that, so a client cannot raise the
    /// cost of tracing. The source ends the trace with its answer.
    ///
    /// @param source the name of the source
    /// @param header returns the value of a header for its name in lower case; null if it is absent
    public RequestTrace request(String source, Function<String, @Nullable String> header) {
        if (!isOn() || ThreadLocalRandom.current().nextDouble() >= ratio || header.apply(OWN_HEADER) != null) {
            return RequestTrace.NONE;
        }
        SelfTracingRateLimiter limit = rateLimiter;
        if (limit != null && !limit.take()) {
            return RequestTrace.NONE;
        }
        Context sent = W3CTraceContextPropagator.getInstance().extract(Context.root(), header, HEADERS);
        SpanContext client = Span.fromContext(sent).getSpanContext();
        SpanBuilder builder = builder(RequestTrace.SPAN, clocks.monotonicNanos())
                .setSpanKind(source.equals("kafka") ? SpanKind.CONSUMER : SpanKind.SERVER)
                .setAttribute(StageSpanAttribute.SOURCE.key(), source);
        if (client.isSampled()) {
            builder.setParent(sent);
        } else if (client.isValid()) {
            // The client does not export this span, so it would be a parent that no backend has.
            builder.addLink(client);
        }
        return new RequestTrace(this, builder.startSpan());
    }

    /// The mark for the origin of a batch that is being sealed.
    public BatchSamplingMark mark(boolean hasSampledRequest) {
        return hasSampledRequest ? BatchSamplingMark.TRACED
                : isOn() ? BatchSamplingMark.UNTRACED : BatchSamplingMark.NONE;
    }

    /// @param id null if the batch has none
    public BatchTrace batch(BatchHeader header, @Nullable BatchId id) {
        return isOn() ? batch(header.origin(), id, header.signal()) : BatchTrace.NONE;
    }

    /// The trace of a batch. The mark of its origin says whether it is sampled; without a mark its name does.
    ///
    /// @param id null if the batch has none
    public BatchTrace batch(Optional<BatchId> origin, @Nullable BatchId id, Signal signal) {
        BatchId name = origin.orElse(id);
        if (!isOn() || name == null) {
            return BatchTrace.NONE;
        }
        boolean isSampled = switch (origin.isEmpty() ? BatchSamplingMark.NONE : BatchSamplingMark.of(name)) {
            case TRACED -> true;
            case UNTRACED -> false;
            // No gateway has looked at these rows, so spans among them may be those of this node.
            case NONE -> signal != Signal.TRACES && (BatchTrace.hash(name) >>> 11) * 0x1p-53 < ratio;
        };
        return isSampled ? BatchTrace.of(name, origin.orElse(null), id) : BatchTrace.NONE;
    }

    /// Starts the span that is the parent of all others of a batch.
    ///
    /// @param startNanos by the monotonic clock
    Span root(Stage stage, long startNanos, BatchTrace batch) {
        return ScopedValue.where(ROOT, batch.root).call(builder(stage.label(), startNanos)::startSpan);
    }

    /// @param startNanos by the monotonic clock
    Span child(Stage stage, long startNanos, Span parent) {
        return builder(stage.label(), startNanos).setParent(Context.root().with(parent)).startSpan();
    }

    private SpanBuilder builder(String name, long startNanos) {
        long ago = clocks.monotonicNanos() - startNanos;
        return tracer.spanBuilder(name).setNoParent().setStartTimestamp(wallNanos() - ago, TimeUnit.NANOSECONDS);
    }

    long wallNanos() {
        return clocks.wallNanos();
    }
}
