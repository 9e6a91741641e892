package io.openwit.gateway;

import io.openwit.gateway.access.AccessHeaders;
import io.openwit.wire.otlp.rules.ReaderLimits;
import java.time.Duration;

/// The limits of the gateway. Each is a configuration key or derived from one.
///
/// @param batchRows a batch with this many rows is closed: `ingestion.batching.batch_size`
/// @param batchBytes a batch with this many bytes of OTLP is closed, and a larger part is split:
///     `ingestion.batching.batch_bytes`
/// @param batchTimeout a batch is closed this long after its first row: `ingestion.batching.batch_timeout_ms`
/// @param maxBufferBytes most bytes of unanswered requests, after decompression: `processing.buffer.max_size_bytes`
/// @param maxBufferRequests most unanswered requests: `processing.buffer.max_size_messages`
/// @param maxRequestBytes most bytes of one request, after decompression: `ingestion.grpc.max_message_size`
/// @param workers number of threads that read requests into columns; one for each core
/// @param maxOpenBatches most open batches of one worker; beyond it, the least recently used batch is closed
/// @param maxOpenBytes most OTLP bytes in the open batches of one worker; beyond it, the least recently used one is
///     closed
/// @param sendAttempts how often the delivery of a batch may fail before its requests are *Unavailable*
/// @param sendBackoff average pause before the second attempt; it doubles with each further attempt
/// @param headers further headers for the token and the tenant
/// @param reader limits for one row; `maxPartBytes` is replaced by `batchBytes`, or by what fits in a message
public record GatewayConfig(
        int batchRows,
        int batchBytes,
        Duration batchTimeout,
        long maxBufferBytes,
        int maxBufferRequests,
        int maxRequestBytes,
        int workers,
        int maxOpenBatches,
        long maxOpenBytes,
        int sendAttempts,
        Duration sendBackoff,
        AccessHeaders headers,
        ReaderLimits reader) {
    public static final int DEFAULT_MAX_OPEN_BATCHES = 1024;
    public static final long DEFAULT_MAX_OPEN_BYTES = 64L << 20;
    public static final int DEFAULT_SEND_ATTEMPTS = 3;
    public static final Duration DEFAULT_SEND_BACKOFF = Duration.ofMillis(200);

    public GatewayConfig {
        if (maxBufferBytes < maxRequestBytes) {
            throw new IllegalArgumentException("maxBufferBytes is smaller than maxRequestBytes: " + maxBufferBytes
                    + " < " + maxRequestBytes);
        }
        reader = reader.withPartBytes(Math.min(batchBytes, ReaderLimits.MAX_ROW_BYTES));
    }

    /// The same limits for a gateway that reads a single request.
    GatewayConfig forOneRequest() {
        return forOneRequest(maxRequestBytes, reader);
    }

    private GatewayConfig forOneRequest(int requestBytes, ReaderLimits limits) {
        return new GatewayConfig(
                batchRows,
                batchBytes,
                batchTimeout,
                Math.max(maxBufferBytes, requestBytes),
                1,
                requestBytes,
                1,
                maxOpenBatches,
                maxOpenBytes,
                1,
                sendBackoff,
                headers,
                limits);
    }

    /// Limits by which no row is rejected for its size or age, for a request of up to `requestBytes`.
    GatewayConfig lenient(int requestBytes) {
        ReaderLimits wide = new ReaderLimits(
                ReaderLimits.DEFAULT.maxAttributes(),
                ReaderLimits.DEFAULT.maxValueBytes(),
                true,
                Long.MAX_VALUE,
                Long.MAX_VALUE,
                batchBytes,
                ReaderLimits.DEPTH);
        return forOneRequest(Math.max(maxRequestBytes, requestBytes), wide);
    }
}
