package io.openwit.handoff;

import io.openwit.feature.otlp.OtlpBackendConfig;
import java.net.URI;
import java.util.Map;
import java.util.Optional;

/// Endpoints with the defaults for everything but their address.
public final class UsualWays {
    private UsualWays() {}

    public static HandoffConfig flight(FlightEndpoint endpoint) {
        return new HandoffConfig(
                endpoint, Optional.empty(), HandoffConfig.Acknowledge.PER_BATCH, HandoffConfig.DEFAULT_STREAM_BATCHES,
                HandoffConfig.DEFAULT_MAX_IN_FLIGHT_BYTES, HandoffConfig.DEFAULT_ANSWER_TIMEOUT, Handoff.MAX_WINDOW,
                HandoffConfig.Compression.LZ4);
    }

    public static OtlpBackendConfig otlp(URI url) {
        return otlp(url, OtlpBackendConfig.Encoding.GZIP);
    }

    /// For a client of the test, which reads the requests as they are.
    public static OtlpBackendConfig plainOtlp() {
        return otlp(URI.create("http://127.0.0.1:1"), OtlpBackendConfig.Encoding.NONE);
    }

    private static OtlpBackendConfig otlp(URI url, OtlpBackendConfig.Encoding compression) {
        return new OtlpBackendConfig(
                url, OtlpBackendConfig.Protocol.HTTP, compression, Map.of(), Optional.empty(),
                OtlpBackendConfig.DEFAULT_MAX_REQUEST_BYTES, OtlpBackendConfig.DEFAULT_MAX_IN_FLIGHT_BYTES,
                OtlpBackendConfig.DEFAULT_TIMEOUT, Map.of());
    }
}
