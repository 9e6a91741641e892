package io.openwit.config.check;

import static io.openwit.output.OutputEntryKeys.SAMPLE;
import static io.openwit.output.OutputEntryKeys.SAMPLE_BY;
import static java.util.stream.Collectors.joining;

import com.google.common.collect.Maps;
import io.openwit.gateway.access.AccessSettings;
import io.openwit.gateway.access.TokensAndQuotas;
import io.openwit.gateway.rules.RowRuleSettings;
import io.openwit.handoff.select.TraceSampler;
import io.openwit.keys.Config;
import io.openwit.keys.ConfigKey;
import io.openwit.keys.ConfigValues;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.output.OutputConfigEntry;
import io.openwit.output.OutputSettings;
import io.openwit.source.kafka.KafkaSettings;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// The settings that the nodes of a cluster must share, as one text for each section. Nodes that treat rows alike have
/// the same text, whatever the layout of their files.
///
/// A text has no path, no password and no value of a header. It has no default either, so that a release with a new key
/// gives the same text. Only a documented default is left out: `protocol: http` makes a difference even in an output
/// that would use HTTP anyway.
public final class SharedSettings {
    private static final Map<String, String> TOPIC_DEFAULTS =
            Map.of("format", "otlp_proto", "from_header", "false", "require_token", "false", "on_error", "dead_letter");

    private static final Set<ConfigKey<?>> OF_ACCESS =
            Set.of(AccessSettings.AUTHENTICATION, AccessSettings.TOKEN_HEADER);

    private SharedSettings() {}

    /// The tokens and quotas of the clients.
    ///
    /// @param file empty if the node reads no tokens file
    /// @param withHashes whether a token counts by its hash, or only by its id
    public static String tokens(Config config, Optional<TokensAndQuotas> file, boolean withHashes) {
        Stream<String> tokens = file.filter(_ -> config.get(AccessSettings.AUTHENTICATION)).stream()
                .flatMap(its -> its.tokens().stream())
                .map(token -> (withHashes ? token.sha256() : token.id()) + " " + token.tenant() + " "
                        + new TreeSet<>(token.signals()) + " " + token.expires() + " " + token.isWriteOnly());
        Stream<String> quotas = file.stream().flatMap(its -> its.quotas().entrySet().stream()).map(Object::toString);
        return text(config, OF_ACCESS::contains) + Stream.concat(tokens, quotas).sorted().collect(joining("\n"));
    }

    /// The header of the tenant counts here and not with the tokens, because only gateways read it.
    public static String rules(Config config) {
        return text(config, key -> key.equals(AccessSettings.TENANT_HEADER)
                || RowRuleSettings.LIMITS.keys().contains(key) || RowRuleSettings.SECTION.keys().contains(key));
    }

    /// The order counts only if a topic may match several entries.
    public static String topics(Config config) {
        List<Map<String, String>> entries = config.get(KafkaSettings.KAFKA_TOPICS);
        Stream<String> texts = entries.stream().map(fields -> new TreeMap<>(
                Maps.filterEntries(fields, field -> !field.getValue().equals(TOPIC_DEFAULTS.get(field.getKey()))))
                .toString());
        boolean areNames = entries.stream().allMatch(fields -> fields.getOrDefault("pattern", "").matches("[\\w.-]+"));
        return (areNames ? texts.sorted() : texts).collect(joining("\n"));
    }

    /// The days that result for each signal and tenant, whichever keys set them.
    public static String retention(Config config) {
        return Stream.of(Signal.values()).map(RetentionConfigCheck.days(config)::only)
                .map(days -> days.general() + " "
                        + new TreeMap<>(Maps.filterValues(days.ofTenants(), own -> own != days.general())))
                .collect(joining("\n"));
    }

    public static String outputs(Config config) {
        return config.get(OutputSettings.OUTPUTS).stream().map(SharedSettings::output).sorted().collect(joining("\n"));
    }

    /// The text names the hash also where it is the default, because releases differ in that default, and nodes that
    /// choose differently cut traces.
    private static String output(OutputConfigEntry entry) {
        boolean choosesByHash = new TraceSampler(entry.get(SAMPLE), entry.get(SAMPLE_BY)).choosesByHash();
        Stream<String> sampleBy = choosesByHash ? Stream.of(SAMPLE_BY.name() + ": hash\n") : Stream.empty();
        String text = Stream.concat(lines(entry, key -> !key.equals(SAMPLE_BY)), sampleBy).sorted().collect(joining());
        // With `keep_traces`, the default of `sample` is 0.
        return text + (entry.hasSample() && !entry.keeping().isEmpty());
    }

    private static String text(ConfigValues values, Predicate<ConfigKey<?>> isShared) {
        return lines(values, isShared).sorted().collect(joining());
    }

    private static Stream<String> lines(ConfigValues values, Predicate<ConfigKey<?>> isShared) {
        return values.written().filter(setting -> isShared.test(setting.key())).flatMap(SharedSettings::line);
    }

    private static <T> Stream<String> line(Config.Setting<T> setting) {
        String text = valueText(setting.key(), setting.value());
        boolean isDefault = text.equals(valueText(setting.key(), setting.key().defaultValue()));
        return isDefault ? Stream.empty() : Stream.of(setting.name() + ": " + text + "\n");
    }

    private static <T> String valueText(ConfigKey<T> key, T value) {
        return switch (value) {
            case Optional<?> file when file.orElse(null) instanceof Path -> "a file";
            case Map<?, ?> headers ->
                sorted(headers.keySet().stream().map(name -> name.toString().toLowerCase(Locale.ROOT)));
            case List<?> names when names.stream().allMatch(SharedSettings::isName) ->
                sorted(names.stream().map(Object::toString));
            default -> key.type().show(value);
        };
    }

    /// The order of names never counts, unlike that of rules.
    private static boolean isName(Object item) {
        return item instanceof String || item instanceof Enum || item instanceof TenantId;
    }

    private static String sorted(Stream<String> names) {
        return names.distinct().sorted().toList().toString();
    }
}
