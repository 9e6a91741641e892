package io.openwit.otlp.generate;

import static io.openwit.otlp.generate.GeneratedTexts.utf8;
import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.openwit.encoding.ByteSink;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.model.Signal;
import io.openwit.otlp.json.OtlpJsonWriter;
import java.io.IOException;
import java.time.Instant;
import java.util.Arrays;

/// Writes the log records of [OtlpGenerator] in the formats of log shippers. Loki gets the resource as labels, and the
/// other fields as structured metadata. A JSON line or a document of bulk has all fields, with those of its resource.
public final class ShipperRequestGenerator {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int MAX_BYTES = 4 << 20;
    private static final String RECORDS = "/scopeLogs/0/logRecords";

    private ShipperRequestGenerator() {}

    public static byte[] encode(LoadRequestFormat format, int firstRow, Instant start, String run) throws IOException {
        OtlpGenerator otlp = new OtlpGenerator(run, 1, start.toEpochMilli() * 1_000_000, 10_000);
        otlp.write(Signal.LOGS, firstRow, format.rowsPerRequest());
        byte[] padded = Arrays.copyOfRange(otlp.array(), otlp.offset(), otlp.array().length + ByteSink.SLACK_BYTES);
        if (format == LoadRequestFormat.OTLP) {
            return Arrays.copyOf(padded, otlp.length());
        }
        ByteSink json = new ByteSink(MAX_BYTES);
        try {
            new OtlpJsonWriter().toJson(Signal.LOGS, padded, 0, otlp.length(), json);
        } catch (MalformedRequestException e) {
            throw new IllegalStateException("the generated request is malformed", e);
        }
        JsonNode resources = JSON.readTree(json.array(), 0, json.length()).path("resourceLogs");
        return switch (format) {
            case OTLP_JSON -> Arrays.copyOf(json.array(), json.length());
            case JSON_LINES -> lines("", resources);
            case BULK -> lines("{\"create\":{\"_index\":\"logs\"}}\n", resources);
            case LOKI_JSON -> utf8(loki(resources).toString());
            case LOKI_PROTOBUF -> lokiProtobuf(loki(resources));
            case OTLP, REMOTE_WRITE_1, REMOTE_WRITE_2 ->
                throw new IllegalArgumentException("no shipper's logs: " + format);
        };
    }

    /// @param action the line before each document; may be empty
    private static byte[] lines(String action, JsonNode resources) {
        StringBuilder lines = new StringBuilder();
        for (JsonNode resource : resources) {
            for (JsonNode row : resource.at(RECORDS)) {
                ObjectNode document = JSON.createObjectNode()
                        .put("@timestamp", Instant.EPOCH.plusNanos(row.path("timeUnixNano").asLong()).toString())
                        .put("message", row.at("/body/stringValue").asText());
                document.setAll(fields(row));
                document.setAll(fields(resource.path("resource")));
                lines.append(action).append(document).append('\n');
            }
        }
        return utf8(lines.toString());
    }

    private static JsonNode loki(JsonNode resources) {
        ObjectNode request = JSON.createObjectNode();
        for (JsonNode resource : resources) {
            ObjectNode stream = request.withArrayProperty("streams").addObject();
            stream.set("stream", labels(resource.path("resource")));
            ArrayNode values = stream.putArray("values");
            for (JsonNode row : resource.at(RECORDS)) {
                values.addArray().add(row.path("timeUnixNano")).add(row.at("/body/stringValue")).add(labels(row));
            }
        }
        return request;
    }

    /// `streams = 1 { labels = 1, entries = 2 { time = 1, line = 2, metadata = 3 } }`
    private static byte[] lokiProtobuf(JsonNode request) {
        ReverseProtobufWriter out = new ReverseProtobufWriter(MAX_BYTES);
        for (JsonNode stream : request.path("streams")) {
            int streamMark = out.mark();
            for (JsonNode entry : stream.path("values").valueStream().toList().reversed()) {
                int entryMark = out.mark();
                entry.path(2)
                        .forEachEntry((name, value) -> GeneratedAttributeWriter.label(out, 3, name, value.asText()));
                out.string(2, utf8(entry.path(1).asText()));
                int timeMark = out.mark();
                out.number(2, entry.path(0).asLong() % 1_000_000_000);
                out.number(1, entry.path(0).asLong() / 1_000_000_000);
                out.nested(1, timeMark);
                out.nested(2, entryMark);
            }
            out.string(1, utf8(stream.path("stream").propertyStream()
                    .map(label -> label.getKey() + "=" + label.getValue())
                    .collect(joining(", ", "{", "}"))));
            out.nested(1, streamMark);
        }
        return out.copy();
    }

    private static ObjectNode labels(JsonNode owner) {
        ObjectNode labels = JSON.createObjectNode();
        fields(owner).forEachEntry((name, value) -> labels.put(name.replace('.', '_'), value.asText()));
        return labels;
    }

    /// The attributes of a resource or a record, with the level and the ids of a record.
    private static ObjectNode fields(JsonNode owner) {
        ObjectNode fields = JSON.createObjectNode();
        owner.optional("severityText").ifPresent(level -> fields.set("level", level));
        owner.optional("traceId").ifPresent(id -> fields.set("trace_id", id));
        owner.optional("spanId").ifPresent(id -> fields.set("span_id", id));
        for (JsonNode attribute : owner.path("attributes")) {
            attribute.path("value").forEachEntry((type, value) -> fields.set(attribute.path("key").asText(),
                    type.equals("intValue") ? fields.numberNode(value.asLong()) : value));
        }
        return fields;
    }
}
