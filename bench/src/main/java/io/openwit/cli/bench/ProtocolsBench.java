package io.openwit.cli.bench;

import io.openwit.cli.demo.DiscardingFlightServer;
import io.openwit.cli.load.LoadOptions.Protocol;
import io.openwit.cli.load.LoadRequestTemplate;
import io.openwit.model.FailureText;
import io.openwit.model.Signal;
import io.openwit.otlp.generate.LoadRequestFormat;
import io.openwit.process.CommandException;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;

/// The benchmark of `bench doors`: one node gets each [LoadRequestFormat] in turn. The node and its CPU time are those
/// of [ComparisonBench] with [BenchClientKind#LARGE].
final class ProtocolsBench extends DiskWritingBench {
    private static final int WARM_ROUNDS = 2;
    private static final int ROUNDS = 3;
    private static final int CONNECTIONS = 8;
    /// More than are in flight, so that no batch holds two copies of one body.
    private static final int BODIES = 2 * CONNECTIONS;
    private static final double MAX_TIMES_OTLP = 2;
    private static final double MAX_SAMPLE_MICROS = 1.5;

    private final Instant start = Instant.now();
    private int requests;

    /// @param micros the CPU time for a row in each round
    private record Load(LoadRequestFormat format, List<LoadRequestTemplate> bodies, List<Double> micros) {
        double median() {
            return micros.stream().skip(WARM_ROUNDS).sorted().toList().get(ROUNDS / 2);
        }
    }

    ProtocolsBench(Setup setup) {
        super(setup);
    }

    /// @param script see [ComparisonBench#findScript]
    BenchTable run(Path script) throws CommandException, IOException, InterruptedException {
        List<Load> loads = new ArrayList<>();
        for (LoadRequestFormat format : LoadRequestFormat.values()) {
            loads.add(new Load(format, new ArrayList<>(), new ArrayList<>()));
            for (int number = 0; number < BODIES; number++) {
                loads.getLast().bodies.add(new LoadRequestTemplate(format, number, start));
            }
        }
        directory.require(ComparisonBench.BYTES_PER_SECOND * loads.size() * (WARM_ROUNDS + ROUNDS) * time.toSeconds());
        ComparisonBenchPlan plan = new ComparisonBenchPlan(List.of(), BenchDestination.FLIGHT,
                List.of(BenchClientKind.LARGE), Protocol.HTTP, Signal.LOGS, ROUNDS, Duration.ZERO, time, time);
        BenchedProgram openWit = new BenchedProgram.OpenWit("OpenWit", script, plan.destination(), List.of());
        try (DiscardingFlightServer sink = new DiscardingFlightServer();
                HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
                BenchedProcess node = new BenchedProcess(openWit, directory.resolve("node"), sink.port())) {
            node.awaitPort(Protocol.HTTP);
            LoadCostMeter meter = new LoadCostMeter(node, plan, sink::rows, ComparisonBench.STALL_LIMIT);
            for (int round = 1; round <= WARM_ROUNDS + ROUNDS; round++) {
                for (Load load : loads) {
                    long before = node.cpuTime().nanos();
                    long rows = send(client, node, load);
                    meter.awaitArrival(BenchClientKind.LARGE, rows);
                    load.micros.add((node.awaitRest().nanos() - before) / 1e3 / rows);
                    progress(BenchTable.format("round %d of %d, %s: %,d rows, %.2f us each",
                            round, WARM_ROUNDS + ROUNDS, load.format.label, rows, load.micros.getLast()));
                }
            }
        }
        return table(loads);
    }

    /// Returns the number of acknowledged rows.
    private long send(HttpClient client, BenchedProcess node, Load load)
            throws CommandException, IOException, InterruptedException {
        URI url = URI.create("http://127.0.0.1:" + node.port(Protocol.HTTP) + load.format.path);
        HttpRequest.Builder request = HttpRequest.newBuilder(url).timeout(ComparisonBench.STALL_LIMIT);
        request.header("Content-Type", load.format.contentType);
        if (load.format.needsSnappy()) {
            request.header("Content-Encoding", "snappy");
        }
        Queue<Future<HttpResponse<String>>> inFlight = new ArrayDeque<>();
        int first = requests;
        long began = System.nanoTime();
        do {
            while (inFlight.size() < CONNECTIONS && System.nanoTime() - began < time.toNanos()) {
                requests++;
                request.POST(HttpRequest.BodyPublishers.ofByteArray(load.bodies.get(requests % BODIES).copy(requests)));
                inFlight.add(client.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString()));
            }
            try {
                HttpResponse<String> answer = inFlight.remove().get();
                if (answer.statusCode() / 100 != 2) {
                    throw node.failure("answered " + url + " with " + answer.statusCode() + " " + answer.body());
                }
            } catch (ExecutionException e) {
                throw node.failure("did not answer " + url + ": " + FailureText.of(e));
            }
        } while (!inFlight.isEmpty());
        return (long) (requests - first) * load.format.rowsPerRequest();
    }

    private static BenchTable table(List<Load> loads) {
        BenchTable table = new BenchTable("CPU time of a node for a row, medians of " + ROUNDS + " rounds");
        for (Load load : loads) {
            String what = load.format.label + ", " + load.bodies.getFirst().bytesPerRow() + " bytes";
            double times = load.median() / loads.getFirst().median();
            if (load.format == LoadRequestFormat.OTLP) {
                table.add(what, "%.2f us", load.median());
            } else if (load.format.hasSamples()) {
                table.add(what, "%.2f us", load.median())
                        .target("at most " + MAX_SAMPLE_MICROS + " us", load.median() <= MAX_SAMPLE_MICROS);
            } else {
                table.add(what, "%.2f us, %.2f times OTLP", load.median(), times)
                        .target("at most " + MAX_TIMES_OTLP + " times", times <= MAX_TIMES_OTLP);
            }
        }
        return table;
    }
}
