package io.openwit.follower.output;

import static java.util.stream.Collectors.joining;

import io.openwit.base.keys.Config;
import io.openwit.base.keys.Config.Setting;
import io.openwit.base.keys.ConfigKey;
import io.openwit.base.keys.Settings;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The values of the [OutputKeys] in one entry of `outputs`, with the place where each one was set. It has a name and
/// exactly one endpoint. Entries with the same values are equal, wherever they stand. Immutable.
public final class OutputEntry {
    private final Settings settings;
    private final String origin;

    /// @param origin such as `FILE:LINE: outputs[NAME]`
    OutputEntry(Settings settings, String origin) {
        this.settings = settings;
        this.origin = origin;
    }

    public String name() {
        return get(OutputKeys.NAME);
    }

    /// The value of a key without a wildcard.
    public <T> T get(ConfigKey<T> key) {
        return settings.of(key).value();
    }

    /// The values of a key with a wildcard, by the text in place of the wildcard.
    public <T> Map<String, T> all(ConfigKey<T> key) {
        return settings.byWildcard(key);
    }

    /// The beginning of a message about a key: the place where it was set, or else that of the entry.
    public String where(ConfigKey<?> key) {
        String own = settings.of(key).origin();
        return (own.equals(Config.DEFAULT) ? origin : own) + ": ";
    }

    /// The beginning of a message about a value of a key with a wildcard.
    public String where(ConfigKey<?> key, String wildcard) {
        return settings.where(key, wildcard);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof OutputEntry entry && settings.values().equals(entry.settings.values());
    }

    @Override
    public int hashCode() {
        return settings.values().hashCode();
    }

    /// The values in force, in one line, with asterisks for secrets.
    @Override
    public String toString() {
        return settings.all().stream()
                .filter(setting -> !setting.shown().isEmpty())
                .map(OutputEntry::shown)
                .collect(joining(", ", "{", "}"));
    }

    private static String shown(Setting<?> setting) {
        return setting.name() + ": " + setting.shown();
    }
}
