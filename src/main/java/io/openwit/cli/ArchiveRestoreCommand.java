package io.openwit.cli;

import com.google.common.io.Closer;
import io.openwit.base.disk.Disk;
import io.openwit.base.disk.FileSystemDisk;
import io.openwit.base.keys.ConfigException;
import io.openwit.base.model.FailureText;
import io.openwit.base.objects.ObjectStore;
import io.openwit.base.objects.ObjectUrl;
import io.openwit.base.process.CommandException;
import io.openwit.base.process.ExitCode;
import io.openwit.base.process.SystemClocks;
import io.openwit.cli.terminal.ProgressBar;
import io.openwit.cli.terminal.ProgressBar.Unit;
import io.openwit.cli.terminal.ResendProgressPrinter;
import io.openwit.follower.archive.ArchiveBatchSource;
import io.openwit.follower.archive.ArchiveCatalogueEntry.Archived;
import io.openwit.follower.archive.ArchiveReader;
import io.openwit.follower.archive.ArchiveSelection;
import io.openwit.follower.archive.RestoreBatchFilter;
import io.openwit.follower.archive.bucket.ArchiveBucketBatchSource;
import io.openwit.follower.archive.bucket.ArchiveBucketReader;
import io.openwit.follower.archive.scan.ScannedArchive;
import io.openwit.follower.handoff.FlightEndpoint;
import io.openwit.follower.handoff.HandoffConfig;
import io.openwit.follower.handoff.NamedStorageEndpoint;
import io.openwit.follower.handoff.StorageEndpointHistory;
import io.openwit.follower.output.ArchiveToOutputRestorer;
import io.openwit.follower.output.ArchiveToOutputRestorer.Request;
import io.openwit.follower.output.OutputConfig;
import io.openwit.follower.output.RestoreNotes;
import io.openwit.follower.resend.BatchSource;
import io.openwit.follower.resend.ResendCheckpoint;
import io.openwit.follower.resend.ResendProgress;
import io.openwit.follower.resend.ResendTarget;
import io.openwit.wal.BadSectorTolerantDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// `archive restore DIR --endpoint grpc://host:9401`, and `archive restore DIR --output NAME --config FILE`.
@Command(
        name = "restore",
        description = {
            "Resends archived batches to a Flight server, with their original ids, or backfills an output.",
            "Storage drops the batches that it already has. If the node had several storage nodes, each gets only its"
                    + " own batches. To resume an interrupted restore, repeat the command. An OTLP backend stores"
                    + " resent rows twice."
        })
final class ArchiveRestoreCommand extends Subcommand {
    private static final String USUAL_ENDPOINT = "grpc://127.0.0.1:9401";

    @Mixin
    private ArchiveSelectionOptions archiveOptions = new ArchiveSelectionOptions();

    @Option(
            names = "--endpoint",
            paramLabel = "[NAME=]grpc://HOST:PORT",
            description = "An Arrow Flight server, such as a storage node; grpc+tls://HOST:PORT uses TLS. With NAME, it"
                    + " gets the batches of the storage node of that name. Default: the storage of --config, with its"
                    + " token and certificate, or else " + USUAL_ENDPOINT)
    private @Nullable String endpoint;

    @Option(names = "--all", description = "Also sends the batches that belong to other storage nodes.")
    private boolean all;

    @Option(
            names = "--assume-endpoints",
            paramLabel = "LIST",
            description = "The node's handoff.flight.endpoints, separated by commas. Used if the archive does not"
                    + " record a batch's storage node.")
    private @Nullable String assumed;

    @Mixin
    private FlightSenderOptions flight = new FlightSenderOptions();

    @Mixin
    private OutputResendOptions outputOptions = new OutputResendOptions();

    @Option(names = "--gaps", description = "With --output: only the batches that the output has skipped.")
    private boolean gaps;

    @Option(
            names = "--all-rows",
            description = "With --output: ignores select. A Flight server drops a batch with a known id, even if it has"
                    + " only some of its rows.")
    private boolean allRows;

    @Option(names = "--all-traces",
            description = "With --output: sends all traces, in spite of select.keep_traces and select.drop_traces."
                    + " The other keys apply.")
    private boolean allTraces;

    @Mixin
    private RowFetchOptions rowOptions = new RowFetchOptions();

    @Mixin
    private ArchiveSelectionOptions.Times times = new ArchiveSelectionOptions.Times();

    @Option(
            names = "--state",
            paramLabel = "FILE",
            description = "The progress file, kept until the restore is complete. Default: restore-HOST-PORT.state or"
                    + " restore-output-NAME-KEY.state in the archive; for a bucket, restore-KEY.state in the working"
                    + " directory.")
    private @Nullable Path state;

    private final SystemClocks clocks = new SystemClocks();
    private final Disk disk = new BadSectorTolerantDisk(new FileSystemDisk());

    @Override
    public Integer call() throws CommandException, ConfigException, InterruptedException {
        ArchiveSelection selection = times.of(archiveOptions.selection(), Optional.empty());
        Optional<OutputConfig> output = outputOptions.read(spec, true,
                Stream.concat(Stream.of("--gaps", "--all-rows", "--all-traces"), RowFetchOptions.NAMES.stream())
                        .toArray(String[]::new));
        if (rowOptions.isGiven() && (gaps || state != null)) {
            throw CommandException
                    .usage("--gaps and --state do not go with " + String.join(", ", RowFetchOptions.NAMES));
        }
        if (!allRows && !allTraces && !rowOptions.ignoresKeptTraces()
                && output.flatMap(config -> config.selection().keptTraces()).isPresent()) {
            throw CommandException
                    .usage("the output has select.keep_traces or drop_traces, and the archive does not say"
                            + " which traces were kept: add --all-traces to send them all, or --left-out"
                            + " to send what the backend lacks");
        }
        try (ProgressBar bar = openBar("restoring", Unit.ROWS)) {
            ResendProgressPrinter report = new ResendProgressPrinter(ResendProgressPrinter.Source.ARCHIVE,
                    spec.commandLine(), Optional.of(bar), new SystemClocks());
            Optional<Request> request = output.map(config -> new Request(config, selection, allRows, gaps));
            boolean hasEverything;
            if (rowOptions.isGiven()) {
                hasEverything = fetch(request.orElseThrow(), report);
            } else if (archiveOptions.isBucket()) {
                hasEverything = fromBucket(request, selection, report);
            } else if (request.isPresent()) {
                hasEverything = toOutput(open(selection, bar), request.get(), report);
            } else {
                hasEverything = toStorage(config(), open(selection, bar), selection, report);
            }
            return hasEverything ? ExitCode.DONE : ExitCode.FAILED;
        } catch (IOException e) {
            String same = times.absolute(selection);
            throw CommandException.failed("the restore stopped: " + FailureText.of(e) + "; the same command"
                    + (same.isEmpty() ? "" : " with" + same)
                    + (rowOptions.isGiven() && !rowOptions.isLeftOut() ? " begins it again" : " continues it"), e);
        }
    }

    private boolean fetch(Request request, ResendProgressPrinter report)
            throws CommandException, ConfigException, IOException, InterruptedException {
        try (ObjectStore store = outputOptions.configuration.objects()) {
            ScannedArchive archive = archiveOptions.scanned(disk, store, outputOptions.configuration.archiveUrl());
            try (Closer locks = Closer.create()) {
                rowOptions.lock(disk, archive, request.output(), locks);
                return rowOptions.fetch(this, archive, request, report);
            }
        }
    }

    private RestoreNotes notesIn(ScannedArchive archive, Request request) throws IOException {
        return new RestoreNotes(archive, request.output(), clocks, new SecureRandom(), this::warn,
                Optional.of(this::warn));
    }

    private ArchiveReader open(ArchiveSelection selection, ProgressBar bar)
            throws CommandException, IOException {
        ArchiveReader reader = archiveOptions.open(disk);
        bar.expect(() -> reader.sum(
                selection, file -> file.batches().stream().filter(selection::holds).mapToLong(Archived::rows).sum()));
        return reader;
    }

    private Path stateOr(Path usual) {
        return state != null ? state : usual;
    }

    // --- from a bucket

    private boolean fromBucket(Optional<Request> request, ArchiveSelection selection, ResendProgressPrinter report)
            throws CommandException, ConfigException, IOException, InterruptedException {
        if (gaps) {
            throw CommandException.usage("--gaps needs the data directory of the node, because only that records the"
                    + " rows that its outputs have skipped; select their time with --from and --to");
        }
        try (ObjectStore store = outputOptions.configuration.objects()) {
            ArchiveBucketReader reader = archiveOptions.open(store);
            if (request.isPresent()) {
                return toOutput(reader, request.get(), report);
            }
            HandoffConfig config = config();
            FlightEndpoint address = config.endpoint();
            Map<ObjectUrl, RestoreBatchFilter> shares = new LinkedHashMap<>();
            for (Map.Entry<ObjectUrl, StorageEndpointHistory> node : reader.endpoints().entrySet()) {
                shares.put(node.getKey(), all ? RestoreBatchFilter.all() : share(node.getValue(), address));
            }
            BatchSource source = new ArchiveBucketBatchSource(
                    reader, selection, node -> Objects.requireNonNull(shares.get(node)),
                    ResendTarget.storage(config, clocks).checked());
            Path answers = stateOr(usualState(reader, address.toString()));
            ResendProgress counts = ArchiveBatchSource.toStorage(source, address, disk, answers, report::resume);
            shares.forEach((node, filter) -> filter.leftOut()
                    .forEach(line -> say("left out of " + node.name() + ": " + line)));
            report.printSum(counts, true);
            return counts.complete() && shares.values().stream().noneMatch(RestoreBatchFilter::hasLeftOutUnknown);
        }
    }

    private boolean toOutput(ArchiveBucketReader reader, Request request, ResendProgressPrinter report)
            throws CommandException, IOException, InterruptedException {
        String key = "output " + request.output().keyOf(request.selection(), request.part().toString());
        ResendTarget target = OutputResendOptions.target(request.output(), request.selection());
        ResendCheckpoint answered = ResendCheckpoint.open(disk, stateOr(usualState(reader, key)), key);
        try (answered; RestoreNotes notes = notesIn(new ScannedArchive.InBucket(reader), request)) {
            ArchiveBatchSource.Scope all = notes.scope(_ -> true, false);
            ResendProgress counts =
                    report.resume(answered).run(new ArchiveBucketBatchSource(reader, request.part(), _ -> all, target));
            report.printSum(counts, false);
            // An OTLP backend stores a duplicate, so the answers stay until it has everything.
            if (counts.complete()) {
                answered.remove();
            }
            return counts.complete();
        } finally {
            report.printRows(request.output());
        }
    }

    private static Path usualState(ArchiveBucketReader reader, String target) {
        return Path.of("restore-" + HexFormat.of().toHexDigits((reader.url() + " " + target).hashCode()) + ".state")
                .toAbsolutePath();
    }

    // --- to an output

    private boolean toOutput(ArchiveReader reader, Request request, ResendProgressPrinter report)
            throws CommandException, IOException, InterruptedException {
        ArchiveToOutputRestorer restore = new ArchiveToOutputRestorer(disk, reader, request);
        if (gaps && !disk.exists(restore.directory())) {
            throw CommandException.usage(restore.directory() + " does not exist, so no skipped rows are known: give the"
                    + " data directory of a node that has had this output");
        }
        say(plan(request, restore.gaps()));
        ResendTarget target = OutputResendOptions.target(request.output(), request.selection());
        ArchiveToOutputRestorer.Result result;
        try (RestoreNotes notes = notesIn(new ScannedArchive.OnDisk(disk, reader, Optional.empty()), request)) {
            result = restore.run(target, stateOr(restore.usualState()), report::resume, notes);
            report.printSum(result.counts(), false);
        } finally {
            report.printRows(request.output());
        }
        result.stayingGaps().forEach(line -> tell("gap stays: " + line));
        if (restore.gaps() > 0) {
            say("gaps: " + result.filledGaps() + " of " + restore.gaps() + " filled");
        }
        return result.isComplete();
    }

    private static String plan(Request request, int recordedGaps) {
        OutputConfig output = request.output();
        String to = " to output " + output.name() + " (" + output.address() + ")";
        if (request.gapsOnly()) {
            return "sending the batches of " + recordedGaps + " gaps" + to;
        }
        String duplicates = output.storesDuplicates()
                ? ", which stores again what it already has"
                : ", which drops a batch whose id it knows"
                        + (request.allRows() ? ", even if it has only the selected rows of it" : "")
                        + ", but stores again what --left-out, --where or --trace have sent";
        return "sending every selected batch" + to + duplicates + "; " + recordedGaps
                + " gaps are recorded, and --gaps sends only those";
    }

    // --- to storage

    private boolean toStorage(
            HandoffConfig config, ArchiveReader reader, ArchiveSelection selection, ResendProgressPrinter report)
            throws CommandException, IOException, InterruptedException {
        FlightEndpoint address = config.endpoint();
        RestoreBatchFilter filter = all ? RestoreBatchFilter.all() : share(reader, address);
        BatchSource source =
                new ArchiveBatchSource(reader, selection, filter, ResendTarget.storage(config, clocks).checked());
        Path usual = reader.directory().resolve("restore-" + address.host() + "-" + address.port() + ".state");
        ResendProgress counts = ArchiveBatchSource.toStorage(source, address, disk, stateOr(usual), report::resume);
        filter.leftOut().forEach(line -> say("left out: " + line));
        report.printSum(counts, true);
        return counts.complete() && !filter.hasLeftOutUnknown();
    }

    private RestoreBatchFilter share(ArchiveReader reader, FlightEndpoint to) throws CommandException {
        try {
            return share(StorageEndpointHistory.read(disk, reader.directory(), this::warn), to);
        } catch (IOException e) {
            throw archiveOptions.unreadable(e);
        }
    }

    private RestoreBatchFilter share(StorageEndpointHistory recorded, FlightEndpoint to) throws CommandException {
        StorageEndpointHistory history = checked(() -> assumed == null
                ? recorded
                : recorded.assuming(
                        Stream.of(assumed.split(",", -1)).map(String::strip).map(NamedStorageEndpoint::parse)
                                .toList()));
        return checked(() -> RestoreBatchFilter.of(history, name(), to, this::warn));
    }

    private Optional<String> name() {
        return Optional.ofNullable(endpoint).filter(text -> text.contains("="))
                .map(text -> NamedStorageEndpoint.parse(text).name());
    }

    /// The token of the configuration goes only to a server that the configuration names, and with TLS if it says so.
    HandoffConfig config() throws CommandException, ConfigException {
        List<LocalNodeConfig.Storage> known = outputOptions.configuration.storage();
        if (endpoint == null && known.size() == 1) {
            return flight.to(known.getFirst().address().endpoint(), 1, Optional.of(known.getFirst()));
        }
        // A bucket needs a configuration in any case, which may be that of another node.
        if (endpoint == null && known.size() > 1 && !archiveOptions.isBucket()) {
            throw CommandException.usage("the node has several storage nodes: run the command for each, with"
                    + " --endpoint "
                    + known.stream().map(each -> each.address().toString()).collect(Collectors.joining(" or ")));
        }
        String text = Objects.requireNonNullElse(endpoint, USUAL_ENDPOINT);
        FlightEndpoint given = checked(() -> FlightEndpoint.parse(text.substring(text.indexOf('=') + 1)));
        return flight.to(given, 1, known.stream().filter(each -> each.address().endpoint().isAt(given)
                && (given.tls() || !each.address().endpoint().tls())).findFirst());
    }
}
