package io.openwit.gateway.rules;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Maps;
import com.google.common.io.Resources;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.Properties;

/// The attributes of OpenTelemetry's semantic conventions that have a stable successor with the same values. The
/// resource file names its source.
///
/// An attribute keeps its old name if its successor has other values (`db.system`) or depends on the kind of span
/// (`net.peer.name`). If `drop` or `hash` lists one of the names, old or stable, the same happens to the others.
final class StableAttributeNames {
    private static final String TABLE = "/semconv/stable-attributes.properties";

    /// New names by old ones. No new name is an old one of another attribute.
    static final Map<String, String> BY_OLD_NAME = read();

    private StableAttributeNames() {}

    private static Map<String, String> read() {
        Properties table = new Properties();
        try (InputStream in = Resources.getResource(StableAttributeNames.class, TABLE).openStream()) {
            table.load(new InputStreamReader(in, UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Maps.fromProperties(table);
    }
}
