package io.openwit.base.keys;

import java.util.ArrayList;
import java.util.List;

/// Keys that one class declares, in the order of their declaration. Only the initialiser of that class adds keys.
public final class ConfigKeySection {
    private final List<ConfigKey<?>> keys = new ArrayList<>();

    public <T> ConfigKey<T> key(String name, ConfigValueType<T> type, T defaultValue, String doc) {
        return add(new ConfigKey<>(name, type, defaultValue, doc, true));
    }

    /// A key that is accepted because earlier releases knew it.
    ///
    /// @param doc why it has no effect
    public <T> ConfigKey<T> unused(String name, ConfigValueType<T> type, T defaultValue, String doc) {
        return add(new ConfigKey<>(name, type, defaultValue, doc, false));
    }

    public List<ConfigKey<?>> keys() {
        return List.copyOf(keys);
    }

    private <T> ConfigKey<T> add(ConfigKey<T> key) {
        keys.add(key);
        return key;
    }
}
