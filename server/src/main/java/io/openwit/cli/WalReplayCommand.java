package io.openwit.cli;

import io.openwit.cli.terminal.ProgressBar;
import io.openwit.cli.terminal.ProgressBar.Unit;
import io.openwit.cli.terminal.ResendProgressPrinter;
import io.openwit.disk.Disk;
import io.openwit.disk.FileSystemDisk;
import io.openwit.handoff.NamedStorageEndpoint;
import io.openwit.handoff.resend.BatchSource;
import io.openwit.handoff.resend.ResendCheckpoint;
import io.openwit.handoff.resend.ResendProgress;
import io.openwit.handoff.resend.ResendTarget;
import io.openwit.keys.ConfigException;
import io.openwit.model.CountText;
import io.openwit.model.FailureText;
import io.openwit.objects.ObjectStore;
import io.openwit.objects.ObjectStoreRejectedException;
import io.openwit.objects.ObjectUrl;
import io.openwit.output.OutputConfig;
import io.openwit.output.OutputDirectory;
import io.openwit.output.StoppedNodeBacklogs;
import io.openwit.output.WalReplay;
import io.openwit.output.otlp.OutputProgressFile;
import io.openwit.process.CommandException;
import io.openwit.process.ExitCode;
import io.openwit.process.SystemClocks;
import io.openwit.wal.Wal;
import io.openwit.wal.WalVerifier;
import io.openwit.walcopy.LostNodeWalCopy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// `wal replay DIR --endpoint grpc://host:9401`, and `wal replay DIR --output NAME --config FILE`.
@Command(
        name = "replay",
        description = {
            "Sends a lost node's undelivered batches to storage, with their original ids, or to one output.",
            "DIR may be a copy that lacks files, and is never changed. Storage drops the batches that it already has,"
                    + " and a replay to an OTLP backend continues from its progress file, so the command may be"
                    + " interrupted and repeated. Exit code 1 if anything could not be delivered.",
            "DIR may also be processing.wal.copy.url with the name of the node: s3://BUCKET/PATH/NODE or"
                    + " file:///PATH/NODE. That node may be running."
        })
final class WalReplayCommand extends WalCommand.Reading {
    /// Stands for storage among the names of outputs, none of which is empty.
    private static final String STORAGE = "";

    private static final String NO_HANDOFF =
            "nothing is sent: the node ran with handoff.enabled: false, and has nothing to deliver to storage";

    @Option(
            names = "--endpoint",
            paramLabel = "[NAME=]grpc://HOST:PORT",
            description = "An Arrow Flight server, such as a storage node; grpc+tls://HOST:PORT uses TLS. If the node"
                    + " had several storage nodes, repeat the option with the values of handoff.flight.endpoints. A"
                    + " single server that is not in that list gets all batches. Default: the storage of --config,"
                    + " with its token and certificate, or else " + FlightSenderOptions.USUAL_ENDPOINT)
    private List<String> endpoints = List.of();

    @Mixin
    private FlightSenderOptions flight = new FlightSenderOptions();

    @Mixin
    private OutputResendOptions outputOptions = new OutputResendOptions();

    @Option(names = "--state", paramLabel = "FILE",
            description = "The progress file, kept until the replay is complete. Default: replay-KEY.state in the"
                    + " working directory for an OTLP backend, and none for a Flight server.")
    private @Nullable Path state;

    private final SystemClocks clocks = new SystemClocks();
    private final Disk disk = new FileSystemDisk();

    @Override
    public Integer call() throws CommandException, ConfigException, InterruptedException {
        if (!source.contains("://")) {
            return super.call();
        }
        Optional<OutputConfig> output = outputOptions.read(spec);
        Map<NamedStorageEndpoint, ResendTarget> storage = storage();
        try (ObjectStore store = outputOptions.configuration.objects()) {
            LostNodeWalCopy copy = openCopy(store);
            try (ResendCheckpoint before = answeredBefore(output, storage, ObjectUrl.parse(source).toString())) {
                boolean isComplete = fromCopy(copy, output, storage, before);
                if (before != null && isComplete) {
                    before.remove();
                }
                return isComplete ? ExitCode.DONE : ExitCode.FAILED;
            }
        } catch (IOException e) {
            throw CommandException.failed("--state: " + FailureText.of(e), e);
        }
    }

    // --- from a bucket

    private LostNodeWalCopy openCopy(ObjectStore store) throws CommandException {
        try {
            LostNodeWalCopy copy = new LostNodeWalCopy(store, ObjectUrl.parse(source), Thread::startVirtualThread);
            if (copy.isEmpty()) {
                throw CommandException.failed("there is no copy of a WAL in " + source
                        + ": give processing.wal.copy.url with /NODE, the node.id of the lost node");
            }
            return copy;
        } catch (IllegalArgumentException | ObjectStoreRejectedException e) {
            throw CommandException.usage(String.valueOf(e.getMessage()), e);
        } catch (IOException e) {
            throw CommandException.failed("the WAL in " + source + " cannot be read: " + FailureText.of(e), e);
        }
    }

    /// @return whether the recipient has everything
    private boolean fromCopy(
            LostNodeWalCopy copy, Optional<OutputConfig> output, Map<NamedStorageEndpoint, ResendTarget> storage,
            @Nullable ResendCheckpoint before)
            throws CommandException, IOException, InterruptedException {
        Map<String, Boolean> known = copy.outputs();
        List<String> undelivered =
                known.entrySet().stream().filter(Map.Entry::getValue).map(Map.Entry::getKey).toList();
        ResendProgressPrinter report =
                new ResendProgressPrinter(ResendProgressPrinter.Source.WAL_COPY, spec.commandLine(), Optional.empty(),
                        new SystemClocks());
        boolean isComplete;
        if (output.isPresent()) {
            // Without any head, nothing is known about the outputs, and nothing counts as undelivered.
            if (copy.hasEndpoints() || !known.isEmpty()) {
                requireAmong(known.keySet(), output.get());
            }
            ResendTarget to = outputOptions.target(output.get(), output.get().selection());
            warnOfRepeats(output.get());
            isComplete = send(copy.toOutput(output.get().name(), to), output, before, report).complete();
        } else if (!copy.hasEndpoints() && !known.isEmpty()) {
            printLine(NO_HANDOFF);
            isComplete = undelivered.isEmpty();
        } else {
            isComplete = send(copy.toStorage(storage), output, before, report).complete();
        }
        nameOthers(output, output.isPresent() && copy.hasEndpoints(), undelivered);
        return isComplete;
    }

    // --- from a directory

    @Override
    int read(WalVerifier wal) throws CommandException, ConfigException, IOException, InterruptedException {
        Optional<OutputConfig> output = outputOptions.read(spec);
        Map<NamedStorageEndpoint, ResendTarget> storage = storage();
        if (wal.isOpen()) {
            throw CommandException.usage("the node of " + directory() + " is running, and sends its batches itself");
        }
        if (!Wal.isIn(disk, wal.directory()) && wal.followers().isEmpty()) {
            throw noWal();
        }
        StoppedNodeBacklogs recipients = new StoppedNodeBacklogs(disk, wal);
        List<String> undelivered = recipients.undeliveredOutputs();
        Set<String> withDeadLetters = nameDeadLetters(wal, recipients);
        boolean isComplete;
        if (output.isPresent()) {
            isComplete = toOutput(wal, recipients, output.get(), withDeadLetters.contains(output.get().name()));
        } else if (recipients.hasOnlyOutputs()) {
            printLine(NO_HANDOFF);
            isComplete = undelivered.isEmpty() && withDeadLetters.isEmpty();
        } else {
            WalReplay replay = WalReplay.toStorage(disk, wal, storage);
            for (ResendTarget to : storage.values()) {
                try {
                    to.checked();
                } catch (IOException e) {
                    throw CommandException.failed("--token-file cannot be used: " + FailureText.of(e), e);
                }
            }
            isComplete = fromDirectory(wal, replay, output, storage, false) && !withDeadLetters.contains(STORAGE);
        }
        nameOthers(output, output.isPresent() && recipients.isUndeliveredToStorage(), undelivered);
        return isComplete ? ExitCode.DONE : ExitCode.FAILED;
    }

    private boolean toOutput(
            WalVerifier wal, StoppedNodeBacklogs recipients, OutputConfig output, boolean hasDeadLetters)
            throws CommandException, IOException, InterruptedException {
        String name = output.name();
        requireAmong(recipients.outputs(), output);
        OutputDirectory files = recipients.directory(name);
        Optional<OutputProgressFile> progress = switch (output.backend()) {
            case OutputConfig.Backend.Otlp _ -> Optional.of(new OutputProgressFile(disk, files.progress()));
            case OutputConfig.Backend.Flight _ -> Optional.empty();
        };
        if (!recipients.hasPosition(name)) {
            warn("the output's position is missing or damaged, so it gets all that the WAL has");
        } else if (progress.isPresent() && !disk.exists(files.path())) {
            warn(files.path() + " is missing, so rows that the backend has taken may be sent"
                    + " again");
        }
        warnOfRepeats(output);
        WalReplay replay = WalReplay.toOutput(
                wal, recipients.position(name), progress, outputOptions.target(output, output.selection()));
        long gaps = recipients.gapsOf(name);
        boolean lacksOtherRows = gaps > 0 || hasDeadLetters;
        boolean isComplete = fromDirectory(wal, replay, Optional.of(output), Map.of(), lacksOtherRows);
        if (gaps > 0) {
            printError("not delivered: the output has skipped batches in " + CountText.count(gaps, "gap")
                    + ": send them with `openwit"
                    + " archive restore DATA_DIR --output " + name + " --config FILE --gaps`");
        }
        return isComplete && !lacksOtherRows;
    }

    /// @param lacksOtherRows whether the command fails for rows outside the WAL, and so may be repeated
    private boolean fromDirectory(WalVerifier wal, WalReplay replay, Optional<OutputConfig> output,
            Map<NamedStorageEndpoint, ResendTarget> storage, boolean lacksOtherRows)
            throws CommandException, IOException, InterruptedException {
        try (ResendCheckpoint before = answeredBefore(output, storage, wal.directory().toRealPath().toString());
                ProgressBar bar = openBar("replaying", Unit.BYTES)) {
            bar.expect(replay::backlogBytes);
            ResendProgressPrinter report =
                    new ResendProgressPrinter(ResendProgressPrinter.Source.WAL, spec.commandLine(), Optional.of(bar),
                            new SystemClocks());
            ResendProgress counts = send(replay, output, before, report);
            // An OTLP backend stores a duplicate, so the answers of an output stay until it has everything.
            boolean isOver = output.isPresent() ? counts.complete() && !lacksOtherRows : counts.failures() == 0;
            if (before != null && isOver) {
                before.remove();
            }
            return counts.complete();
        }
    }

    /// Reports the batches that any recipient rejected before the node was lost. They are no longer in the WAL.
    ///
    /// @return the names of the outputs that have some, and [#STORAGE]
    private Set<String> nameDeadLetters(WalVerifier wal, StoppedNodeBacklogs recipients) throws IOException {
        Set<String> names = new HashSet<>();
        if (hasRefusedBatches(wal.directory().resolveSibling("deadletter"), "storage", "the deadletter directory")) {
            names.add(STORAGE);
        }
        for (String name : recipients.outputs()) {
            if (hasRefusedBatches(recipients.directory(name).letters(), "the output", "the same directory")) {
                names.add(name);
            }
        }
        return names;
    }

    /// Reports the dead letters in one directory.
    ///
    /// @param place where another node expects the files
    private boolean hasRefusedBatches(Path deadLetters, String recipient, String place) throws IOException {
        long count = disk.exists(deadLetters)
                ? disk.list(deadLetters).stream().filter(name -> name.endsWith(".arrows")).count()
                : 0;
        if (count > 0) {
            printError("not delivered: " + CountText.count(count, "batch") + " that " + recipient + " has rejected, in "
                    + deadLetters + ": copy the files to " + place + " of another node while it is stopped");
        }
        return count > 0;
    }

    // --- from both

    private static ResendProgress send(
            BatchSource batches, Optional<OutputConfig> output, @Nullable ResendCheckpoint before,
            ResendProgressPrinter report)
            throws IOException, InterruptedException {
        ResendProgress counts = report.begin(before).run(batches);
        report.printSum(counts, output.isEmpty());
        output.ifPresent(report::printRows);
        return counts;
    }

    private String place() {
        return source.contains("://") ? source : directory().toString();
    }

    private void requireAmong(Set<String> known, OutputConfig output) throws CommandException {
        if (!known.contains(output.name())) {
            throw CommandException.usage("the node of " + place() + " had no output " + output.name()
                    + (known.isEmpty() ? "" : ", only " + String.join(", ", known)));
        }
    }

    private void warnOfRepeats(OutputConfig output) {
        if (output.storesDuplicates()) {
            printLine("sending to output " + output.name() + " (" + output.address()
                    + "), which stores the rows again if a complete replay is repeated or the node starts again");
        }
    }

    /// Names the recipients that need a replay of their own.
    private void nameOthers(Optional<OutputConfig> served, boolean isUndeliveredToStorage,
            List<String> undeliveredOutputs) {
        String remedy = "; send its batches with `openwit wal replay " + place();
        if (isUndeliveredToStorage) {
            printError("also not yet delivered: storage" + remedy + " --endpoint …`");
        }
        undeliveredOutputs.stream()
                .filter(name -> !served.map(OutputConfig::name).equals(Optional.of(name)))
                .forEach(name -> printError("also not yet delivered:"
                        + " output " + name + remedy + " --output " + name + " --config FILE`"));
    }

    private Map<NamedStorageEndpoint, ResendTarget> storage() throws CommandException, ConfigException {
        List<LocalNodeConfig.Storage> known = outputOptions.configuration.storage();
        List<String> chosen = !endpoints.isEmpty() ? endpoints
                : known.isEmpty() ? List.of(FlightSenderOptions.USUAL_ENDPOINT)
                        : known.stream().map(each -> each.address().toString()).toList();
        Map<NamedStorageEndpoint, ResendTarget> targets = new LinkedHashMap<>();
        Set<String> names = new HashSet<>();
        for (String text : chosen) {
            NamedStorageEndpoint to = checked("--endpoint: ", () -> NamedStorageEndpoint.parse(text));
            if (!names.add(to.name())) {
                throw CommandException.usage("--endpoint: two servers have the name " + to.name());
            }
            targets.put(to, ResendTarget.storage(flight.to(to.endpoint(), chosen.size(), known), clocks));
        }
        return targets;
    }

    /// @param from names the WAL, so that the replays of several nodes have files of their own
    /// @return null without `--state` if the recipient drops the batches that it has
    private @Nullable ResendCheckpoint answeredBefore(Optional<OutputConfig> output,
            Map<NamedStorageEndpoint, ResendTarget> storage, String from)
            throws CommandException {
        if (state == null && output.filter(OutputConfig::storesDuplicates).isEmpty()) {
            return null;
        }
        String to = output.map(its -> "output " + its.keyOf(its.selection(), "replay"))
                .orElseGet(() -> storage.keySet().stream().map(NamedStorageEndpoint::toString)
                        .collect(Collectors.joining(" ")));
        try {
            Path file = state != null ? state : usualState(output.orElseThrow(), from);
            ResendCheckpoint before = ResendCheckpoint.open(disk, file, to);
            ResendProgressPrinter.printResumed(before, out());
            return before;
        } catch (IOException e) {
            throw CommandException.failed("--state: " + FailureText.of(e), e);
        }
    }

    private Path usualState(OutputConfig output, String from) throws CommandException, IOException {
        Path here = Path.of("").toRealPath();
        if (!Files.isWritable(here) || !source.contains("://") && here.startsWith(directory().toRealPath())) {
            throw CommandException.usage("a replay to output " + output.name() + " needs a progress file: give --state"
                    + " FILE, or run it from a writable directory outside " + source);
        }
        return here.resolve("replay-" + output.keyOf(output.selection(), from) + ".state");
    }
}
