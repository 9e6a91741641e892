package io.openwit.cli;

import io.openwit.cli.terminal.DefaultDataDirectory;
import io.openwit.cli.terminal.ProgressBar;
import io.openwit.cli.terminal.ProgressBar.Unit;
import io.openwit.disk.FileSystemDisk;
import io.openwit.keys.ConfigException;
import io.openwit.model.BatchId;
import io.openwit.model.CountText;
import io.openwit.model.FailureText;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.model.TextTable;
import io.openwit.output.WalReplay;
import io.openwit.process.CommandException;
import io.openwit.process.ExitCode;
import io.openwit.process.TerminalEscaper;
import io.openwit.wal.WalPosition;
import io.openwit.wal.WalVerifier;
import io.openwit.wal.WalVerifier.Damage;
import io.openwit.wal.WalVerifier.Report;
import io.openwit.wal.WalVerifier.SegmentReport;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `wal ls`, `wal verify`, `wal dump` and `wal replay`.
@Command(
        name = "wal",
        description = "Reads a WAL without opening it. Except for replay, the node may be running.",
        subcommands = {
            WalCommand.List.class,
            WalCommand.Verify.class,
            WalCommand.Dump.class,
            WalReplayCommand.class
        })
final class WalCommand extends CommandGroup {
    /// A command that reads the WAL of a directory.
    abstract static class Reading extends Subcommand {
        @Parameters(paramLabel = "DIR", description = "The data directory of a node, or its subdirectory wal.")
        String source;

        Path directory() {
            return Path.of(source);
        }

        /// @return the exit code
        abstract int read(WalVerifier wal) throws CommandException, ConfigException, IOException, InterruptedException;

        @Override
        public Integer call() throws CommandException, ConfigException, InterruptedException {
            if (source.contains("://")) {
                throw CommandException.usage("only `wal replay` reads a copy of the WAL such as " + source
                        + ": give a node's data directory, or its subdirectory wal");
            }
            Path directory = directory();
            if (!Files.isDirectory(directory)) {
                throw CommandException.usage(
                        directory + " is not a directory: give a node's data directory, or its subdirectory wal");
            }
            try {
                return read(new WalVerifier(new FileSystemDisk(), directory));
            } catch (IOException e) {
                throw CommandException.failed("the WAL in " + directory + " cannot be read: " + FailureText.of(e), e);
            }
        }

        final int print(Report report) throws CommandException {
            if (report.segments().isEmpty() && report.whole()) {
                throw noWal();
            }
            WalCommand.print(report, out());
            report.damages().forEach(this::printDamage);
            return report.whole() ? ExitCode.DONE : ExitCode.FAILED;
        }

        final void printDamage(Damage damage) {
            printError("damaged: " + WalReplay.lineOf(damage));
        }

        final CommandException noWal() {
            return CommandException.failed("there is no WAL in " + directory());
        }
    }

    /// `wal ls DIR`.
    @Command(
            name = "ls",
            defaultValueProvider = DefaultDataDirectory.class,
            footer = DefaultDataDirectory.HELP,
            description = "Lists segments with their positions and batches, and how far each WAL reader (`follower`)"
                    + " has come.")
    static final class List extends Reading {
        @Override
        int read(WalVerifier wal) throws CommandException, IOException {
            // The positions are read first, because the followers of a running node advance in the meantime.
            Map<String, Optional<WalPosition>> followers = wal.followers();
            Report report = wal.list();
            int exitCode = print(report);
            long end = report.segments().stream().mapToLong(SegmentReport::end).max().orElse(0);
            followers.forEach((name, position) -> out().println("follower " + name + ": "
                    + position.map(at -> "position " + at.bytes() + ", " + Math.max(0, end - at.bytes())
                            + " bytes before the end").orElse("its position is damaged")));
            return exitCode;
        }
    }

    /// `wal verify DIR`.
    @Command(
            name = "verify",
            defaultValueProvider = DefaultDataDirectory.class,
            footer = DefaultDataDirectory.HELP,
            description = "Checks every checksum. Exit code 1 if something is damaged.")
    static final class Verify extends Reading {
        @Override
        int read(WalVerifier wal) throws CommandException, IOException {
            Report report;
            try (ProgressBar bar = openBar("verifying", Unit.BYTES)) {
                bar.expect(wal::fileBytes);
                report = new WalVerifier(bar.countingReads(new FileSystemDisk()), directory()).verify();
            }
            int exitCode = print(report);
            if (exitCode == ExitCode.DONE) {
                out().println("every checksum is right");
            }
            return exitCode;
        }
    }

    /// `wal dump DIR`.
    @Command(
            name = "dump",
            defaultValueProvider = DefaultDataDirectory.class,
            footer = DefaultDataDirectory.HELP,
            description = {
                "Prints rows as lines of JSON: batch_id, position, tenant, signal, arrival, row (its number in the"
                        + " batch), duplicate, and otlp: an OTLP/JSON request that has only this row.",
                "Damage is reported on standard error, and the other rows are printed; the exit code is 1 then. Rows"
                        + " that the options leave out are not checked."
            })
    static final class Dump extends Reading {
        private static final int OUT_BYTES = 1 << 16;

        @Option(names = "--tenant", paramLabel = "T", description = "Only rows of this tenant.")
        private @Nullable String tenant;

        @Option(names = "--signal", paramLabel = "logs|traces|metrics", description = "Only rows of this signal.")
        private @Nullable Signal signal;

        @Option(names = "--batch", paramLabel = "ID",
                description = "Only rows of this batch. Exit code 1 if the WAL does not have it.")
        private @Nullable String batch;

        @Option(names = "--from", paramLabel = "POSITION", defaultValue = "0",
                description = "Only batches from this position of the WAL on. `wal ls` lists positions.")
        private long from;

        @Option(names = "--to", paramLabel = "POSITION", description = "Only batches before this position.")
        private long to = Long.MAX_VALUE;

        @Option(names = "--limit", paramLabel = "N", description = "The maximum number of rows.")
        private long limit = Long.MAX_VALUE;

        @Option(names = "--duplicates",
                description = "Also duplicate rows, which are not delivered. If a batch has only such rows, the WAL"
                        + " does not keep them, and otlp is null.")
        private boolean duplicates;

        @Override
        int read(WalVerifier wal) throws CommandException, IOException {
            WalDump.Selection selection = selection();
            // Not the command line's writer, because JSON is UTF-8 whatever the character set of the terminal.
            OutputStream out = TerminalEscaper.filtered(
                    new BufferedOutputStream(new FileOutputStream(FileDescriptor.out), OUT_BYTES));
            WalDump dump = new WalDump(selection, out, this::printDamage);
            Optional<WalPosition> oldest = wal.read(new WalPosition(from), new WalPosition(to), dump);
            try {
                out.flush();
            } catch (IOException e) {
                throw unwritable(e);
            }
            if (dump.outFailure().isPresent()) {
                throw unwritable(dump.outFailure().get());
            }
            if (oldest.isEmpty() && dump.whole()) {
                throw noWal();
            }
            if (selection.batch().isPresent() && oldest.isPresent() && !dump.batchFound()) {
                throw CommandException.failed("batch " + batch + " is not among the rows of " + directory()
                        + ", which begin at position " + oldest.get() + ":"
                        + " older rows are in the archive and in storage");
            }
            return dump.whole() ? ExitCode.DONE : ExitCode.FAILED;
        }

        private static CommandException unwritable(IOException e) {
            return CommandException.failed("rows cannot be written to standard output: " + FailureText.of(e), e);
        }

        private WalDump.Selection selection() throws CommandException {
            if (from < 0 || to < from || limit < 0) {
                throw CommandException.usage("--from and --limit must be 0 or more, and --to must not be below --from");
            }
            return checked(() -> new WalDump.Selection(
                    Optional.ofNullable(tenant).map(TenantId::new), Optional.ofNullable(signal),
                    Optional.ofNullable(batch).map(BatchId::parse), limit, duplicates));
        }
    }

    private static void print(Report report, PrintWriter out) {
        TextTable table = new TextTable().left("file", "node")
                .right("epoch", "first", "end", "groups", "batches", "rows", "duplicates", "copies", "tail_bytes");
        long batches = 0;
        long rows = 0;
        for (SegmentReport segment : report.segments()) {
            table.add(segment.file(), segment.node(), segment.epoch(), segment.first(), segment.end(), segment.groups(),
                    segment.batches(), segment.rows(), segment.duplicates(), segment.copies(), segment.tailBytes());
            batches += segment.batches() - segment.copies();
            rows += segment.rows();
        }
        table.takeLines().forEach(out::println);
        out.printf(Locale.ROOT, "%s, %s, %s%n", CountText.count(report.segments().size(), "file"),
                CountText.count(batches, "batch"), CountText.count(rows, "row"));
    }
}
