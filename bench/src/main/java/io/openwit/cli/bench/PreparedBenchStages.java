package io.openwit.cli.bench;

import io.openwit.columnar.read.DecodedBatchRows;
import io.openwit.encoding.ByteSink;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.loglines.NdjsonTranscoder;
import io.openwit.model.Batch;
import io.openwit.model.MalformedBatchException;
import io.openwit.model.Signal;
import io.openwit.otlp.answer.RequestRowOutcomes;
import io.openwit.otlp.generate.LoadRequestFormat;
import io.openwit.otlp.json.OtlpJsonTranscoder;
import io.openwit.output.otlp.OtlpBackendConfig.Encoding;
import io.openwit.output.otlp.OtlpRequestWriter;
import io.openwit.output.otlp.RequestCompressor;
import io.openwit.rules.RowRules;
import io.openwit.source.elasticsearch.ElasticsearchTranscoder;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;

/// The stages that `bench stages` measures, each with its input ready. Owned by one thread.
///
/// [StagesBench] also loads this class from other builds. So [#all] keeps its name, and uses only types of the JDK.
public final class PreparedBenchStages {
    /// The stage with which the others are compared.
    static final String DECODER = "logs: decode";

    private static final int REQUESTS = 4;
    private static final int ROWS_PER_REQUEST = 1_000;

    /// Rows in one run of a stage: a full batch.
    static final int ROWS = REQUESTS * ROWS_PER_REQUEST;

    private static final ByteBuffer NO_BYTES = ByteBuffer.allocate(0);

    private final Map<String, Callable<ByteBuffer>> stages = new LinkedHashMap<>();
    private final ByteSink protobuf = new ByteSink(ByteSink.MAX_BYTES);
    private final RequestRowOutcomes outcomes = new RequestRowOutcomes();

    private interface JsonReader {
        void toProtobuf(byte[] body, int length) throws MalformedRequestException;
    }

    private PreparedBenchStages() {}

    /// By name. A call handles [#ROWS] rows, and returns the bytes that it has written last.
    public static Map<String, Callable<ByteBuffer>> all() throws MalformedBatchException {
        PreparedBenchStages all = new PreparedBenchStages();
        all.addJsonReaders();
        for (Signal signal : Signal.values()) {
            all.addWayOfARow(signal);
        }
        return all.stages;
    }

    private void addJsonReaders() {
        NdjsonTranscoder lines = new NdjsonTranscoder();
        OtlpJsonTranscoder otlp = new OtlpJsonTranscoder();
        add(LoadRequestFormat.JSON_LINES, (body, length) -> lines.toProtobuf(body, 0, length, protobuf, outcomes));
        add(LoadRequestFormat.BULK, (body, length) -> new ElasticsearchTranscoder("", false)
                .toProtobuf(body, length, RowRules.NONE, protobuf, outcomes));
        add(LoadRequestFormat.OTLP_JSON, (body, length) -> otlp.toProtobuf(Signal.LOGS, body, 0, length, protobuf));
    }

    private void add(LoadRequestFormat format, JsonReader reader) {
        List<byte[]> bodies =
                IntStream.range(0, REQUESTS).mapToObj(number -> BenchBatches.requestOf(format, number)).toList();
        stages.put("logs: " + format.label + " to protobuf", () -> {
            for (byte[] body : bodies) {
                protobuf.clear();
                outcomes.clear();
                reader.toProtobuf(body, body.length - ByteSink.SLACK_BYTES);
            }
            return ByteBuffer.wrap(protobuf.array(), 0, protobuf.length());
        });
    }

    private void addWayOfARow(Signal signal) throws MalformedBatchException {
        String name = signal.label() + ": ";
        byte[][] requests = BenchBatches.requests(signal, REQUESTS, ROWS_PER_REQUEST);
        BenchBatches.Decoder decoder = new BenchBatches.Decoder(signal, RowRules.NONE);
        decoder.read(requests);
        stages.put(name + "decode", () -> {
            decoder.read(requests);
            return NO_BYTES;
        });
        stages.put(name + "seal", () -> decoder.seal().rows());

        Batch sealed = decoder.seal();
        OtlpRequestWriter writer = new OtlpRequestWriter();
        stages.put(name + "open", () -> {
            var _ = writer.open(signal, sealed.rows());
            return NO_BYTES;
        });

        DecodedBatchRows opened = DecodedBatchRows.open(sealed, Integer.MAX_VALUE);
        BitSet wanted = new BitSet();
        wanted.set(0, ROWS);
        stages.put(name + "write OTLP", () -> {
            writer.begin();
            writer.append(opened, wanted, Integer.MAX_VALUE);
            return writer.request();
        });

        if (signal == Signal.LOGS) {
            writer.append(opened, wanted, Integer.MAX_VALUE);
            addCompressor(name + "gzip", Encoding.GZIP, writer.request());
            addCompressor(name + "zstd", Encoding.ZSTD, writer.request());
        }
    }

    private void addCompressor(String name, Encoding encoding, ByteBuffer request) {
        ByteBuffer copy = ByteBuffer.wrap(Arrays.copyOf(request.array(), request.limit()));
        RequestCompressor compressor = new RequestCompressor(copy.limit());
        stages.put(name, () -> compressor.compress(encoding, copy));
    }
}
