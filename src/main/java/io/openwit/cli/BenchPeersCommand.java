package io.openwit.cli;

import io.openwit.base.model.Signal;
import io.openwit.base.process.CommandException;
import io.openwit.cli.bench.BenchClientKind;
import io.openwit.cli.bench.BenchedProgram;
import io.openwit.cli.bench.ComparisonBench;
import io.openwit.cli.bench.ComparisonBenchPlan;
import io.openwit.cli.bench.ComparisonBenchReport;
import io.openwit.cli.bench.DiskWritingBench.Setup;
import io.openwit.cli.bench.SamplingBench;
import io.openwit.cli.load.LoadOptions.Protocol;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;

/// `bench peers`.
@Command(
        name = "peers",
        description = {
            "Measures OpenWit beside an OpenTelemetry Collector or VictoriaLogs, and prints a table in Markdown.",
            "The two programs take turns, each in a process of its own on free ports of loopback. OpenWit runs with its"
                    + " defaults, its embedded Postgres and its AOT cache, which is made first if it is missing."
                    + " Without a peer, OpenWit is measured alone.",
            "CPU time counts until the process is idle. CPU time and memory include Postgres. The rate counts until the"
                    + " last row has arrived. The command fails if an acknowledged row is missing. The load shares the"
                    + " machine with the program, and so limits its rate.",
            "With a Collector it takes about 15 minutes, and up to 8 GiB of the disk."
        })
final class BenchPeersCommand extends BenchCommand.DiskBench {
    @Option(names = "--collector", paramLabel = "PROGRAM",
            description = "A recent Collector with the OTLP receiver and exporter. It gets a queue in memory, and sends"
                    + " batches of 4,000 rows over gRPC to a sink that counts them. OpenWit sends to the same sink over"
                    + " Flight, unless --forward is given.")
    private @Nullable Path collector;

    @Option(names = "--file-queue",
            description = "The Collector keeps its queue in a file, with fsync, so that it too acknowledges only rows"
                    + " that are on the disk. It needs the extension file_storage.")
    private boolean hasFileQueue;

    @Option(names = "--forward",
            description = "OpenWit sends to the sink as the Collector does: through an output, over OTLP/gRPC without"
                    + " compression.")
    private boolean forwards;

    @Option(names = "--keep-traces", paramLabel = "WAIT",
            description = "Measures tail sampling instead of the shapes, with a wait of 1 to"
                    + " " + SamplingBench.MAX_WAIT_SECONDS + " seconds. Both"
                    + " programs count 50,000 spans a second and send the traces with an error. Each is then killed and"
                    + " restarted. The Collector needs tail_sampling and spanmetrics.")
    private @Nullable Integer waitSeconds;

    @Option(names = "--victoria-logs", paramLabel = "PROGRAM",
            description = "VictoriaLogs instead of a Collector. Both programs then store the rows.")
    private @Nullable Path victoriaLogs;

    @Option(names = "--shapes", paramLabel = "SHAPE", split = ",",
            description = "Any of: large (1,000 rows a request, 8 connections), cold (large in the first seconds of a"
                    + " process), gzip (large, compressed), sdk (50 rows, 64 connections), tiny (5 rows, 128"
                    + " connections), paced (large at 100,000 rows/s; latency counts from when a request was due),"
                    + " tenants (10 rows, 1,000 tenants; only OpenWit, over HTTP), quiet (20 rows, 1,000 rows/s, in a"
                    + " process of its own). Default: all")
    private List<BenchClientKind> shapes = List.of(BenchClientKind.values());

    @Option(names = "--protocol", paramLabel = "http|grpc", defaultValue = "http",
            description = "The port that gets the load. Default: ${DEFAULT-VALUE}")
    private String protocol;

    @Option(names = "--signal", paramLabel = "logs|traces|metrics", defaultValue = "logs",
            description = "The kind of rows. Default: ${DEFAULT-VALUE}")
    private String signal;

    @Option(names = "--rounds", paramLabel = "N", defaultValue = "3",
            description = "Processes of each program, 1 to " + ComparisonBenchPlan.MAX_ROUNDS
                    + ". The table has their medians."
                    + " Default: ${DEFAULT-VALUE}")
    private int rounds;

    @Option(names = "--warm", paramLabel = "N", defaultValue = "6",
            description = "Seconds of the same load before each measurement except cold, 0 to "
                    + ComparisonBenchPlan.MAX_WARM_SECONDS + ". Default: ${DEFAULT-VALUE}")
    private int warm;

    @Option(names = "--chart", paramLabel = "FILE", description = "Also draws the CPU time for a row, in SVG.")
    private @Nullable Path chart;

    BenchPeersCommand() {
        super(12);
    }

    @Override
    void measure(Setup setup) throws CommandException, IOException, InterruptedException {
        Optional<BenchedProgram> peer = peer();
        ComparisonBenchPlan plan =
                checked(() -> new ComparisonBenchPlan(peer, forwards, shapes, Protocol.ofLabel(protocol),
                        Signal.ofLabel(signal), rounds, Duration.ofSeconds(warm), setup.time()));
        if (waitSeconds != null) {
            measureSampling(setup, waitSeconds, plan.warm());
            return;
        }
        if (chart != null && (Files.isDirectory(chart) || !Files.isWritable(chart.toAbsolutePath().getParent()))) {
            throw CommandException.usage("--chart " + chart + " cannot be written");
        }
        ComparisonBenchReport report = new ComparisonBench(setup, plan, preparedScript()).run();
        out().print(report.markdown());
        out().flush();
        if (chart != null) {
            Files.writeString(chart, report.chart());
        }
    }

    private void measureSampling(Setup setup, int wait, Duration warmUp)
            throws CommandException, IOException, InterruptedException {
        if (wait < 1 || wait > SamplingBench.MAX_WAIT_SECONDS) {
            throw CommandException.usage("--keep-traces must be 1 to " + SamplingBench.MAX_WAIT_SECONDS);
        }
        for (OptionSpec given : spec.commandLine().getParseResult().matchedOptions()) {
            if (!List.of("--keep-traces", "--collector", "--warm", "--seconds", "--dir")
                    .contains(given.longestName())) {
                throw CommandException.usage(given.longestName() + " does not go with --keep-traces");
            }
        }
        Optional<Path> peer = Optional.ofNullable(collector).map(Path::toAbsolutePath);
        out().print(new SamplingBench(setup, Duration.ofSeconds(wait), warmUp, preparedScript(), peer).run());
        out().flush();
    }

    private Optional<BenchedProgram> peer() throws CommandException {
        if (collector != null && victoriaLogs != null) {
            throw CommandException.usage("give either --collector or --victoria-logs");
        }
        if (hasFileQueue && collector == null) {
            throw CommandException.usage("--file-queue needs --collector");
        }
        if (collector != null) {
            return Optional.of(new BenchedProgram.Collector(program("--collector", collector), hasFileQueue));
        }
        return victoriaLogs == null
                ? Optional.empty()
                : Optional.of(new BenchedProgram.VictoriaLogs(program("--victoria-logs", victoriaLogs)));
    }

    private static Path program(String option, Path file) throws CommandException {
        if (!Files.isRegularFile(file) || !Files.isExecutable(file)) {
            throw CommandException.usage(option + " " + file + " is not an executable file");
        }
        return file.toAbsolutePath();
    }
}
