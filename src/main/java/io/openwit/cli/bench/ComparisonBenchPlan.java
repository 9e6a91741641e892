package io.openwit.cli.bench;

import static com.google.common.base.Preconditions.checkArgument;

import io.openwit.base.model.Signal;
import io.openwit.cli.load.LoadOptions.Protocol;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// What `bench peers` measures.
///
/// @param peer empty to measure OpenWit alone
/// @param forwards whether OpenWit sends OTLP to the sink instead of Flight
/// @param shapes are put into the order of [BenchClientKind]
/// @param warm the length of the load before each measurement, except that of [BenchClientKind#COLD]
/// @param time the length of each measurement
public record ComparisonBenchPlan(
        Optional<BenchedProgram> peer,
        boolean forwards,
        List<BenchClientKind> shapes,
        Protocol protocol,
        Signal signal,
        int rounds,
        Duration warm,
        Duration time) {
    public static final int MAX_ROUNDS = 15;

    /// The JVM compiles the code that runs once for each request only after some 15,000 requests.
    public static final int MAX_WARM_SECONDS = 600;

    /// @throws IllegalArgumentException the values do not fit; the message is for the user of the command
    public ComparisonBenchPlan {
        shapes = shapes.stream().distinct().sorted().toList();
        checkArgument(!shapes.isEmpty(), "--shapes must name a shape");
        checkArgument(protocol != Protocol.KAFKA, "--protocol must be http or grpc");
        checkArgument(rounds >= 1 && rounds <= MAX_ROUNDS, "--rounds must be 1 to %s, not %s", MAX_ROUNDS, rounds);
        checkArgument(!warm.isNegative() && warm.toSeconds() <= MAX_WARM_SECONDS,
                "--warm must be 0 to %s, not %s", MAX_WARM_SECONDS, warm.toSeconds());
        if (stores(peer)) {
            checkArgument(protocol == Protocol.HTTP && signal == Signal.LOGS,
                    "VictoriaLogs takes only logs, and only over HTTP");
            checkArgument(!forwards, "--forward does not go with VictoriaLogs, which stores the rows");
        }
    }

    /// Whether the programs store the rows themselves, instead of sending them to the sink.
    boolean stores() {
        return stores(peer);
    }

    private static boolean stores(Optional<BenchedProgram> peer) {
        return peer.filter(BenchedProgram.VictoriaLogs.class::isInstance).isPresent();
    }

    private List<BenchClientKind> shapesOf(BenchedProgram program) {
        return shapes.stream()
                .filter(shape -> shape != BenchClientKind.TENANTS || program instanceof BenchedProgram.OpenWit)
                .toList();
    }

    /// The shapes for each process of a round.
    Collection<List<BenchClientKind>> processesOf(BenchedProgram program) {
        return shapesOf(program).stream()
                .collect(Collectors.groupingBy(BenchClientKind.QUIET::equals, TreeMap::new, Collectors.toList()))
                .values();
    }

    Protocol protocolOf(BenchClientKind shape) {
        return shape == BenchClientKind.TENANTS ? Protocol.HTTP : protocol;
    }

    /// `logs over HTTP, medians of 3 rounds of 12 s`.
    String describe() {
        boolean hasFileQueue =
                peer.orElse(null) instanceof BenchedProgram.Collector collector && collector.hasFileQueue();
        return signal.label() + " over " + (protocol == Protocol.GRPC ? "gRPC" : "HTTP")
                + (forwards ? ", forwarded as OTLP" : "") + (hasFileQueue ? ", the Collector's queue in a file" : "")
                + (rounds == 1 ? ", one round" : ", medians of " + rounds + " rounds") + " of " + time.toSeconds()
                + " s";
    }
}
