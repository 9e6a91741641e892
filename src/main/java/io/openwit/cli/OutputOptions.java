package io.openwit.cli;

import io.openwit.config.ConfigException;
import io.openwit.config.Overrides;
import io.openwit.config.rules.NamedOutput;
import io.openwit.handoff.OutputResender;
import io.openwit.handoff.select.Selection;
import io.openwit.objects.ObjectStore;
import io.openwit.output.OutputConfig;
import io.openwit.output.OutputResenders;
import io.openwit.process.CommandException;
import io.openwit.process.SystemClocks;
import io.openwit.reload.MistakenFileException;
import io.openwit.tls.ClientTls;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;

/// The options of a command that sends batches to an output in place of storage.
final class OutputOptions {
    /// The output that `--forward` adds.
    private static final String FORWARD = "forward";

    private static final Set<String> OWN = Set.of("--output", "--forward");
    private static final Set<String> CONFIGURATION = Set.of("--config", "--set");

    /// The options for storage. The configuration says these things for an output.
    private static final Set<String> FOR_STORAGE = Set.of(
            "--endpoint", "--all", "--assume-endpoints", "--token-file", "--ca", "--cert", "--key", "--server-cert",
            "--acknowledge", "--compression");

    @Option(names = "--output", paramLabel = "NAME", description = "Sends to this output of the node, not to storage.")
    private @Nullable String name;

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "A configuration that has the output, or the object_store of an archive in a bucket.")
    private @Nullable Path file;

    @Option(
            names = "--set",
            paramLabel = "KEY=VALUE",
            description = "With --output or a bucket: replaces a value of the file. Can be given several times.")
    private List<String> sets = List.of();

    @Option(
            names = "--forward",
            paramLabel = "URL",
            description = "As for run: adds an output named forward, which is then the default of --output.")
    private @Nullable String forward;

    /// The output that the command sends to; empty for storage.
    ///
    /// @param forOutputs the command's further options that apply only to an output
    /// @throws CommandException options for storage and for an output are mixed
    Optional<OutputConfig> read(CommandSpec command, String... forOutputs) throws CommandException, ConfigException {
        return read(command, false, forOutputs);
    }

    /// @param hasBucket whether the command needs the configuration even without an output
    Optional<OutputConfig> read(CommandSpec command, boolean hasBucket, String... forOutputs)
            throws CommandException, ConfigException {
        boolean isOutput = name != null || forward != null;
        for (OptionSpec option : command.commandLine().getParseResult().matchedOptions()) {
            String given = option.longestName();
            if (isOutput && FOR_STORAGE.contains(given)) {
                throw CommandException.usage(given + " does not apply to an output, which has its configuration");
            }
            boolean isUnused = CONFIGURATION.contains(given) && !hasBucket;
            if (!isOutput && (isUnused || OWN.contains(given) || List.of(forOutputs).contains(given))) {
                throw CommandException.usage(given + " needs --output NAME");
            }
        }
        if (!isOutput) {
            return Optional.empty();
        }
        Overrides overrides = new Overrides(System.getenv(), sets, Optional.empty(), Optional.ofNullable(forward));
        return Optional.of(
                NamedOutput.read(name == null ? FORWARD : name, Optional.ofNullable(file), overrides, System::getenv));
    }

    /// The store of the configuration's section `object_store`. The caller closes it.
    ObjectStore objects() throws ConfigException {
        return ArchiveOptions.connect(file, sets);
    }

    /// @throws CommandException a file with a certificate or a token cannot be used
    static OutputResender connect(OutputConfig output, Selection selection) throws CommandException {
        try {
            Optional<ClientTls> tls = output.usesTls() ? Optional.of(ClientTls.of(output.tls())) : Optional.empty();
            return OutputResenders.of(output, tls, selection, new SystemClocks(), new SplittableRandom());
        } catch (MistakenFileException | IOException e) {
            throw CommandException.usage("output " + output.name() + ": " + e.getMessage(), e);
        }
    }

    /// Prints what has become of the rows.
    static void print(OutputResender connection, CommandSpec command) {
        OutputResender.RowResults rows = connection.results();
        if (rows.rejected() > 0) {
            command.commandLine().getErr().println("rejected: " + connection.endpoint() + " has rejected "
                    + rows.rejected() + " rows without naming them: " + rows.rejection());
        }
        command.commandLine().getOut().println("rows: " + rows.taken() + " taken, " + rows.refused() + " refused, "
                + rows.rejected() + " rejected in a partial success");
    }
}
