package io.openwit.disk;

import java.io.IOException;
import java.nio.file.Path;

/// Compares the bytes that a backup has just copied with the checksums that the node has written into the file.
@FunctionalInterface
public interface CopiedFileVerifier {
    /// For a file without checksums, and for one whose damage the node repairs by itself.
    CopiedFileVerifier NONE = (_, _, _) -> {};

    /// @param original the node's file, which the exception names
    /// @param from the length that an earlier backup has checked; 0 for a new copy
    /// @throws DamagedFileException the bytes do not match
    void verify(Path original, Path copy, long from) throws IOException;
}
