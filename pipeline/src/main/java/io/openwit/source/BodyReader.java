package io.openwit.source;

import io.netty.buffer.ByteBuf;
import io.openwit.gateway.limits.BodyRejectedException;
import io.openwit.gateway.limits.RequestBody;
import io.openwit.model.Outcome.Rejected;
import io.openwit.model.Outcome.Rejected.Cause;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.concurrent.Semaphore;

/// Copies the bodies of requests into a [RequestBody] as they arrive, and decompresses them when they are complete.
/// Thread-safe.
public final class BodyReader {
    /// An event loop decompresses a body only up to these sizes, which takes a few milliseconds at most.
    static final int MAX_QUICK_PACKED_BYTES = 256 << 10;

    static final int MAX_QUICK_PLAIN_BYTES = 4 << 20;

    /// A compressed body up to this size gives its permits to its content if the gateway has too few for both.
    private static final int MAX_UNCOVERED_BYTES = 16 << 20;

    /// On a node with up to this many processors, one event loop decompresses as fast as the node takes the rows.
    private static final int MAX_PROCESSORS_OF_ONE_LOOP = 8;

    /// A compressed body up to this size takes little longer to decompress than to pass to another thread.
    private static final int MAX_SMALL_PACKED_BYTES = 16 << 10;

    private final int maxBytes;
    private final int processors;

    /// Limits the memory that has no permits: large blocks, and bodies up to [#MAX_UNCOVERED_BYTES].
    private final Semaphore turns;

    /// How a body is compressed.
    ///
    /// @param mayBeBlock whether the body may be a [SnappyBlock] instead
    /// @param wrapsBlock whether the content is a [SnappyBlock] in turn, unless it is a JSON object
    public record Packing(RequestBodyCompression compression, boolean mayBeBlock, boolean wrapsBlock) {
        public static final Packing PLAIN = new Packing(RequestBodyCompression.IDENTITY, false);
        public static final Packing SNAPPY = new Packing(RequestBodyCompression.SNAPPY_FRAMED, true);

        public Packing(RequestBodyCompression compression, boolean mayBeBlock) {
            this(compression, mayBeBlock, false);
        }
    }

    /// @param maxBytes of a body, both as it arrives and after decompression
    /// @param processors of the gateway, and the most bodies in [#rewrite] at a time
    public BodyReader(int maxBytes, int processors) {
        this.maxBytes = maxBytes;
        this.processors = processors;
        turns = new Semaphore(processors);
    }

    public int maxBytes() {
        return maxBytes;
    }

    /// Appends bytes that have arrived.
    ///
    /// @throws LargeBodyException the body is too large
    public void append(ByteBuf bytes, RequestBody body) throws IOException, BodyRejectedException {
        int count = bytes.readableBytes();
        if ((long) body.length() + count > maxBytes) {
            throw new LargeBodyException();
        }
        body.fill(count, (array, at) -> bytes.getBytes(bytes.readerIndex(), array, at, count));
    }

    /// Whether an event loop leaves the body to [#decompress] while its connection has further requests open. Otherwise
    /// the loop would limit a large node that gets all rows over one connection.
    public boolean isWorthAThread(Packing packing, RequestBody body) {
        return processors > MAX_PROCESSORS_OF_ONE_LOOP
                && packing.compression != RequestBodyCompression.IDENTITY
                && body.length() > MAX_SMALL_PACKED_BYTES;
    }

    /// Replaces the compressed bytes in `body` by their content, if that is quick. Never blocks.
    ///
    /// @return false if the body still has the compressed bytes, and needs [#decompress]
    /// @throws LargeBodyException the content is too large
    /// @throws CorruptBodyException the body does not match its encoding
    public boolean decompressQuickly(Packing packing, RequestBody body) throws IOException, BodyRejectedException {
        if (packing.compression == RequestBodyCompression.IDENTITY) {
            return !hasBlock(packing, body) || decompressQuickly(Packing.SNAPPY, body);
        }
        if (packing.compression == RequestBodyCompression.LZ4
                || packing.wrapsBlock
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

    /// As [#decompressQuickly], for any body. Blocks like [#rewrite].
    public void decompress(Packing packing, RequestBody body) throws IOException, BodyRejectedException {
        if (packing.compression != RequestBodyCompression.IDENTITY) {
            rewrite(body, (packed, length) -> {
                if (!fill(body, packing, packed, length, maxBytes)) {
                    throw new LargeBodyException();
                }
            });
        }
        if (hasBlock(packing, body)) {
            decompress(Packing.SNAPPY, body);
        }
    }

    private static boolean hasBlock(Packing packing, RequestBody content) {
        return packing.wrapsBlock && !new SnappyBlock(content.array(), content.length()).isJsonObject();
    }

    /// Whether the first bytes of a body show a compression that [#unpack] undoes.
    public static boolean isPacked(RequestBody body) {
        return RequestBodyCompression.detect(body.array(), body.length()) != RequestBodyCompression.IDENTITY;
    }

    /// As [#decompress], for the compressions that a body has without declaring them.
    public void unpack(RequestBody body) throws IOException, BodyRejectedException {
        for (int layers = 0; isPacked(body); layers++) {
            if (layers == RequestBodyCompression.MAX_LAYERS) {
                throw new CorruptBodyException("the body is compressed more than " + layers + " times");
            }
            decompress(new Packing(RequestBodyCompression.detect(body.array(), body.length()), false), body);
        }
    }

    /// As [#unpack], for the value of a Kafka record or of a dead letter, up to the limit of a request.
    public static void unpackValue(RequestBody body) throws BodyRejectedException {
        try {
            if (isPacked(body)) {
                new BodyReader(body.maxBytes(), 1).unpack(body);
            }
        } catch (LargeBodyException _) {
            throw new BodyRejectedException(new Rejected(
                    Cause.TOO_LARGE, "the value is larger than " + body.maxBytes() + " bytes after decompression"));
        } catch (IOException e) {
            throw new BodyRejectedException(new Rejected(Cause.MALFORMED, String.valueOf(e.getMessage())));
        }
    }

    /// Lets `content` write a body again. Blocks while as many bodies as there are processors are being written.
    public void rewrite(RequestBody body, RequestBody.Rewriter content) throws IOException, BodyRejectedException {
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

    private static void empty(RequestBody body) throws IOException, BodyRejectedException {
        body.replace((_, _) -> {});
    }

    /// @return false if the content exceeds `limit` bytes
    private boolean fill(RequestBody body, Packing packing, byte[] packed, int length, int limit)
            throws IOException, BodyRejectedException {
        // Older versions of vmagent label zstd as snappy. No valid block begins like zstd.
        if (packing.mayBeBlock && RequestBodyCompression.detect(packed, length) == RequestBodyCompression.ZSTD) {
            return fill(body, new Packing(RequestBodyCompression.ZSTD, false), packed, length, limit);
        }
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
