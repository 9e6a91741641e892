package io.openwit.config.check;

import static java.nio.charset.StandardCharsets.UTF_8;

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
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// The configuration of a running node, whose file is watched for changes. The rules for rows, the outputs and the
/// derived metrics follow the file. All other keys keep the values of the start, and the alarm `restart-needed` names
/// those that differ. Thread-safe.
///
/// The beginning of a YAML file is usually valid YAML, so a half-written file looks like an edit that removes
/// something. A file may therefore remove or alter a value only if it is known to be complete: it ends with [#END], it
/// has replaced the old file, or the operator has sent SIGHUP.
public final class ReloadedConfig implements RowRuleSupplier {
    private static final Logger LOG = Logger.getLogger(ReloadedConfig.class.getName());
    private static final String OLD_ROWS = "rules apply on arrival: the backlog for storage and outputs, and all that"
            + " was stored before a rule was added, still have the old values";

    /// The line that ends a document. Source: YAML 1.2, section 9.1.2.
    private static final String END = "...";

    /// The configuration with which the node was started.
    private final Config started;

    private final Telemetry telemetry;
    private volatile InForce inForce;

    /// Whether the rules in force have additions from an edit that still waits. Used by the loop that reads the file.
    private boolean hasAddedRules;

    /// @param hasKeys whether the last content without an error sets any key
    /// @param hasEnd whether that content ends with [#END]; false until the file has been read here
    /// @param config that of the start, with the keys that follow the file
    private record InForce(boolean hasKeys, boolean hasEnd, Config config, RowRuleSet rules) {}

    /// @param started the configuration with which the node was started
    public ReloadedConfig(Config started, Telemetry telemetry) {
        this.started = started;
        this.telemetry = telemetry;
        inForce = new InForce(started.fileHasKeys(), false, started, RowRulesReader.book(started));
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
                : Optional.of(WatchedConfigFiles.open(
                        Alarm.CONFIG_FILE, List.of(file.get()), new FileLoader(), clocks, telemetry));
    }

    /// The configuration of the start, with the rules and the outputs of the file.
    public Config config() {
        return inForce.config;
    }

    @Override
    public RowRules of(TenantId tenant, Signal signal) {
        return inForce.rules.of(tenant, signal);
    }

    private InForce apply(byte[] bytes, boolean isConfirmed) throws InvalidConfigFileException {
        InForce before = inForce;
        Config changed = started.withContent(bytes);
        Config config = before.config.withValuesOf(changed, RowRulesReader.KEYS_OF_RULES::contains)
                .withValuesOf(changed, DeriveSettings.SECTION.keys()::contains);
        // Outputs that give way to storage must go on until the restart that brings storage.
        if (changed.get(HandoffSettings.HANDOFF_ENABLED).equals(started.get(HandoffSettings.HANDOFF_ENABLED))) {
            config = config.withValuesOf(changed, OutputSettings.OUTPUTS::equals);
        }
        boolean hasEnd = hasEnd(new String(bytes, UTF_8));
        if (before.hasKeys && !changed.fileHasKeys()) {
            throw rejection("the file has no keys; to remove all rules and outputs, write `normalisation.drop: []`");
        }
        if (before.hasEnd && !hasEnd) {
            throw rejection("the file may be cut off, because it has lost its last line `" + END + "`");
        }
        List<String> lost = lostValues(before.config, config);
        if (!lost.isEmpty() && !hasEnd && !isConfirmed) {
            if (keepsSelections(before.config, changed)) {
                applyStricterRules(changed);
            }
            throw rejection("the file may be cut off, because it removes or alters " + String.join(", ", lost)
                    + "; if it is complete, send SIGHUP to the node, or end the file with the line `" + END + "`"
                    + (hasAddedRules ? "; additions to drop, hash and redact are in force already" : ""));
        }
        if (RowRulesReader.hidesMore(before.config, changed)
                && !OutputConfigFactory.entries(changed).containsAll(OutputConfigFactory.entries(before.config))) {
            // Rules change at once, but an output gets rows for some seconds more, or until its change succeeds.
            throw rejection("the edit drops, hashes or redacts less, and also changes or removes an output, which could"
                    + " still get the values in clear; change the output first, or restart the node");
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
        inForce = new InForce(changed.fileHasKeys(), hasEnd, config, rules);
        hasAddedRules = false;
        SortedSet<String> others = config.differences(changed);
        if (others.isEmpty()) {
            telemetry.alarms().resolve(Alarm.RESTART_NEEDED);
        } else {
            telemetry.alarms().raise(
                    Alarm.RESTART_NEEDED, "changed keys take effect after a restart: " + String.join(", ", others));
        }
        return inForce;
    }

    /// Takes the rules for secrets from a file that has to wait, so that the wait lets no newly listed secret pass.
    private void applyStricterRules(Config changed) throws InvalidConfigFileException {
        InForce before = inForce;
        Config config = before.config.withValuesOf(changed, RowRulesReader.KEYS_OF_SECRETS::contains);
        if (RowRulesReader.hidesMore(config, before.config) && lostValues(before.config, config).isEmpty()
                && !RowRulesReader.hidesMore(before.config, config)) {
            inForce = new InForce(before.hasKeys, before.hasEnd, config, RowRulesReader.read(config));
            LOG.warning(OLD_ROWS);
            hasAddedRules = true;
        }
    }

    /// Outputs select from the rows that the rules leave, so an old selection may choose wrong rows under new rules.
    private static boolean keepsSelections(Config before, Config after) {
        return OutputConfigFactory.entries(before).stream()
                .filter(old -> !old.select().isEmpty())
                .allMatch(old -> OutputConfigFactory.entries(after).stream()
                        .anyMatch(entry -> entry.name().equals(old.name()) && entry.select().equals(old.select())));
    }

    /// Whether [#END] is the last line that is neither blank nor a comment.
    private static boolean hasEnd(String text) {
        return text.lines()
                .map(line -> line.replaceFirst("(^|\\s)#.*", "").stripTrailing())
                .filter(line -> !line.isEmpty())
                .reduce("", (_, later) -> later)
                .equals(END);
    }

    /// The names of the keys that were set, and whose values are removed or altered. A list may gain entries.
    private static List<String> lostValues(Config before, Config after) {
        Map<String, Object> values = after.values();
        return before.written()
                .filter(setting -> !isKept(setting.value(), values.get(setting.name())))
                .map(Config.Setting::name)
                .sorted()
                .toList();
    }

    private static boolean isKept(Object before, @Nullable Object after) {
        return before instanceof Collection<?> entries && after instanceof Collection<?> others
                ? others.containsAll(entries)
                : before.equals(after);
    }

    private InvalidConfigFileException rejection(String reason) {
        return new InvalidConfigFileException(started.file().orElseThrow() + ": " + reason);
    }

    private final class FileLoader implements WatchedConfigFiles.Loader<InForce> {
        @Override
        public InForce load(List<byte[]> contents, Optional<InForce> before) throws InvalidConfigFileException {
            return apply(contents.getFirst(), false);
        }

        @Override
        public InForce loadConfirmed(List<byte[]> contents, InForce before) throws InvalidConfigFileException {
            return apply(contents.getFirst(), true);
        }
    }
}
