package io.openwit.telemetry;

import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.SpanId;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceId;
import io.opentelemetry.api.trace.TraceState;
import io.openwit.model.BatchId;
import org.jspecify.annotations.Nullable;

/// The trace of a batch. Every process computes the same trace id and root span id from the batch's name, which is its
/// origin, or else its id. Immutable.
///
/// Releases that run in one cluster must agree on [#hash] and on the ids.
///
/// All stages are children of the root, because only its id can be computed.
public final class BatchTrace {
    /// The trace of a batch that is not sampled.
    public static final BatchTrace NONE = new BatchTrace(SpanContext.getInvalid(), null, null);

    private static final long GOLDEN_RATIO = 0x9e3779b97f4a7c15L;

    final SpanContext root;
    final @Nullable BatchId origin;

    /// Null until an ingest node has appended the batch.
    final @Nullable BatchId id;

    private BatchTrace(SpanContext root, @Nullable BatchId origin, @Nullable BatchId id) {
        this.root = root;
        this.origin = origin;
        this.id = id;
    }

    /// @param name the origin if there is one, else the id
    static BatchTrace of(BatchId name, @Nullable BatchId origin, @Nullable BatchId id) {
        long low = hash(name);
        long high = mix(low ^ series(name));
        // An id of zeros is invalid.
        String traceId = TraceId.fromLongs(high | 1, low);
        String spanId = SpanId.fromLong(mix(high + low) | 1);
        return new BatchTrace(
                SpanContext.create(traceId, spanId, TraceFlags.getSampled(), TraceState.getDefault()), origin, id);
    }

    public boolean isSampled() {
        return this != NONE;
    }

    /// 32 hexadecimal digits.
    public String traceId() {
        return root.getTraceId();
    }

    /// Evenly distributed bits that depend only on the name.
    static long hash(BatchId name) {
        return mix(series(name) + name.sequence() * GOLDEN_RATIO);
    }

    private static long series(BatchId name) {
        long start = (long) name.node().value().hashCode() << 32 | Integer.toUnsignedLong(name.incarnation());
        return mix(mix(start) + name.epoch());
    }

    /// Source: the finaliser of SplitMix64.
    private static long mix(long bits) {
        long mixed = (bits ^ bits >>> 30) * 0xbf58476d1ce4e5b9L;
        mixed = (mixed ^ mixed >>> 27) * 0x94d049bb133111ebL;
        return mixed ^ mixed >>> 31;
    }
}
