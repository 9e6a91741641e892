package io.openwit.cli;

import io.openwit.cli.terminal.ArgumentEncodingCheck;
import io.openwit.cli.terminal.GroupedCommandList;
import io.openwit.keys.ConfigException;
import io.openwit.model.FailureText;
import io.openwit.natives.NativeLoadFailureExplainer;
import io.openwit.process.CommandException;
import io.openwit.process.DnsCacheSettings;
import io.openwit.process.ExitCode;
import io.openwit.process.JvmTempDirectoryChooser;
import io.openwit.process.ProcessLog;
import io.openwit.process.Release;
import io.openwit.process.TerminalEscaper;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.AutoComplete.GenerateCompletion;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExecutionException;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/// The program: `openwit COMMAND`. An error is one line on standard error, and the exit code tells its kind.
///
/// The locale is English on every machine. A locale at each call would miss the libraries, and one missed `%06d` puts
/// Arabic digits into the name of a WAL segment.
@Command(
        name = "openwit",
        description = "A durable ingestion pipeline for logs, traces and metrics.",
        mixinStandardHelpOptions = true,
        versionProvider = Main.Version.class,
        synopsisSubcommandLabel = "COMMAND",
        commandListHeading = "%nExample:%n"
                + "  openwit run                # and in a second terminal:%n"
                + "  openwit import app.log%n"
                + "  openwit query \"select time, body from logs limit 10\"%n",
        footer = {
            "",
            "Exit codes: 0 done, 1 failed, 2 bad usage or configuration, 3 a disk or an internal check failed.",
            "OPENWIT_CONFIG is the default of --config, except beside --url or --endpoint.",
            "openwit COMMAND --help lists the options of a command."
        })
public final class Main implements Runnable {
    private static final List<Class<?>> COMMANDS = List.of(
            DemoCommand.class,
            RunCommand.class,
            ImportCommand.class,
            LoadCommand.class,
            TopCommand.class,
            QueryCommand.class,
            TailCommand.class,
            TraceCommand.class,
            BatchCommand.class,
            WalCommand.class,
            ArchiveCommand.class,
            CostCommand.class,
            BackupCommand.class,
            LakeCommand.class,
            DeadletterCommand.class,
            EraseCommand.class,
            ClusterCommand.class,
            DrainCommand.class,
            DrainCommand.Undrain.class,
            ConfigCommand.class,
            NormalizeCommand.class,
            TokenCommand.class,
            PrepareCommand.class);

    /// The commands that steer the terminal themselves.
    private static final Set<String> DRAWING = Set.of("demo", "top");

    @Spec
    private CommandSpec spec;

    @Option(names = "--verbose", scope = ScopeType.INHERIT,
            description = "Writes more log lines, and the stack traces of errors.")
    private boolean verbose;

    private Main() {}

    public static void main(String[] arguments) {
        // The machine's locale would put its own digits into the names of files, and into SQL.
        Locale.setDefault(Locale.US);
        // Set before any code asks for a logger.
        System.setProperty("java.util.logging.manager", "io.openwit.process.ProcessLog$Manager");
        DnsCacheSettings.shorten();
        if (Arrays.stream(arguments).filter(word -> !word.startsWith("-")).findFirst().equals(Optional.of("run"))) {
            NodeLogSetup.beforeConfiguration(List.of(arguments));
        }
        // To read the options of all commands takes a fifth of a second.
        List<Class<?>> named = COMMANDS.stream()
                .filter(type -> arguments.length > 0 && type.getAnnotation(Command.class).name().equals(arguments[0]))
                .toList();
        System.exit((named.isEmpty() ? commandLine() : commandLine(named)).execute(arguments));
    }

    /// The command line with all its commands. [CommandLine#execute] returns the exit code.
    public static CommandLine commandLine() {
        // The module with the benchmarks stands on this one, so its command is found at run time.
        Stream<Class<?>> added = ServiceLoader.load(Subcommand.class).stream().map(ServiceLoader.Provider::type);
        return commandLine(Stream.concat(COMMANDS.stream(), added).toList());
    }

    private static CommandLine commandLine(List<Class<?>> commands) {
        Main main = new Main();
        CommandLine line = new CommandLine(main);
        commands.forEach(line::addSubcommand);
        CommandLine completion = new CommandLine(GenerateCompletion.class);
        completion.getCommandSpec().usageMessage().description(
                "Prints the shell completion for bash and zsh.",
                "Load it with: source <(openwit generate-completion)");
        line.addSubcommand(completion);
        line.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, GroupedCommandList::render);
        line.setCaseInsensitiveEnumValuesAllowed(true);
        line.setExecutionStrategy(parsed -> {
            ProcessLog.begin(main.verbose ? Level.FINE : Level.INFO);
            filterOutput(parsed);
            refuseGarbled(parsed);
            ConfigFileVariable.apply(parsed.asCommandLineList().getLast());
            return execute(parsed);
        });
        line.setParameterExceptionHandler(Main::badUsage);
        line.setExecutionExceptionHandler(main::failed);
        return line;
    }

    boolean isVerbose() {
        return verbose;
    }

    /// Any line of a command may quote a client or a backend. The help keeps its colours.
    private static void filterOutput(ParseResult parsed) {
        List<CommandLine> lines = parsed.asCommandLineList();
        if (lines.stream().noneMatch(line -> line.isUsageHelpRequested() || DRAWING.contains(line.getCommandName()))) {
            CommandLine root = lines.getFirst();
            root.setOut(TerminalEscaper.filtered(root.getOut())).setErr(TerminalEscaper.filtered(root.getErr()));
        }
    }

    private static void refuseGarbled(ParseResult parsed) {
        ArgumentEncodingCheck.problem(parsed.originalArgs(), System.getProperty("sun.jnu.encoding", "UTF-8"))
                .ifPresent(problem -> {
                    throw new ParameterException(parsed.asCommandLineList().getLast(), problem);
                });
    }

    private static int execute(ParseResult parsed) {
        CommandLine line = parsed.asCommandLineList().getLast();
        try {
            // A node knows its data directory. Another command may need no native library, so it goes on in any case.
            if (!(line.getCommand() instanceof RunCommand)) {
                JvmTempDirectoryChooser.settle(() -> JvmTempDirectoryChooser.near(parsed.originalArgs()))
                        .ifPresent(problems -> Logger.getLogger(Main.class.getName())
                                .fine("native libraries cannot be unpacked: " + problems));
            }
            return new CommandLine.RunLast().execute(parsed);
        } catch (CommandException | InterruptedException e) {
            throw new ExecutionException(line, "the temporary directory cannot be changed", e);
        } catch (LinkageError e) {
            String words = NativeLoadFailureExplainer.explain(e).orElseThrow(() -> e);
            throw new ExecutionException(line, words, CommandException.failed(words, e));
        }
    }

    /// Reports that the command is missing.
    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "a command is missing");
    }

    private static int badUsage(ParameterException e, String[] arguments) {
        CommandLine line = e.getCommandLine();
        String name = line.getCommandSpec().qualifiedName();
        return printError(line, ExitCode.USAGE, oneLine(CommandErrorText.ofUsage(e)) + " (" + name + " --help)");
    }

    private int failed(Exception e, CommandLine line, ParseResult parsed) {
        if (verbose) {
            ProcessLog.printStackTrace(line.getErr(), e);
        }
        return switch (e) {
            case CommandException known -> printError(line, known.exitCode(),
                    oneLine(CommandErrorText.of(known, line.getCommandSpec().qualifiedName())));
            case ConfigException known -> printError(line, ExitCode.USAGE, oneLine(CommandErrorText.of(known)));
            case InterruptedException _ -> printError(line, ExitCode.FAILED, "interrupted");
            default -> printError(line, ExitCode.FAILED, NativeLoadFailureExplainer.explain(e)
                    .orElseGet(() -> oneLine(FailureText.of(e)) + (verbose ? "" : " (--verbose shows where)")));
        };
    }

    private static int printError(CommandLine line, int exitCode, String message) {
        ProcessLog.printLastError(line.getErr(), message);
        return exitCode;
    }

    private static String oneLine(@Nullable String message) {
        return String.valueOf(message).strip().replaceAll("\\s*[\\r\\n]+\\s*", " ");
    }

    /// The answer to `--version`.
    static final class Version implements IVersionProvider {
        @Override
        public String[] getVersion() {
            return new String[] {"openwit " + Release.version()};
        }
    }
}
