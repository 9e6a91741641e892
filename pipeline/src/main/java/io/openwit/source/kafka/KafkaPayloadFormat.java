package io.openwit.source.kafka;

import io.openwit.gateway.RequestEncoding;
import io.openwit.gateway.SchemaRegistryRecord;
import io.openwit.source.kafka.client.KafkaRecord;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Locale;

/// The format of a topic's records. Each record holds one request.
///
/// An OTLP record with unknown fields and no rows of its topic's signal counts as undecodable. Protobuf does not name
/// its type, so a nearly empty row of another signal, such as a span with only its ids, can pass for the topic's
/// signal.
///
/// An `ndjson` record is undecodable if none of its lines is a JSON object, and a `text` record if it is binary. A line
/// without a time is dated at its arrival if its record's timestamp is missing or absurd.
public enum KafkaPayloadFormat {
    OTLP_PROTO(RequestEncoding.PROTOBUF),
    OTLP_JSON(RequestEncoding.JSON),
    /// Only for logs.
    NDJSON(RequestEncoding.NDJSON),
    /// Only for logs; each line is the body of a row.
    TEXT(RequestEncoding.TEXT),
    /// Only for logs; the whole record is the body of one row.
    MULTILINE(RequestEncoding.MULTILINE);

    private final RequestEncoding encoding;

    KafkaPayloadFormat(RequestEncoding encoding) {
        this.encoding = encoding;
    }

    RequestEncoding encoding() {
        return encoding;
    }

    /// The value without the prefix of a Schema Registry; the same buffer if it has none.
    ///
    /// @throws IllegalArgumentException as in [SchemaRegistryRecord#payloadStart]
    ByteBuffer payloadOf(ByteBuffer value, List<KafkaRecord.Header> headers) {
        boolean hasIdHeader = false;
        for (int i = 0; i < headers.size(); i++) {
            hasIdHeader |= headers.get(i).name().equals(SchemaRegistryRecord.ID_HEADER);
        }
        int start = SchemaRegistryRecord.payloadStart(value, encoding, hasIdHeader);
        return start == 0 ? value : value.slice(value.position() + start, value.remaining() - start);
    }

    boolean isLogLines() {
        return this == NDJSON || this == TEXT || this == MULTILINE;
    }

    /// The name in the configuration.
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
