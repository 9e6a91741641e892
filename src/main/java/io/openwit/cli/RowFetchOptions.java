package io.openwit.cli;

import com.google.common.io.Closer;
import io.openwit.base.disk.Disk;
import io.openwit.base.model.Signal;
import io.openwit.base.process.CommandException;
import io.openwit.base.process.SystemClocks;
import io.openwit.cli.terminal.ResendProgressPrinter;
import io.openwit.follower.archive.ArchiveSelection;
import io.openwit.follower.archive.scan.ArchivedRowFilter;
import io.openwit.follower.archive.scan.ScannedArchive;
import io.openwit.follower.handoff.select.OutputRowSelection;
import io.openwit.follower.output.ArchiveToOutputRestorer.Request;
import io.openwit.follower.output.ArchivedRowFetcher;
import io.openwit.follower.output.OutputConfig;
import io.openwit.follower.output.RestoreNotes;
import io.openwit.follower.resend.Resend;
import io.openwit.follower.resend.ResendProgress;
import io.openwit.follower.resend.ResendTarget;
import io.openwit.wire.condition.Condition;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options of `archive restore` that choose single rows for an output, and the work that they ask for.
final class RowFetchOptions {
    static final List<String> NAMES = List.of("--left-out", "--where", "--trace", "--dry-run");

    @Option(
            names = "--left-out",
            description = "With --output: backfills the rows that the output has not sent; a second run sends nothing."
                    + " The keys signals and tenants apply, but select does not.")
    private boolean leftOut;

    @Option(names = "--where", paramLabel = "CONDITION",
            description = "With --output: only the rows that meet this condition in SQL.")
    private @Nullable String where;

    @Option(names = "--trace", paramLabel = "ID", description = "With --output: only the spans and logs of this trace.")
    private @Nullable String trace;

    @Option(names = "--dry-run", description = "With --output: prints the rows and bytes, and sends nothing.")
    private boolean isDryRun;

    boolean isGiven() {
        return leftOut || where != null || trace != null || isDryRun;
    }

    boolean isLeftOut() {
        return leftOut;
    }

    /// Whether the rows do not depend on which traces the output has kept.
    boolean ignoresKeptTraces() {
        return leftOut || trace != null;
    }

    /// Keeps a second command from sending the same rows, as far as it runs on this machine.
    ///
    /// @param locks takes the locks
    void lock(Disk disk, ScannedArchive archive, OutputConfig output, Closer locks) throws IOException {
        Path ofBuckets = Path.of(System.getProperty("java.io.tmpdir"));
        List<Path> folders = switch (archive) {
            case ScannedArchive.OnDisk own when own.copy().isPresent() -> List.of(own.reader().directory(), ofBuckets);
            case ScannedArchive.OnDisk own -> List.of(own.reader().directory());
            case ScannedArchive.InBucket _ -> List.of(ofBuckets);
        };
        for (Path folder : leftOut && !isDryRun ? folders : List.<Path>of()) {
            Path file = folder.resolve("restore-left-out-" + output.recordOwner().address() + ".lock");
            locks.register(disk.lock(file).orElseThrow(
                    () -> new IOException("another command is sending these rows, and has locked " + file)));
        }
    }

    /// @return whether the backend has all rows that were asked for
    boolean fetch(Subcommand command, ScannedArchive archive, Request asked, ResendProgressPrinter report)
            throws CommandException, IOException, InterruptedException {
        OutputConfig output = asked.output();
        OutputRowSelection selection = leftOut ? asked.selection().withAllRows()
                : trace != null ? asked.selection().withAllTraces() : asked.selection();
        ArchivedRowFetcher.Request request =
                new ArchivedRowFetcher.Request(asked.part(), filter(asked.part(), command), selection, leftOut);
        Optional<ResendTarget> target =
                isDryRun ? Optional.empty() : Optional.of(OutputResendOptions.target(output, OutputRowSelection.ALL));
        if (!leftOut && !isDryRun) {
            command.say(
                    "output " + output.name() + " stores again what it already has; --left-out sends only the rest");
        }
        Resend resend = report.begin(null);
        SecureRandom random = new SecureRandom();
        SystemClocks clocks = new SystemClocks();
        try (RestoreNotes notes = new RestoreNotes(archive, output, clocks, random, resend::damaged,
                leftOut ? Optional.empty() : Optional.of(command::warn))) {
            ArchivedRowFetcher fetcher = new ArchivedRowFetcher(archive, request, notes, target, random);
            ResendProgress counts = resend.run(fetcher);
            print(command, output, fetcher.result());
            if (archive instanceof ScannedArchive.InBucket
                    && asked.part().toArrivalNanos() > clocks.wallNanos() - RestoreNotes.UPLOAD.toNanos()) {
                command.say("not sent: rows that a node has not uploaded yet, normally those of the last minute;"
                        + " repeat the command later");
            }
            if (trace != null && !fetcher.result().hasMatches()) {
                command.tell("missing: the archive has no matching row of this trace in that time range");
                return false;
            }
            return counts.complete() && fetcher.result().unknown().isEmpty();
        } finally {
            target.ifPresent(_ -> report.printRows(output));
        }
    }

    private ArchivedRowFilter filter(ArchiveSelection part, Subcommand command) throws CommandException {
        String id = trace;
        return new ArchivedRowFilter(where == null ? Map.of() : conditions(where, part, command),
                id == null ? Optional.empty()
                        : Optional.of(Subcommand.checked("--trace ", () -> ArchivedRowFilter.traceIdOf(id))));
    }

    /// Without `--signal`, a condition applies to the signals that have its columns.
    private static Map<Signal, Condition> conditions(String text, ArchiveSelection part, Subcommand command)
            throws CommandException {
        Map<Signal, Condition> conditions = new EnumMap<>(Signal.class);
        SequencedMap<Signal, String> mistakes = new LinkedHashMap<>();
        for (Signal signal : part.signal().map(List::of).orElse(List.of(Signal.values()))) {
            try {
                conditions.put(signal, Condition.parse(signal, text));
            } catch (IllegalArgumentException e) {
                mistakes.put(signal, String.valueOf(e.getMessage()));
            }
        }
        if (conditions.isEmpty()) {
            throw CommandException.usage("--where has a mistake: " + mistakes.firstEntry().getValue());
        }
        if (!mistakes.isEmpty()) {
            command.say("--where applies only to " + conditions.keySet().stream().map(Signal::label).toList());
        }
        return conditions;
    }

    private void print(Subcommand command, OutputConfig output, ArchivedRowFetcher.Result result) {
        command.say((isDryRun ? "would send " : "found ") + result.rows() + " rows, " + result.bytes()
                + " bytes, for output " + output.name()
                + (leftOut ? "; " + result.sentBefore() + " rows were already sent" : ""));
        if (result.rejectedBefore() > 0) {
            command.say("not sent: " + result.rejectedBefore() + " rows that went to the dead letters, or were in"
                    + " requests of which the backend has rejected a part");
        }
        result.ahead().ifPresent(rows -> command.say(
                "not sent: " + rows + ", because the output has not processed them yet; repeat the command later"));
        result.unknown().forEach(rows -> command.tell("missing: no record says what the output has sent of " + rows
                + "; they are not sent. A restore of that time range with --all-rows sends them, including those that"
                + " the backend already has"));
    }
}
