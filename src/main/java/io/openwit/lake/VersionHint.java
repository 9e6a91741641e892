package io.openwit.lake;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.objects.ObjectContent;
import io.openwit.objects.ObjectStore;
import io.openwit.objects.ObjectUrl;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The content of `metadata/version-hint.text`: the name of a table's newest metadata, such as `00012-UUID`. DuckDB and
/// PyIceberg find the table by it, without a catalog. It also shows that a catalog was set back.
public record VersionHint(String name) {
    static final String METADATA_SUFFIX = ".metadata.json";

    private static final Pattern NUMBERED = Pattern.compile("([0-9]{1,18})-.*");

    static VersionHint ofMetadata(String location) {
        String file = location.substring(location.lastIndexOf('/') + 1);
        return new VersionHint(file.replaceFirst(Pattern.quote(METADATA_SUFFIX) + "$", ""));
    }

    /// @param table the directory of the table
    public static Optional<VersionHint> read(ObjectStore objects, ObjectUrl table) throws IOException {
        try {
            return Optional.of(new VersionHint(new String(objects.readAll(urlIn(table)), UTF_8).strip()));
        } catch (NoSuchFileException _) {
            return Optional.empty();
        }
    }

    void write(ObjectStore objects, ObjectUrl table) throws IOException {
        objects.put(urlIn(table), ObjectContent.of(name.getBytes(UTF_8)));
    }

    public static ObjectUrl urlIn(ObjectUrl table) {
        return table.resolve("metadata/version-hint.text");
    }

    /// Whether a catalog with the other metadata lacks the commit of this one.
    ///
    /// @param ofCatalog loaded after this hint was read
    boolean isAheadOf(VersionHint ofCatalog) {
        Matcher mine = NUMBERED.matcher(name);
        Matcher other = NUMBERED.matcher(ofCatalog.name);
        return !equals(ofCatalog) && mine.matches() && other.matches()
                && Long.parseLong(mine.group(1)) >= Long.parseLong(other.group(1));
    }
}
