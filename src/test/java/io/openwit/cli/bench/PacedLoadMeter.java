package io.openwit.cli.bench;

import static io.openwit.cli.bench.BenchTable.format;
import static org.awaitility.Awaitility.await;

import com.google.common.math.Quantiles;
import io.openwit.base.model.Signal;
import io.openwit.cli.demo.DemoLoadStarter;
import io.openwit.cli.load.LoadGeneratorReport;
import io.openwit.cli.load.LoadOptions;
import io.openwit.cli.load.LoadOptions.Protocol;
import io.openwit.cli.load.LoadRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Measures what a load at a fixed rate costs, by thread, for several programs in turn. `bench stages` cannot show this
/// cost, because its one thread never sleeps. docs/internals/measuring.md has the command.
@CommandLine.Command(mixinStandardHelpOptions = true)
public final class PacedLoadMeter implements Callable<Integer> {
    /// The rate is 0 for as fast as possible.
    enum Shape {
        LONE(5, 16, 500),
        QUIET(20, 16, 1_000),
        STEADY(100, 16, 10_000),
        PACED(1_000, 8, 100_000),
        LARGE(1_000, 8, 0),
        GZIP(1_000, 8, 0),
        SDK(50, 64, 0);

        private final int rows;
        private final int connections;
        private final int rowsPerSecond;

        Shape(int rows, int connections, int rowsPerSecond) {
            this.rows = rows;
            this.connections = connections;
            this.rowsPerSecond = rowsPerSecond;
        }

        LoadOptions applyTo(LoadOptions options) {
            options.rowsPerRequest(rows).connections(connections).gzip(this == GZIP);
            return rowsPerSecond == 0 ? options : options.rowsPerSecond(rowsPerSecond);
        }
    }

    @Option(names = "--shapes", split = ",")
    private List<Shape> shapes = List.of(Shape.STEADY);

    @Option(names = "--rounds")
    private int rounds = 5;

    @Option(names = "--warm", description = "seconds of load before each measurement")
    private int warmSeconds = 60;

    @Option(names = "--seconds")
    private int seconds = 60;

    @Option(names = "--store", description = "nodes store the rows; otherwise they forward them with gzip")
    private boolean stores;

    @Option(names = "--together", description = "the programs of a round run at the same time, and share its noise")
    private boolean isTogether;

    @Parameters(arity = "1..*", description = "a script openwit, a Collector, or a program named victoria-logs")
    private List<Path> programs = List.of();

    public static void main(String[] arguments) {
        System.exit(new CommandLine(new PacedLoadMeter()).setCaseInsensitiveEnumValuesAllowed(true).execute(arguments));
    }

    @Override
    public Integer call() throws Exception {
        try (BenchDirectory directory = BenchDirectory.below(Path.of("target"));
                DiscardingFlightServer sink = new DiscardingFlightServer()) {
            for (Shape shape : shapes) {
                List<List<Map<String, Double>>> figures = new ArrayList<>();
                for (int round = 0; round < rounds; round++) {
                    List<Map<String, Double>> ofRound = new ArrayList<>();
                    for (List<Path> some : isTogether ? List.of(programs) : programs.stream().map(List::of).toList()) {
                        ofRound.addAll(measure(some, shape, directory, sink));
                    }
                    figures.add(ofRound);
                }
                print(shape, figures);
            }
        }
        return 0;
    }

    private List<Map<String, Double>> measure(
            List<Path> some, Shape shape, BenchDirectory directory, DiscardingFlightServer sink) throws Exception {
        List<BenchedProcess> processes = new ArrayList<>();
        try {
            long rowsBefore = sink.rows();
            for (Path program : some) {
                processes.add(
                        new BenchedProcess(program(program), directory.resolve("p" + processes.size()), sink.port()));
                processes.getLast().awaitPort(Protocol.HTTP);
            }
            long rows = rowsOf(send(processes, shape, warmSeconds));
            List<Map<String, Long>> before = new ArrayList<>();
            for (BenchedProcess process : processes) {
                before.add(CpuByStage.nanos(process));
            }
            List<LoadGeneratorReport> reports = send(processes, shape, seconds);
            long due = stores ? 0 : rowsBefore + rows + rowsOf(reports);
            await().atMost(ComparisonBench.STALL_LIMIT).until(() -> sink.rows() >= due);
            List<Map<String, Double>> figures = new ArrayList<>();
            for (int i = 0; i < processes.size(); i++) {
                figures.add(figures(processes.get(i), before.get(i), reports.get(i), shape));
            }
            return figures;
        } finally {
            for (BenchedProcess process : processes) {
                process.close();
            }
        }
    }

    private BenchedProgram program(Path file) {
        Path program = file.toAbsolutePath();
        if (program.endsWith("victoria-logs")) {
            return new BenchedProgram.VictoriaLogs(program);
        }
        if (program.endsWith("openwit")) {
            return (directory, ports) -> BenchedProgram.command(program, directory, ports, stores ? List.of()
                    : List.of(withGzip(DiscardingFlightServer.asOutput(ports.sink())), "handoff.enabled=false"));
        }
        return (directory, ports) -> {
            List<String> command = new BenchedProgram.Collector(program, false).prepare(directory, ports);
            Path settings = directory.resolve("collector.yaml");
            Files.writeString(settings, withGzip(Files.readString(settings)));
            return command;
        };
    }

    private static String withGzip(String settings) {
        return settings.replace("compression: none", "compression: gzip");
    }

    private static List<LoadGeneratorReport> send(List<BenchedProcess> processes, Shape shape, int seconds)
            throws Exception {
        List<LoadRun> loads = processes.stream().map(process -> DemoLoadStarter.start(shape
                .applyTo(process.loadOver(Protocol.HTTP)).signals(Signal.LOGS).duration(Duration.ofSeconds(seconds))))
                .toList();
        try {
            List<LoadGeneratorReport> reports = new ArrayList<>();
            for (LoadRun load : loads) {
                LoadGeneratorReport report = load.awaitReport();
                if (report.total().rowsAcknowledged() < Math.max(1, report.total().rowsSent())) {
                    throw processes.get(reports.size()).failure("did not acknowledge all rows: " + report.text());
                }
                reports.add(report);
            }
            return reports;
        } finally {
            loads.forEach(LoadRun::close);
        }
    }

    private static long rowsOf(List<LoadGeneratorReport> reports) {
        return reports.stream().mapToLong(report -> report.total().rowsAcknowledged()).sum();
    }

    private static Map<String, Double> figures(
            BenchedProcess process, Map<String, Long> before, LoadGeneratorReport report, Shape shape)
            throws IOException {
        Map<String, Double> figures = new LinkedHashMap<>();
        double rows = (double) report.total().rowsAcknowledged();
        CpuByStage.nanos(process).forEach(
                (stage, nanos) -> figures.put(stage, (nanos - before.getOrDefault(stage, 0L)) / 1e3 / rows));
        figures.put("us a request", figures.get(CpuByStage.ALL) * shape.rows);
        figures.put("rows/s", report.rowsPerSecond());
        figures.put("p50 ms", report.latency().p50Millis());
        figures.put("p99 ms", report.latency().p99Millis());
        figures.put("peak MiB", process.peakResidentBytes() / (double) (1 << 20));
        figures.put("without Postgres", LinuxProcessStats.peakResidentBytes(process.handle()) / (double) (1 << 20));
        return figures;
    }

    /// @param figures of each round, and in it of each program
    private void print(Shape shape, List<List<Map<String, Double>>> figures) {
        System.out.println(format("%n%s: CPU time in us a row; median (least to most) of %d rounds, for %s", shape,
                rounds, programs));
        for (String name : figures.getFirst().getFirst().keySet()) {
            StringBuilder line = new StringBuilder(format("%-17s", name));
            for (int i = 0; i < programs.size(); i++) {
                int program = i;
                double[] values =
                        figures.stream().mapToDouble(round -> round.get(program).get(name)).sorted().toArray();
                line.append(format(" %9.2f %-22s", Quantiles.median().compute(values),
                        rounds == 1 ? "" : format("(%.2f to %.2f)", values[0], values[rounds - 1])));
            }
            System.out.println(line.toString().stripTrailing());
        }
    }
}
