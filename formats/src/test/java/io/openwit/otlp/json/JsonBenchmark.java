package io.openwit.otlp.json;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.CodedInputStream;
import io.opentelemetry.proto.collector.logs.v1.ExportLogsServiceRequest;
import io.openwit.columnar.OpenBatchColumns;
import io.openwit.columnar.OpenBatchProvider;
import io.openwit.encoding.ByteSink;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.otlp.answer.RequestRowOutcomes;
import io.openwit.otlp.decode.OneBatch;
import io.openwit.otlp.decode.OtlpJson;
import io.openwit.otlp.decode.OtlpReader;
import io.openwit.otlp.decode.Reading;
import io.openwit.otlp.generate.OtlpGenerator;
import io.openwit.rules.RowContentLimits;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/// Measures a log row that arrives as JSON, with 8 attributes and 513 bytes as protobuf. The results are nanoseconds
/// and bytes per row.
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@OperationsPerInvocation(JsonBenchmark.ROWS)
@Warmup(iterations = 4, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(1)
public class JsonBenchmark {
    static final int ROWS = 1000;

    private final OtlpJsonTranscoder transcoder = new OtlpJsonTranscoder();
    private final ByteSink sink = new ByteSink(16 << 20);
    private final OtlpReader reader = new OtlpReader(RowContentLimits.DEFAULT, Reading.KEY);
    private final RequestRowOutcomes result = new RequestRowOutcomes();
    private final OpenBatchColumns columns = OpenBatchColumns.of(Signal.LOGS);
    private final OpenBatchProvider target = new OneBatch(columns);

    private byte[] json = {};

    @Setup
    public void makeRequest() throws IOException {
        OtlpGenerator generator = new OtlpGenerator("bench", 1, Reading.ARRIVAL, 1000);
        generator.write(Signal.LOGS, 0, ROWS);
        ExportLogsServiceRequest request = ExportLogsServiceRequest.parseFrom(
                CodedInputStream.newInstance(generator.array(), generator.offset(), generator.length()));
        json = OtlpJson.plain().print(request).getBytes(UTF_8);
    }

    @Benchmark
    public int toProtobuf() throws MalformedRequestException {
        sink.clear();
        return transcoder.toProtobuf(Signal.LOGS, json, 0, json.length, sink);
    }

    @Benchmark
    public int toColumns() throws MalformedRequestException {
        int length = toProtobuf();
        columns.reset(TenantId.DEFAULT);
        result.clear();
        columns.beginPart();
        reader.read(Signal.LOGS, sink.array(), 0, length, Reading.CONTEXT, target, result);
        columns.endPart();
        return columns.rows();
    }
}
