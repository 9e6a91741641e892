package io.openwit.cli.bench;

import io.openwit.base.model.Signal;
import io.openwit.cli.load.LoadOptions.Protocol;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// What `bench peers` measures.
///
/// @param peer empty to measure OpenWit alone
/// @param forwards whether OpenWit sends OTLP to the sink instead of Flight
/// @param shapes are put into the order of [LoadShape]
/// @param warm the length of the load before each measurement, except that of [LoadShape#COLD]
/// @param time the length of each measurement
public record PeersPlan(
        Optional<Contender> peer,
        boolean forwards,
        List<LoadShape> shapes,
        Protocol protocol,
        Signal signal,
        int rounds,
        Duration warm,
        Duration time) {
    public static final int MAX_ROUNDS = 15;
    public static final int MAX_WARM_SECONDS = 60;

    /// @throws IllegalArgumentException the values do not fit; the message is for the user of the command
    public PeersPlan {
        shapes = shapes.stream().distinct().sorted().toList();
        if (shapes.isEmpty()) {
            throw new IllegalArgumentException("--shapes must name a shape");
        }
        if (protocol == Protocol.KAFKA) {
            throw new IllegalArgumentException("--protocol must be http or grpc");
        }
        if (rounds < 1 || rounds > MAX_ROUNDS) {
            throw new IllegalArgumentException("--rounds must be 1 to " + MAX_ROUNDS + ", not " + rounds);
        }
        if (warm.isNegative() || warm.toSeconds() > MAX_WARM_SECONDS) {
            throw new IllegalArgumentException("--warm must be 0 to " + MAX_WARM_SECONDS + ", not " + warm.toSeconds());
        }
        if (stores(peer) && (protocol != Protocol.HTTP || signal != Signal.LOGS)) {
            throw new IllegalArgumentException("VictoriaLogs takes only logs, and only over HTTP");
        }
        if (stores(peer) && forwards) {
            throw new IllegalArgumentException("--forward does not go with VictoriaLogs, which stores the rows");
        }
    }

    /// Whether the programs store the rows themselves, instead of sending them to the sink.
    boolean stores() {
        return stores(peer);
    }

    private static boolean stores(Optional<Contender> peer) {
        return peer.filter(Contender.VictoriaLogs.class::isInstance).isPresent();
    }

    Contender.Target target() {
        if (stores()) {
            return Contender.Target.STORAGE;
        }
        return forwards ? Contender.Target.OTLP : Contender.Target.FLIGHT;
    }

    List<LoadShape> shapesOf(Contender contender) {
        return shapes.stream()
                .filter(shape -> shape != LoadShape.TENANTS || contender instanceof Contender.OpenWit)
                .toList();
    }

    Protocol protocolOf(LoadShape shape) {
        return shape == LoadShape.TENANTS ? Protocol.HTTP : protocol;
    }

    /// `logs over HTTP, medians of 3 rounds of 12 s`.
    String describe() {
        boolean hasFileQueue = peer.orElse(null) instanceof Contender.Collector collector && collector.hasFileQueue();
        return signal.label() + " over " + (protocol == Protocol.GRPC ? "gRPC" : "HTTP")
                + (forwards ? ", forwarded as OTLP" : "") + (hasFileQueue ? ", the Collector's queue in a file" : "")
                + (rounds == 1 ? ", one round" : ", medians of " + rounds + " rounds") + " of " + time.toSeconds()
                + " s";
    }
}
