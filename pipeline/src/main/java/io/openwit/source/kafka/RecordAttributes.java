package io.openwit.source.kafka;

import static io.openwit.rules.AttributeDropAndHashRules.HEADER_PREFIX;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.columnar.bytes.Bytes;
import io.openwit.columnar.bytes.Slice;
import io.openwit.columnar.bytes.Utf8;
import io.openwit.encoding.ByteSink;
import io.openwit.encoding.KeyValueWriter;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.encoding.OtlpTags.ResourceTag;
import io.openwit.encoding.OtlpTags.ValueTag;
import io.openwit.model.Signal;
import io.openwit.otlp.decode.RejectedRowCopier;
import io.openwit.rules.RequestContext;
import io.openwit.source.kafka.client.KafkaPartition;
import io.openwit.source.kafka.client.KafkaRecord;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The fields and headers of a Kafka record that its rows get as attributes. Immutable.
///
/// Source: OpenTelemetry's semantic conventions, `model/messaging/registry.yaml`. They name no header, so that prefix
/// is the one of OpenTelemetry's Java agent.
///
/// Turning these attributes on or off causes no duplicates. Unless `nested` is false, `drop` and `hash` also match the
/// name of a header alone.
public final class RecordAttributes {
    public static final RecordAttributes NONE = new RecordAttributes(List.of(), List.of());

    /// A longer key or header is left out. If it were cut, `redact` could miss a secret at its end.
    private static final int MAX_VALUE_BYTES = 2 << 10;
    private static final int MAX_HEADERS = 16;

    private enum Field {
        TOPIC("messaging.destination.name"),
        PARTITION("messaging.destination.partition.id"),
        OFFSET("messaging.kafka.offset"),
        KEY("messaging.kafka.message.key");

        private final String attribute;

        Field(String attribute) {
            this.attribute = attribute;
        }

        static Field of(String label) {
            return Stream.of(values()).filter(field -> field.name().equalsIgnoreCase(label)).findFirst()
                    .orElseThrow(() -> new IllegalArgumentException(
                            "attributes must be a list of topic, partition, offset and key, not " + label));
        }
    }

    private final List<Field> fields;
    private final List<String> headerNames;

    /// @throws IllegalArgumentException a field is unknown, or the headers are too many or have a wildcard
    public RecordAttributes(List<String> fields, List<String> headerNames) {
        if (headerNames.size() > MAX_HEADERS || headerNames.stream().anyMatch(name -> name.contains("*"))) {
            throw new IllegalArgumentException("headers must be a list of up to " + MAX_HEADERS + " names, without *");
        }
        this.fields = fields.stream().map(Field::of).distinct().toList();
        this.headerNames = headerNames.stream().distinct().toList();
    }

    /// The attributes of one record, as in [ExportRequest#recordAttributes].
    ///
    /// @param out scratch space
    public byte[] encode(KafkaPartition partition, long offset, @Nullable ByteBuffer key,
            List<KafkaRecord.Header> headers, ByteSink out) {
        if (fields.isEmpty() && headerNames.isEmpty()) {
            return RequestContext.NO_ATTRIBUTES;
        }
        out.clear();
        try {
            for (Field field : fields) {
                switch (field) {
                    case TOPIC -> putText(field.attribute, partition.topic().getBytes(UTF_8), out);
                    case PARTITION ->
                        putText(field.attribute, Integer.toString(partition.number()).getBytes(UTF_8), out);
                    case OFFSET -> putNumber(field.attribute, offset, out);
                    case KEY -> putText(field.attribute, KafkaDeadLetterConverter.copy(key, MAX_VALUE_BYTES + 1), out);
                }
            }
            for (String name : headerNames) {
                byte[] last = null;
                for (KafkaRecord.Header header : headers) {
                    last = header.name().equals(name) ? header.value() : last;
                }
                putText(HEADER_PREFIX + name, last, out);
            }
        } catch (MalformedRequestException e) {
            throw new IllegalStateException("the attributes of a record exceed their limits", e);
        }
        return Arrays.copyOf(out.array(), out.length());
    }

    /// Returns a key without its secrets; null if a rule drops it, or if the rules cannot search it.
    static byte @Nullable [] redactedKey(byte[] key, Signal signal, RejectedRowCopier copier) {
        return isShortText(key) ? copier.value(signal, Field.KEY.attribute, key) : null;
    }

    /// The same for a header.
    static byte @Nullable [] redactedHeader(String name, byte[] value, Signal signal, RejectedRowCopier copier) {
        return isShortText(value) ? copier.value(signal, HEADER_PREFIX + name, value) : null;
    }

    private static void putText(String name, byte @Nullable [] value, ByteSink out) throws MalformedRequestException {
        if (value != null && isShortText(value)) {
            byte[] key = name.getBytes(UTF_8);
            KeyValueWriter.text(ResourceTag.ATTRIBUTES, key, Slice.of(0, key.length), value, Slice.of(0, value.length),
                    out);
        }
    }

    /// The conventions leave out a key that has no canonical text. A binary number is often valid UTF-8.
    private static boolean isShortText(byte[] value) {
        if (value.length > MAX_VALUE_BYTES) {
            return false;
        }
        for (byte each : value) {
            if (each >= 0 && each < ' ' && each != '\t' && each != '\n' && each != '\r') {
                return false;
            }
        }
        return Utf8.isValid(Arrays.copyOf(value, value.length + Bytes.SLACK), 0, value.length);
    }

    private static void putNumber(String name, long value, ByteSink out) throws MalformedRequestException {
        byte[] key = name.getBytes(UTF_8);
        int start = KeyValueWriter.open(key, Slice.of(0, key.length), out);
        out.putVarintField(ValueTag.INT_VALUE, value);
        KeyValueWriter.close(ResourceTag.ATTRIBUTES, start, key.length, out);
    }
}
