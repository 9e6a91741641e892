package io.openwit.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.config.Config.Setting;
import io.openwit.config.YamlValue.Empty;
import io.openwit.config.YamlValue.Field;
import io.openwit.config.YamlValue.Fields;
import io.openwit.config.YamlValue.Items;
import io.openwit.config.YamlValue.Text;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Makes a [Config] from a file and from the command line. It finds all mistakes, not only the first.
public final class ConfigReader {
    private static final long MAX_FILE_BYTES = 4L << 20;
    private static final Pattern SET = Pattern.compile("([^=\\s]+)=(.*)", Pattern.DOTALL);

    private final Function<String, @Nullable String> environment;
    private final Map<String, Setting<?>> settings = new HashMap<>();
    private final List<String> mistakes = new ArrayList<>();

    private ConfigReader(Function<String, @Nullable String> environment) {
        this.environment = environment;
    }

    /// Reads the file first, then `sets`, then the role. Later values replace earlier ones.
    ///
    /// @param sets each `KEY=VALUE`
    /// @param role the value of `--role`
    /// @param environment returns the value of a variable, or null if it is not set
    /// @param rules checks keys that depend on each other, and returns one line for each mistake
    /// @throws ConfigException the configuration has at least one mistake
    public static Config read(
            Optional<Path> file,
            List<String> sets,
            Optional<String> role,
            Function<String, @Nullable String> environment,
            Function<Config, List<String>> rules)
            throws ConfigException {
        return read(file, Optional.empty(), sets, role, environment, rules);
    }

    /// @param content of the file; if it is empty, the file is read
    private static Config read(
            Optional<Path> file,
            Optional<byte[]> content,
            List<String> sets,
            Optional<String> role,
            Function<String, @Nullable String> environment,
            Function<Config, List<String>> rules)
            throws ConfigException {
        ConfigReader reader = new ConfigReader(environment);
        file.ifPresent(path -> reader.file(path, content));
        boolean fileHasKeys = !reader.settings.isEmpty();
        sets.forEach(reader::set);
        role.ifPresent(name -> reader.overwrite(ConfigKeys.DEPLOYMENT_ROLE.name(), new Text(name, 0), "--role"));
        Config config = new Config(reader.settings, file, fileHasKeys,
                changed -> read(file, Optional.of(changed), sets, role, environment, rules));
        reader.mistakes.addAll(RenameRules.mistakes(config));
        reader.failIfMistaken();
        reader.mistakes.addAll(rules.apply(config));
        reader.failIfMistaken();
        return config;
    }

    private void failIfMistaken() throws ConfigException {
        if (!mistakes.isEmpty()) {
            throw new ConfigException(mistakes);
        }
    }

    private void file(Path file, Optional<byte[]> content) {
        try {
            if ((content.isPresent() ? content.get().length : Files.size(file)) > MAX_FILE_BYTES) {
                mistakes.add(file + ": larger than " + MAX_FILE_BYTES + " bytes, the limit for a configuration");
                return;
            }
            byte[] bytes = content.isPresent() ? content.get() : Files.readAllBytes(file);
            String text = UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
            YamlValue document = YamlReader.read(text, environment);
            switch (document) {
                case Empty _ -> {
                }
                case Fields fields -> section("", fields, line -> file + ":" + line);
                case Text _,Items _ ->
                    mistakes.add(file + ":" + document.line()
                            + ": a configuration consists of `key: value`, not of "
                            + document.kind());
            }
        } catch (YamlException e) {
            mistakes.add(file + (e.line() > 0 ? ":" + e.line() : "") + ": " + e.getMessage());
        } catch (NoSuchFileException e) {
            mistakes.add(file + ": the file does not exist");
        } catch (CharacterCodingException e) {
            mistakes.add(file + ": not UTF-8");
        } catch (IOException e) {
            mistakes.add(file + ": cannot be read: " + e.getMessage());
        }
    }

    private void set(String assignment) {
        Matcher set = SET.matcher(assignment);
        if (!set.matches()) {
            mistakes.add("--set " + assignment + ": must be KEY=VALUE");
            return;
        }
        String name = set.group(1);
        Optional<ConfigKey<?>> key = find(name);
        if (key.isEmpty()) {
            unknown(name, new Text(set.group(2), 0), "--set");
            return;
        }
        try {
            overwrite(name, value(key.get(), set.group(2)), "--set");
        } catch (YamlException e) {
            mistakes.add("--set " + name + ": " + e.getMessage());
        }
    }

    /// A list or a table can be written as YAML, or as names with commas between them. Any other value is taken
    /// literally.
    private static YamlValue value(ConfigKey<?> key, String text) throws YamlException {
        if (!(key.defaultValue() instanceof List<?>)) {
            return new Text(text, 0);
        }
        if (text.strip().startsWith("[")) {
            return YamlReader.read(text, _ -> null);
        }
        List<YamlValue> items = new ArrayList<>();
        for (String item : text.split(",")) {
            if (!item.isBlank()) {
                items.add(new Text(item.strip(), 0));
            }
        }
        return new Items(items, 0);
    }

    private void overwrite(String name, YamlValue value, String origin) {
        find(name).ifPresent(key -> {
            settings.remove(name);
            read(name, key, value, _ -> origin, 0);
        });
    }

    private void section(String path, Fields fields, IntFunction<String> origin) {
        fields.values().forEach((name, field) -> {
            String full = path.isEmpty() ? name : path + "." + name;
            Optional<ConfigKey<?>> key = find(full);
            if (key.isPresent() && !(key.get().isPattern() && field.value() instanceof Fields)) {
                read(full, key.get(), field.value(), origin, field.line());
            } else if (key.isPresent() || ConfigKeys.all().stream().anyMatch(known -> known.liesBelow(full))) {
                subsection(full, field, origin);
            } else {
                unknown(full, field.value(), origin.apply(field.line()));
            }
        });
    }

    private void subsection(String path, Field field, IntFunction<String> origin) {
        switch (field.value()) {
            case Empty _ -> {
            }
            case Fields fields -> section(path, fields, origin);
            case Text _,Items _ ->
                mistakes.add(origin.apply(field.line()) + ": " + path + " is a section with keys below it, not "
                        + field.value().kind());
        }
    }

    /// @param places returns the place of a line: `FILE:LINE`, or `--set`
    /// @param line of the key
    private <T> void read(String name, ConfigKey<T> key, YamlValue value, IntFunction<String> places, int line) {
        String origin = places.apply(line);
        Setting<?> before = settings.get(name);
        if (before != null) {
            mistakes.add(origin + ": " + name + " is set twice, first at " + before.origin());
            return;
        }
        YamlForm form = new YamlForm(part -> places.apply(part) + ": " + name);
        try {
            settings.put(name, new Setting<>(name, key, key.type().read(value, form), origin));
            mistakes.addAll(form.mistakes());
        } catch (IllegalArgumentException e) {
            mistakes.add(origin + ": " + name + " " + e.getMessage());
        }
    }

    private void unknown(String name, YamlValue value, String origin) {
        TreeSet<String> candidates = new TreeSet<>();
        for (ConfigKey<?> key : ConfigKeys.all()) {
            if (value instanceof Fields) {
                for (int dot = key.name().indexOf('.'); dot > 0; dot = key.name().indexOf('.', dot + 1)) {
                    candidates.add(key.name().substring(0, dot));
                }
            } else {
                candidates.add(key.name());
            }
        }
        String nearest = NearestName.of(name, candidates).orElseThrow();
        mistakes.add(origin + ": unknown key " + name + "; the nearest known one is " + nearest);
    }

    private static Optional<ConfigKey<?>> find(String name) {
        Optional<ConfigKey<?>> exact =
                ConfigKeys.all().stream().filter(key -> key.name().equals(name)).findFirst();
        return exact.isPresent()
                ? exact
                : ConfigKeys.all().stream().filter(key -> key.matches(name)).findFirst();
    }
}
