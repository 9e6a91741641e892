package io.openwit.cli;

import io.openwit.admin.AdminPageJson;
import io.openwit.base.disk.FileSystemDisk;
import io.openwit.base.keys.ConfigException;
import io.openwit.base.objects.ObjectStore;
import io.openwit.base.process.CommandException;
import io.openwit.base.process.ExitCode;
import io.openwit.base.process.SystemClocks;
import io.openwit.cli.terminal.CostText;
import io.openwit.cli.terminal.ProgressBar;
import io.openwit.cli.terminal.ProgressBar.Unit;
import io.openwit.follower.archive.ArchiveSelection;
import io.openwit.follower.archive.scan.ScannedArchive;
import io.openwit.follower.cost.CostReport;
import io.openwit.follower.cost.CostScan;
import io.openwit.follower.output.OutputConfig;
import io.openwit.follower.traces.OutputSampling;
import io.openwit.wal.BadSectorTolerantDisk;
import java.io.IOException;
import java.util.Optional;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// `cost DIR`.
@Command(
        name = "cost",
        description = {
            "Shows which archived rows cost most and what an output would send, and suggests select entries.",
            "Without --from it reads the last 24 hours. Bytes are those of uncompressed OTLP. It changes nothing, and"
                    + " the node may be running. Exit code 1 if rows in the time range are damaged or missing."
        })
final class CostCommand extends Subcommand {
    enum Format {
        TEXT,
        JSON
    }

    @Mixin
    private ArchiveSelectionOptions archiveOptions = new ArchiveSelectionOptions();

    @Mixin
    private ArchiveSelectionOptions.Times times = new ArchiveSelectionOptions.Times();

    @Mixin
    private OutputResendOptions.Configuration configuration = new OutputResendOptions.Configuration();

    @Option(names = "--output", paramLabel = "NAME",
            description = "Estimates what this output would send. --config may be a draft.")
    private @Nullable String output;

    @Option(names = "--forward", paramLabel = "URL", description = "As for run: adds an output named forward.")
    private @Nullable String forward;

    @Option(names = "--format", paramLabel = "FORMAT", description = "text or json. Default: text.")
    private Format format = Format.TEXT;

    @Override
    public Integer call() throws CommandException, ConfigException {
        ArchiveSelection all = archiveOptions.selection();
        ArchiveSelection part = times.of(all, Optional.of("24h").filter(_ -> all.day().isEmpty()));
        Optional<CostScan.Output> tried = Optional.empty();
        if (output != null) {
            OutputConfig config = configuration.output(output, Optional.ofNullable(forward));
            tried = Optional.of(new CostScan.Output(config.selection(), config.recordOwner()));
        }
        CostReport report;
        try (ProgressBar bar = openBar("reading", Unit.ROWS); ObjectStore store = configuration.objects()) {
            ScannedArchive archive =
                    archiveOptions.scanned(new BadSectorTolerantDisk(new FileSystemDisk()), store, Optional.empty());
            report = new CostScan(
                    archive, new CostScan.Request(part, tried, Long.MAX_VALUE, OutputSampling.Context.MAX_IDS),
                    new SplittableRandom(), new SystemClocks()).run(bar::add);
        } catch (IOException e) {
            throw archiveOptions.unreadable(e);
        }
        switch (format) {
            case TEXT -> CostText.lines(report).forEach(out()::println);
            case JSON -> out().println(AdminPageJson.compact(report));
        }
        out().flush();
        report.missing().forEach(line -> tell("missing: " + line));
        return report.missing().isEmpty() ? ExitCode.DONE : ExitCode.FAILED;
    }
}
