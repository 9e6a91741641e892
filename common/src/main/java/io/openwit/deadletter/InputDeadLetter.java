package io.openwit.deadletter;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.openwit.model.BatchHeader.SourceRange;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Input that was rejected because of its content: a whole Kafka record, or the rejected rows of a request.
///
/// @param at when the input arrived for the first time
/// @param source where the input came from: `grpc`, `http`, `kafka` or `import`
/// @param tenant null if unknown
/// @param signal null if unknown
/// @param reason the reason, in one line
/// @param rows number of rejected rows; 0 for a whole record, and for each [#FRAGMENT] but the first
/// @param record position of the record, if the input came from Kafka
/// @param recordMillis time of the record, since 1970; 0 if it is unknown or not needed
/// @param request a name that only the retries of the client's request share; null if there is none
/// @param piece number among the dead letters of one request or Kafka record, from 0
public record InputDeadLetter(
        Instant at,
        String source,
        @Nullable TenantId tenant,
        @Nullable Signal signal,
        String reason,
        long rows,
        @Nullable SourceRange record,
        long recordMillis,
        @Nullable String request,
        int piece,
        Payload payload) {
    /// The encoding of some bytes of a row or a record that is too large for one dead letter. Its reason has its
    /// number.
    public static final String FRAGMENT = "fragment";

    /// Room for what a line usually has besides its payload in base64.
    private static final int FIELDS_BYTES = 2 << 10;

    /// The field `encoding` of a record whose token was checked, such as `token:logs,traces:ndjson_redacted`. The check
    /// is noted in this field because a reader ignores an unknown field, but refuses an unknown encoding. So a reader
    /// that does not know this form cannot redrive the record into the tenant of its topic.
    private static final Pattern TOKEN_ENCODING = Pattern.compile("token:([a-z,]*):(.+)?");

    private static final Pattern CONTROLS = Pattern.compile("\\p{Cntrl}+");
    private static final JsonFactory JSON = new JsonFactory();

    /// The rejected content.
    ///
    /// @param encoding encoding of the value, in the gateway's terms; null if the configuration of the record's topic
    ///     determines it
    /// @param key key of the record; null if there is none
    /// @param headers headers of the record, in their order
    /// @param value value of the record, or a request that contains only the rejected rows, as far as they could be
    ///     kept; null if there is none
    /// @param attributes what rejected rows get of their Kafka record, in the gateway's terms; null if nothing
    /// @param tokenSignals the signals that the token of a whole record may send; null if no token was checked.
    ///     Otherwise the dead letter's tenant is that of the token
    public record Payload(
            @Nullable String encoding,
            byte @Nullable [] key,
            List<Map.Entry<String, byte[]>> headers,
            byte @Nullable [] value,
            byte @Nullable [] attributes,
            @Nullable Set<Signal> tokenSignals) {
        public static final Payload NONE = new Payload(null, null, List.of(), null);

        public Payload(@Nullable String encoding, byte @Nullable [] key, List<Map.Entry<String, byte[]>> headers,
                byte @Nullable [] value) {
            this(encoding, key, headers, value, null, null);
        }

        public boolean hasHeader(String name) {
            return headers.stream().anyMatch(header -> header.getKey().equals(name));
        }

        /// Approximate size on the heap.
        public long bytes() {
            long bytes = (key == null ? 0 : key.length) + (value == null ? 0 : value.length);
            for (Map.Entry<String, byte[]> header : headers) {
                bytes += header.getKey().length() + header.getValue().length;
            }
            return bytes + (attributes == null ? 0 : attributes.length);
        }
    }

    public InputDeadLetter {
        reason = CONTROLS.matcher(reason).replaceAll(" ");
    }

    /// Creates the only dead letter of its input.
    public InputDeadLetter(Instant at, String source, @Nullable TenantId tenant, @Nullable Signal signal, String reason,
            long rows, @Nullable SourceRange record, long recordMillis, Payload payload) {
        this(at, source, tenant, signal, reason, rows, record, recordMillis, null, 0, payload);
    }

    /// Creates a dead letter without the time of a record.
    public InputDeadLetter(
            Instant at,
            String source,
            @Nullable TenantId tenant,
            @Nullable Signal signal,
            String reason,
            long rows,
            @Nullable SourceRange record,
            Payload payload) {
        this(at, source, tenant, signal, reason, rows, record, 0, payload);
    }

    /// The end of the reason of a [#FRAGMENT].
    public static String fragmentText(int index, int count) {
        return " (fragment " + (index + 1) + " of " + count + " of its bytes, which no setting lets a redrive store)";
    }

    /// Known only if the payload has been read.
    public boolean isFragment() {
        return FRAGMENT.equals(payload.encoding);
    }

    /// The usual length of [#line], or a little more.
    long lineBytes() {
        return payload.bytes() / 3 * 4 + reason.length() + FIELDS_BYTES;
    }

    /// The dead letter as a line of JSON, with the head of a [DeadLetterLine].
    byte[] line() throws IOException {
        // A buffer that had to grow would hold a large payload three times.
        ByteArrayOutputStream text = new ByteArrayOutputStream(Math.toIntExact(lineBytes()));
        text.writeBytes(new byte[DeadLetterLine.HEAD_BYTES - 1]);
        try (JsonGenerator json = JSON.createGenerator(text)) {
            json.writeStartObject();
            json.writeStringField("at", at.toString());
            json.writeStringField("source", source);
            json.writeStringField("tenant", tenant == null ? null : tenant.value());
            json.writeStringField("signal", signal == null ? null : signal.label());
            json.writeNumberField("rows", rows);
            json.writeStringField("reason", reason);
            if (record != null) {
                json.writeStringField("topic", record.topic());
                json.writeNumberField("partition", record.partition());
                json.writeNumberField("offset", record.first());
                json.writeNumberField("record_millis", recordMillis);
            }
            if (request != null) {
                json.writeStringField("request", request);
            }
            if (piece > 0) {
                json.writeNumberField("piece", piece);
            }
            write(json);
            json.writeEndObject();
        }
        text.write('\n');
        byte[] line = text.toByteArray();
        // The last byte of the header replaces the opening brace of the JSON object.
        DeadLetterLine.putHead(line);
        return line;
    }

    private void write(JsonGenerator json) throws IOException {
        String encoding = payload.encoding;
        if (payload.tokenSignals != null) {
            encoding = payload.tokenSignals.stream().sorted().map(Signal::label)
                    .collect(Collectors.joining(",", "token:", ":" + Objects.requireNonNullElse(encoding, "")));
        }
        json.writeStringField("encoding", encoding);
        writeBytes(json, "key", payload.key);
        json.writeArrayFieldStart("headers");
        for (Map.Entry<String, byte[]> header : payload.headers) {
            json.writeStartArray();
            json.writeString(header.getKey());
            json.writeBinary(header.getValue());
            json.writeEndArray();
        }
        json.writeEndArray();
        writeBytes(json, "value", payload.value);
        if (payload.attributes != null) {
            json.writeBinaryField("attributes", payload.attributes);
        }
    }

    private static void writeBytes(JsonGenerator json, String name, byte @Nullable [] bytes) throws IOException {
        if (bytes == null) {
            json.writeNullField(name);
        } else {
            json.writeBinaryField(name, bytes);
        }
    }

    /// @param text contains an intact line from `from` to `to`, without its line break
    /// @param whole whether to read the payload too
    /// @throws IOException the line is not a dead letter
    static InputDeadLetter parse(byte[] text, int from, int to, boolean whole) throws IOException {
        Map<String, String> fields = new HashMap<>();
        Payload payload = Payload.NONE;
        try (JsonParser json = JSON.createParser(text, from, to - from)) {
            json.nextToken();
            while (json.nextToken() == JsonToken.FIELD_NAME) {
                String name = json.currentName();
                if (name.equals("encoding")) {
                    payload = whole ? readPayload(json) : payload;
                    break;
                }
                if (json.nextToken() != JsonToken.VALUE_NULL) {
                    fields.put(name, json.getText());
                }
            }
        }
        try {
            return of(fields, payload);
        } catch (IllegalArgumentException | DateTimeException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private static InputDeadLetter of(Map<String, String> fields, Payload payload) {
        String tenant = fields.get("tenant");
        String signal = fields.get("signal");
        String topic = fields.get("topic");
        long offset = Long.parseLong(fields.getOrDefault("offset", "0"));
        return new InputDeadLetter(
                Instant.parse(fields.getOrDefault("at", "")),
                fields.getOrDefault("source", ""),
                tenant == null ? null : new TenantId(tenant),
                signal == null ? null : Signal.ofLabel(signal),
                fields.getOrDefault("reason", ""),
                Long.parseLong(fields.getOrDefault("rows", "0")),
                topic == null
                        ? null
                        : new SourceRange(
                                topic, Integer.parseInt(fields.getOrDefault("partition", "0")), offset, offset),
                Long.parseLong(fields.getOrDefault("record_millis", "0")),
                fields.get("request"),
                Integer.parseInt(fields.getOrDefault("piece", "0")),
                payload);
    }

    /// Reads the payload fields, in the order of [#write]. The parser is at the name of the first one.
    private static Payload readPayload(JsonParser json) throws IOException {
        String encoding = json.nextTextValue();
        json.nextToken();
        byte[] key = readBytes(json);
        List<Map.Entry<String, byte[]>> headers = new ArrayList<>();
        json.nextToken();
        json.nextToken();
        while (json.nextToken() == JsonToken.START_ARRAY) {
            String name = json.nextTextValue();
            json.nextToken();
            headers.add(Map.entry(name, json.getBinaryValue()));
            json.nextToken();
        }
        json.nextToken();
        byte[] value = readBytes(json);
        byte[] attributes = "attributes".equals(json.nextFieldName()) ? readBytes(json) : null;
        Matcher token = TOKEN_ENCODING.matcher(String.valueOf(encoding));
        if (!token.matches()) {
            return new Payload(encoding, key, headers, value, attributes, null);
        }
        Set<Signal> signals = Stream.of(Signal.values()).filter(each -> token.group(1).contains(each.label()))
                .collect(Collectors.toSet());
        return new Payload(token.group(2), key, headers, value, attributes, signals);
    }

    private static byte @Nullable [] readBytes(JsonParser json) throws IOException {
        return json.nextToken() == JsonToken.VALUE_NULL ? null : json.getBinaryValue();
    }
}
