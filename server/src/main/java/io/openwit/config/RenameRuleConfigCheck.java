package io.openwit.config;

import io.openwit.gateway.rules.RowRuleSettings;
import io.openwit.gateway.rules.RowRulesReader;
import io.openwit.keys.Config;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Finds entries of `normalisation.rename` that cannot work.
final class RenameRuleConfigCheck {
    private RenameRuleConfigCheck() {}

    /// The errors, one line each. The configuration may lack keys that have errors themselves.
    static List<String> errors(Config config) {
        Map<String, String> rename = config.all(RowRuleSettings.RENAME);
        List<String> errors = new ArrayList<>();
        Set<String> inCircles = new HashSet<>();
        rename.forEach((old, name) -> {
            if (old.equals(name)) {
                errors.add(place(config, old) + " renames the key to itself: remove it");
            } else if (!inCircles.contains(old)) {
                List<String> circle = circle(old, rename);
                if (!circle.isEmpty()) {
                    inCircles.addAll(circle);
                    errors.add(place(config, old) + " renames in a circle: " + String.join(" → ", circle) + " → "
                            + old + ": remove one of these renames");
                }
            }
            // `rename: {Password: password}` beside `drop: [password]` is needless, but does what the operator wants.
            RowRulesReader.matching(old, config.get(RowRuleSettings.DROP), false)
                    .ifPresent(drop -> errors.add(place(config, old) + " has no effect, because normalisation.drop has "
                            + drop + ": remove one of the two"));
        });
        return errors;
    }

    private static String place(Config config, String old) {
        return config.where(RowRuleSettings.RENAME, old) + "normalisation.rename." + old;
    }

    /// The keys that lead back to `start`, beginning with it; empty if none does.
    private static List<String> circle(String start, Map<String, String> rename) {
        Set<String> path = new LinkedHashSet<>();
        String key = start;
        while (key != null && path.add(key)) {
            key = rename.get(key);
        }
        return start.equals(key) ? List.copyOf(path) : List.of();
    }
}
