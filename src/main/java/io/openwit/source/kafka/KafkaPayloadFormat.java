package io.openwit.source.kafka;

import io.openwit.gateway.RequestEncoding;
import java.util.Locale;

/// The format of a topic's records. Each record holds one request.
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

    boolean isLogLines() {
        return this == NDJSON || this == TEXT || this == MULTILINE;
    }

    /// The name in the configuration.
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
