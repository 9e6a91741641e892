package io.openwit.storage.sql;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Deletes the library files (70 MB each) that DuckDB's driver unpacks at each start, and that a killed process leaves
/// behind. A file that cannot be deleted is no failure.
final class UnpackedLibraries {
    /// Most files of other processes that a start leaves. The newest ones may belong to processes that are starting.
    static final int MAX_KEPT = 8;

    private static final Logger LOG = Logger.getLogger(UnpackedLibraries.class.getName());

    private final Path directory;

    /// @param directory the JVM's temporary directory
    UnpackedLibraries(Path directory) {
        this.directory = directory;
    }

    /// Deletes the files of processes that were killed while the driver unpacked or loaded them.
    void removeAbandoned() {
        list().stream()
                .map(library -> Map.entry(library, library.toFile().lastModified()))
                .sorted(Map.Entry.<Path, Long>comparingByValue().reversed())
                .skip(MAX_KEPT)
                .forEach(library -> delete(library.getKey()));
    }

    /// Deletes the file that this process has loaded, because the process does not need it any more.
    ///
    /// @param maps `/proc/self/maps`
    void removeLoaded(Path maps) {
        try {
            String mapped = new String(Files.readAllBytes(maps), UTF_8);
            list().stream()
                    .filter(library -> mapped.contains("/" + library.getFileName() + "\n"))
                    .forEach(UnpackedLibraries::delete);
        } catch (IOException e) {
            LOG.log(Level.FINE, "the unpacked library stays until the process ends: {0}", e.getMessage());
        }
    }

    private List<Path> list() {
        List<Path> found = new ArrayList<>();
        // The driver puts a random number into each name.
        try (DirectoryStream<Path> libraries = Files.newDirectoryStream(directory, "libduckdb_java[0-9]*.so")) {
            libraries.forEach(found::add);
        } catch (IOException | DirectoryIteratorException e) {
            LOG.log(Level.FINE, "unpacked libraries cannot be listed: {0}", e.getMessage());
        }
        return found;
    }

    private static void delete(Path library) {
        try {
            Files.deleteIfExists(library);
        } catch (IOException e) {
            // The file may belong to another user.
            LOG.log(Level.FINE, "an unpacked library stays: {0}", e.getMessage());
        }
    }
}
