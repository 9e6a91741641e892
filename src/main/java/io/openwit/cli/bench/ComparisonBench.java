package io.openwit.cli.bench;

import static io.openwit.cli.bench.BenchTable.format;
import static io.openwit.cli.bench.ComparisonBenchReport.number;

import io.openwit.base.process.CommandException;
import io.openwit.cli.bench.ComparisonBenchResults.Sample;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The benchmark of `bench peers`: OpenWit and another program get the same loads, in rounds that alternate. Each round
/// has a new process. The load generator and the sink run in this process, so their CPU time does not count.
public final class ComparisonBench extends DiskWritingBench {
    private static final Duration REHEARSAL = Duration.ofSeconds(3);
    static final Duration STALL_LIMIT = Duration.ofSeconds(30);

    /// A generous estimate of how fast the files of a node grow.
    static final long BYTES_PER_SECOND = 64 << 20;

    private final ComparisonBenchPlan plan;
    private final Path script;

    private record Entry(BenchedProgram program, ComparisonBenchResults figures) {
        Entry(BenchedProgram program) {
            this(program, new ComparisonBenchResults(program.name()));
        }
    }

    /// @param script see [#findScript]
    public ComparisonBench(Setup setup, ComparisonBenchPlan plan, Path script) {
        super(setup);
        this.plan = plan;
        this.script = script;
    }

    /// Finds the script `openwit` that belongs to the running jar, in a package or in a clone.
    public static Path findScript() throws CommandException {
        Path jar = Path.of(System.getProperty("java.class.path")).toAbsolutePath();
        return Stream.of("../bin/openwit", "../../openwit")
                .map(relative -> jar.resolveSibling(relative).normalize())
                .filter(script -> Files.isRegularFile(script) && Files.isExecutable(script))
                .findFirst()
                .orElseThrow(() -> CommandException.usage("the benchmark must be started by the script openwit"));
    }

    public ComparisonBenchReport run() throws CommandException, IOException, InterruptedException {
        directory.require(BYTES_PER_SECOND * plan.shapes().size() * plan.warm().plus(plan.time()).toSeconds());
        Entry openWit = new Entry(new BenchedProgram.OpenWit(script, plan));
        Optional<Entry> peer = plan.peer().map(Entry::new);
        List<Entry> entries = Stream.concat(peer.stream(), Stream.of(openWit)).toList();
        try (DiscardingFlightServer sink = new DiscardingFlightServer()) {
            for (Entry entry : entries) {
                rehearse(entry.program(), sink);
            }
            for (int round = 1; round <= plan.rounds(); round++) {
                for (Entry entry : entries) {
                    progress("round " + round + " of " + plan.rounds() + ": " + entry.program().name());
                    for (List<BenchClientKind> shapes : plan.processesOf(entry.program())) {
                        measure(entry.program(), shapes, sink, entry.figures());
                    }
                }
            }
        }
        String conditions = plan.describe() + ", " + Runtime.getRuntime().availableProcessors() + " cores";
        return new ComparisonBenchReport(conditions, openWit.figures(), peer.map(Entry::figures));
    }

    /// Warms up the load generator, the sink and the page cache with a process whose figures do not count.
    private void rehearse(BenchedProgram program, DiscardingFlightServer sink)
            throws CommandException, IOException, InterruptedException {
        progress("warming up the load generator with " + program.name());
        try (BenchedProcess process = start(program, sink)) {
            process.awaitPort(plan.protocol());
            new LoadCostMeter(process, plan, sink::rows, STALL_LIMIT).measure(BenchClientKind.LARGE, REHEARSAL);
        }
    }

    private void measure(BenchedProgram program, List<BenchClientKind> shapes, DiscardingFlightServer sink,
            ComparisonBenchResults figures)
            throws CommandException, IOException, InterruptedException {
        try (BenchedProcess process = start(program, sink)) {
            figures.addStart(process.awaitPort(plan.protocol()));
            LoadCostMeter meter = new LoadCostMeter(process, plan, sink::rows, STALL_LIMIT);
            for (BenchClientKind shape : shapes) {
                if (shape != BenchClientKind.COLD && !plan.warm().isZero()) {
                    meter.measure(shape, plan.warm());
                }
                Sample sample = meter.measure(shape, plan.time());
                figures.add(shape, sample);
                progress(format("  %-7s %s us a row, %s rows/s, p99 %s ms", shape.label(),
                        number(sample.cpuMicros()), number(sample.rowsPerSecond()), number(sample.p99Millis())));
            }
        }
    }

    private BenchedProcess start(BenchedProgram program, DiscardingFlightServer sink) throws IOException {
        return new BenchedProcess(program, directory.resolve(program.name()), sink.port());
    }
}
