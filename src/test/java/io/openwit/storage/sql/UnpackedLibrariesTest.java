package io.openwit.storage.sql;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnpackedLibrariesTest {
    @TempDir
    Path directory;

    @Test
    void onlyTheNewestLibrariesOfKilledProcessesStayEvenIfAnotherCannotBeDeleted() throws IOException {
        Path undeletable = Files.createDirectories(directory.resolve("libduckdb_java0.so/content")).getParent();
        Files.setLastModifiedTime(undeletable, FileTime.fromMillis(2500));
        List<Path> kept = new ArrayList<>(List.of(undeletable, file("libother1.so", 0), file("libduckdb_java.so", 0)));
        for (int i = 1; i <= 4 + UnpackedLibraries.MAX_KEPT; i++) {
            Path library = file("libduckdb_java" + (100 - i) + ".so", i);
            if (i > 4) {
                kept.add(library);
            }
        }

        new UnpackedLibraries(directory).removeAbandoned();

        try (var files = Files.list(directory)) {
            assertThat(files).containsExactlyInAnyOrderElementsOf(kept);
        }
    }

    @Test
    void theLoadedLibraryIsDeletedAlsoIfTheTemporaryDirectoryIsALink() throws IOException {
        Path loaded = file("libduckdb_java12.so", 1);
        Path other = file("libduckdb_java1.so", 1);
        Path maps = Files.writeString(directory.resolve("maps"), "7f00-7f10 r-xp 00000000 fe:00 42   " + loaded + "\n");

        new UnpackedLibraries(Files.createSymbolicLink(directory.resolve("link"), directory)).removeLoaded(maps);

        assertThat(loaded).doesNotExist();
        assertThat(other).exists();
    }

    private Path file(String name, int seconds) throws IOException {
        return Files.setLastModifiedTime(
                Files.createFile(directory.resolve(name)), FileTime.fromMillis(seconds * 1000L));
    }
}
