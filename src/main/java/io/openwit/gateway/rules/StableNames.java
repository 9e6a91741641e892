package io.openwit.gateway.rules;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Collectors;

/// The attributes of OpenTelemetry's semantic conventions that have a stable successor with the same values. The
/// resource file names its source.
public final class StableNames {
    private static final String TABLE = "/semconv/stable-attributes.properties";

    /// New names by old ones. No new name is an old one of another attribute.
    public static final Map<String, String> BY_OLD_NAME = read();

    private StableNames() {}

    private static Map<String, String> read() {
        Properties table = new Properties();
        try (InputStream in = StableNames.class.getResourceAsStream(TABLE)) {
            if (in == null) {
                throw new IllegalStateException("resource is missing: " + TABLE);
            }
            table.load(new InputStreamReader(in, UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return table.stringPropertyNames().stream()
                .collect(Collectors.toUnmodifiableMap(old -> old, table::getProperty));
    }
}
