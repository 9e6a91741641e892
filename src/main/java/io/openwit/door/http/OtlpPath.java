package io.openwit.door.http;

import io.openwit.base.model.HttpPath;
import io.openwit.base.model.Signal;
import io.openwit.gateway.Encoding;
import java.util.Arrays;
import java.util.Map;
import java.util.stream.Collectors;

/// The paths of the OTLP/HTTP port. [HttpExportHandler] routes by this table.
public enum OtlpPath {
    LOGS("/v1/logs", Signal.LOGS, "Takes log records: an OTLP request, lines of JSON, or lines of plain text."),
    TRACES("/v1/traces", Signal.TRACES, "Takes spans as an OTLP request."),
    METRICS("/v1/metrics", Signal.METRICS, "Takes metric points as an OTLP request.");

    private static final String CALLERS =
            "A client whose token or certificate allows the signal; any client if authentication is off. A web page"
                    + " needs its origin in `ingestion.http.cors.allowed_origins`.";

    private static final String HEADERS =
            "`X-OpenWit-Tenant` or the header of `security.tenant_header` names the tenant if no token does. With"
                    + " `Idempotency-Key`, a request with the same key and content is stored once."
                    + " `X-OpenWit-Dry-Run: true` stores nothing, and answers with what would be stored.";

    private static final String ANSWERS =
            "200 when the rows are in the WAL; `partial_success` tells of rejected or truncated rows. 400 for a"
                    + " malformed request. 401 without a valid token. 403 for a signal, tenant or origin that is not"
                    + " allowed. 413 beyond `ingestion.http.max_payload_size_mb`. 415 for an unknown content type or"
                    + " encoding. 429 beyond a quota, and 503 if the node is full or unavailable: retry after"
                    + " `Retry-After`. The body of an error is a `google.rpc.Status`.";

    private final String path;
    private final Signal signal;
    private final String purpose;

    OtlpPath(String path, Signal signal, String purpose) {
        this.path = path;
        this.signal = signal;
        this.purpose = purpose;
    }

    /// The signal of each path.
    static Map<String, Signal> signals() {
        return Arrays.stream(values())
                .collect(Collectors.toUnmodifiableMap(entry -> entry.path, entry -> entry.signal));
    }

    public HttpPath definition() {
        String types = HttpAnswer.ENCODINGS.entrySet().stream()
                .filter(type -> takes(signal, type.getValue()))
                .map(type -> "`" + type.getKey() + "`")
                .sorted()
                .collect(Collectors.joining(", "));
        String parameters =
                "`Content-Type`: " + types + ". `Content-Encoding`: " + ContentEncodings.NAMES + ". " + HEADERS;
        return new HttpPath("POST", path, purpose, CALLERS, parameters, ANSWERS);
    }

    /// Whether the path of this signal takes a body in this encoding.
    static boolean takes(Signal signal, Encoding encoding) {
        return signal == Signal.LOGS || encoding == Encoding.PROTOBUF || encoding == Encoding.JSON;
    }
}
