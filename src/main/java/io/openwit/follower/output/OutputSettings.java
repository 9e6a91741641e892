package io.openwit.follower.output;

import io.openwit.base.keys.ConfigKey;
import io.openwit.base.keys.ConfigKeySection;
import java.util.List;

/// The keys for the list of outputs. [OutputKeys] has those of one entry.
public final class OutputSettings {
    public static final ConfigKeySection SECTION = new ConfigKeySection();

    public static final ConfigKey<List<OutputEntry>> OUTPUTS = SECTION.key(
            "outputs", OutputsReader.TYPE, List.of(),
            "further backends that get the accepted rows, each at its own pace, such as [{name: vendor, otlp:"
                    + " {endpoint: \"https://otlp.example\"}}]; roles without a WAL ignore them");

    private OutputSettings() {}
}
