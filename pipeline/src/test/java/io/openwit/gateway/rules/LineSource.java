package io.openwit.gateway.rules;

import static io.openwit.gateway.rules.LinesWithSecrets.json;
import static io.openwit.gateway.rules.ShapingFixture.ACME;
import static io.openwit.gateway.rules.ShapingFixture.TIME;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnknownFieldSet.Field;
import io.openwit.gateway.ExportRequest;
import io.openwit.gateway.Gateway;
import io.openwit.gateway.RecordRun;
import io.openwit.gateway.RedactedKafkaRecord;
import io.openwit.gateway.RequestEncoding;
import io.openwit.gateway.access.Caller;
import io.openwit.gateway.limits.BodyRejectedException;
import io.openwit.gateway.limits.RequestBody;
import io.openwit.model.BatchHeader.SourceRange;
import io.openwit.model.KafkaRecordHolders;
import io.openwit.model.Outcome;
import io.openwit.model.Signal;
import io.openwit.rules.RequestContext;
import io.openwit.source.elasticsearch.ElasticsearchTranscoder;
import io.openwit.source.loki.LokiJsonTranscoder;
import io.openwit.source.loki.LokiProtobufTranscoder;
import io.openwit.telemetry.RequestTrace;
import io.openwit.transcode.Transcoder;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/// Submits log lines to a gateway as each of its sources does.
enum LineSource {
    TEXT(RequestEncoding.TEXT),
    NDJSON(RequestEncoding.NDJSON),
    OTLP(RequestEncoding.PROTOBUF),
    OTLP_JSON(RequestEncoding.JSON),
    BULK(RequestEncoding.FOREIGN),
    LOKI(RequestEncoding.FOREIGN),
    LOKI_JSON(RequestEncoding.FOREIGN),
    KAFKA_NDJSON(RequestEncoding.NDJSON),
    KAFKA_TEXT(RequestEncoding.TEXT),
    KAFKA_MULTILINE(RequestEncoding.MULTILINE),
    KAFKA_WRONG_FORMAT(RequestEncoding.PROTOBUF);

    private static final Caller CALLER = new Caller(ACME, "test", Set.of(Signal.LOGS));

    private final RequestEncoding encoding;

    LineSource(RequestEncoding encoding) {
        this.encoding = encoding;
    }

    /// Whether the source takes the members of a JSON object as fields.
    boolean readsMembers() {
        return encoding == RequestEncoding.NDJSON || this == BULK;
    }

    /// Whether the source reads containerd's prefix, and joins the pieces of a line.
    boolean joinsPieces() {
        return encoding == RequestEncoding.NDJSON || encoding == RequestEncoding.TEXT;
    }

    /// @return the answers, and the dead letter of each Kafka record that is rejected as a whole
    List<String> send(Gateway gateway, List<String> lines) throws BodyRejectedException {
        if (name().startsWith("KAFKA")) {
            return sendRecords(gateway, lines);
        }
        Transcoder transcoder = switch (this) {
            case BULK -> new ElasticsearchTranscoder("logs", false);
            case LOKI -> new LokiProtobufTranscoder();
            case LOKI_JSON -> LokiJsonTranscoder::toProtobuf;
            default -> null;
        };
        try (RequestBody body = gateway.admission().newBody(ACME, "http")) {
            byte[] bytes = request(lines);
            body.write(bytes, 0, bytes.length);
            return List.of("answer " + gateway.submit(new ExportRequest(CALLER, Signal.LOGS, encoding, body, null, null,
                    0, false, "http", RequestTrace.NONE, transcoder, RequestContext.NO_ATTRIBUTES)).outcome().join());
        }
    }

    private byte[] request(List<String> lines) {
        return switch (this) {
            case OTLP -> ShapingFixture.withoutService(lines.toArray(String[]::new));
            case OTLP_JSON -> lines.stream().map(line -> "{\"body\":{\"stringValue\":" + json(line) + "}}")
                    .collect(joining(",", "{\"resourceLogs\":[{\"scopeLogs\":[{\"logRecords\":[", "]}]}]}"))
                    .getBytes(UTF_8);
            case BULK ->
                lines.stream().map(line -> "{\"index\":{}}\n" + line + "\n").collect(joining()).getBytes(UTF_8);
            case LOKI -> field(1, lines.stream().map(line -> field(2, field(2, ByteString.copyFromUtf8(line))))
                    .reduce(field(1, ByteString.copyFromUtf8("{env=\"prod\"}")), ByteString::concat)).toByteArray();
            case LOKI_JSON -> lines.stream().map(line -> "[\"" + TIME + "\"," + json(line) + "]")
                    .collect(joining(",", "{\"streams\":[{\"values\":[", "]}]}")).getBytes(UTF_8);
            default -> String.join("\n", lines).getBytes(UTF_8);
        };
    }

    private static ByteString field(int number, ByteString content) {
        return UnknownFieldSet.newBuilder().addField(number, Field.newBuilder().addLengthDelimited(content).build())
                .build().toByteString();
    }

    private List<String> sendRecords(Gateway gateway, List<String> lines) throws BodyRejectedException {
        RecordRun run = gateway.newRun(gateway.newAssignment(0, lines.size(), KafkaRecordHolders.ANY), ACME,
                Signal.LOGS, "kafka");
        List<byte[]> values = lines.stream().map(line -> line.getBytes(UTF_8)).toList();
        try (RequestBody body = run.body()) {
            for (byte[] value : values) {
                body.write(value, 0, value.length);
                run.add(run.size(), 0);
            }
            Outcome ofRun = gateway.submit(new ExportRequest(CALLER, Signal.LOGS, encoding, body, null,
                    new SourceRange("logs", 0, 0, run.size() - 1), 0, false, "kafka"), run).outcome().join();
            List<String> results = new ArrayList<>();
            for (int i = 0; i < run.size(); i++) {
                if (run.outcome(i, ofRun) instanceof Outcome.Rejected rejected) {
                    byte[] kept = gateway.rules().redact(values.get(i), false).map(RedactedKafkaRecord::value)
                            .orElse(values.get(i));
                    results.add("dead record " + new String(kept, UTF_8) + " " + rejected);
                } else {
                    results.add("answer " + run.outcome(i, ofRun));
                }
            }
            return results;
        }
    }
}
