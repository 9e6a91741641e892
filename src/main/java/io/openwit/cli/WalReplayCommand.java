package io.openwit.cli;

import static java.util.Objects.requireNonNull;

import io.openwit.base.disk.Disk;
import io.openwit.base.disk.FileDisk;
import io.openwit.base.keys.ConfigException;
import io.openwit.base.objects.ObjectStore;
import io.openwit.base.process.CommandException;
import io.openwit.base.process.ExitCode;
import io.openwit.base.process.SystemClocks;
import io.openwit.cli.terminal.ProgressBar;
import io.openwit.cli.terminal.ProgressBar.Unit;
import io.openwit.follower.handoff.AnsweredBatches;
import io.openwit.follower.handoff.Destination;
import io.openwit.follower.handoff.HandoffConfig;
import io.openwit.follower.handoff.OutputResender;
import io.openwit.follower.handoff.StorageDebt;
import io.openwit.follower.handoff.WalReplay;
import io.openwit.follower.handoff.flight.FlightResender;
import io.openwit.follower.output.LostRecipients;
import io.openwit.follower.output.OutputConfig;
import io.openwit.follower.output.OutputDebt;
import io.openwit.follower.output.OutputDirectory;
import io.openwit.wal.Wal;
import io.openwit.wal.WalPosition;
import io.openwit.wal.WalVerifier;
import io.openwit.wal.WalVerifier.Damage;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// `wal replay DIR --endpoint grpc://host:9401`, and `wal replay DIR --output NAME --config FILE`.
@Command(
        name = "replay",
        description = {
            "Sends the batches that a lost node still owes to storage, each with its own id, or to one output.",
            "DIR may be a copy that lacks files, and is never changed. Storage drops the batches that it already has, so"
                    + " the command may be interrupted and repeated. An OTLP backend stores them again, unless --state"
                    + " is given. Exit code 1 if anything could not be delivered.",
            "DIR may also be processing.wal.copy.url with the name of the node: s3://BUCKET/PATH/NODE or"
                    + " file:///PATH/NODE. That node may be running."
        })
final class WalReplayCommand extends WalCommand.Reading {
    /// Stands for storage among the names of outputs, none of which is empty.
    private static final String STORAGE = "";

    @Option(
            names = "--endpoint",
            defaultValue = "grpc://127.0.0.1:9401",
            paramLabel = "[NAME=]grpc://HOST:PORT",
            description = "An Arrow Flight server, such as a storage node; grpc+tls://HOST:PORT uses TLS. If the node had"
                    + " several endpoints, repeat the option with the values of handoff.flight.endpoints. A single"
                    + " endpoint that is none of them gets all batches. Default: ${DEFAULT-VALUE}")
    private List<String> endpoints;

    @Mixin
    private FlightOptions flight = new FlightOptions();

    @Mixin
    private OutputOptions outputOptions = new OutputOptions();

    @Option(names = "--state", paramLabel = "FILE",
            description = "A file that keeps the answers until everything was sent, so that an interrupted replay"
                    + " continues. Default: the next replay sends all batches again.")
    private @Nullable Path state;

    private final SystemClocks clocks = new SystemClocks();
    private final Disk disk = new FileDisk();

    /// Prints what happens.
    private final class Printer implements WalReplay.Listener {
        private final PrintWriter out = spec.commandLine().getOut();
        private final PrintWriter err = spec.commandLine().getErr();
        private final ProgressBar bar;
        private final SendingProgress progress;

        Printer(ProgressBar bar) {
            this.bar = bar;
            progress = new SendingProgress(clocks, bar);
        }

        @Override
        public void reached(long bytes) {
            bar.show(bytes);
        }

        @Override
        public void damaged(Damage damage) {
            WalCommand.tell(damage, err);
        }

        @Override
        public void undelivered(String why) {
            err.println("not delivered: " + why);
        }

        @Override
        public void sent(WalReplay.Counts counts) {
            progress.show(
                    out, counts.answered() + counts.answeredBefore(), counts.batches(), counts.rows(), counts.bytes());
        }
    }

    @Override
    public Integer call() throws CommandException, ConfigException, InterruptedException {
        if (!source.contains("://")) {
            return super.call();
        }
        Optional<OutputConfig> output = outputOptions.read(spec, true);
        Map<Destination, HandoffConfig> configs = configs();
        try (ObjectStore store = outputOptions.objects()) {
            CopyReplaying copy = new CopyReplaying(store, source, spec.commandLine());
            try (AnsweredBatches before = answeredBefore(output.map(WalReplayCommand::key).orElse(key(configs)))) {
                boolean isComplete = output.isPresent()
                        ? copy.toOutput(output.get(), Optional.ofNullable(before))
                        : copy.toStorage(configs, Optional.ofNullable(before));
                if (before != null && isComplete) {
                    before.remove();
                }
                return isComplete ? ExitCode.DONE : ExitCode.FAILED;
            }
        } catch (IOException e) {
            throw CommandException.failed("--state: " + e.getMessage(), e);
        }
    }

    private static String key(OutputConfig output) {
        return "output " + output.keyOf(output.selection(), "replay");
    }

    private static String key(Map<Destination, HandoffConfig> configs) {
        return configs.keySet().stream().map(Destination::toString).collect(Collectors.joining(" "));
    }

    @Override
    int read(WalVerifier wal) throws CommandException, ConfigException, IOException, InterruptedException {
        Optional<OutputConfig> output = outputOptions.read(spec);
        Map<Destination, HandoffConfig> configs = configs();
        if (wal.isOpen()) {
            throw CommandException.usage("the node of " + directory() + " is running, and sends its batches itself");
        }
        if (!Wal.isIn(disk, wal.directory()) && wal.followers().isEmpty()) {
            throw noWal();
        }
        LostRecipients recipients = new LostRecipients(disk, wal);
        List<String> owed = recipients.owedOutputs();
        Set<String> withLetters = nameLetters(wal, recipients);
        boolean isComplete;
        if (output.isPresent()) {
            isComplete = toOutput(wal, recipients, output.get()) && !withLetters.contains(output.get().name());
            if (recipients.isStorageOwed()) {
                tell("also owed: storage; send its batches with `openwit wal replay " + directory() + " --endpoint …`");
            }
        } else if (recipients.hasOnlyOutputs()) {
            spec.commandLine().getOut().println(
                    "nothing is sent: the node ran with handoff.enabled: false, and owes storage nothing");
            isComplete = owed.isEmpty() && withLetters.isEmpty();
        } else {
            isComplete = toStorage(wal, configs) && !withLetters.contains(STORAGE);
        }
        owed.stream()
                .filter(name -> !output.map(OutputConfig::name).equals(Optional.of(name)))
                .forEach(name -> tell("also owed: output " + name + "; send its batches with `openwit wal replay "
                        + directory() + " --output " + name + " --config FILE`"));
        return isComplete ? ExitCode.DONE : ExitCode.FAILED;
    }

    // --- to an output

    private boolean toOutput(WalVerifier wal, LostRecipients recipients, OutputConfig output)
            throws CommandException, IOException, InterruptedException {
        String name = output.name();
        SortedSet<String> known = recipients.outputs();
        if (!known.contains(name)) {
            throw CommandException.usage("the node of " + directory() + " had no output " + name
                    + (known.isEmpty() ? "" : ", only " + String.join(", ", known)));
        }
        OutputDirectory files = recipients.directory(name);
        warnOfRepeats(recipients, output, files);
        WalPosition first = recipients.position(name);
        WalReplay.Counts counts;
        try (AnsweredBatches before = answeredBefore(key(output))) {
            OutputResender connection = OutputOptions.connect(output, output.selection());
            OutputDebt debt = new OutputDebt(output, files, first, connection);
            try (ProgressBar bar = openBar();
                    WalReplay replay = new WalReplay(wal, debt, Optional.ofNullable(before), new Printer(bar))) {
                bar.expect(replay::backlogBytes);
                counts = replay.run();
                if (before != null && counts.complete()) {
                    before.remove();
                }
                printSum(counts, "");
                OutputOptions.print(connection, spec);
            }
        }
        long gaps = recipients.gapsOf(name);
        if (gaps > 0) {
            tell("not delivered: the output has skipped batches in " + gaps + " gaps: send them with `openwit archive"
                    + " restore DATA_DIR --output " + name + " --config FILE --gaps`");
        }
        return counts.complete() && gaps == 0;
    }

    private void warnOfRepeats(LostRecipients recipients, OutputConfig output, OutputDirectory files) {
        if (!recipients.hasPosition(output.name())) {
            tell("openwit: warning: the output's position is missing or damaged, so it gets all that the WAL has");
        } else if (output.isOtlp() && !disk.exists(files.path())) {
            tell("openwit: warning: " + files.path() + " is missing, so rows that the backend has taken may be sent"
                    + " again");
        }
        if (output.isOtlp()) {
            spec.commandLine().getOut().println("sending to output " + output.name() + " (" + output.address()
                    + "), which stores the rows again if the replay is repeated or the node starts again");
        }
    }

    // --- to storage

    private boolean toStorage(WalVerifier wal, Map<Destination, HandoffConfig> configs)
            throws CommandException, IOException, InterruptedException {
        StorageDebt.Connector connector = to -> new FlightResender(requireNonNull(configs.get(to)), clocks);
        ProgressBar bar = openBar();
        Printer printer = new Printer(bar);
        try (bar;
                AnsweredBatches before = answeredBefore(key(configs));
                WalReplay replay = new WalReplay(
                        wal, new StorageDebt(disk, wal, List.copyOf(configs.keySet()), connector, printer::undelivered),
                        Optional.ofNullable(before), printer)) {
            bar.expect(replay::backlogBytes);
            WalReplay.Counts counts = replay.run();
            if (before != null && !replay.anyFailed()) {
                before.remove();
            }
            printSum(counts, "; " + counts.rows() + " rows, " + counts.bytes() + " bytes");
            return counts.complete();
        }
    }

    private Map<Destination, HandoffConfig> configs() throws CommandException {
        Map<Destination, HandoffConfig> configs = new LinkedHashMap<>();
        Set<String> names = new HashSet<>();
        for (String text : endpoints) {
            try {
                Destination to = Destination.parse(text);
                if (!names.add(to.name())) {
                    throw CommandException.usage("--endpoint: two endpoints have the name " + to.name());
                }
                configs.put(to, flight.to(to.endpoint(), endpoints.size()));
            } catch (IllegalArgumentException e) {
                throw CommandException.usage("--endpoint: " + e.getMessage(), e);
            }
        }
        return configs;
    }

    // --- both

    private ProgressBar openBar() {
        return ProgressBar.open(spec.commandLine(), clocks, "replaying", Unit.BYTES);
    }

    /// Reports the batches that any recipient refused before the node was lost. They are no longer in the WAL.
    ///
    /// @return the names of the outputs that have some, and [#STORAGE]
    private Set<String> nameLetters(WalVerifier wal, LostRecipients recipients) throws IOException {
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
    private boolean hasRefusedBatches(Path letters, String recipient, String place) throws IOException {
        long count = disk.exists(letters)
                ? disk.list(letters).stream().filter(name -> name.endsWith(".arrows")).count()
                : 0;
        if (count > 0) {
            tell("not delivered: " + count + " batches that " + recipient + " has refused are in " + letters
                    + ": copy their files to " + place + " of another node while it is stopped");
        }
        return count > 0;
    }

    /// @param to what the answers are valid for
    /// @return null without `--state`
    private @Nullable AnsweredBatches answeredBefore(String to) throws CommandException {
        if (state == null) {
            return null;
        }
        try {
            AnsweredBatches before = AnsweredBatches.open(disk, state, to);
            if (before.size() > 0) {
                spec.commandLine().getOut().println(
                        "continuing: " + before.size() + " batches were answered before (" + state + ")");
            }
            return before;
        } catch (IOException e) {
            throw CommandException.failed("--state: " + e.getMessage(), e);
        }
    }

    private void printSum(WalReplay.Counts counts, String ending) {
        spec.commandLine().getOut().printf(
                Locale.ROOT, "%d batches: %d answered, %d answered before, %d refused; %d damaged places%s%n",
                counts.batches(), counts.answered(), counts.answeredBefore(), counts.refused(), counts.damaged(),
                ending);
    }

    private void tell(String line) {
        spec.commandLine().getErr().println(line);
    }
}
