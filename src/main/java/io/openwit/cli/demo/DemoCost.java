package io.openwit.cli.demo;

import static java.util.Objects.requireNonNull;

import io.openwit.admin.console.flow.UnitFormat;
import io.openwit.archive.ArchiveSelection;
import io.openwit.archive.scan.ScannedArchive;
import io.openwit.base.disk.FileSystemDisk;
import io.openwit.base.keys.Config;
import io.openwit.base.keys.NodeSettings;
import io.openwit.base.model.Signal;
import io.openwit.base.process.SystemClocks;
import io.openwit.config.rules.OutputConfigFactory;
import io.openwit.feature.cost.CostReport;
import io.openwit.feature.cost.CostScan;
import io.openwit.feature.output.OutputConfig;
import io.openwit.feature.sampling.OutputSampling;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SplittableRandom;

/// The two lines in which the demo shows what is large, and what could be fetched for its output.
final class DemoCost {
    private DemoCost() {}

    /// @param config of a node with one output
    static List<String> lines(Config config) throws IOException {
        OutputConfig output = OutputConfigFactory.of(config).getFirst();
        ScannedArchive archive = new ScannedArchive.OnDisk(new FileSystemDisk(), config.get(NodeSettings.DATA_DIR));
        CostScan.Request request = new CostScan.Request(
                ArchiveSelection.ALL, Optional.of(new CostScan.Output(output.selection(), output.recordOwner())),
                Long.MAX_VALUE, OutputSampling.Context.MAX_IDS);
        CostReport report = new CostScan(archive, request, new SplittableRandom(), new SystemClocks()).run(_ -> {});
        CostReport.Line largest = report.largest().getFirst();
        long spans = requireNonNull(report.by().get("signal")).stream()
                .filter(line -> line.key().equals(Signal.TRACES.label())).mapToLong(CostReport.Line::rows).sum();
        return List.of(
                "openwit cost finds " + UnitFormat.bytes((double) report.total().bytes()) + " in the archive; the "
                        + largest.dimension().replace('_', ' ') + " " + largest.key() + " has "
                        + UnitFormat.percent(largest.share()) + " of them",
                String.format(Locale.ROOT,
                        "openwit archive restore --left-out can backfill the other %,d spans",
                        spans - report.sent().orElseThrow().rows()));
    }
}
