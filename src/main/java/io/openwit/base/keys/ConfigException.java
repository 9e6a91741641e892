package io.openwit.base.keys;

import io.openwit.base.reload.InvalidConfigFileException;
import java.util.List;

/// A configuration that cannot be used. The program ends with exit code 2.
public final class ConfigException extends InvalidConfigFileException {
    private final List<ConfigMistake> withKeys;
    private final Config readable;

    /// @param mistakes at least one
    public ConfigException(List<ConfigMistake> mistakes, Config readable) {
        super(mistakes.stream().map(ConfigMistake::text).toList());
        withKeys = List.copyOf(mistakes);
        this.readable = readable;
    }

    /// The same as [#mistakes], each with its key.
    public List<ConfigMistake> withKeys() {
        return withKeys;
    }

    /// The values that could be read, and defaults for the others. They may contradict each other.
    public Config readable() {
        return readable;
    }
}
