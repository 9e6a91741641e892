package io.openwit.source.kafka;

import io.openwit.gateway.Encoding;
import java.util.Locale;

/// The format of a topic's records. Each record holds one request.
public enum PayloadFormat {
    OTLP_PROTO(Encoding.PROTOBUF),
    OTLP_JSON(Encoding.JSON),
    /// Only for logs.
    NDJSON(Encoding.NDJSON),
    /// Only for logs; each line is the body of a row.
    TEXT(Encoding.TEXT);

    private final Encoding encoding;

    PayloadFormat(Encoding encoding) {
        this.encoding = encoding;
    }

    Encoding encoding() {
        return encoding;
    }

    boolean isLogLines() {
        return this == NDJSON || this == TEXT;
    }

    /// The name in the configuration.
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
