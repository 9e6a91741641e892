package io.openwit.process;

import static io.openwit.keys.ConfigValueType.BOOLEAN;
import static io.openwit.keys.ConfigValueType.PATH;
import static io.openwit.keys.ConfigValueType.TEXT;
import static io.openwit.keys.ConfigValueType.choice;
import static io.openwit.keys.ConfigValueType.decimal;
import static io.openwit.keys.ConfigValueType.integer;
import static io.openwit.keys.ConfigValueType.optional;

import io.openwit.keys.ConfigKey;
import io.openwit.keys.ConfigKeySection;
import java.nio.file.Path;
import java.util.Optional;

/// The keys for the process: its memory, log, metrics, spans and stop.
public final class ProcessSettings {
    public static final ConfigKeySection MEMORY = new ConfigKeySection();

    public static final ConfigKey<Optional<Integer>> MEMORY_GB = MEMORY.key(
            "memory.max_memory_gb", optional(integer(1, 1024)), Optional.empty(),
            "GiB of memory that the process may take; the heap, the number of processors in use and the limits that"
                    + " are not set are chosen to fit; by default the limit of the container, or else 1, or 2 with"
                    + " storage inside, and more if many outputs need it");

    public static final ConfigKeySection OPERATION = new ConfigKeySection();

    public static final ConfigKey<LogFormat> LOG_FORMAT = OPERATION.key(
            "observability.log_format", choice(LogFormat.class), LogFormat.TEXT,
            "how the node writes its log on standard error: text, or json for one object a line");
    public static final ConfigKey<LogLevel> LOG_LEVEL = OPERATION.key(
            "observability.log_level", choice(LogLevel.class), LogLevel.INFO,
            "the lowest level in the log: error, warn, info or debug; the option --verbose sets debug");
    public static final ConfigKey<Boolean> PROMETHEUS = OPERATION.key(
            "observability.prometheus.enabled", BOOLEAN, true, "whether /metrics is served");
    public static final ConfigKey<Optional<Path>> PROMETHEUS_TOKEN_FILE = OPERATION.key(
            "observability.prometheus.token_file", optional(PATH), Optional.empty(),
            "file with the token that /metrics asks for, as Authorization: Bearer; read again when it changes; without"
                    + " it /metrics needs no token, but sums the tenants if authentication is on");
    public static final ConfigKey<Boolean> PROMETHEUS_REQUIRES_TOKEN = OPERATION.key(
            "observability.prometheus.require_token", BOOLEAN, true,
            "whether a scrape without the token of observability.prometheus.token_file gets 401; with false it gets"
                    + " the same page as if that file were not set");
    public static final ConfigKey<Optional<String>> TRACING_ENDPOINT = OPERATION.key(
            "observability.tracing.endpoint", optional(TEXT), Optional.empty(),
            "where the node's own spans are sent by OTLP/HTTP, such as http://127.0.0.1:4318; by default nowhere");
    public static final ConfigKey<Optional<Double>> TRACING_RATIO = OPERATION.key(
            "observability.tracing.sampling_ratio", optional(decimal(0, 1)), Optional.empty(),
            "share of the requests that are traced, each with its batches; a client's traceparent does not change it."
                    + " Without it, every request is traced, up to 5 a second after a burst of 1,000");
    public static final ConfigKey<Optional<Path>> TRACING_TOKEN_FILE = OPERATION.key(
            "observability.tracing.token_file", optional(PATH), Optional.empty(),
            "file with a bearer token for the tracing endpoint; read again when it changes");
    public static final ConfigKey<Optional<Path>> TRACING_AUTHORITIES = OPERATION.key(
            "observability.tracing.ca_path", optional(PATH), Optional.empty(),
            "PEM file with the CAs that sign the certificate of the tracing endpoint; read again when it changes; by"
                    + " default the JVM's trust store");

    public static final ConfigKey<Integer> SHUTDOWN_DELAY_MS = OPERATION.key(
            "shutdown.delay_ms", integer(0, 3_600_000), 0,
            "milliseconds for which a stopping node says that it is not ready but still takes requests, so that load"
                    + " balancers can remove it first");
    public static final ConfigKey<Integer> SHUTDOWN_MS = OPERATION.key(
            "shutdown.timeout_ms", integer(0, 3_600_000), 20_000,
            "milliseconds after shutdown.delay_ms for a stopping node to answer requests in flight and deliver its"
                    + " backlog; closing the files may take 5 s more");
    public static final ConfigKey<Integer> SHUTDOWN_STALL_MS = OPERATION.key(
            "shutdown.stall_ms", integer(0, 3_600_000), 3_000,
            "a stopping node gives up on storage, an output, Postgres or an ingest node that makes no progress for this"
                    + " many milliseconds, but still awaits the answers to OTLP requests in flight; the next start"
                    + " continues from the WAL");

    /// `observability.log_format`.
    public enum LogFormat {
        TEXT,
        JSON
    }

    /// `observability.log_level`.
    public enum LogLevel {
        ERROR,
        WARN,
        INFO,
        DEBUG
    }

    private ProcessSettings() {}
}
