package io.openwit.output;

import static io.openwit.keys.ConfigValueType.ATTRIBUTE_KEY;
import static io.openwit.keys.ConfigValueType.BOOLEAN;
import static io.openwit.keys.ConfigValueType.GIB;
import static io.openwit.keys.ConfigValueType.KIB;
import static io.openwit.keys.ConfigValueType.MIB;
import static io.openwit.keys.ConfigValueType.PATH;
import static io.openwit.keys.ConfigValueType.TEXT;
import static io.openwit.keys.ConfigValueType.TIB;
import static io.openwit.keys.ConfigValueType.choice;
import static io.openwit.keys.ConfigValueType.decimal;
import static io.openwit.keys.ConfigValueType.integer;
import static io.openwit.keys.ConfigValueType.optional;
import static io.openwit.keys.ConfigValueType.size;
import static io.openwit.keys.ConfigValueType.time;

import io.openwit.archive.ArchiveConfig.OnLag;
import io.openwit.handoff.FlightEndpoint;
import io.openwit.handoff.HandoffConfig;
import io.openwit.handoff.HandoffConfig.Acknowledge;
import io.openwit.handoff.HandoffConfig.Compression;
import io.openwit.handoff.HandoffSettings;
import io.openwit.handoff.select.RowCap;
import io.openwit.handoff.select.TraceSampler;
import io.openwit.keys.ConfigKey;
import io.openwit.keys.ConfigKeySection;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.output.otlp.OtlpBackendConfig;
import io.openwit.output.otlp.OtlpBackendConfig.Encoding;
import io.openwit.output.otlp.OtlpBackendConfig.Protocol;
import io.openwit.rules.condition.Condition;
import io.openwit.tls.TlsConfigKeys;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The keys of one entry of [OutputSettings#OUTPUTS], with their types, defaults and descriptions.
/// `docs/reference/configuration.md` and `docs/openwit.example.yaml` are generated from them.
public final class OutputEntryKeys {
    /// The two sections for a backend. An output has one of them.
    static final String OTLP = "otlp";

    static final String FLIGHT = "flight";

    static final String KEEP_TRACES = "select.keep_traces";
    static final String DROP_TRACES = "select.drop_traces";

    public static final int HIGHEST_ROWS_PER_SECOND = 1_000_000_000;

    private static final ConfigKeySection ENTRY = new ConfigKeySection();

    /// The keys for the token and the TLS settings of an output.
    public record Access(ConfigKey<Optional<Path>> tokenFile, TlsConfigKeys tls) {}

    public static final ConfigKey<String> NAME = ENTRY.key(
            "name", OutputKeyTypes.NAME, "",
            "required; identifies the output in metrics, alarms and commands, and identifies its WAL position");

    public static final ConfigKey<Optional<OtlpOutputEndpoint>> OTLP_ENDPOINT = ENTRY.key(
            "otlp.endpoint", optional(OutputKeyTypes.OTLP_ADDRESS), Optional.empty(),
            "the backend, such as https://otlp.example; over HTTP, the signal's entry of otlp.paths is added to its"
                    + " path; for gRPC also HOST:PORT, grpc://HOST:PORT or grpc+tls://HOST:PORT; USER:PASSWORD@ before"
                    + " the host is sent as basic authentication; credentials and a query are never shown");
    public static final Map<Signal, ConfigKey<Optional<String>>> OTLP_PATHS = paths();
    public static final ConfigKey<Optional<Protocol>> OTLP_PROTOCOL = ENTRY.key(
            "otlp.protocol", optional(choice(Protocol.class)), Optional.empty(),
            "OTLP over HTTP or over gRPC; by default http, or grpc if the endpoint begins with grpc:// or grpc+tls://");
    public static final ConfigKey<Encoding> OTLP_COMPRESSION = ENTRY.key(
            "otlp.compression", choice(Encoding.class), Encoding.GZIP,
            "how requests are compressed; zstd sends about a fifth fewer bytes than gzip");
    public static final ConfigKey<Map<String, String>> OTLP_HEADERS = ENTRY.key(
            "otlp.headers", OutputHeadersReader.TYPE, Map.of(),
            "headers of each request, such as {X-Scope-OrgID: \"{tenant}\"}; {tenant} stands for the tenant of the"
                    + " rows; the values are never shown");
    public static final ConfigKey<Optional<Path>> OTLP_HEADERS_FILE = ENTRY.key(
            "otlp.headers_file", optional(PATH), Optional.empty(),
            "file with further headers, as lines of the form Name: value, or as YAML; read again when it changes");
    public static final Access OTLP_ACCESS = access(OTLP, "https:// or grpc+tls://");
    public static final ConfigKey<Long> OTLP_MAX_REQUEST = ENTRY.key(
            "otlp.max_request_bytes", size(KIB, 64 * MIB), (long) OtlpBackendConfig.DEFAULT_MAX_REQUEST_BYTES,
            "size of a request before compression; a larger row is sent alone");
    public static final ConfigKey<Long> OTLP_MAX_IN_FLIGHT = ENTRY.key(
            "otlp.max_in_flight_bytes", size(KIB, 4 * GIB), OtlpBackendConfig.DEFAULT_MAX_IN_FLIGHT_BYTES,
            "bytes of the requests that are sent but not answered yet; one request may always be in flight");
    public static final ConfigKey<Duration> OTLP_TIMEOUT = ENTRY.key(
            "otlp.timeout", time(Duration.ofMillis(100), Duration.ofHours(1)), OtlpBackendConfig.DEFAULT_TIMEOUT,
            "a request without an answer is sent again after this time, so the backend may get its rows twice");

    public static final ConfigKey<Optional<FlightEndpoint>> FLIGHT_ENDPOINT = ENTRY.key(
            "flight.endpoint", optional(OutputKeyTypes.FLIGHT_ENDPOINT), Optional.empty(),
            "the Flight server, such as grpc://host:9401");
    public static final Access FLIGHT_ACCESS = access(FLIGHT, "grpc+tls://");
    public static final ConfigKey<Acknowledge> FLIGHT_ACKNOWLEDGE = asForTheHandoff(HandoffSettings.FLIGHT_ACKNOWLEDGE);
    public static final ConfigKey<Integer> FLIGHT_STREAM_BATCHES =
            asForTheHandoff(HandoffSettings.FLIGHT_STREAM_BATCHES);
    public static final ConfigKey<Long> FLIGHT_MAX_IN_FLIGHT = ENTRY.key(
            "flight.max_in_flight_bytes", size(MIB, 4 * GIB), HandoffConfig.DEFAULT_MAX_IN_FLIGHT_BYTES,
            "bytes that are sent but not answered yet");
    public static final ConfigKey<Compression> FLIGHT_COMPRESSION = asForTheHandoff(HandoffSettings.FLIGHT_COMPRESSION);

    public static final ConfigKey<List<Signal>> SIGNALS = ENTRY.key(
            "signals", OutputKeyTypes.someOf(choice(Signal.class)), List.of(Signal.values()),
            "the signals that the output gets");
    public static final ConfigKey<List<TenantId>> TENANTS = ENTRY.key(
            "tenants", OutputKeyTypes.someOf(OutputKeyTypes.TENANT), List.of(),
            "the tenants whose rows the output gets; by default all");
    public static final ConfigKey<Optional<Integer>> MIN_SEVERITY = ENTRY.key(
            "select.min_severity", optional(OutputKeyTypes.SEVERITY), Optional.empty(),
            "leaves out log records with a lower severity; a record without a severity number is judged by its severity"
                    + " text, and is sent if that names no known level");
    public static final ConfigKey<List<String>> SERVICES = ENTRY.key(
            "select.services", OutputKeyTypes.someOf(TEXT), List.of(),
            "leaves out the rows of all other services, such as [checkout, \"pay*\"]; * stands for any text; a row"
                    + " without service.name has the empty name");
    public static final ConfigKey<List<String>> EXCLUDE = ENTRY.key(
            "select.exclude.<key>", OutputKeyTypes.someOf(TEXT), List.of(),
            "leaves out a row if any of its own attributes has one of these values, such as {url.path: [/healthz],"
                    + " http.response.status_code: [200]}; the attributes of its resource and scope do not count; keys"
                    + " and values are those after normalisation; the whole value must be equal, and * is no wildcard;"
                    + " 200 matches the number and the text");
    public static final Map<Signal, ConfigKey<Optional<Condition>>> WHERE = conditions();
    public static final ConfigKey<Double> SAMPLE = ENTRY.key(
            "select.sample", decimal(0, 1), 1.0,
            "share of traces to send, with their spans and log records, regardless of severity or status; metrics, and"
                    + " log records without a trace id, are not sampled; spans get a threshold in their tracestate, so"
                    + " a backend can scale its counts; with select.keep_traces, it applies to the remaining traces and"
                    + " defaults to 0");
    public static final ConfigKey<TraceSampler.By> SAMPLE_BY = ENTRY.key(
            "select.sample_by", choice(TraceSampler.By.class), TraceSampler.By.HASH,
            "how select.sample chooses; hash: by a hash of the whole trace id, which keeps the share right after"
                    + " sampling by an SDK or a Collector; trace_id: by the last 7 bytes of the id, which chooses the"
                    + " same traces as OpenTelemetry's consistent probability samplers");
    public static final ConfigKey<Optional<Condition>> KEEP_SPANS = ENTRY.key(
            "select.keep_traces.spans", optional(OutputKeyTypes.condition(Signal.TRACES)), Optional.empty(),
            "tail sampling: a trace is sent whole if one of its spans meets this condition in SQL");
    public static final ConfigKey<Optional<Condition>> KEEP_LOGS = ENTRY.key(
            "select.keep_traces.logs", optional(OutputKeyTypes.condition(Signal.LOGS)), Optional.empty(),
            "tail sampling: a trace is sent whole if one of its log records meets this condition in SQL");
    public static final ConfigKey<Duration> KEEP_WAIT = ENTRY.key(
            "select.keep_traces.wait", time(Duration.ofSeconds(1), Duration.ofMinutes(15)), Duration.ofSeconds(30),
            "how long rows wait in the WAL for the tail sampling decision");

    public static final ConfigKey<Optional<Integer>> KEEP_PER_MINUTE = ENTRY.key(
            "select.keep_traces.per_minute", optional(OutputKeyTypes.PER_MINUTE), Optional.empty(),
            "at most this many traces a minute are kept for each service on each node; select.sample applies to the"
                    + " rest");
    public static final ConfigKey<Optional<Condition>> DROP_SPANS = ENTRY.key(
            "select.drop_traces.spans", optional(OutputKeyTypes.condition(Signal.TRACES)), Optional.empty(),
            "all spans and logs of a trace are left out if one of its spans meets this condition in SQL, unless"
                    + " select.keep_traces keeps the trace");

    public static final ConfigKey<Optional<Condition>> DROP_LOGS = ENTRY.key(
            "select.drop_traces.logs", optional(OutputKeyTypes.condition(Signal.LOGS)), Optional.empty(),
            "like select.drop_traces.spans, but the condition applies to log records");

    public static final ConfigKey<Duration> DROP_WAIT = ENTRY.key(
            "select.drop_traces.wait", KEEP_WAIT.type(), KEEP_WAIT.defaultValue(),
            "takes the place of select.keep_traces.wait in an output without select.keep_traces");

    public static final ConfigKey<List<RowCap>> CAP = ENTRY.key(
            "select.cap", OutputKeyTypes.CAPS, List.of(),
            "rate limit: each node sends only the first per_minute rows of each group in a minute, such as [{signal:"
                    + " logs, by: [service_name, log_pattern(body)], per_minute: 100}]; an entry may have a where");
    public static final ConfigKey<List<String>> OMIT = ENTRY.key(
            "select.omit", OutputKeyTypes.someOf(ATTRIBUTE_KEY), List.of(),
            "attributes that the output removes from logs and spans, and from their resources, scopes, events and"
                    + " links, such as [log.file.path, \"process.*\"]; keys are those after normalisation; conditions"
                    + " still see the attributes");
    public static final ConfigKey<Optional<Integer>> MAX_ROWS_PER_SECOND = ENTRY.key(
            "max_rows_per_second", optional(integer(1, HIGHEST_ROWS_PER_SECOND)), Optional.empty(),
            "only with otlp: the rows that one process sends to the backend in a second, including retries, redrives"
                    + " and backfills; further rows wait in the WAL; by default there is no limit");
    public static final ConfigKey<OnLag> ON_LAG = ENTRY.key(
            "on_lag", choice(OnLag.class), OnLag.BACKPRESSURE,
            "backpressure: the WAL keeps what the output has not sent, and requests are throttled when it is full; gap:"
                    + " the output skips batches and records which");
    public static final ConfigKey<Optional<Long>> MAX_LAG = ENTRY.key(
            "max_lag_bytes", optional(size(MIB, 1024 * TIB)), Optional.empty(),
            "with on_lag: gap, bytes of the WAL that the output may lag behind; by default a quarter of"
                    + " processing.wal.max_bytes");

    private OutputEntryKeys() {}

    public static List<ConfigKey<?>> all() {
        return ENTRY.keys();
    }

    private static Map<Signal, ConfigKey<Optional<String>>> paths() {
        Map<Signal, ConfigKey<Optional<String>>> keys = new EnumMap<>(Signal.class);
        for (Signal signal : Signal.values()) {
            keys.put(signal, ENTRY.key(
                    "otlp.paths." + signal.label(), optional(OutputKeyTypes.OTLP_PATH), Optional.empty(),
                    "over HTTP, what is added to otlp.endpoint for " + signal.label() + "; by default /v1/"
                            + signal.label()));
        }
        return Collections.unmodifiableMap(keys);
    }

    private static Map<Signal, ConfigKey<Optional<Condition>>> conditions() {
        Map<Signal, ConfigKey<Optional<Condition>>> keys = new EnumMap<>(Signal.class);
        for (Signal signal : Signal.values()) {
            keys.put(signal, ENTRY.key(
                    "select.where." + signal.label(), optional(OutputKeyTypes.condition(signal)), Optional.empty(),
                    "leaves out the rows of " + signal.label() + " that do not meet this condition in SQL; it sees"
                            + " the rows as they are stored"));
        }
        return Collections.unmodifiableMap(keys);
    }

    /// @param secureSchemes the beginnings of an endpoint with TLS
    private static Access access(String section, String secureSchemes) {
        return new Access(
                ENTRY.key(section + ".token_file", optional(PATH), Optional.empty(),
                        "file with a bearer token; read again when it changes"),
                new TlsConfigKeys(
                        ENTRY.key(section + ".tls", optional(BOOLEAN), Optional.empty(),
                                "whether the backend uses TLS; by default if its endpoint begins with " + secureSchemes
                                        + "; the node's section tls does not apply to outputs"),
                        ENTRY.key(section + ".cert_path", optional(PATH), Optional.empty(),
                                "PEM file with the output's client certificate"),
                        ENTRY.key(section + ".key_path", optional(PATH), Optional.empty(),
                                "PEM file with the private key of " + section + ".cert_path"),
                        ENTRY.key(section + ".ca_path", optional(PATH), Optional.empty(),
                                "PEM file with the CAs that sign the certificate of the backend; by default the JVM's"
                                        + " trust store")));
    }

    private static <T> ConfigKey<T> asForTheHandoff(ConfigKey<T> key) {
        return ENTRY.key(key.name().substring("handoff.".length()), key.type(), key.defaultValue(), key.doc());
    }
}
