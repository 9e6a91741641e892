package io.openwit.output.otlp.client;

import io.openwit.encoding.TextTruncator;
import java.util.Arrays;
import java.util.regex.Pattern;

/// What a backend's words say about a rejection, where its status misleads. Many backends answer 400 for any error,
/// and rows must not become dead letters because of a wrong path or compression.
///
/// If the output does not recognise the text of Prometheus's 500 for a bad point, later metrics wait until an operator
/// sets the batch aside. Loki answers 260 under `block_ingestion_until`, and the rows wait.
///
/// Sources: the Collector's `otlpreceiver` and `confighttp`, VictoriaMetrics' `protoparserutil` and `httpserver`,
/// `DecodeOTLPWriteRequest` and `FromMetrics` of Prometheus, Loki's `validation`, Mimir's `distributor`, and the gRPC
/// libraries for Go, C++, .NET and Rust.
enum BackendErrorKind {
    /// The size limit of a gRPC server. A Collector passes these words on from its own backend.
    MESSAGE_SIZE(
            "message (after decompression )?larger than max|grpc message exceeds maximum size"
                    + "|exceeds the maximum configured message size|message length too large"
                    + "|^the message is larger than \\d+ bytes"),
    BODY_SIZE(
            "(request body|request entity|payload|content) (is )?too large|too big (decompressed )?data size"
                    + "|decompressed (data |source )?size(: \\d+)? exceeds|window size exceeded"),

    SCHEME("http request (to an https server|was sent to https port)"),
    COMPRESSION(
            "unsupported (content-encoding|compression|contenttype: (gzip|zstd))|decompressor is not installed"
                    + "|can't find decompressor|cannot decompress data|gzip: invalid"),
    PATH("unsupported path|unsupported content[ -]type"),
    HEADERS("^400 bad request|cannot parse common params"),

    /// Loki takes no OTLP without this feature. Its answer to a request without rows does not show that.
    SETTING("includes structured metadata, but this feature is disallowed"),

    /// The HA tracker of Mimir or Cortex has dropped the whole request, and answers 202.
    REPLICA("replicas did not match"),

    /// Prometheus cannot store a point of the request. It answers most of these with 500, as for a fault of its own.
    POINT(
            "^(invalid temporality and type combination|unsupported (metric|exemplar value) type|too old sample"
                    + "|label name +(is empty|contains only underscores|is not unique)|normalization for (metric|label)"
                    + "|cannot convert exponential to native histogram|\\d+ observations found in buckets)"),

    /// The words are not known. With a status for bad requests, they blame the rows.
    OTHER("");

    /// Later words are likely to be the content of rows.
    private static final int MAX_CHARS = 400;

    /// Backends quote the values and labels that they reject. A row must not decide how its rejection is read.
    private static final Pattern QUOTED = Pattern.compile("\"(\\\\.|[^\"])*+\"?|(?<!\\w)'[^']*+'?|\\{[^}]*+}?");

    private final Pattern pattern;

    BackendErrorKind(String regex) {
        pattern = Pattern.compile(regex, Pattern.CASE_INSENSITIVE);
    }

    static BackendErrorKind in(String words) {
        String own = QUOTED.matcher(TextTruncator.of(words, MAX_CHARS)).replaceAll("");
        return Arrays.stream(values()).filter(each -> each.pattern.matcher(own).find()).findFirst().orElseThrow();
    }
}
