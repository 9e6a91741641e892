package io.openwit.config.check;

import static io.openwit.gateway.rules.RowRuleSettings.DROP;
import static io.openwit.gateway.rules.RowRuleSettings.HASH;
import static io.openwit.gateway.rules.RowRuleSettings.HASH_KEY_FILE;
import static io.openwit.gateway.rules.RowRuleSettings.KEYS;
import static io.openwit.gateway.rules.RowRuleSettings.REDACT_EXCEPT;
import static io.openwit.gateway.rules.RowRuleSettings.REDACT_FIND;
import static io.openwit.gateway.rules.RowRuleSettings.REDACT_PATTERNS;
import static io.openwit.gateway.rules.RowRuleSettings.RENAME;
import static io.openwit.gateway.rules.RowRuleSettings.SEMANTIC_CONVENTIONS;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import io.openwit.derive.DeriveConfigWarnings;
import io.openwit.derive.DeriveService;
import io.openwit.derive.DeriveSettings;
import io.openwit.derive.HidingRules;
import io.openwit.gateway.rules.RowRulesReader;
import io.openwit.keys.Config;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// Collects what the derived metrics need from all sections of the configuration. Not thread-safe.
public final class DeriveConfigFactory {
    private final long heapBytes;

    /// The last result, because a node asks every second.
    private Optional<Map.Entry<Config, DeriveService.Wanted>> last = Optional.empty();

    /// @param heapBytes largest size of the heap
    public DeriveConfigFactory(long heapBytes) {
        this.heapBytes = heapBytes;
    }

    public DeriveService.Wanted wanted(Config config) {
        last = last.filter(known -> known.getKey().equals(config))
                .or(() -> Optional.of(Map.entry(config, read(config))));
        return last.orElseThrow().getValue();
    }

    private DeriveService.Wanted read(Config config) {
        return new DeriveService.Wanted(
                DeriveSettings.read(config), rules(config), DeriveConfigWarnings.of(config),
                MemoryPlan.heapBesideOutputs(config, heapBytes));
    }

    private static HidingRules rules(Config config) {
        List<String> hidden = new ArrayList<>();
        config.get(REDACT_FIND).forEach(kind -> hidden.add("find " + kind));
        config.all(REDACT_PATTERNS).values().forEach(pattern -> hidden.add("pattern " + pattern));
        // To drop a key hides all that its hash does, and more.
        config.get(DROP).forEach(key -> hidden.addAll(List.of("drop " + key, "hash " + key)));
        config.get(HASH).forEach(key -> hidden.add("hash " + key));
        if (!hidden.isEmpty()) {
            // These settings decide which attributes the others reach.
            config.all(RENAME).forEach((from, to) -> hidden.add("rename " + from + " " + to));
            hidden.add("keys " + config.get(KEYS));
            // Saved rules can have "nested" alone, which hides keys only in their exact letter case.
            hidden.addAll(RowRulesReader.isNested(config) ? List.of("nested", "any case") : List.of());
            hidden.addAll(config.get(SEMANTIC_CONVENTIONS) ? List.of("conventions") : List.of());
            config.get(HASH_KEY_FILE).ifPresent(_ -> hidden.add("key"));
        }
        return new HidingRules(hashes(hidden), hashes(config.get(REDACT_EXCEPT)));
    }

    private static Set<String> hashes(List<String> settings) {
        return settings.stream().map(each -> Long.toHexString(Hashing.sha256().hashString(each, UTF_8).asLong()))
                .collect(Collectors.toUnmodifiableSet());
    }
}
