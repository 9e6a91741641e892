package io.openwit.config.rules;

import io.openwit.base.keys.Config;
import io.openwit.base.keys.NodeSettings;
import io.openwit.base.keys.Role;
import io.openwit.base.model.RetentionDays;
import io.openwit.door.DoorSettings;
import io.openwit.door.grpc.GrpcSettings;
import io.openwit.door.http.HttpSettings;
import io.openwit.gateway.GatewayConfig;
import io.openwit.gateway.GatewaySettings;
import io.openwit.gateway.access.AccessHeaders;
import io.openwit.gateway.access.AccessSettings;
import io.openwit.gateway.rules.RuleSettings;
import io.openwit.gateway.rules.RuleSettings.OnExcess;
import io.openwit.wire.otlp.rules.ReaderLimits;
import java.time.Duration;

/// Derives the limits of the gateway and of its doors from the configuration.
public final class GatewayLimits {
    /// Metric readers send every 60 seconds and should find their connection open.
    private static final Duration HTTP_IDLE = Duration.ofSeconds(120);

    /// A connection is kept at least this much longer than a body may take to arrive, so that a stalled client gets its
    /// 503 first.
    private static final Duration HTTP_IDLE_BEYOND_REQUEST = Duration.ofSeconds(30);

    private GatewayLimits() {}

    /// The limits of the gateway in this configuration.
    public static GatewayConfig of(Config config) {
        int batchBytes = Math.toIntExact(config.get(GatewaySettings.BATCH_BYTES));
        ReaderLimits limits = new ReaderLimits(
                config.get(RuleSettings.MAX_ATTRIBUTES),
                Math.toIntExact(config.get(RuleSettings.MAX_VALUE_BYTES)),
                config.get(RuleSettings.ON_EXCESS) == OnExcess.TRUNCATE,
                nanos(config.get(RuleSettings.MAX_PAST)),
                nanos(config.get(RuleSettings.MAX_FUTURE)),
                batchBytes,
                ReaderLimits.DEPTH);
        return new GatewayConfig(
                config.get(GatewaySettings.BATCH_SIZE),
                batchBytes,
                Duration.ofMillis(config.get(GatewaySettings.BATCH_TIMEOUT_MS)),
                config.get(GatewaySettings.BUFFER_BYTES),
                config.get(GatewaySettings.BUFFER_MESSAGES),
                Math.toIntExact(largestRequest(config)),
                Runtime.getRuntime().availableProcessors(),
                GatewayConfig.DEFAULT_MAX_OPEN_BATCHES,
                GatewayConfig.DEFAULT_MAX_OPEN_BYTES,
                GatewayConfig.DEFAULT_SEND_ATTEMPTS,
                GatewayConfig.DEFAULT_SEND_BACKOFF,
                new AccessHeaders(config.get(AccessSettings.TOKEN_HEADER), config.get(AccessSettings.TENANT_HEADER)),
                limits.withRetention(retention(config)));
    }

    /// Rows that storage would drop for their age are rejected at the door, where the client learns about it. A node
    /// that hands its batches to another storage does not know that storage's retention. A gateway has no storage, so
    /// the keys can only mean that of its cluster.
    private static RetentionDays retention(Config config) {
        boolean applies =
                config.get(NodeSettings.DEPLOYMENT_ROLE) == Role.GATEWAY || FlightEndpoints.isStorageInside(config);
        return applies ? RetentionRules.days(config) : RetentionDays.UNLIMITED;
    }

    /// The duration in nanoseconds. A duration that does not fit becomes the largest one.
    private static long nanos(Duration duration) {
        return duration.toSeconds() > Long.MAX_VALUE / 1_000_000_000L ? Long.MAX_VALUE : duration.toNanos();
    }

    /// The largest request that any door accepts. If Kafka is read, the limits of closed doors count as well, because a
    /// record may be as large as any request.
    public static long largestRequest(Config config) {
        boolean all = config.get(DoorSettings.KAFKA_ENABLED);
        long grpc = all || config.get(DoorSettings.GRPC_ENABLED) ? config.get(GrpcSettings.GRPC_MAX_MESSAGE) : 1;
        long http = all || config.get(DoorSettings.HTTP_ENABLED)
                ? (long) config.get(HttpSettings.HTTP_MAX_PAYLOAD_MB) << 20
                : 1;
        return Math.max(grpc, http);
    }

    /// How long an HTTP connection may be idle.
    ///
    /// @param requestTimeout for a whole body to arrive
    public static Duration idleTimeout(Duration requestTimeout) {
        Duration beyondRequest = requestTimeout.plus(HTTP_IDLE_BEYOND_REQUEST);
        return beyondRequest.compareTo(HTTP_IDLE) > 0 ? beyondRequest : HTTP_IDLE;
    }
}
