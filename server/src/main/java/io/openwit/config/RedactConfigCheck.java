package io.openwit.config;

import static io.openwit.gateway.rules.RowRuleSettings.HASH;
import static io.openwit.gateway.rules.RowRuleSettings.HASH_ALGORITHM;
import static io.openwit.gateway.rules.RowRuleSettings.HASH_KEY_FILE;
import static io.openwit.gateway.rules.RowRuleSettings.REDACT_PATTERNS;
import static io.openwit.gateway.rules.RowRuleSettings.REDACT_WITH;

import io.openwit.gateway.rules.RowRuleSettings;
import io.openwit.keys.Config;
import io.openwit.rules.redact.SensitiveValueFinder;
import java.util.ArrayList;
import java.util.List;

/// Checks `normalisation.redact`, and whether hashes have a key.
final class RedactConfigCheck {
    private static final String HOW_TO_ADD_KEY =
            "run `openssl rand -hex 32 > hash.key`, and write `" + HASH_KEY_FILE.name() + ": hash.key`";

    private RedactConfigCheck() {}

    /// One line for each error. No file is read.
    static List<String> errors(Config config) {
        List<String> errors = new ArrayList<>(keyErrors(config));
        int count = 0;
        for (String name : config.all(REDACT_PATTERNS).keySet()) {
            String about = config.where(REDACT_PATTERNS, name) + "normalisation.redact.patterns";
            if (!name.matches("[\\w-]{1,32}")) {
                errors.add(about + ": a name has 1 to 32 characters of A-Z a-z 0-9 _ -");
            }
            if (++count == SensitiveValueFinder.MAX_PATTERNS + 1) {
                errors.add(about + " has more than " + SensitiveValueFinder.MAX_PATTERNS + " entries");
            }
        }
        return errors;
    }

    private static List<String> keyErrors(Config config) {
        boolean hasKey = config.get(HASH_KEY_FILE).isPresent();
        boolean isPlain = config.get(HASH_ALGORITHM) == RowRuleSettings.HashAlgorithm.PLAIN_SHA256;
        if (hasKey && isPlain) {
            return List.of(config.about(HASH_ALGORITHM) + " is plain_sha256, which uses no key, but "
                    + HASH_KEY_FILE.name() + " is set: remove one of the two");
        }
        if (!hasKey && config.get(REDACT_WITH) == RowRuleSettings.Replacement.HASH) {
            return List.of(config.about(REDACT_WITH) + " is hash, which needs a key: " + HOW_TO_ADD_KEY);
        }
        if (!hasKey && !isPlain && !config.get(HASH).isEmpty()) {
            return List.of(config.about(HASH) + " needs a key, or else a guess reveals a hashed value: "
                    + HOW_TO_ADD_KEY + "; if the hashes must match stored ones without a key, write `"
                    + HASH_ALGORITHM.name() + ": plain_sha256` instead");
        }
        return List.of();
    }
}
