package io.openwit.otlp.decode;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.openwit.columnar.ArrowSchemas;
import io.openwit.columnar.bytes.Bytes;
import io.openwit.columnar.read.DecodedBatchRows;
import io.openwit.encoding.ByteSink;
import io.openwit.model.Batch;
import io.openwit.model.BatchHeader;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.otlp.json.OtlpJsonTranscoder;
import io.openwit.otlp.json.OtlpJsonWriter;
import io.openwit.otlp.write.ArrowToOtlpTranscoder;
import io.openwit.otlp.write.OtlpWriter;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Batches in each version of each schema, written when the version was created. The current code must read them as
/// long as such batches can be in a WAL or an archive.
///
/// Each version has three files in `golden`. `.schema` contains the schema message, `.batch` a header and the sealed
/// rows, and `.json` the same rows as OTLP JSON. These files are never rewritten, and no code here can do so. A change
/// of a schema needs a new version with its own files.
class GoldenBatchTest {
    private static byte[] golden(String version, String suffix) throws IOException {
        try (InputStream in = GoldenBatchTest.class.getResourceAsStream("/golden/" + version + suffix)) {
            assertThat(in).as(version + suffix + " is missing").isNotNull();
            return in.readAllBytes();
        }
    }

    /// The JSON without its line breaks and indentation.
    static String goldenJson(Signal signal) throws IOException {
        return new String(golden(signal.schema(), ".json"), UTF_8).replaceAll("\\n *", "");
    }

    private static Batch goldenBatch(Signal signal) throws Exception {
        ByteBuffer file = ByteBuffer.wrap(golden(signal.schema(), ".batch"));
        BatchHeader header = BatchHeader.decode(file);
        return new Batch(header, file.position(header.encodedBytes()).slice());
    }

    @ParameterizedTest
    @EnumSource
    void theSchemaMessageIsWhatItWas(Signal signal) throws Exception {
        assertThat(ArrowSchemas.schemaMessage(signal)).isEqualTo(golden(signal.schema(), ".schema"));
    }

    @ParameterizedTest
    @EnumSource
    void theBatchIsReadAsItWasMeant(Signal signal) throws Exception {
        Batch batch = goldenBatch(signal);
        ByteSink otlp = new ByteSink(1 << 20);
        ByteSink json = new ByteSink(1 << 20);

        new OtlpWriter(DecodedBatchRows.open(batch, 1 << 20)).write(otlp);
        new OtlpJsonWriter().toJson(signal, otlp.array(), 0, otlp.length(), json);

        assertThat(new String(json.array(), 0, json.length(), UTF_8)).isEqualTo(goldenJson(signal));
        assertThat(batch.header().schemaVersion()).isEqualTo(1);
        assertThat(batch.header().signal()).isEqualTo(signal);
        assertThat(batch.header().tenant().value()).isEqualTo("acme");
    }

    /// An exporter may send rows as OpenWit has stored them.
    @ParameterizedTest
    @EnumSource
    void theBatchMeansTheSameWhenAnExporterSendsIt(Signal signal) throws Exception {
        Batch batch = goldenBatch(signal);
        ByteBuffer rows = batch.rows();
        byte[] schema = ArrowSchemas.schemaMessage(signal);
        byte[] stream = ByteBuffer.allocate(schema.length + rows.remaining() + ArrowSchemas.endMark().length)
                .put(schema)
                .put(rows)
                .put(ArrowSchemas.endMark())
                .array();
        ByteSink otlp = new ByteSink(1 << 20);
        ByteSink json = new ByteSink(1 << 20);

        ArrowToOtlpTranscoder.toProtobuf(signal, new TenantId("acme"), stream, stream.length, otlp, _ -> {});
        new OtlpJsonWriter().toJson(signal, otlp.array(), 0, otlp.length(), json);

        assertThat(new String(json.array(), 0, json.length(), UTF_8)).isEqualTo(goldenJson(signal));
    }

    @ParameterizedTest
    @EnumSource
    void theBatchHasEveryField(Signal signal) throws Exception {
        byte[] json = goldenJson(signal).getBytes(UTF_8);
        ByteSink otlp = new ByteSink(1 << 20);
        new OtlpJsonTranscoder().toProtobuf(signal, json, 0, json.length, otlp);
        Message request =
                DrawnOtlp.request(signal).mergeFrom(otlp.array(), 0, otlp.length()).build();

        Set<FieldDescriptor> expected = new HashSet<>();
        RoundTripTest.addReachable(request.getDescriptorForType(), expected);
        expected.removeAll(RoundTripTest.NOT_KEPT);
        Set<FieldDescriptor> found = new HashSet<>();
        RoundTripTest.addSet(request, found);

        assertThat(RoundTripTest.names(found)).isEqualTo(RoundTripTest.names(expected));
    }

    /// The current code may produce other bytes from the same JSON, but must produce the same rows.
    @ParameterizedTest
    @EnumSource
    void theJsonComesBackThroughTheSource(Signal signal) throws Exception {
        byte[] json = goldenJson(signal).getBytes(UTF_8);
        ByteSink otlp = new ByteSink(1 << 20);
        new OtlpJsonTranscoder().toProtobuf(signal, json, 0, json.length, otlp);
        Reading reading = new Reading(signal).read(Arrays.copyOf(otlp.array(), otlp.length()));

        ByteSink back = new ByteSink(1 << 20);
        new OtlpWriter(DecodedBatchRows.open(reading.seal(), 1 << 20)).write(back);
        ByteSink jsonBack = new ByteSink(1 << 20);
        new OtlpJsonWriter().toJson(signal, back.array(), 0, back.length(), jsonBack);

        assertThat(reading.result.rejected()).isZero();
        // A span without times starts at its arrival.
        String dated = goldenJson(signal).replaceAll("(\"spanId\":\"\\w{16}\")(?=,\"status\"|}]}]})",
                signal == Signal.TRACES ? "$1,\"startTimeUnixNano\":\"" + Reading.ARRIVAL + '"' : "$1");
        assertThat(new String(jsonBack.array(), 0, jsonBack.length(), UTF_8)).isEqualTo(dated);
        assertThat(back.array().length).isGreaterThanOrEqualTo(back.length() + Bytes.SLACK);
    }
}
