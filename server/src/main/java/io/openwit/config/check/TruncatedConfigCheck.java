package io.openwit.config.check;

import static io.openwit.output.OutputSettings.OUTPUTS;

import io.openwit.derive.DeriveSettings;
import io.openwit.gateway.rules.RowRulesReader;
import io.openwit.keys.Config;
import io.openwit.output.OutputConfigEntry;
import java.util.List;
import java.util.Optional;

/// Recognises a configuration file whose writer has stopped before the end. The beginning of a YAML file is usually
/// valid YAML, so the parser finds no error.
///
/// Design note: an operator may delete the last rules on purpose. So a file without [#END] is suspected only if it
/// would let secrets through, change an output, or sample or count less, and if it ends in a way that is unusual for
/// an edit.
final class TruncatedConfigCheck {
    /// The line that ends a document. Source: YAML 1.2, section 9.1.2.
    static final String END = "...";

    private TruncatedConfigCheck() {}

    /// One content of the file, and the configuration that it gives.
    record Content(String text, Config config) {
        /// The last line that is neither blank nor a comment; empty if there is none.
        private String lastLine() {
            return text.lines()
                    .map(line -> line.replaceFirst("(^|\\s)#.*", "").stripTrailing())
                    .filter(line -> !line.isEmpty())
                    .reduce("", (_, later) -> later);
        }

        /// How many keys other than rules are set, even if they are set to their defaults.
        private long otherKeys() {
            return config.settings().stream()
                    .filter(setting -> !setting.origin().equals(Config.DEFAULT))
                    .filter(setting -> !RowRulesReader.KEYS_OF_RULES.contains(setting.key()))
                    .count();
        }
    }

    /// Says why the changed content seems to be cut off; empty if it seems complete.
    static Optional<String> sign(Content inForce, Content changed) {
        if (changed.lastLine().equals(END)) {
            return Optional.empty();
        }
        if (inForce.lastLine().equals(END)) {
            return Optional.of("it has lost its last line");
        }
        if (inForce.text.startsWith(changed.text) && changesSamplingOrCounting(inForce.config, changed.config)) {
            return Optional.of(
                    "it has lost its end, which has a part of derive or of an output with keep_traces or drop_traces");
        }
        if (RowRulesReader.hidesMore(inForce.config, changed.config)) {
            return unusualEnd(inForce, changed).map(end -> "it drops, hashes or redacts less than before, and " + end);
        }
        boolean losesOutputs = !changed.config.get(OUTPUTS).containsAll(inForce.config.get(OUTPUTS));
        return Optional.of("it changes an output, and it ends within a line")
                .filter(_ -> losesOutputs && endsWithinLine(inForce, changed));
    }

    /// The removal of a whole output is an ordinary edit, and leaves no trace half sent.
    private static boolean changesSamplingOrCounting(Config inForce, Config changed) {
        List<String> names = changed.get(OUTPUTS).stream().map(OutputConfigEntry::name).toList();
        return !DeriveSettings.read(inForce).equals(DeriveSettings.read(changed)) || inForce.get(OUTPUTS).stream()
                .filter(entry -> entry.waitsForTraces() && names.contains(entry.name()))
                .anyMatch(entry -> !changed.get(OUTPUTS).contains(entry));
    }

    private static Optional<String> unusualEnd(Content inForce, Content changed) {
        if (changed.lastLine().endsWith(":")) {
            return Optional.of("its last key has no value");
        }
        if (endsWithinLine(inForce, changed)) {
            return Optional.of("it ends within a line");
        }
        if (inForce.text.startsWith(changed.text) && changed.otherKeys() < inForce.otherKeys()) {
            return Optional.of("it has lost its end with other keys");
        }
        return Optional.empty();
    }

    private static boolean endsWithinLine(Content inForce, Content changed) {
        String unfinished = changed.text.substring(changed.text.lastIndexOf('\n') + 1);
        return !unfinished.isEmpty()
                && inForce.text.endsWith("\n")
                && inForce.text.lines().anyMatch(line -> line.startsWith(unfinished));
    }
}
