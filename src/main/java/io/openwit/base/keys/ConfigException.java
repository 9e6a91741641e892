package io.openwit.base.keys;

import java.util.List;

/// A configuration that cannot be used. The program ends with exit code 2.
public final class ConfigException extends Exception {
    private static final long serialVersionUID = 1;

    private final transient List<String> mistakes;
    private final transient Config readable;

    /// @param mistakes one line each: where, and what; at least one
    public ConfigException(List<String> mistakes, Config readable) {
        super(mistakes.size() == 1
                ? mistakes.getFirst()
                : mistakes.getFirst() + " (and " + (mistakes.size() - 1) + " more: openwit config check lists them)");
        this.mistakes = List.copyOf(mistakes);
        this.readable = readable;
    }

    public List<String> mistakes() {
        return mistakes;
    }

    /// The values that could be read, and defaults for the others. They may contradict each other.
    public Config readable() {
        return readable;
    }
}
