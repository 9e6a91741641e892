package io.openwit.otlp.decode;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.openwit.columnar.BatchSealer;
import io.openwit.columnar.OpenBatchColumns;
import io.openwit.columnar.OpenBatchProvider;
import io.openwit.columnar.bytes.Bytes;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.otlp.answer.RequestRowOutcomes;
import io.openwit.otlp.generate.OtlpGenerator;
import io.openwit.rules.RowContentLimits;
import io.openwit.testing.Effort;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Checks that decoding a row allocates nothing on the heap.
@Tag(Effort.SLOW)
class AllocationTest {
    private static final int ROWS_PER_REQUEST = 1_000;
    private static final int REQUESTS = 8;
    private static final int MILLION_ROWS_BATCHES = 125;
    private static final int WARM_UP_BATCHES = 25;

    private final OtlpReader reader = new OtlpReader(RowContentLimits.DEFAULT, Reading.KEY);
    private final RequestRowOutcomes result = new RequestRowOutcomes();
    private final BatchSealer sealer = new BatchSealer();

    /// The reader relies on the escape analysis of C2, and the JVM of a build's tests has only C1. With `-Xbatch` a
    /// method is compiled after a number of calls, however busy the machine is.
    @Test
    @Tag(Effort.WIDE)
    void aMillionRowsAreReadIntoWarmColumnsWithoutAllocation(@TempDir Path directory) throws Exception {
        Path log = directory.resolve("output");
        Process process = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xbatch",
                "-XX:+UseSerialGC",
                "--add-opens=java.base/java.nio=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                System.getProperty("java.class.path"),
                AllocationTest.class.getName())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            int exitCode = process.waitFor();
            System.out.print(Files.readString(log));
            assertThat(exitCode).as(Files.readString(log)).isZero();
        } finally {
            process.destroyForcibly();
        }
    }

    /// Runs in the JVM with C2.
    public static void main(String[] arguments) throws MalformedRequestException {
        for (Signal signal : Signal.values()) {
            double bytes = new AllocationTest().bytesPerRow(signal, MILLION_ROWS_BATCHES, false);
            System.out.printf("%s: %.2f bytes allocated a row%n", signal.label(), bytes);
            assertThat(bytes).as(signal.label()).isLessThanOrEqualTo(1.0);
        }
    }

    /// The sealed bytes are handed over with the batch and are not counted.
    @ParameterizedTest
    @EnumSource
    void sealingThemAllocatesLittleBesideTheBatch(Signal signal) throws Exception {
        assertThat(bytesPerRow(signal, Effort.of(10, MILLION_ROWS_BATCHES), true)).isLessThanOrEqualTo(20.0);
    }

    private double bytesPerRow(Signal signal, int batches, boolean seal) throws MalformedRequestException {
        byte[][] requests = requests(signal);
        OpenBatchColumns columns = OpenBatchColumns.of(signal);
        OpenBatchProvider target = new OneBatch(columns);
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long allocated = 0;
        long sealed = 0;
        for (int batch = -WARM_UP_BATCHES; batch < batches; batch++) {
            long before = threads.getCurrentThreadAllocatedBytes();
            columns.reset(TenantId.DEFAULT);
            for (byte[] request : requests) {
                columns.beginPart();
                reader.read(signal, request, 0, request.length - Bytes.SLACK, Reading.CONTEXT, target, result);
                columns.endPart();
            }
            int bytes = 0;
            if (seal) {
                var done = columns.seal(sealer);
                bytes = done.rows().remaining() + done.header().encodedBytes();
            }
            if (batch >= 0) {
                allocated += threads.getCurrentThreadAllocatedBytes() - before;
                sealed += bytes;
            }
        }
        assertThat(result.rows()).isEqualTo((long) (batches + WARM_UP_BATCHES) * REQUESTS * ROWS_PER_REQUEST);
        return (double) (allocated - sealed) / batches / REQUESTS / ROWS_PER_REQUEST;
    }

    private static byte[][] requests(Signal signal) {
        OtlpGenerator generator = new OtlpGenerator("allocation", 7, Reading.ARRIVAL - 1_000_000_000L, 1_000);
        byte[][] requests = new byte[REQUESTS][];
        for (int i = 0; i < REQUESTS; i++) {
            generator.write(signal, (long) i * ROWS_PER_REQUEST, ROWS_PER_REQUEST);
            int from = generator.offset();
            requests[i] =
                    Arrays.copyOfRange(generator.array(), from, from + generator.length() + Bytes.SLACK);
        }
        return requests;
    }
}
