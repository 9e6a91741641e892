package io.openwit.follower.output;

import io.openwit.base.model.Clocks;
import io.openwit.base.tls.ClientTls;
import io.openwit.follower.handoff.HandoffConfig;
import io.openwit.follower.handoff.OutputResender;
import io.openwit.follower.handoff.flight.FlightResender;
import io.openwit.follower.handoff.otlp.OtlpEndpoint;
import io.openwit.follower.handoff.otlp.OtlpResender;
import io.openwit.follower.handoff.otlp.client.OtlpClients;
import io.openwit.follower.handoff.select.Selection;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.random.RandomGenerator;

/// Connects to the backend of an output, for batches that its follower does not send.
public final class OutputResenders {
    /// The work ends if an OTLP backend fails for this long.
    public static final Duration PATIENCE = Duration.ofSeconds(30);

    private OutputResenders() {}

    /// @param tls for a backend with TLS; empty for the JVM's trust store and no client certificate
    /// @param selection the rows to send. A batch without such rows counts as answered
    /// @throws IOException the token file of a Flight output cannot be read
    public static OutputResender of(
            OutputConfig output, Optional<ClientTls> tls, Selection selection, Clocks clocks, RandomGenerator random)
            throws IOException {
        return switch (output.backend()) {
            case OutputConfig.Backend.Otlp(OtlpEndpoint endpoint) ->
                new OtlpResender(endpoint, OtlpClients.to(endpoint, tls, clocks), selection, PATIENCE, clocks, random);
            case OutputConfig.Backend.Flight(HandoffConfig flight) ->
                new SelectingResender(new FlightResender(flight.with(tls, flight.maxBatches()), clocks), selection);
        };
    }
}
