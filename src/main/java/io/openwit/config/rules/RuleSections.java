package io.openwit.config.rules;

import static io.openwit.gateway.rules.RuleSettings.DROP;
import static io.openwit.gateway.rules.RuleSettings.HASH;
import static io.openwit.gateway.rules.RuleSettings.KEYS;
import static io.openwit.gateway.rules.RuleSettings.NESTED;
import static io.openwit.gateway.rules.RuleSettings.RENAME;
import static io.openwit.gateway.rules.RuleSettings.SCHEMAS;
import static io.openwit.gateway.rules.RuleSettings.SEMANTIC_CONVENTIONS;
import static io.openwit.gateway.rules.RuleSettings.TYPE_CONFLICTS;

import io.openwit.base.keys.Config;
import io.openwit.base.keys.ConfigKey;
import io.openwit.config.RenameRules;
import io.openwit.gateway.rules.RuleBook;
import io.openwit.gateway.rules.RuleSettings.OnConflict;
import io.openwit.gateway.rules.StableNames;
import io.openwit.wire.otlp.rules.Normalisation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Makes the gateway's rules for rows from the configuration.
public final class RuleSections {
    /// The keys that take effect when the file changes. All others need a restart.
    static final Set<ConfigKey<?>> KEYS_OF_RULES =
            Set.of(SCHEMAS, TYPE_CONFLICTS, DROP, HASH, NESTED, RENAME, SEMANTIC_CONVENTIONS, KEYS);

    private RuleSections() {}

    /// Whether a changed value of this key takes effect without a restart.
    public static boolean isReloaded(String name) {
        return KEYS_OF_RULES.stream().anyMatch(key -> key.matches(name));
    }

    public static RuleBook book(Config config) {
        return new RuleBook(
                config.get(SCHEMAS), config.get(TYPE_CONFLICTS) == OnConflict.REJECT, normalisation(config));
    }

    static Normalisation normalisation(Config config) {
        List<String> drop = new ArrayList<>(config.get(DROP));
        List<String> hash = new ArrayList<>(config.get(HASH));
        Map<String, String> rename = new HashMap<>(config.all(RENAME));
        if (config.get(SEMANTIC_CONVENTIONS)) {
            addStableNames(drop, hash, rename);
        }
        return new Normalisation(drop, hash, rename, config.get(KEYS), config.get(NESTED));
    }

    /// Says what `drop` and `hash` leave in, unless the operator has decided that with `nested`.
    static List<String> warnings(Config config) {
        ConfigKey<List<String>> set = config.get(DROP).isEmpty() ? HASH : DROP;
        if (config.get(set).isEmpty() || !config.where(NESTED).isEmpty()) {
            return List.of();
        }
        return List.of(config.where(set) + "normalisation.nested is not set, so drop and hash leave in the keys inside"
                + " nested values, inside arrays and inside a body that is a map: set it to true to reach them, or to"
                + " false to keep them");
    }

    /// Adds the old names of the semantic conventions. What the operator wrote for a stable name applies to its old
    /// names as well, and the reverse. Otherwise storage would keep the value that a client sends as `http.url`
    /// although `url.full` is dropped.
    private static void addStableNames(List<String> drop, List<String> hash, Map<String, String> rename) {
        addOtherNames(drop);
        addOtherNames(hash);
        Map<String, String> written = Map.copyOf(rename);
        StableNames.BY_OLD_NAME.forEach((old, stable) -> {
            String name = written.getOrDefault(stable, stable);
            if (!name.equals(old)) {
                rename.putIfAbsent(old, name);
            }
        });
    }

    private static void addOtherNames(List<String> entries) {
        StableNames.BY_OLD_NAME.forEach((old, stable) -> addIfListed(old, stable, entries));
        StableNames.BY_OLD_NAME.forEach((old, stable) -> addIfListed(stable, old, entries));
    }

    private static void addIfListed(String name, String otherName, List<String> entries) {
        if (RenameRules.matching(name, entries).isPresent() && RenameRules.matching(otherName, entries).isEmpty()) {
            entries.add(otherName);
        }
    }
}
