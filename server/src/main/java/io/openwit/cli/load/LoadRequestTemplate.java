package io.openwit.cli.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.otlp.generate.LoadRequestFormat;
import io.openwit.otlp.generate.RemoteWriteRequestWriter;
import io.openwit.otlp.generate.ShipperRequestGenerator;
import java.io.IOException;
import java.time.Instant;
import java.util.Arrays;
import java.util.stream.IntStream;
import org.xerial.snappy.Snappy;

/// A request that is encoded once and sent many times, so that each format costs its sender about as little.
/// Each copy has its own stamp in every row, and so is no duplicate: the time of a sample, or the attribute `load.run`
/// of a log record. Immutable.
public final class LoadRequestTemplate {
    /// The stamps of log records count from this number, whose digits occur nowhere else in a request.
    private static final long FIRST_RUN = 731_590_000_000_000L;

    private final LoadRequestFormat format;
    private final Instant start;
    private final byte[] plain;
    private final int[] stampOffsets;

    /// @param number selects the rows. The formats of one signal have the same rows for the same number
    public LoadRequestTemplate(LoadRequestFormat format, int number, Instant start) throws IOException {
        this.format = format;
        this.start = start;
        int rows = format.rowsPerRequest();
        plain = format.hasSamples()
                ? RemoteWriteRequestWriter.encode(format, number * rows, start)
                : ShipperRequestGenerator.encode(format, number * rows, start, Long.toString(FIRST_RUN));
        byte[] stamp = stamp(0);
        stampOffsets = IntStream.rangeClosed(0, plain.length - stamp.length)
                .filter(at -> Arrays.equals(plain, at, at + stamp.length, stamp, 0, stamp.length))
                .toArray();
    }

    public byte[] copy(int serial) throws IOException {
        byte[] body = plain.clone();
        byte[] stamp = stamp(serial);
        for (int at : stampOffsets) {
            System.arraycopy(stamp, 0, body, at, stamp.length);
        }
        return format.needsSnappy() ? Snappy.compress(body) : body;
    }

    /// The size before compression.
    public int bytesPerRow() {
        return plain.length / format.rowsPerRequest();
    }

    private byte[] stamp(int serial) {
        return format.hasSamples()
                ? RemoteWriteRequestWriter.encodeTime(start.plusMillis(serial))
                : Long.toString(FIRST_RUN + serial).getBytes(UTF_8);
    }
}
