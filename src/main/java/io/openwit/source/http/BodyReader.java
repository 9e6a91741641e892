package io.openwit.source.http;

import io.openwit.gateway.limits.BodyRefusedException;
import io.openwit.gateway.limits.RequestBody;
import io.openwit.source.Compression;
import io.openwit.source.CorruptBodyException;
import io.openwit.source.SnappyBlock;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.io.ByteBufferInputStream;
import org.eclipse.jetty.server.Request;

/// Copies the bodies of requests into a [RequestBody], and decompresses them. Thread-safe.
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

    private final int maxBytes;

    /// Limits the memory for large blocks. It is held only while a body that has arrived is decompressed.
    private final Semaphore blocks = new Semaphore(Runtime.getRuntime().availableProcessors());

    /// @param maxBytes of a body after decompression
    BodyReader(int maxBytes) {
        this.maxBytes = maxBytes;
    }

    /// Whether OpenWit supports the request's `Content-Encoding`.
    static boolean knowsEncoding(Request request) {
        List<String> encodings = encodings(request);
        return encodings.isEmpty()
                || encodings.size() == 1
                        && (isSnappy(encodings.getFirst())
                                || Compression.ofLabel(encodings.getFirst()).isPresent());
    }

    private static List<String> encodings(Request request) {
        return request.getHeaders().getCSV(HttpHeader.CONTENT_ENCODING, false);
    }

    private static boolean isSnappy(String encoding) {
        return SnappyBlock.LABEL.equalsIgnoreCase(encoding);
    }

    /// Whether [#read(Request, ByteBuffer, RequestBody)] never waits for this request, whose encoding is known.
    static boolean neverWaits(Request request) {
        return !hasBlocks(encoding(request));
    }

    /// Reads a body that has arrived completely, of a request whose encoding is known. Only snappy and lz4 may wait,
    /// for other bodies that are being decompressed.
    ///
    /// @param whole the body from its position to its limit; borrowed until this returns
    /// @throws LargeBodyException the body is too large, before or after decompression
    /// @throws CorruptBodyException the body does not match its encoding
    void read(Request request, ByteBuffer whole, RequestBody body) throws IOException, BodyRefusedException {
        if (whole.remaining() > maxBytes) {
            throw new LargeBodyException();
        }
        String encoding = encoding(request);
        Compression compression = compression(encoding);
        if (compression == Compression.IDENTITY) {
            body.write(whole);
        } else if (hasBlocks(encoding) || whole.remaining() <= wholeBytes(compression, body)) {
            body.write(whole);
            decompressInPlace(encoding, body);
        } else {
            fill(body, compression.decompress(new ByteBufferInputStream(whole)));
        }
    }

    /// Reads the body of a request whose encoding is known, and waits for it to arrive.
    ///
    /// @throws LargeBodyException the body is too large after decompression
    /// @throws CorruptBodyException the body does not match its encoding
    /// @throws IOException as [BodyInput#next]
    void read(Request request, BodyInput in, RequestBody body) throws IOException, BodyRefusedException {
        String encoding = encoding(request);
        Compression compression = compression(encoding);
        long length = request.getLength();
        long wholeBytes = hasBlocks(encoding) ? maxBytes : wholeBytes(compression, body);
        if (compression == Compression.IDENTITY) {
            copy(length, in, body, maxBytes);
        } else if (wholeBytes == 0 || length > wholeBytes) {
            fill(body, compression.decompress(in));
        } else if (copy(length, in, body, wholeBytes)) {
            decompressInPlace(encoding, body);
        } else {
            // The body has no announced length, and turns out to be large.
            body.replace((head, count) -> fill(
                    body,
                    compression.decompress(new SequenceInputStream(new ByteArrayInputStream(head, 0, count), in))));
        }
    }

    private static String encoding(Request request) {
        List<String> encodings = encodings(request);
        return encodings.isEmpty() ? "identity" : encodings.getFirst();
    }

    private static Compression compression(String encoding) {
        return isSnappy(encoding) ? Compression.SNAPPY_FRAMED : Compression.ofLabel(encoding).orElseThrow();
    }

    /// Whether the encoding has large blocks, each of which is decompressed as a whole.
    private static boolean hasBlocks(String encoding) {
        return isSnappy(encoding) || compression(encoding) == Compression.LZ4;
    }

    /// Up to this size a compressed body is collected before it is decompressed.
    private static long wholeBytes(Compression compression, RequestBody body) {
        return compression.isFasterWhole() ? Math.min(Compression.MAX_WHOLE_BYTES, body.maxReplaceableBytes()) : 0;
    }

    /// Copies a body as it arrives.
    ///
    /// @param length of the body; -1 if it is unknown
    /// @return false if the body exceeds `limit`; `in` still has the bytes that were not copied
    private static boolean copy(long length, BodyInput in, RequestBody body, long limit)
            throws IOException, BodyRefusedException {
        if (length > 0) {
            body.expect(length);
        }
        for (ByteBuffer next; (next = in.next()) != null;) {
            if ((long) body.length() + next.remaining() > limit) {
                return false;
            }
            body.write(next);
        }
        return true;
    }

    /// Replaces the compressed bytes in `body` by their content.
    private void decompressInPlace(String encoding, RequestBody body) throws IOException, BodyRefusedException {
        if (!hasBlocks(encoding)) {
            body.replace((packed, length) -> fill(body, compression(encoding).decompress(packed, length)));
            return;
        }
        blocks.acquireUninterruptibly();
        try {
            body.replace((packed, length) -> {
                SnappyBlock block = new SnappyBlock(packed, length);
                if (isSnappy(encoding) && !block.isFramed()) {
                    fill(body, block);
                } else {
                    fill(body, compression(encoding).decompress(packed, length));
                }
            });
        } finally {
            blocks.release();
        }
    }

    /// Reads `plain` into the body, and closes it.
    private void fill(RequestBody body, InputStream plain) throws IOException, BodyRefusedException {
        try (plain) {
            if (!body.readAll(plain, maxBytes)) {
                throw new LargeBodyException();
            }
        }
    }

    private void fill(RequestBody body, SnappyBlock block) throws IOException, BodyRefusedException {
        long plainBytes = block.plainBytes();
        if (plainBytes > maxBytes) {
            throw new LargeBodyException();
        }
        body.fill((int) plainBytes, block::decompress);
    }
}
