package io.openwit.config.check;

import static io.openwit.gateway.rules.RowRuleSettings.HASH_KEY_FILE;
import static io.openwit.gateway.rules.RowRuleSettings.REDACT_FIND;
import static io.openwit.gateway.rules.RowRuleSettings.SET;
import static io.openwit.gateway.rules.RowRuleSettings.TYPE_CONFLICTS;

import io.openwit.cluster.ClusterSettings;
import io.openwit.gateway.rules.RowRuleSettings;
import io.openwit.gateway.rules.RowRuleSettings.OnConflict;
import io.openwit.gateway.rules.RowRulesReader;
import io.openwit.handoff.HandoffSettings;
import io.openwit.keys.Config;
import io.openwit.keys.NodeSettings;
import io.openwit.keys.ProcessRole;
import io.openwit.postgres.PostgresSettings;
import io.openwit.reload.InvalidConfigFileException;
import io.openwit.rules.AttributeDropAndHashRules;
import io.openwit.rules.RowContentLimits;
import io.openwit.rules.RowRules;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Checks the rules for rows against one another, and against the rest of the configuration.
final class RowRulesCheck {
    private RowRulesCheck() {}

    static List<String> errors(Config config) {
        List<String> errors = new ArrayList<>(revealedSecrets(config));
        try {
            RowRulesReader.readKey(config);
        } catch (InvalidConfigFileException e) {
            errors.add(config.about(HASH_KEY_FILE) + ": " + e.getMessage());
        }
        return errors;
    }

    /// Finds the values of `set` that are made from what `drop` or `hash` hides.
    private static List<String> revealedSecrets(Config config) {
        AttributeDropAndHashRules secrets = new AttributeDropAndHashRules(
                new RowRules(Optional.empty(), false, RowRulesReader.normalisation(config)));
        return config.get(SET).stream().flatMap(rule -> rule.expressions().stream()
                .flatMap(expression -> expression.keysRead().stream()).flatMap(path -> secrets.hidden(path).stream())
                .distinct()
                .map(key -> config.where(SET) + rule.label() + " makes a value from "
                        + key.replaceAll("\\p{Cntrl}", " ")
                        + ", which normalisation.drop or normalisation.hash hides: remove one of the two"))
                .toList();
    }

    static List<String> warnings(Config config) {
        List<String> warnings = new ArrayList<>(CostlyPatternCheck.warnings(config));
        if (config.get(TYPE_CONFLICTS) == OnConflict.REJECT && ClusterSettings.gossipAddress(config).isPresent()
                && config.get(NodeSettings.DEPLOYMENT_ROLE).hasGateway()) {
            warnings.add(config.about(TYPE_CONFLICTS) + " is reject, but each gateway learns the types from its own"
                    + " first rows, so one may reject what another accepts: declare the types in validation.schemas;"
                    + " see docs/rules.md#reject-inconsistent-types");
        }
        if (RowRulesReader.redaction(config).isOn() && config.get(HASH_KEY_FILE).isEmpty()
                && hasOwnKeyButSharedStorage(config)) {
            warnings.add(config.where(REDACT_FIND) + "normalisation.redact hashes the values of metrics with a key that"
                    + " only this node has, so a series that also reaches storage through another node counts twice:"
                    + " give all nodes the same " + HASH_KEY_FILE.name() + "; see docs/reference/rules.md#metrics");
        }
        if (config.get(RowRuleSettings.MAX_VALUE_BYTES) > RowContentLimits.MAX_ROW_BYTES) {
            warnings.add(config.about(RowRuleSettings.MAX_VALUE_BYTES) + " is above the limit of a row, which is "
                    + (RowContentLimits.MAX_ROW_BYTES >> 20) + "MiB with its resource and scope: a longer value is"
                    + (config.get(RowRuleSettings.ON_EXCESS) == RowRuleSettings.OnExcess.TRUNCATE ? " cut"
                            : " rejected")
                    + " all the same");
        }
        return warnings;
    }

    private static boolean hasOwnKeyButSharedStorage(Config config) {
        return config.get(NodeSettings.DEPLOYMENT_ROLE) == ProcessRole.STANDALONE
                && config.get(PostgresSettings.POSTGRES).isEmpty() && HandoffSettings.namesEndpoints(config);
    }
}
