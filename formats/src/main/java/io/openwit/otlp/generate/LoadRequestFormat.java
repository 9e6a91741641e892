package io.openwit.otlp.generate;

/// A format in which senders post rows to the HTTP port.
public enum LoadRequestFormat {
    OTLP("OTLP", "/v1/logs", "application/x-protobuf"),
    OTLP_JSON("OTLP/JSON", "/v1/logs", "application/json"),
    JSON_LINES("JSON lines", "/v1/logs", "application/x-ndjson"),
    LOKI_PROTOBUF("Loki protobuf", "/loki/api/v1/push", "application/x-protobuf"),
    LOKI_JSON("Loki JSON", "/loki/api/v1/push", "application/json"),
    BULK("Elasticsearch bulk", "/es/_bulk", "application/x-ndjson"),
    REMOTE_WRITE_1("remote write 1.0", "/api/v1/write", "application/x-protobuf"),
    REMOTE_WRITE_2("remote write 2.0", "/api/v1/write", "application/x-protobuf;proto=io.prometheus.write.v2.Request");

    public final String label;
    public final String path;
    public final String contentType;

    LoadRequestFormat(String label, String path, String contentType) {
        this.label = label;
        this.path = path;
        this.contentType = contentType;
    }

    /// Whether the rows are samples instead of log records.
    public boolean hasSamples() {
        return this == REMOTE_WRITE_1 || this == REMOTE_WRITE_2;
    }

    public boolean needsSnappy() {
        return hasSamples() || this == LOKI_PROTOBUF;
    }

    public int rowsPerRequest() {
        return hasSamples() ? 2_000 : 1_000;
    }
}
