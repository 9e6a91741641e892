package io.openwit.source.http;

import io.netty.buffer.ByteBuf;
import io.openwit.gateway.limits.BodyRefusedException;
import io.openwit.gateway.limits.RequestBody;
import io.openwit.source.Compression;
import io.openwit.source.SnappyBlock;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Copies the bodies of requests into a [RequestBody] as they arrive, and decompresses them when they are complete.
/// Thread-safe.
///
/// Source of the names of compressions: `config/confighttp/compression.go` of the OpenTelemetry Collector.
final class BodyReader {
    /// All names that `Content-Encoding` may have.
    static final String ENCODINGS = Stream.concat(
            Arrays.stream(Compression.values())
                    .filter(compression -> compression != Compression.IDENTITY)
                    .flatMap(compression -> compression.labels().stream()),
            Stream.of(SnappyBlock.LABEL))
            .collect(Collectors.joining(", "));

    /// An event loop decompresses a body only up to these sizes, which takes a few milliseconds at most.
    static final int MAX_QUICK_PACKED_BYTES = 256 << 10;

    static final int MAX_QUICK_PLAIN_BYTES = 4 << 20;

    /// A compressed body up to this size gives its permits to its content if the gateway has too few for both.
    private static final int MAX_UNCOVERED_BYTES = 16 << 20;

    private static final Packing PLAIN = new Packing(Compression.IDENTITY, false);

    private final int maxBytes;

    /// Limits the memory that has no permits: large blocks, and bodies up to [#MAX_UNCOVERED_BYTES].
    private final Semaphore turns = new Semaphore(Runtime.getRuntime().availableProcessors());

    /// What `Content-Encoding` says about a body.
    ///
    /// @param mayBeBlock whether the body may be a [SnappyBlock] instead
    record Packing(Compression compression, boolean mayBeBlock) {}

    /// @param maxBytes of a body, both as it arrives and after decompression
    BodyReader(int maxBytes) {
        this.maxBytes = maxBytes;
    }

    int maxBytes() {
        return maxBytes;
    }

    /// The packing for the values of `Content-Encoding`; null if OpenWit does not support them.
    static @Nullable Packing packing(List<String> encodings) {
        if (encodings.size() != 1) {
            return encodings.isEmpty() ? PLAIN : null;
        }
        if (SnappyBlock.LABEL.equalsIgnoreCase(encodings.getFirst())) {
            return new Packing(Compression.SNAPPY_FRAMED, true);
        }
        return Compression.ofLabel(encodings.getFirst()).map(known -> new Packing(known, false)).orElse(null);
    }

    /// Appends bytes that have arrived.
    ///
    /// @throws LargeBodyException the body is too large
    void append(ByteBuf bytes, RequestBody body) throws IOException, BodyRefusedException {
        int count = bytes.readableBytes();
        if ((long) body.length() + count > maxBytes) {
            throw new LargeBodyException();
        }
        body.fill(count, (array, at) -> bytes.getBytes(bytes.readerIndex(), array, at, count));
    }

    /// Replaces the compressed bytes in `body` by their content, if that is quick. Never blocks.
    ///
    /// @return false if the body still has the compressed bytes, and needs [#decompress]
    /// @throws LargeBodyException the content is too large
    /// @throws CorruptBodyException the body does not match its encoding
    boolean decompressQuickly(Packing packing, RequestBody body) throws IOException, BodyRefusedException {
        if (packing.compression == Compression.IDENTITY) {
            return true;
        }
        if (packing.compression == Compression.LZ4
                || body.length() > Math.min(MAX_QUICK_PACKED_BYTES, body.maxReplaceableBytes())) {
            return false;
        }
        boolean[] isDone = {true};
        body.replace((packed, length) -> {
            if (!fill(body, packing, packed, length, Math.min(maxBytes, MAX_QUICK_PLAIN_BYTES))) {
                isDone[0] = false;
                empty(body);
                body.write(packed, 0, length);
            }
        });
        return isDone[0];
    }

    /// As [#decompressQuickly], for any body. Blocks while as many bodies as there are cores are being decompressed.
    void decompress(Packing packing, RequestBody body) throws IOException, BodyRefusedException {
        RequestBody.Rewriter content = (packed, length) -> {
            if (!fill(body, packing, packed, length, maxBytes)) {
                throw new LargeBodyException();
            }
        };
        turns.acquireUninterruptibly();
        try {
            if (body.length() <= body.maxReplaceableBytes() || body.length() > MAX_UNCOVERED_BYTES) {
                body.replace(content);
            } else {
                byte[] packed = Arrays.copyOf(body.array(), body.length());
                empty(body);
                content.rewrite(packed, packed.length);
            }
        } finally {
            turns.release();
        }
    }

    private static void empty(RequestBody body) throws IOException, BodyRefusedException {
        body.replace((_, _) -> {});
    }

    /// @return false if the content exceeds `limit` bytes
    private boolean fill(RequestBody body, Packing packing, byte[] packed, int length, int limit)
            throws IOException, BodyRefusedException {
        SnappyBlock block = new SnappyBlock(packed, length);
        if (packing.mayBeBlock && !block.isFramed()) {
            long plainBytes = block.plainBytes();
            if (plainBytes <= limit) {
                body.fill((int) plainBytes, block::decompress);
            }
            return plainBytes <= limit;
        }
        try (InputStream plain = packing.compression.decompress(packed, length)) {
            // The sender's claim may put the work off, but only the content decides whether a body is too large.
            return (limit == maxBytes || plain.available() <= limit) && body.readAll(plain, limit);
        }
    }
}
