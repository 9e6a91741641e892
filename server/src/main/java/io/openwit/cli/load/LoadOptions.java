package io.openwit.cli.load;

import static com.google.common.base.Preconditions.checkArgument;

import io.openwit.cli.client.OtlpClientSender;
import io.openwit.cli.client.OtlpClientTarget;
import io.openwit.cli.client.OtlpHttpClientSender;
import io.openwit.model.Clocks;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.otlp.generate.OtlpGenerator;
import io.openwit.tls.ClientTls;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/// The options of one run of load. Not thread-safe; do not change them after a [LoadRun] has got them.
///
/// A value that is out of range causes an [IllegalArgumentException], whose message is for the user of the command.
public final class LoadOptions {
    public static final int MAX_ROWS_PER_REQUEST = 100_000;
    public static final int MAX_CONNECTIONS = 1_000;

    private static final Duration LONGEST = Duration.ofDays(365);
    private static final long NANOS_PER_ROW_AT_MAX = 1_000;

    /// Scheme, host, port, and for HTTP the path before `/v1/logs`.
    OtlpClientTarget target;

    final Protocol protocol;
    List<Signal> signals = List.of(Signal.values());
    int rowsPerRequest = 1_000;
    int connections = 4;
    double rowsPerSecond;
    long maxRequests = Long.MAX_VALUE;
    Duration duration = Duration.ofSeconds(10);
    Duration grace = Duration.ofSeconds(30);
    Duration requestTimeout = Duration.ofSeconds(10);
    double duplicates;
    boolean gzip;
    long seed;
    private int spansPerError = OtlpGenerator.SPANS_PER_ERROR;
    private List<TenantId> tenants = List.of();

    /// How requests are sent.
    public enum Protocol {
        GRPC,
        HTTP,
        /// One record for each request, in the topics `otlp_SIGNAL_TENANT`.
        KAFKA;

        /// The name in options and reports: `grpc`, `http`, `kafka`.
        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }

        /// @throws IllegalArgumentException no protocol has this name
        public static Protocol ofLabel(String label) {
            for (Protocol protocol : values()) {
                if (protocol.label().equals(label)) {
                    return protocol;
                }
            }
            throw new IllegalArgumentException("no such protocol: " + label + " (grpc, http or kafka)");
        }

        /// The protocol that a target's scheme stands for.
        public static Protocol ofScheme(String scheme) {
            return switch (scheme) {
                case "https" -> HTTP;
                case "grpc+tls" -> GRPC;
                default -> ofLabel(scheme);
            };
        }
    }

    private LoadOptions(OtlpClientTarget target, Protocol protocol) {
        this.target = target;
        this.protocol = protocol;
    }

    /// @param target `http://host:port`, `grpc://host:port`, `kafka://host:port` or `host:port`; with TLS
    ///     `https://host:port` or `grpc+tls://host:port`
    public static LoadOptions to(String target, Protocol protocol) {
        return new LoadOptions(OtlpClientTarget.of(target, protocol.label()), protocol);
    }

    /// The signals take turns.
    public LoadOptions signals(Signal... value) {
        checkArgument(value.length > 0 && Stream.of(value).distinct().count() == value.length,
                "signals must be one or more, each once: %s", List.of(value));
        signals = List.of(value);
        return this;
    }

    public LoadOptions rowsPerRequest(int value) {
        checkArgument(value >= 1 && value <= MAX_ROWS_PER_REQUEST,
                "rows per request must be 1 to %s: %s", MAX_ROWS_PER_REQUEST, value);
        rowsPerRequest = value;
        return this;
    }

    public LoadOptions connections(int value) {
        checkArgument(value >= 1 && value <= MAX_CONNECTIONS,
                "connections must be 1 to %s: %s", MAX_CONNECTIONS, value);
        connections = value;
        return this;
    }

    /// The rate of all connections and signals together; 0 sends as fast as acknowledgements arrive.
    public LoadOptions rowsPerSecond(double value) {
        checkArgument(value >= 0 && Double.isFinite(value), "rate must be rows per second: %s", value);
        rowsPerSecond = value;
        return this;
    }

    /// The run ends after so many requests, unless its duration ends it earlier.
    public LoadOptions maxRequests(long value) {
        checkArgument(value >= 1, "requests must be 1 or more: %s", value);
        maxRequests = value;
        return this;
    }

    /// The time for which new requests are started.
    public LoadOptions duration(Duration value) {
        checkArgument(isWithin(value, Duration.ofNanos(1)), "duration must be more than 0, at most a year: %s", value);
        duration = value;
        return this;
    }

    /// The further time for which unanswered requests are waited for and sent again, before they are abandoned.
    public LoadOptions grace(Duration value) {
        checkArgument(isWithin(value, Duration.ZERO), "grace must be 0 to a year: %s", value);
        grace = value;
        return this;
    }

    /// After this time one attempt is abandoned, with an unknown result.
    public LoadOptions requestTimeout(Duration value) {
        checkArgument(isWithin(value, Duration.ofNanos(1)),
                "request timeout must be more than 0, at most a year: %s", value);
        requestTimeout = value;
        return this;
    }

    /// The share of the requests that are sent a second time, byte for byte, after they were acknowledged.
    public LoadOptions duplicates(double value) {
        checkArgument(value >= 0 && value <= 1, "duplicates must be a share from 0.0 to 1.0: %s", value);
        duplicates = value;
        return this;
    }

    /// Whether requests over gRPC and HTTP are compressed.
    public LoadOptions gzip(boolean value) {
        gzip = value;
        return this;
    }

    /// The token for `Authorization: Bearer`.
    public LoadOptions token(String value) {
        target = target.withToken(value);
        return this;
    }

    /// @param value empty for the JVM's trust store
    public LoadOptions tls(Optional<ClientTls> value) {
        target = target.withTls(value);
        return this;
    }

    public LoadOptions tenant(TenantId value) {
        return tenants(List.of(value));
    }

    /// The tenants take turns in `X-OpenWit-Tenant`. Without any, the target chooses the tenant.
    public LoadOptions tenants(List<TenantId> value) {
        tenants = List.copyOf(value);
        return this;
    }

    /// Decides the content of the rows. Choose a random seed, so that two runs never send equal rows.
    public LoadOptions seed(long value) {
        seed = value;
        return this;
    }

    /// One in so many spans has an error.
    public LoadOptions spansPerError(int value) {
        spansPerError = value;
        return this;
    }

    /// Makes a generator of this load's rows.
    ///
    /// @param startNanos the time of the first row
    public OtlpGenerator generator(long startNanos) {
        long nanosPerRow = rowsPerSecond > 0 ? (long) (1e9 / (rowsPerSecond / signals.size())) : NANOS_PER_ROW_AT_MAX;
        return new OtlpGenerator(runId(), seed, startNanos, nanosPerRow, spansPerError);
    }

    /// The value of `load.run` in every row.
    String runId() {
        return "run-" + HexFormat.of().toHexDigits(seed);
    }

    /// The tenant of the request with this number among those of its signal.
    Optional<TenantId> tenantOf(long request) {
        return tenants.isEmpty() ? Optional.empty() : Optional.of(tenants.get((int) (request % tenants.size())));
    }

    /// Opens one connection to the target.
    ///
    /// @param executor runs the callbacks of the transport
    public OtlpClientSender openSender(Clocks clocks, Executor executor) {
        return switch (protocol) {
            case GRPC -> new LoadGrpcSender(target, executor);
            case HTTP -> new OtlpHttpClientSender(target, clocks, executor);
            case KAFKA -> new LoadKafkaSender(target.uri(), requestTimeout);
        };
    }

    private static boolean isWithin(Duration value, Duration least) {
        return value.compareTo(least) >= 0 && value.compareTo(LONGEST) <= 0;
    }
}
