package io.openwit.admin.console.rejects;

import io.openwit.admin.ConsolePage;
import io.openwit.admin.ConsolePage.Question;
import io.openwit.admin.ConsolePage.UnknownException;
import io.openwit.admin.api.KeptLetters;
import io.openwit.admin.api.LetterContent;
import io.openwit.admin.api.LetterGroups;
import io.openwit.base.keys.Config;
import io.openwit.base.model.Clocks;
import io.openwit.config.RuleYaml;
import io.openwit.config.rules.GatewayLimits;
import io.openwit.gateway.DryRun;
import io.openwit.gateway.rules.SeenSchemas;
import io.openwit.gateway.rules.TenantRules;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The paths behind the console's view of rejects. Thread-safe.
public final class RejectPages {
    private final List<KeptLetters> kinds;

    /// Held while a letter is in memory, because it may be as large as a request.
    private final Semaphore looking = new Semaphore(1, true);

    private volatile Rules rules;

    /// @param config returns the configuration with the rules that are in force
    private record Rules(DryRun dryRun, Supplier<Config> config, boolean areOfGateway) {}

    @FunctionalInterface
    private interface LetterPage {
        Map<String, @Nullable Object> of(LetterContent letter) throws IOException;
    }

    /// @param config its `drop` and `hash` apply to examples for as long as the node has no gateway
    public RejectPages(List<KeptLetters> kinds, Config config, Clocks clocks) {
        this.kinds = List.copyOf(kinds);
        DryRun own = new DryRun(GatewayLimits.of(config), clocks, () -> false, TenantRules.NONE, new SeenSchemas());
        rules = new Rules(own, () -> config, false);
    }

    /// Uses the rules of the node's gateway from here on.
    ///
    /// @param config returns the configuration with the rules that are in force
    public void follow(DryRun dryRun, Supplier<Config> config) {
        rules = new Rules(dryRun, config, true);
    }

    public ConsolePage groups() {
        return question -> {
            LetterGroups groups = new LetterGroups();
            for (KeptLetters kind : kinds) {
                kind.count(question.viewer(), groups);
            }
            return groups.fields();
        };
    }

    public ConsolePage example() {
        return question -> withLetter(question, letter -> {
            Rules present = rules;
            Map<String, @Nullable Object> fields = new LinkedHashMap<>();
            fields.put("reason", letter.reason());
            fields.put("can_try", present.areOfGateway() && LetterTrial.obstacle(letter).isEmpty());
            fields.putAll(LetterExample.of(letter, present.config().get(), present.dryRun()));
            return fields;
        });
    }

    public ConsolePage rules() {
        return _ -> Map.<String, @Nullable Object>of("yaml", RuleYaml.of(rules.config().get()));
    }

    public ConsolePage trial() {
        return question -> withLetter(question, letter -> {
            Rules present = rules;
            return LetterTrial.of(letter, question.body(), present.config().get(), present.dryRun());
        });
    }

    private Map<String, @Nullable Object> withLetter(Question question, LetterPage page)
            throws IOException, UnknownException {
        String id = question.parameter("letter")
                .orElseThrow(() -> new IllegalArgumentException("name the dead letter: ?letter=ID"));
        looking.acquireUninterruptibly();
        try {
            for (KeptLetters kind : kinds) {
                Optional<LetterContent> letter = kind.content(id, question.viewer());
                if (letter.isPresent()) {
                    return page.of(letter.get());
                }
            }
        } finally {
            looking.release();
        }
        throw new UnknownException("no dead letter " + id);
    }
}
