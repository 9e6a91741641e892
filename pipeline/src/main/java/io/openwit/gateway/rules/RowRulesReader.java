package io.openwit.gateway.rules;

import static io.openwit.gateway.rules.RowRuleSettings.DISCARD;
import static io.openwit.gateway.rules.RowRuleSettings.DROP;
import static io.openwit.gateway.rules.RowRuleSettings.HASH;
import static io.openwit.gateway.rules.RowRuleSettings.HASH_ALGORITHM;
import static io.openwit.gateway.rules.RowRuleSettings.HASH_KEY_FILE;
import static io.openwit.gateway.rules.RowRuleSettings.KEYS;
import static io.openwit.gateway.rules.RowRuleSettings.NESTED;
import static io.openwit.gateway.rules.RowRuleSettings.PARSE;
import static io.openwit.gateway.rules.RowRuleSettings.REDACT_EXCEPT;
import static io.openwit.gateway.rules.RowRuleSettings.REDACT_FIND;
import static io.openwit.gateway.rules.RowRuleSettings.REDACT_PATTERNS;
import static io.openwit.gateway.rules.RowRuleSettings.REDACT_WITH;
import static io.openwit.gateway.rules.RowRuleSettings.RENAME;
import static io.openwit.gateway.rules.RowRuleSettings.SCHEMAS;
import static io.openwit.gateway.rules.RowRuleSettings.SEMANTIC_CONVENTIONS;
import static io.openwit.gateway.rules.RowRuleSettings.SET;
import static io.openwit.gateway.rules.RowRuleSettings.TYPE_CONFLICTS;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.openwit.gateway.rules.RowRuleSettings.OnConflict;
import io.openwit.keys.Config;
import io.openwit.keys.ConfigKey;
import io.openwit.keys.NodeSettings;
import io.openwit.reload.InvalidConfigFileException;
import io.openwit.reload.WatchedConfigFiles;
import io.openwit.rules.AttributeNormalisation;
import io.openwit.rules.RedactionRules;
import io.openwit.rules.RowShaping;
import io.openwit.rules.Sha256TextHasher;
import io.openwit.rules.StoredRowRules;
import io.openwit.rules.redact.CustomRedactionPattern;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;

/// Makes the gateway's rules for rows from the configuration.
public final class RowRulesReader {
    /// The keys that take effect when the file changes. All others need a restart.
    public static final Set<ConfigKey<?>> KEYS_OF_RULES = Set.copyOf(RowRuleSettings.SECTION.keys());

    /// The keys that decide which values are hidden, and how.
    public static final Set<ConfigKey<?>> KEYS_OF_SECRETS = Set.of(
            DROP, HASH, NESTED, HASH_KEY_FILE, HASH_ALGORITHM, REDACT_FIND, REDACT_PATTERNS, REDACT_WITH,
            REDACT_EXCEPT);

    private static final int MIN_KEY_BYTES = 16;

    private RowRulesReader() {}

    /// Whether a changed value of this key takes effect without a restart.
    public static boolean isReloaded(String name) {
        return KEYS_OF_RULES.stream().anyMatch(key -> key.matches(name));
    }

    /// @throws IllegalArgumentException the key of hashes has become unreadable since the configuration was checked
    public static RowRuleSet book(Config config) {
        try {
            return read(config);
        } catch (InvalidConfigFileException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    public static RowRuleSet read(Config config) throws InvalidConfigFileException {
        return read(config, readKey(config));
    }

    /// The rules for rows that are sent to an output again.
    ///
    /// @throws IOException they need the key of hashes, which cannot be read
    public static StoredRowRules hiding(Config config) throws IOException {
        boolean hashes = !config.get(HASH).isEmpty() || config.get(REDACT_WITH) == RowRuleSettings.Replacement.HASH;
        try {
            return new StoredRowRules(
                    read(config, hashes ? readKeyInAnyRole(config) : Optional.empty())::of);
        } catch (InvalidConfigFileException e) {
            throw new IOException("nothing is sent without " + HASH_KEY_FILE.name()
                    + ", because the rows may be older than the rules that hash values: " + e.getMessage(), e);
        }
    }

    /// One line about the rules that may hide values, but are no part of [#hiding]; empty if there are none.
    public static Optional<String> notInHiding(Config config) {
        boolean replaces = config.get(SET).stream().anyMatch(rule -> rule.overwrite() || !rule.columns().isEmpty());
        return !replaces && config.get(DISCARD).isEmpty() ? Optional.empty()
                : Optional.of(DISCARD.name() + " and " + SET.name() + " do not apply to stored rows, so rows that are"
                        + " older than these rules are sent without them");
    }

    /// Reads the key, which only gateways need. What editors add around a line is no part of it.
    public static Optional<SecretKey> readKey(Config config) throws InvalidConfigFileException {
        return config.get(NodeSettings.DEPLOYMENT_ROLE).hasGateway() ? readKeyInAnyRole(config) : Optional.empty();
    }

    private static Optional<SecretKey> readKeyInAnyRole(Config config) throws InvalidConfigFileException {
        Optional<Path> file = config.get(HASH_KEY_FILE);
        if (file.isEmpty()) {
            return Optional.empty();
        }
        String key =
                new String(WatchedConfigFiles.read(file.get()), ISO_8859_1).replaceFirst("^\357\273\277", "").strip();
        if (key.length() < MIN_KEY_BYTES) {
            throw new InvalidConfigFileException(file.get() + ": the key has fewer than " + MIN_KEY_BYTES
                    + " bytes; make one with `openssl rand -hex 32`");
        }
        return Optional.of(new SecretKeySpec(key.getBytes(ISO_8859_1), Sha256TextHasher.HMAC));
    }

    private static RowRuleSet read(Config config, Optional<SecretKey> key) {
        AttributeNormalisation all = normalisation(config).with(key, redaction(config))
                .with(new RowShaping(config.get(PARSE), config.get(DISCARD), config.get(SET)));
        return new RowRuleSet(
                config.get(SCHEMAS), config.get(TYPE_CONFLICTS) == OnConflict.REJECT, all);
    }

    public static RedactionRules redaction(Config config) {
        List<String> except = new ArrayList<>(config.get(REDACT_EXCEPT));
        if (config.get(SEMANTIC_CONVENTIONS)) {
            addOtherNames(except, false);
        }
        SortedMap<String, CustomRedactionPattern> patterns = new TreeMap<>();
        config.all(REDACT_PATTERNS).forEach((name, written) -> patterns.put(name, CustomRedactionPattern.of(written)));
        boolean hashes = config.get(REDACT_WITH) == RowRuleSettings.Replacement.HASH;
        return new RedactionRules(Set.copyOf(config.get(REDACT_FIND)), patterns, hashes, except);
    }

    /// Whether one configuration keeps a value out of storage that the other may store, or hash without a key.
    public static boolean hidesMore(Config one, Config other) {
        return !secretKeys(other).containsAll(secretKeys(one))
                || (isNested(one) && !other.get(NESTED))
                || (one.get(HASH_KEY_FILE).isPresent() && other.get(HASH_KEY_FILE).isEmpty())
                || redaction(one).hidesMoreThan(redaction(other));
    }

    private static Set<String> secretKeys(Config config) {
        Set<String> keys = new HashSet<>(config.get(DROP));
        keys.addAll(config.get(HASH));
        return keys;
    }

    /// Whether `nested` has an effect. Without rules, the result must equal [AttributeNormalisation#NONE], for which
    /// the readers skip all rules.
    public static boolean isNested(Config config) {
        return config.get(NESTED) && !secretKeys(config).isEmpty();
    }

    /// The rules that go by keys.
    public static AttributeNormalisation normalisation(Config config) {
        List<String> drop = new ArrayList<>(config.get(DROP));
        List<String> hash = new ArrayList<>(config.get(HASH));
        Map<String, String> rename = new HashMap<>(config.all(RENAME));
        if (config.get(SEMANTIC_CONVENTIONS)) {
            addOtherNames(drop, config.get(NESTED));
            addOtherNames(hash, config.get(NESTED));
            addStableNames(rename);
        }
        return new AttributeNormalisation(drop, hash, rename, config.get(KEYS), isNested(config));
    }

    /// Renames the old names of the semantic conventions, unless the operator renames them.
    private static void addStableNames(Map<String, String> rename) {
        Map<String, String> written = Map.copyOf(rename);
        StableAttributeNames.BY_OLD_NAME.forEach((old, stable) -> {
            String name = written.getOrDefault(stable, stable);
            if (!name.equals(old)) {
                rename.putIfAbsent(old, name);
            }
        });
    }

    /// What the operator wrote for a stable name applies to its old names as well, and the reverse. Otherwise storage
    /// would keep the value that a client sends as `http.url` although `url.full` is dropped.
    private static void addOtherNames(List<String> entries, boolean ignoresCase) {
        StableAttributeNames.BY_OLD_NAME.forEach((old, stable) -> addIfListed(old, stable, entries, ignoresCase));
        StableAttributeNames.BY_OLD_NAME.forEach((old, stable) -> addIfListed(stable, old, entries, ignoresCase));
    }

    private static void addIfListed(String name, String otherName, List<String> entries, boolean ignoresCase) {
        if (matching(name, entries, ignoresCase).isPresent()
                && matching(otherName, entries, ignoresCase).isEmpty()) {
            entries.add(otherName);
        }
    }

    /// The first entry of `normalisation.drop` or `normalisation.hash` that matches a key.
    public static Optional<String> matching(String key, List<String> entries, boolean ignoresCase) {
        return entries.stream()
                .filter(entry -> entry.endsWith("*")
                        ? key.regionMatches(ignoresCase, 0, entry, 0, entry.length() - 1)
                        : ignoresCase ? key.equalsIgnoreCase(entry) : key.equals(entry))
                .findFirst();
    }
}
