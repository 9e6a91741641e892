package io.openwit.keys;

import static org.assertj.core.api.Assertions.fail;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Makes the configuration of one part, without the keys and checks of the whole program.
public final class TestConfig {
    private TestConfig() {}

    /// Reads a file named `openwit.yaml` with this content, and then the `sets`.
    public static Config ofYaml(String yaml, List<String> sets, ConfigKeySection... sections)
            throws ConfigException, YamlException {
        List<ConfigError> errors = new ArrayList<>();
        YamlConfigValuesReader reader = new YamlConfigValuesReader(keysOf(sections), errors::add);
        reader.read((YamlValue.Fields) YamlReader.read(yaml, _ -> null), line -> "openwit.yaml:" + line);
        Config config = with(sets, reader);
        if (!errors.isEmpty()) {
            throw new ConfigException(errors, config);
        }
        return config;
    }

    /// @param sets as `--set` takes them
    /// @param sections have the keys that are set
    public static Config of(List<String> sets, ConfigKeySection... sections) {
        return with(sets, new YamlConfigValuesReader(keysOf(sections), error -> fail(error.toString())));
    }

    private static List<ConfigKey<?>> keysOf(ConfigKeySection... sections) {
        return Stream.of(sections).flatMap(section -> section.keys().stream()).toList();
    }

    private static Config with(List<String> sets, YamlConfigValuesReader reader) {
        for (String set : sets) {
            String[] parts = set.split("=", 2);
            ConfigKey<?> key = reader.find(parts[0]).orElseThrow(() -> new AssertionError("no section has " + set));
            try {
                reader.overwrite(parts[0], YamlConfigValuesReader.valueOf(key, parts[1]), "--set");
            } catch (YamlException e) {
                throw new AssertionError(set, e);
            }
        }
        return new Config(reader.settings(), Optional.empty(), false, _ -> fail("there is no file to read again"));
    }
}
