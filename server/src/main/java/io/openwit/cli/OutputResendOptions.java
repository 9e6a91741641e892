package io.openwit.cli;

import io.openwit.archive.ArchiveSettings;
import io.openwit.cluster.ClusterSettings;
import io.openwit.config.ConfigOverrides;
import io.openwit.config.ConfigReader;
import io.openwit.config.check.LakeConfigCheck;
import io.openwit.config.check.SingleOutputConfigReader;
import io.openwit.gateway.rules.RowRulesReader;
import io.openwit.handoff.HandoffConfig;
import io.openwit.handoff.flight.FlightResender;
import io.openwit.handoff.resend.HidingResender;
import io.openwit.handoff.resend.ResendTarget;
import io.openwit.handoff.select.OutputRowSelection;
import io.openwit.keys.Config;
import io.openwit.keys.ConfigException;
import io.openwit.model.Clocks;
import io.openwit.model.FailureText;
import io.openwit.objects.ObjectStore;
import io.openwit.objects.ObjectUrl;
import io.openwit.objects.RoutingObjectStore;
import io.openwit.output.OutputConfig;
import io.openwit.output.OutputEntryKeys;
import io.openwit.output.OutputSettings;
import io.openwit.output.otlp.OtlpBackendConfig;
import io.openwit.output.otlp.OtlpResender;
import io.openwit.output.otlp.OutputRateLimit;
import io.openwit.output.otlp.client.BackendClient;
import io.openwit.process.CommandException;
import io.openwit.process.SystemClocks;
import io.openwit.reload.InvalidConfigFileException;
import io.openwit.restore.DryRunResender;
import io.openwit.rules.StoredRowRules;
import io.openwit.telemetry.Metrics;
import io.openwit.tls.ClientTls;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;

/// The options of a command that sends batches to an output in place of storage.
final class OutputResendOptions {
    /// The output that `--forward` adds.
    private static final String FORWARD = "forward";

    private static final Set<String> CONFIGURATION = Set.of("--config", "--set");

    /// The options for storage. The configuration says these things for an output.
    private static final Set<String> FOR_STORAGE = Set.of(
            "--endpoint", "--all", "--assume-endpoints", "--token-file", "--ca", "--cert", "--key", "--server-cert",
            "--acknowledge", "--compression");

    @Option(names = "--output", paramLabel = "NAME", description = "Sends to this output of the node, not to storage.")
    private @Nullable String name;

    @Mixin
    Configuration configuration = new Configuration();

    @Option(
            names = "--forward",
            paramLabel = "URL",
            description = "As for run: adds an output named forward, which is then the default of --output.")
    private @Nullable String forward;

    /// The configuration from which [#read] has taken the output.
    private @Nullable Config source;

    /// The configuration of an output, or of an archive in a bucket.
    static final class Configuration {
        @Option(
                names = "--config",
                paramLabel = "FILE",
                description = "The node's configuration: for its storage, the object_store of a bucket, or an output.")
        private @Nullable Path file;

        @Option(
                names = "--set",
                paramLabel = "KEY=VALUE",
                description = "Replaces a value of that configuration. Can be given several times.")
        private List<String> sets = List.of();

        /// Whether the arguments or [ConfigFileVariable] give a configuration.
        boolean isGiven() {
            return file != null || !sets.isEmpty();
        }

        static boolean isInArguments(CommandSpec command) {
            return CONFIGURATION.stream().anyMatch(command.commandLine().getParseResult()::hasMatchedOption);
        }

        /// The store of the section `object_store`. The caller closes it.
        ObjectStore objects() throws ConfigException {
            return new RoutingObjectStore(
                    LakeConfigCheck.buckets(Optional.ofNullable(file), overrides(Optional.empty())), new Metrics());
        }

        Optional<ObjectUrl> archiveUrl() throws ConfigException {
            return unchecked(Optional.empty()).get(ArchiveSettings.ARCHIVE_URL);
        }

        boolean isCluster() throws ConfigException {
            Config config = unchecked(Optional.empty());
            return config.get(ClusterSettings.GOSSIP_LISTEN).isPresent()
                    || !config.get(ClusterSettings.GOSSIP_SEEDS).isEmpty();
        }

        /// Reads each key, but does not check the keys against each other.
        Config unchecked(Optional<String> forward) throws ConfigException {
            return ConfigReader.read(Optional.ofNullable(file), overrides(forward), System::getenv, _ -> List.of());
        }

        /// Empty if no configuration is given.
        List<LocalNodeConfig.Storage> storage() throws CommandException, ConfigException {
            return isGiven() ? LocalNodeConfig.read(Optional.ofNullable(file), sets).storage() : List.of();
        }

        OutputConfig output(String name, Optional<String> forward) throws CommandException, ConfigException {
            return SingleOutputConfigReader.read(name, Optional.ofNullable(file), overrides(forward), System::getenv);
        }

        private ConfigOverrides overrides(Optional<String> forward) {
            return new ConfigOverrides(System.getenv(), sets, Optional.empty(), forward);
        }
    }

    /// The output that the command sends to; empty for storage.
    ///
    /// @param forOutputs the command's further options that apply only to an output
    /// @throws CommandException options for storage and for an output are mixed
    Optional<OutputConfig> read(CommandSpec command, String... forOutputs)
            throws CommandException, ConfigException {
        boolean isOutput = name != null || forward != null;
        for (OptionSpec option : command.commandLine().getParseResult().matchedOptions()) {
            String given = option.longestName();
            if (isOutput && FOR_STORAGE.contains(given)) {
                throw CommandException.usage(given + " does not apply to an output, which has its configuration");
            }
            if (!isOutput && List.of(forOutputs).contains(given)) {
                throw CommandException.usage(given + " needs --output NAME");
            }
        }
        if (!isOutput) {
            return Optional.empty();
        }
        String chosen = name == null ? FORWARD : name;
        Config config = SingleOutputConfigReader.config(chosen, Optional.ofNullable(configuration.file),
                configuration.overrides(Optional.ofNullable(forward)), System::getenv);
        OutputConfig output = SingleOutputConfigReader.of(config, chosen);
        source = config;
        RowRulesReader.notInHiding(config)
                .ifPresent(line -> command.commandLine().getErr().println("openwit: warning: " + line));
        return Optional.of(output);
    }

    /// The way to an output. It hides the values that the output's configuration hides.
    ///
    /// @param output from [#read]
    /// @throws CommandException a file with a certificate, a token or the key of hashes cannot be used
    ResendTarget target(OutputConfig output, OutputRowSelection selection) throws CommandException {
        return target(output, selection, false);
    }

    /// @param isDryRun whether the way ends before the backend, whose certificates and token it then does not need
    ResendTarget target(OutputConfig output, OutputRowSelection selection, boolean isDryRun) throws CommandException {
        try {
            StoredRowRules rules = RowRulesReader.hiding(Objects.requireNonNull(source));
            if (isDryRun) {
                return new ResendTarget(selection, () -> new HidingResender(new DryRunResender(), rules));
            }
            Optional<ClientTls> tls = output.usesTls() ? Optional.of(ClientTls.of(output.tls())) : Optional.empty();
            Clocks clocks = new SystemClocks();
            OutputRateLimit rateLimit = new OutputRateLimit(maxRowsPerSecond(output), clocks);
            return new ResendTarget(selection, () -> new HidingResender(switch (output.backend()) {
                case OutputConfig.Backend.Otlp(OtlpBackendConfig endpoint) -> new OtlpResender(
                        endpoint, BackendClient.to(endpoint, tls, clocks), rateLimit, OtlpResender.PATIENCE, clocks,
                        new SplittableRandom());
                case OutputConfig.Backend.Flight(HandoffConfig flight) ->
                    new FlightResender(flight.forOutput(tls), clocks);
            }, rules)).checked();
        } catch (InvalidConfigFileException | IOException e) {
            throw CommandException.usage("output " + output.name() + ": " + FailureText.of(e), e);
        }
    }

    private Optional<Integer> maxRowsPerSecond(OutputConfig output) {
        return Objects.requireNonNull(source).get(OutputSettings.OUTPUTS).stream()
                .filter(entry -> entry.name().equals(output.name()))
                .findAny()
                .flatMap(entry -> entry.get(OutputEntryKeys.MAX_ROWS_PER_SECOND));
    }
}
