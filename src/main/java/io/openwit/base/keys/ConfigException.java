package io.openwit.base.keys;

import io.openwit.base.reload.InvalidFileException;
import java.util.List;

/// A configuration that cannot be used. The program ends with exit code 2.
public final class ConfigException extends InvalidFileException {
    private final Config readable;

    /// @param mistakes one line each: where, and what; at least one
    public ConfigException(List<String> mistakes, Config readable) {
        super(mistakes);
        this.readable = readable;
    }

    /// The values that could be read, and defaults for the others. They may contradict each other.
    public Config readable() {
        return readable;
    }
}
