package io.openwit.storage.parquet;

import io.openwit.columnar.read.ArrowIpcBoundsChecker;
import io.openwit.columnar.read.SealedColumnReader;
import io.openwit.disk.FileSystemDisk;
import io.openwit.model.BatchId;
import io.openwit.model.Signal;
import io.openwit.otlp.decode.Reading;
import io.openwit.otlp.generate.OtlpGenerator;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/// Measures a row from a sealed batch to a Parquet file, and from there to a merged file. Nanoseconds per row.
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 1)
@Fork(1)
public class ParquetBenchmark {
    /// The rows of one row group.
    private static final int ROWS = 96_000;

    private static final int ROWS_PER_REQUEST = 500;

    @Param
    public Signal signal;

    @Param({"500", "8000"})
    public int batchRows;

    private final List<ByteBuffer> sealed = new ArrayList<>();
    private final ParquetWriter.Memory memory = new ParquetWriter.Memory();
    private final DictionaryExpandedSize.Meter meter = new DictionaryExpandedSize.Meter();
    private Path written;
    private Path merged;

    @Setup
    public void generate() throws Exception {
        OtlpGenerator generator = new OtlpGenerator("benchmark", 7, Reading.ARRIVAL - 1_000_000_000L, 1_000);
        for (int first = 0; first < ROWS; first += batchRows) {
            Reading reading = new Reading(signal);
            for (int row = first; row < first + batchRows; row += ROWS_PER_REQUEST) {
                generator.write(signal, row, ROWS_PER_REQUEST);
                int from = generator.offset();
                reading.read(Arrays.copyOfRange(generator.array(), from, from + generator.length()));
            }
            sealed.add(reading.seal().rows());
        }
        written = Files.createTempFile("written", ".parquet");
        merged = Files.createTempFile("merged", ".parquet");
        System.out.printf("%n%s: %.1f bytes a row%n", signal.label(), (double) write().fileBytes() / ROWS);
    }

    @TearDown
    public void delete() throws IOException {
        Files.delete(written);
        Files.delete(merged);
    }

    @Benchmark
    @OperationsPerInvocation(ROWS)
    public ParquetFooter write() throws Exception {
        try (ParquetWriter out = new ParquetWriter(new FileSystemDisk(), written, ParquetSchema.of(signal), memory)) {
            RowGroupPlanner groups = new RowGroupPlanner(out, () -> {});
            for (int i = 0; i < sealed.size(); i++) {
                ByteBuffer rows = sealed.get(i);
                SealedColumnReader columns = SealedColumnReader.of(signal, rows);
                DictionaryExpandedSize size = meter.measure(signal, columns, ArrowIpcBoundsChecker.openedBytes(rows));
                ParquetWriter.Batch batch =
                        new ParquetWriter.Batch(BatchId.parse("n1-5e0f93aa-3-" + i), LocalDate.EPOCH, columns, size);
                if (!groups.hasRoomFor(batch)) {
                    groups.write();
                }
                groups.add(batch, rows.remaining());
            }
            groups.write();
            return out.finish(Map.of());
        }
    }

    @Benchmark
    @OperationsPerInvocation(ROWS)
    public ParquetFooter merge() throws IOException {
        return ParquetMerge.merge(new FileSystemDisk(), merged, ParquetSchema.of(signal), List.of(written), Map.of(),
                () -> false, ColumnEncoders.NONE);
    }
}
