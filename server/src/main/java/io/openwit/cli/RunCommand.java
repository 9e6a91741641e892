package io.openwit.cli;

import io.openwit.admin.backup.BackupRefusedException;
import io.openwit.config.ConfigOverrides;
import io.openwit.config.IsolatedRunIgnoredKeys;
import io.openwit.config.check.ContainerMemoryLimit;
import io.openwit.config.check.CrossKeyChecks;
import io.openwit.config.check.MemoryPlan;
import io.openwit.keys.Config;
import io.openwit.keys.ConfigException;
import io.openwit.keys.NodeSettings;
import io.openwit.keys.ProcessRole;
import io.openwit.model.FailureText;
import io.openwit.natives.NativeLibraryDirectory;
import io.openwit.natives.NativeLoadFailureExplainer;
import io.openwit.natives.Platform;
import io.openwit.node.NodeRuntime;
import io.openwit.process.CommandException;
import io.openwit.process.DataDirectory;
import io.openwit.process.ExitCode;
import io.openwit.process.HeapSizeRestart;
import io.openwit.process.JvmFlagChecker;
import io.openwit.process.JvmTempDirectoryChooser;
import io.openwit.process.ProcessSettings;
import io.openwit.process.RootStartCheck;
import io.openwit.process.SighupHandler;
import io.openwit.reload.ReloadRequests;
import io.openwit.wal.ForeignWalException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// `run`.
@Command(
        name = "run",
        description = {
            "Runs a node. Prints one line when its ports are open: ready grpc=HOST:PORT http=… bulk=… flight=… admin=…",
            "SIGTERM stops it gracefully with exit code 0, or 143 while the JVM is starting.",
            "SIGHUP reloads its tokens, rules, certificates and header files."
        })
final class RunCommand extends Subcommand {
    private static final Logger LOG = Logger.getLogger(RunCommand.class.getName());

    /// Tells the script `openwit` to leave the AOT cache out. It is a harmless JVM flag for other callers.
    private static final String NO_AOT = "-Dopenwit.aot=no-room";

    /// A stop is abandoned this long after its configured time. Only a disk that hangs delays it so much.
    private static final Duration STOP_MARGIN = Duration.ofMinutes(1);

    @Option(names = "--config", paramLabel = "FILE",
            description = "A configuration in YAML; see docs/openwit.example.yaml.")
    private @Nullable Path file;

    @Option(
            names = "--set",
            paramLabel = "KEY=VALUE",
            description = "Replaces a value of the file or the environment. Can be given several times.")
    private List<String> sets = List.of();

    @Option(names = "--role", paramLabel = "ROLE", description = "standalone, gateway, ingest, storage or control.")
    private @Nullable String role;

    @Option(
            names = "--forward",
            paramLabel = "URL",
            description = "Sends all rows to an OTLP/HTTP backend instead of storage: adds an output named forward, and"
                    + " sets handoff.enabled to false.")
    private @Nullable String forward;

    @Option(
            names = "--isolated",
            description = "For a restored backup: the node connects to no output, bucket, catalog, Kafka, cluster,"
                    + " external Postgres, remote storage or tracing endpoint. The WAL keeps their backlog for a later"
                    + " start without this option.")
    private boolean isIsolated;

    /// The script `openwit` asks for the heap before it starts a JVM that has options of the user.
    @Option(names = "--print-heap", hidden = true)
    private boolean printHeap;

    /// The training of the AOT cache and the demo inherit the user's environment, whose settings are not for them.
    @Option(names = "--ignore-environment", hidden = true)
    private boolean ignoresEnvironment;

    @Override
    public Integer call() throws CommandException, ConfigException, InterruptedException {
        JvmFlagChecker.check();
        if (printHeap) {
            MemoryPlan plan = plan();
            printLine(String.join(" ", jvmFlags(plan)) + (plan.hasRoomForAotCache() ? "" : " " + NO_AOT));
            return ExitCode.DONE;
        }
        if (HeapSizeRestart.isProvisional()) {
            restartIfThePlanNeedsOtherFlags();
        }
        prepareNativeCode();
        SighupHandler.listen(ReloadRequests::add);
        Config config = read(Optional.ofNullable(file));
        JvmTempDirectoryChooser.logMove();
        if (file == null) {
            Stream.of("openwit.yaml", "openwit.yml").filter(name -> Files.isRegularFile(Path.of(name)))
                    .forEach(name -> LOG.info(name + " is not read: start with --config " + name + " to use it"));
        }
        CrossKeyChecks.warnings(config, Instant.now()).forEach(LOG::warning);
        if (forward != null && !config.get(NodeSettings.DEPLOYMENT_ROLE).hasIngest()) {
            LOG.warning("--forward has no effect, because only the roles standalone and ingest have outputs");
        }
        if (isIsolated) {
            ProcessRole own = config.get(NodeSettings.DEPLOYMENT_ROLE);
            if (own == ProcessRole.GATEWAY || own == ProcessRole.CONTROL) {
                throw CommandException.usage("--isolated: role " + own.label() + " cannot run without other nodes");
            }
            String ignored = String.join(", ", config.differences(config.beforeIsolation()));
            LOG.warning("the node is isolated" + (ignored.isEmpty() ? "" : ", and ignores these keys: " + ignored));
        }
        Duration stopLimit = STOP_MARGIN
                .plusMillis(config.get(ProcessSettings.SHUTDOWN_DELAY_MS))
                .plusMillis(config.get(ProcessSettings.SHUTDOWN_MS));
        try (StopSignalInterrupter signal = StopSignalInterrupter.listen(stopLimit)) {
            NodeRuntime node = new NodeRuntime(config, ExitCode::poisoned);
            try {
                node.start();
                printLine(node.readyLine());
                mentionMissingCache(config);
                signal.await();
            } catch (ForeignWalException | BackupRefusedException e) {
                throw CommandException.usage("the node does not start: " + e.getMessage(), e);
            } catch (IOException e) {
                if (!signal.given()) {
                    throw CommandException.failed("the node does not start: " + FailureText.of(e), e);
                }
                LOG.log(Level.FINE, "the start was interrupted", e);
            } catch (CommandException | InterruptedException e) {
                // The interrupt of a stop can also make a step fail, such as the opening of a port.
                if (!signal.given()) {
                    throw e;
                }
                LOG.log(Level.FINE, "asked to stop", e);
            } finally {
                signal.beginCleaning();
                node.stop();
            }
            LOG.info("node stopped");
        }
        return ExitCode.DONE;
    }

    private static void mentionMissingCache(Config config) {
        // The script `openwit` sets this property to its own path if it has no cache and can make one.
        String script = System.getProperty("openwit.prepare");
        if (script != null && MemoryPlan.of(config, ContainerMemoryLimit.limitBytes()).hasRoomForAotCache()) {
            LOG.info("there is no AOT cache, so the node takes longer to reach its speed: `" + script
                    + " prepare` makes it");
        }
    }

    /// @throws ConfigException the configuration has an error, or is incomplete without a file that is a pipe
    private MemoryPlan plan() throws CommandException, ConfigException {
        // A pipe can be read only once, and the node has to read it.
        return MemoryPlan.ofStart(read(Optional.ofNullable(file).filter(Files::isRegularFile)));
    }

    private static List<String> jvmFlags(MemoryPlan plan) {
        return plan.jvmFlags(Runtime.getRuntime().availableProcessors());
    }

    private void restartIfThePlanNeedsOtherFlags() throws CommandException, InterruptedException {
        try {
            MemoryPlan plan = plan();
            HeapSizeRestart.ensure(jvmFlags(plan), plan.hasRoomForAotCache());
        } catch (ConfigException e) {
            LOG.log(Level.FINE, "the heap stays as it is, and the start reports any mistake", e);
        }
    }

    /// May start the JVM again, with another temporary directory.
    ///
    /// @throws CommandException native libraries cannot run here
    private void prepareNativeCode() throws CommandException, ConfigException, InterruptedException {
        Optional<String> obstacle = Platform.current().mismatch();
        if (obstacle.isEmpty()) {
            obstacle = JvmTempDirectoryChooser.settle(this::temporaryInData)
                    .map(problems -> "native libraries cannot be unpacked (" + problems + "): "
                            + NativeLoadFailureExplainer.NEEDS_DIRECTORY);
        }
        if (obstacle.isPresent()) {
            // This gives the failure the configured format of the log.
            read(Optional.ofNullable(file));
            throw CommandException.failed("the node does not start: " + obstacle.get());
        }
    }

    private List<NativeLibraryDirectory> temporaryInData() throws ConfigException {
        // A pipe can be read only once, so its data directory is unknown here.
        if (file != null && Files.exists(file) && !Files.isRegularFile(file)) {
            return List.of();
        }
        Path data = read(Optional.ofNullable(file)).get(NodeSettings.DATA_DIR);
        if (RootStartCheck.obstacle(data).isPresent()) {
            return List.of(); // the start is refused later, and must leave nothing in the directory
        }
        return List.of(NativeLibraryDirectory.own(DataDirectory.temporary(data)));
    }

    /// Also sets the log up, so that an error of the configuration is reported in the configured format.
    private Config read(Optional<Path> source) throws ConfigException {
        Map<String, String> variables = ignoresEnvironment ? Map.of() : System.getenv();
        ConfigOverrides overrides =
                new ConfigOverrides(variables, sets, Optional.ofNullable(role), Optional.ofNullable(forward));
        boolean isVerbose = spec.root().userObject() instanceof Main main && main.isVerbose();
        try {
            Config config = CrossKeyChecks.read(source, overrides, System::getenv);
            NodeLogSetup.configure(config, isVerbose);
            return isIsolated ? IsolatedRunIgnoredKeys.of(config) : config;
        } catch (ConfigException e) {
            NodeLogSetup.configure(e.readable(), isVerbose);
            throw e;
        }
    }
}
