package io.openwit.cli.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.io.CharSource;
import io.openwit.encoding.ByteSink;
import io.openwit.otlp.answer.BinaryBodyDetector;
import io.openwit.source.RequestBodyCompression;
import io.openwit.system.OperatingSystem;
import java.io.FileInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PushbackInputStream;
import java.io.Reader;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Instant;
import java.util.Arrays;
import java.util.Optional;

/// A file or a pipe to import.
///
/// @param label the name in messages
/// @param name tells this file from all others, and is the same in each run; empty for a pipe, which has none
/// @param bytes 0 if the size is not known
/// @param written when the file was last changed
public record ImportInput(String label, Optional<String> name, long bytes, Instant written) {
    private static final String STANDARD_INPUT = "-";
    private static final int SAMPLE_BYTES = 4 << 10;

    public static ImportInput of(String argument, Instant now) throws IOException {
        if (!argument.equals(STANDARD_INPUT)) {
            Path path = Path.of(argument);
            BasicFileAttributes file = Files.readAttributes(path, BasicFileAttributes.class);
            if (file.isDirectory()) {
                throw new IOException(argument + " is a directory; name the files in it");
            }
            if (file.isRegularFile()) {
                String name = host() + ':' + path.toRealPath();
                return new ImportInput(argument, Optional.of(name), file.size(), file.lastModifiedTime().toInstant());
            }
        }
        return new ImportInput(argument, Optional.empty(), 0, now);
    }

    /// Other machines have files with the same path. The kernel is asked first, because the resolver may take seconds.
    static String host() throws IOException {
        String name = OperatingSystem.CURRENT.kernelText("sys/kernel/hostname").strip();
        return name.isEmpty() ? InetAddress.getLocalHost().getHostName() : name;
    }

    public InputStream open() throws IOException {
        return label.equals(STANDARD_INPUT) ? System.in : new FileInputStream(label);
    }

    /// Decompresses a stream, and converts UTF-16 to UTF-8.
    ///
    /// @throws IOException the content is no text
    static InputStream text(InputStream raw) throws IOException {
        InputStream in = raw;
        for (int layer = 0;; layer++) {
            byte[] start = in.readNBytes(SAMPLE_BYTES);
            PushbackInputStream whole = new PushbackInputStream(in, SAMPLE_BYTES);
            whole.unread(start);
            RequestBodyCompression compression = RequestBodyCompression.detect(start, start.length);
            if (compression == RequestBodyCompression.IDENTITY || layer == RequestBodyCompression.MAX_LAYERS) {
                InputStream text =
                        inUtf8(whole, Arrays.copyOf(start, start.length + ByteSink.SLACK_BYTES), start.length);
                String sample = new String(start, StandardCharsets.ISO_8859_1);
                return sample.strip().contains("\r") && !sample.contains("\n") ? withLineFeeds(text) : text;
            }
            in = compression.decompress(whole);
        }
    }

    /// For a file whose lines end with a carriage return alone.
    private static InputStream withLineFeeds(InputStream text) {
        return new FilterInputStream(text) {
            @Override
            public int read(byte[] out, int offset, int count) throws IOException {
                int read = super.read(out, offset, count);
                for (int i = offset; i < offset + read; i++) {
                    out[i] = out[i] == '\r' ? (byte) '\n' : out[i];
                }
                return read;
            }
        };
    }

    private static InputStream inUtf8(InputStream in, byte[] start, int length) throws IOException {
        int mark = ByteBuffer.wrap(start).getInt();
        boolean isUtf32 = mark == 0xFEFF || (mark == 0xFFFE0000 && length > 2);
        if (isUtf32 || mark >>> 16 == 0xFEFF || mark >>> 16 == 0xFFFE) {
            return new CharSource() {
                @Override
                public Reader openStream() {
                    return new InputStreamReader(in, isUtf32 ? StandardCharsets.UTF_32 : StandardCharsets.UTF_16);
                }
            }.asByteSource(UTF_8).openStream();
        }
        if (!(BinaryBodyDetector.findFormat(start, length, true) + BinaryBodyDetector.findNoise(start, 0, length, true))
                .isEmpty()) {
            throw new IOException("it is not JSON or text in UTF-8, or in UTF-16 with a byte order mark;"
                    + " only gzip and zstd are unpacked");
        }
        return in;
    }
}
