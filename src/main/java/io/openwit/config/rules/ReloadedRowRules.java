package io.openwit.config.rules;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.base.keys.Config;
import io.openwit.base.model.Clocks;
import io.openwit.base.reload.InvalidConfigFileException;
import io.openwit.base.reload.WatchedConfigFiles;
import io.openwit.base.telemetry.Alarm;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.config.rules.TruncatedConfigCheck.Content;
import io.openwit.gateway.rules.RowRuleSet;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.logging.Level;
import java.util.logging.Logger;

/// The rules for rows, from a configuration file that is watched for changes. All other keys of the file keep the
/// values that they had at the start.
public final class ReloadedRowRules {
    private static final Logger LOG = Logger.getLogger(ReloadedRowRules.class.getName());
    private static final String OLD_ROWS = "rules apply on arrival: the backlog for storage and outputs, and all that"
            + " was stored before a rule was added, still have the old values";

    /// The configuration with which the node was started.
    private final Config started;

    /// The content whose rules are in force. Its text is empty until the file has been read here.
    private volatile Content inForce;

    /// @param started the configuration with which the node was started
    public ReloadedRowRules(Config started) {
        this.started = started;
        inForce = new Content("", started);
        if (RowRulesReader.redaction(started).isOn()) {
            LOG.info(OLD_ROWS); // the node does not know which rules it had before its start
        }
    }

    /// Reads the rules. A loop has to step the result, which reads them again when the file changes.
    public WatchedConfigFiles<RowRuleSet> open(Path file, Clocks clocks, Telemetry telemetry)
            throws InvalidConfigFileException {
        return WatchedConfigFiles.open(Alarm.CONFIG_FILE, List.of(file), this::load, clocks, telemetry);
    }

    /// The configuration of the start, with the rules that are in force. Thread-safe.
    public Config config() {
        return started.withValuesOf(inForce.config(), RowRulesReader.KEYS_OF_RULES::contains);
    }

    private RowRuleSet load(List<byte[]> contents, Optional<RowRuleSet> before) throws InvalidConfigFileException {
        Config changed = started.withContent(contents.getFirst());
        Content content = new Content(new String(contents.getFirst(), UTF_8), changed);
        checkComplete(content);
        RowRuleSet book = RowRulesReader.read(started.withValuesOf(changed, RowRulesReader.KEYS_OF_RULES::contains));
        if (RowRulesReader.hidesMore(changed, inForce.config())) {
            LOG.warning(OLD_ROWS);
        }
        inForce = content;
        SortedSet<String> others = started.differences(changed);
        others.removeIf(RowRulesReader::isReloaded);
        if (!others.isEmpty()) {
            LOG.log(Level.WARNING, "changed keys take effect after a restart: {0}", String.join(", ", others));
        }
        if (before.isPresent() && !book.hasRulesOf(before.get())) {
            RowRulesReader.warnings(changed).forEach(LOG::warning);
        }
        return before.filter(book::hasRulesOf).orElse(book);
    }

    /// Rejects what a failed or slow writer of the file leaves behind. Without its rules the node would store secrets.
    private void checkComplete(Content changed) throws InvalidConfigFileException {
        Path file = started.file().orElseThrow();
        if (inForce.config().fileHasKeys() && !changed.config().fileHasKeys()) {
            throw new InvalidConfigFileException(
                    file + ": the file has no keys; to remove all rules, write `normalisation.drop: []`");
        }
        Optional<String> sign = TruncatedConfigCheck.sign(inForce, changed);
        if (sign.isPresent()) {
            throw new InvalidConfigFileException(file + ": the file seems to be cut off: " + sign.get()
                    + "; if it is complete, end it with the line `" + TruncatedConfigCheck.END + "`");
        }
    }
}
