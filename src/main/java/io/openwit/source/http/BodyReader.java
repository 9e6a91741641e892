package io.openwit.source.http;

import io.openwit.gateway.Gateway;
import io.openwit.gateway.limits.BodyRefusedException;
import io.openwit.gateway.limits.RequestBody;
import io.openwit.source.Compression;
import io.openwit.source.CorruptBodyException;
import io.openwit.source.SnappyBlock;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.eclipse.jetty.http.HttpHeader;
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

    private static final int COPY_BYTES = 1 << 14;

    private final Gateway gateway;
    private final int maxBytes;

    /// Limits the memory for large blocks. It is held only while a body that has arrived is decompressed.
    private final Semaphore blocks = new Semaphore(Runtime.getRuntime().availableProcessors());

    /// @param maxBytes of a body after decompression
    BodyReader(Gateway gateway, int maxBytes) {
        this.gateway = gateway;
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

    /// Reads the whole body of a request whose encoding is known.
    ///
    /// @throws LargeBodyException the body is too large after decompression
    /// @throws CorruptBodyException the body does not match its encoding
    /// @throws IOException as [BodyInput#next]
    void read(Request request, BodyInput in, RequestBody body) throws IOException, BodyRefusedException {
        String encoding = encodings(request).stream().findFirst().orElse("identity");
        Compression compression =
                isSnappy(encoding) ? Compression.SNAPPY_FRAMED : Compression.ofLabel(encoding).orElseThrow();
        if (compression == Compression.IDENTITY) {
            copy(request.getLength(), in, body);
        } else if (isSnappy(encoding) || compression == Compression.LZ4) {
            readBlocks(compression, request.getLength(), in, body);
        } else {
            decompress(compression, in, body);
        }
    }

    /// @param length of the body; -1 if it is unknown
    private static void copy(long length, BodyInput in, RequestBody body) throws IOException, BodyRefusedException {
        if (length > 0) {
            body.expect(length);
        }
        for (ByteBuffer next; (next = in.next()) != null;) {
            body.write(next);
        }
    }

    private void decompress(Compression compression, InputStream in, RequestBody body)
            throws IOException, BodyRefusedException {
        byte[] chunk = new byte[COPY_BYTES];
        try (InputStream plain = compression.decompress(in)) {
            for (int count; (count = plain.read(chunk)) >= 0;) {
                if (body.length() + (long) count > maxBytes) {
                    throw new LargeBodyException();
                }
                body.write(chunk, 0, count);
            }
        }
    }

    /// Reads the compressed body first, with permits of its own, because each block is decompressed as a whole.
    private void readBlocks(Compression compression, long length, BodyInput in, RequestBody body)
            throws IOException, BodyRefusedException {
        try (RequestBody packed = gateway.newBody(body.tenant(), HttpExportHandler.SOURCE)) {
            copy(length, in, packed);
            blocks.acquireUninterruptibly();
            try {
                SnappyBlock block = new SnappyBlock(packed.array(), packed.length());
                if (compression == Compression.SNAPPY_FRAMED && !block.isFramed()) {
                    decompress(block, body);
                } else {
                    decompress(compression, new ByteArrayInputStream(packed.array(), 0, packed.length()), body);
                }
            } finally {
                blocks.release();
            }
        }
    }

    private void decompress(SnappyBlock block, RequestBody body) throws IOException, BodyRefusedException {
        long plainBytes = block.plainBytes();
        if (plainBytes > maxBytes) {
            throw new LargeBodyException();
        }
        body.fill((int) plainBytes, block::decompress);
    }
}
