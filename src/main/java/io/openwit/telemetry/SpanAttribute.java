package io.openwit.telemetry;

import java.util.Locale;

/// An attribute of the span of a [Stage].
public enum SpanAttribute {
    TENANT("The tenant of the request or the batch."),
    SIGNAL("`logs`, `traces` or `metrics`."),
    ROWS("The rows of the batch."),
    BYTES("The size of the request after decompression, or of the batch as it is sent."),
    BATCHES("The batches that the force makes durable."),
    BATCH_ID("The id of the batch, which `./openwit batch ID` looks up."),
    BATCH("The id of the batch, as storage receives it.");

    private final String key = name().toLowerCase(Locale.ROOT);
    private final String meaning;

    SpanAttribute(String meaning) {
        this.meaning = meaning;
    }

    public String key() {
        return key;
    }

    public String meaning() {
        return meaning;
    }
}
