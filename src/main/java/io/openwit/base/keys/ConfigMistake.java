package io.openwit.base.keys;

import java.util.List;

/// One mistake in a configuration.
///
/// @param key the name of the key or section that has the mistake; empty if the mistake concerns no single section
/// @param text one line: where, what, and what to do
public record ConfigMistake(String key, String text) {
    /// For a mistake that concerns no single section, such as a file that cannot be read.
    public static ConfigMistake general(String text) {
        return new ConfigMistake("", text);
    }

    public static List<ConfigMistake> allOf(String key, List<String> texts) {
        return texts.stream().map(text -> new ConfigMistake(key, text)).toList();
    }
}
