package io.openwit.cli.load;

import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.base.net.Hosts;
import io.openwit.base.tls.ClientTls;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/// The options of one run of load.
///
/// @param target scheme, host, port, and for HTTP the path before `/v1/logs`
/// @param protocol how the requests are sent
/// @param signals to send, in turn; not empty, and without repeats
/// @param rowsPerRequest 1 to [#MAX_ROWS_PER_REQUEST] log records, spans or points
/// @param connections 1 to [#MAX_CONNECTIONS]
/// @param rowsPerSecond of all connections and signals together; 0 sends as fast as acknowledgements arrive
/// @param maxRequests after which the run ends, unless `duration` ends it earlier
/// @param duration for which new requests are started
/// @param grace after `duration`, for which unanswered requests are waited for and sent again, before they are
///     abandoned
/// @param requestTimeout after which one attempt is abandoned, with an unknown result
/// @param duplicates share of the requests, 0 to 1, that are sent a second time, byte for byte, after they were
///     acknowledged
/// @param gzip whether requests over gRPC and HTTP are compressed
/// @param token for `Authorization: Bearer`
/// @param tls for a target with TLS; empty for the JVM's trust store
/// @param tenants for `X-OpenWit-Tenant`, in turn; empty if the target chooses the tenant
/// @param runId value of `load.run` in every row: 1 to 64 letters, digits, `_`, `-` and `.`
/// @param seed on which the content depends, besides the run's id and the row's number
public record LoadOptions(
        URI target,
        Protocol protocol,
        List<Signal> signals,
        int rowsPerRequest,
        int connections,
        double rowsPerSecond,
        long maxRequests,
        Duration duration,
        Duration grace,
        Duration requestTimeout,
        double duplicates,
        boolean gzip,
        Optional<String> token,
        Optional<ClientTls> tls,
        List<TenantId> tenants,
        String runId,
        long seed) {
    public static final int MAX_ROWS_PER_REQUEST = 100_000;
    public static final int MAX_CONNECTIONS = 1_000;

    private static final Set<String> SCHEMES = Set.of("http", "https", "grpc", "grpc+tls", "kafka");
    private static final Duration LONGEST = Duration.ofDays(365);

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

    /// Whether the target uses TLS.
    static boolean isEncrypted(URI target) {
        return "https".equals(target.getScheme()) || "grpc+tls".equals(target.getScheme());
    }

    /// @throws IllegalArgumentException a value is out of range; the message is for the user of the command
    public LoadOptions {
        signals = List.copyOf(signals);
        tenants = List.copyOf(tenants);
        require(!signals.isEmpty() && signals.stream().distinct().count() == signals.size(),
                "signals must be one or more, each once: " + signals);
        require(rowsPerRequest >= 1 && rowsPerRequest <= MAX_ROWS_PER_REQUEST,
                "rows per request must be 1 to " + MAX_ROWS_PER_REQUEST + ": " + rowsPerRequest);
        require(connections >= 1 && connections <= MAX_CONNECTIONS,
                "connections must be 1 to " + MAX_CONNECTIONS + ": " + connections);
        require(rowsPerSecond >= 0 && Double.isFinite(rowsPerSecond), "rate must be rows per second: " + rowsPerSecond);
        require(maxRequests >= 1, "requests must be 1 or more: " + maxRequests);
        require(isWithin(duration, Duration.ofNanos(1)), "duration must be more than 0, at most a year: " + duration);
        require(isWithin(grace, Duration.ZERO), "grace must be 0 to a year: " + grace);
        require(isWithin(requestTimeout, Duration.ofNanos(1)),
                "request timeout must be more than 0, at most a year: " + requestTimeout);
        require(duplicates >= 0 && duplicates <= 1, "duplicates must be a share from 0.0 to 1.0: " + duplicates);
        require(runId.matches("[A-Za-z0-9_.-]{1,64}"), "run id must be 1 to 64 of A-Z a-z 0-9 _ - . : " + runId);
        require(token.isEmpty() || token.get().matches("[!-~]+"), "token must be printable ASCII without spaces");
    }

    /// The tenant of the request with this number among those of its signal.
    Optional<TenantId> tenantOf(long request) {
        return tenants.isEmpty() ? Optional.empty() : Optional.of(tenants.get((int) (request % tenants.size())));
    }

    /// Leaves out the token.
    @Override
    public String toString() {
        return "LoadOptions[run=" + runId + " target=" + target + " protocol=" + protocol.label() + " signals="
                + signals + "]";
    }

    /// Options with default values: all signals, 1,000 rows per request, 4 connections, no rate limit, 10 s of load, 30
    /// s of grace, 10 s per request, no duplicates, and a run id made from the seed.
    ///
    /// @param target `http://host:port`, `grpc://host:port`, `kafka://host:port` or `host:port`; with TLS
    ///     `https://host:port` or `grpc+tls://host:port`
    /// @throws IllegalArgumentException the target is not such a URL
    public static Builder to(String target, Protocol protocol) {
        return new Builder(parseTarget(target, protocol), protocol);
    }

    private static URI parseTarget(String target, Protocol protocol) {
        String form = "target must be http://HOST:PORT, grpc://HOST:PORT, kafka://HOST:PORT or HOST:PORT, or with TLS"
                + " https://HOST:PORT or grpc+tls://HOST:PORT: " + target;
        URI uri;
        try {
            uri = new URI(target.contains("://") ? target : protocol.label() + "://" + target);
        } catch (URISyntaxException e) {
            throw new IllegalArgumentException(form, e);
        }
        boolean known = SCHEMES.contains(uri.getScheme());
        require(known && Hosts.of(uri) != null && Hosts.portOf(uri) >= 1 && Hosts.portOf(uri) <= 65_535, form);
        require(uri.getQuery() == null && uri.getFragment() == null && Hosts.credentialsOf(uri).isEmpty(), form);
        return uri;
    }

    private static boolean isWithin(Duration value, Duration least) {
        return value.compareTo(least) >= 0 && value.compareTo(LONGEST) <= 0;
    }

    private static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new IllegalArgumentException(otherwise);
        }
    }

    /// Collects options; not thread-safe.
    public static final class Builder {
        private final URI target;
        private final Protocol protocol;
        private List<Signal> signals = List.of(Signal.values());
        private int rowsPerRequest = 1_000;
        private int connections = 4;
        private double rowsPerSecond;
        private long maxRequests = Long.MAX_VALUE;
        private Duration duration = Duration.ofSeconds(10);
        private Duration grace = Duration.ofSeconds(30);
        private Duration requestTimeout = Duration.ofSeconds(10);
        private double duplicates;
        private boolean gzip;
        private Optional<String> token = Optional.empty();
        private Optional<ClientTls> tls = Optional.empty();
        private List<TenantId> tenants = List.of();
        private Optional<String> runId = Optional.empty();
        private long seed;

        private Builder(URI target, Protocol protocol) {
            this.target = target;
            this.protocol = protocol;
        }

        public Builder signals(Signal... values) {
            signals = List.of(values);
            return this;
        }

        public Builder signals(List<Signal> values) {
            signals = values;
            return this;
        }

        public Builder rowsPerRequest(int value) {
            rowsPerRequest = value;
            return this;
        }

        public Builder connections(int value) {
            connections = value;
            return this;
        }

        /// 0 sends as fast as acknowledgements arrive.
        public Builder rowsPerSecond(double value) {
            rowsPerSecond = value;
            return this;
        }

        public Builder maxRequests(long value) {
            maxRequests = value;
            return this;
        }

        public Builder duration(Duration value) {
            duration = value;
            return this;
        }

        public Builder grace(Duration value) {
            grace = value;
            return this;
        }

        public Builder requestTimeout(Duration value) {
            requestTimeout = value;
            return this;
        }

        public Builder duplicates(double value) {
            duplicates = value;
            return this;
        }

        public Builder gzip(boolean value) {
            gzip = value;
            return this;
        }

        public Builder token(String value) {
            token = Optional.of(value);
            return this;
        }

        public Builder tls(Optional<ClientTls> value) {
            tls = value;
            return this;
        }

        public Builder tenant(TenantId value) {
            return tenants(List.of(value));
        }

        public Builder tenants(List<TenantId> values) {
            tenants = values;
            return this;
        }

        public Builder runId(String value) {
            runId = Optional.of(value);
            return this;
        }

        /// The caller should choose a random seed, so that two runs never send equal rows.
        public Builder seed(long value) {
            seed = value;
            return this;
        }

        /// @throws IllegalArgumentException a value is out of range; the message is for the user of the command
        public LoadOptions build() {
            return new LoadOptions(
                    target, protocol, signals, rowsPerRequest, connections, rowsPerSecond, maxRequests, duration, grace,
                    requestTimeout, duplicates, gzip, token, tls, tenants,
                    runId.orElseGet(() -> "run-" + String.format(Locale.ROOT, "%016x", seed)), seed);
        }
    }
}
