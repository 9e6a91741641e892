package io.openwit.config.rules;

import static io.openwit.gateway.rules.RowRuleSettings.DISCARD;
import static io.openwit.gateway.rules.RowRuleSettings.PARSE;
import static io.openwit.gateway.rules.RowRuleSettings.REDACT_PATTERNS;
import static io.openwit.gateway.rules.RowRuleSettings.SET;

import io.openwit.base.keys.Config;
import io.openwit.follower.derive.DeriveSettings;
import io.openwit.follower.output.OutputConfigEntry;
import io.openwit.follower.output.OutputEntryKeys;
import io.openwit.wire.condition.Condition;
import io.openwit.wire.redact.CustomRedactionPattern;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Warns of the patterns with which a long text holds up the rows behind it.
final class CostlyPatternCheck {
    private final List<String> warnings = new ArrayList<>();

    private CostlyPatternCheck() {}

    static List<String> warnings(Config config) {
        CostlyPatternCheck check = new CostlyPatternCheck();
        Stream.of(PARSE, DISCARD, SET).forEach(key -> config.get(key)
                .forEach(rule -> check.patterns(config.where(key) + rule.label(), rule.patterns())));
        config.all(REDACT_PATTERNS).forEach((name, written) -> check.patterns(
                "normalisation.redact.patterns." + name, List.of(CustomRedactionPattern.of(written))));
        config.get(DeriveSettings.SPANS)
                .ifPresent(spans -> check.patterns(config.about(DeriveSettings.SPANS), spans.patterns()));
        config.get(DeriveSettings.COUNTS)
                .forEach(count -> check.patterns(config.about(DeriveSettings.COUNTS), count.patterns()));
        for (OutputConfigEntry entry : OutputConfigFactory.entries(config)) {
            Stream.concat(OutputEntryKeys.WHERE.values().stream(),
                    Stream.of(OutputEntryKeys.KEEP_SPANS, OutputEntryKeys.KEEP_LOGS, OutputEntryKeys.DROP_SPANS,
                            OutputEntryKeys.DROP_LOGS))
                    .forEach(key -> check.condition(entry.about(key), entry.get(key)));
        }
        return check.warnings;
    }

    private void condition(String place, Optional<Condition> condition) {
        condition.ifPresent(own -> patterns(place, own.patterns()));
    }

    private void patterns(String place, List<CustomRedactionPattern> patterns) {
        patterns.stream().filter(CustomRedactionPattern::isCostly).forEach(costly -> warnings.add(
                place + " has the costly pattern " + costly.pattern().pattern().replaceAll("\\p{Cntrl}", " ")
                        + ": a long text can take seconds, while other rows wait; write * or + in place of a high"
                        + " count in {}"));
    }
}
