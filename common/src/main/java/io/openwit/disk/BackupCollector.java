package io.openwit.disk;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;

/// Takes the files that a part of a running node chooses for the next backup. All paths are those of the node. Used by
/// one thread.
public interface BackupCollector {
    /// Limits how often the backup looks again at something that the node has just changed. Then the backup fails.
    int MAX_ATTEMPTS = 1_000;

    static IOException restless(Path path) {
        return new IOException(path + " has changed at each of " + MAX_ATTEMPTS + " looks");
    }

    /// The names in a directory; none if the node has deleted it.
    List<String> list(Path directory) throws IOException;

    /// Whether the path is a directory, or a link to one.
    boolean isDirectory(Path path) throws IOException;

    /// Takes a file with its present length. Does nothing if the file has been taken before.
    ///
    /// @return false if there is no such file
    default boolean take(Path file) throws IOException {
        return take(file, CopiedFileVerifier.NONE);
    }

    /// As [#take(Path)], and has the copy checked.
    boolean take(Path file, CopiedFileVerifier check) throws IOException;

    /// Takes the files below a directory, except drafts.
    ///
    /// @param wanted is asked for each file and directory
    void takeTree(Path directory, Predicate<Path> wanted) throws IOException;

    boolean has(Path file);

    /// Takes a file out of the next backup, if it is in it.
    void forget(Path file) throws IOException;

    /// Notes that the node's files are damaged.
    void damaged(String what);
}
