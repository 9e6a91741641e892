package io.openwit.config.check;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.config.check.TruncatedConfigCheck.Content;
import io.openwit.derive.DeriveSettings;
import io.openwit.gateway.rules.RowRuleSet;
import io.openwit.gateway.rules.RowRuleSupplier;
import io.openwit.gateway.rules.RowRulesReader;
import io.openwit.handoff.HandoffSettings;
import io.openwit.keys.Config;
import io.openwit.keys.NodeSettings;
import io.openwit.model.Clocks;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.output.OutputSettings;
import io.openwit.reload.InvalidConfigFileException;
import io.openwit.reload.WatchedConfigFiles;
import io.openwit.rules.RowRules;
import io.openwit.stepper.Stepper;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Telemetry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.logging.Logger;

/// The configuration of a running node, whose file is watched for changes. The rules for rows, the outputs and the
/// derived metrics follow the file. All other keys keep the values of the start, and the alarm `restart-needed` names
/// those that differ. Thread-safe.
public final class ReloadedConfig implements RowRuleSupplier {
    private static final Logger LOG = Logger.getLogger(ReloadedConfig.class.getName());
    private static final String OLD_ROWS = "rules apply on arrival: the backlog for storage and outputs, and all that"
            + " was stored before a rule was added, still have the old values";

    /// The configuration with which the node was started.
    private final Config started;

    private final Telemetry telemetry;
    private volatile InForce inForce;

    /// @param file the last content without an error; its text is empty until the file has been read here
    /// @param config that of the start, with the keys that follow the file
    private record InForce(Content file, Config config, RowRuleSet rules) {}

    /// @param started the configuration with which the node was started
    public ReloadedConfig(Config started, Telemetry telemetry) {
        this.started = started;
        this.telemetry = telemetry;
        inForce = new InForce(new Content("", started), started, RowRulesReader.book(started));
        if (RowRulesReader.redaction(started).isOn() && started.get(NodeSettings.DEPLOYMENT_ROLE).hasGateway()) {
            LOG.info(OLD_ROWS); // the node does not know which rules it had before its start
        }
    }

    /// Reads the file. A loop has to step the result, which reads it again when it changes.
    ///
    /// @return empty without a file, and for a pipe such as `/dev/stdin`, which can be read only once
    /// @throws InvalidConfigFileException the file has changed since the start and has an error
    public Optional<Stepper> watch(Clocks clocks) throws InvalidConfigFileException {
        Optional<Path> file = started.file().filter(Files::isRegularFile);
        return file.isEmpty()
                ? Optional.empty()
                : Optional.of(WatchedConfigFiles.<InForce>open(
                        Alarm.CONFIG_FILE, List.of(file.get()), (contents, _) -> load(contents.getFirst()), clocks,
                        telemetry));
    }

    /// The configuration of the start, with the rules and the outputs of the file.
    public Config config() {
        return inForce.config;
    }

    @Override
    public RowRules of(TenantId tenant, Signal signal) {
        return inForce.rules.of(tenant, signal);
    }

    private InForce load(byte[] bytes) throws InvalidConfigFileException {
        InForce before = inForce;
        Config changed = started.withContent(bytes);
        Content content = new Content(new String(bytes, UTF_8), changed);
        checkComplete(content);
        if (RowRulesReader.hidesMore(before.config, changed)
                && !OutputConfigFactory.entries(changed).containsAll(OutputConfigFactory.entries(before.config))) {
            // Rules change at once, but an output gets rows for some seconds more, or until its change succeeds.
            throw new InvalidConfigFileException(started.file().orElseThrow() + ": the edit drops, hashes or redacts"
                    + " less, and also changes or removes an output, which could still get the values in clear; change"
                    + " the output first, or restart the node");
        }
        Config config = before.config.withValuesOf(changed, RowRulesReader.KEYS_OF_RULES::contains)
                .withValuesOf(changed, DeriveSettings.SECTION.keys()::contains);
        // Outputs that give way to storage must go on until the restart that brings storage.
        if (changed.get(HandoffSettings.HANDOFF_ENABLED).equals(started.get(HandoffSettings.HANDOFF_ENABLED))) {
            config = config.withValuesOf(changed, OutputSettings.OUTPUTS::equals);
        }
        RowRuleSet rules = RowRulesReader.read(config);
        if (RowRulesReader.hidesMore(changed, before.config)) {
            LOG.warning(OLD_ROWS);
        }
        if (rules.hasRulesOf(before.rules)) {
            rules = before.rules;
        } else {
            RowRulesCheck.warnings(changed).forEach(LOG::warning);
        }
        inForce = new InForce(content, config, rules);
        SortedSet<String> others = config.differences(changed);
        if (others.isEmpty()) {
            telemetry.alarms().resolve(Alarm.RESTART_NEEDED);
        } else {
            telemetry.alarms().raise(
                    Alarm.RESTART_NEEDED, "changed keys take effect after a restart: " + String.join(", ", others));
        }
        return inForce;
    }

    /// Rejects what a failed or slow writer of the file leaves behind. Without its rules the node would store secrets.
    private void checkComplete(Content changed) throws InvalidConfigFileException {
        Path file = started.file().orElseThrow();
        if (inForce.file.config().fileHasKeys() && !changed.config().fileHasKeys()) {
            throw new InvalidConfigFileException(
                    file + ": the file has no keys; to remove all rules and outputs, write `normalisation.drop: []`");
        }
        Optional<String> sign = TruncatedConfigCheck.sign(inForce.file, changed);
        if (sign.isPresent()) {
            throw new InvalidConfigFileException(file + ": the file seems to be cut off: " + sign.get()
                    + "; if it is complete, end it with the line `" + TruncatedConfigCheck.END + "`");
        }
    }
}
