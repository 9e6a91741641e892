package io.openwit.objects;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.OptionalLong;

/// Objects in buckets and directories. Thread-safe.
///
/// Each call has a time limit. A call that fails may have had its effect all the same, and a delayed one may have it
/// later. A failure that only an operator can end is an [ObjectsRefusedException].
public interface ObjectStore extends Closeable {
    /// An object in a listing.
    record Listed(ObjectUrl url, long bytes, Instant modified) {}

    /// Takes the objects of a listing.
    interface Visitor {
        void visit(Listed object) throws IOException;
    }

    /// Creates or replaces an object. Readers see all of it or nothing, and it is durable when this returns.
    void put(ObjectUrl url, ObjectContent content) throws IOException;

    /// Reads an object from an offset to its end. The caller closes the stream.
    ///
    /// @param offset 0, or less than the size
    /// @throws java.nio.file.NoSuchFileException there is no such object
    InputStream read(ObjectUrl url, long offset) throws IOException;

    /// Empty if there is no such object.
    OptionalLong size(ObjectUrl url) throws IOException;

    /// Visits all objects below a directory, at any depth and in no particular order. The visitor may delete them.
    void list(ObjectUrl directory, Visitor visitor) throws IOException;

    /// Does nothing if there is no such object.
    void delete(ObjectUrl url) throws IOException;

    /// Reads a small object.
    default byte[] readAll(ObjectUrl url) throws IOException {
        try (InputStream in = read(url, 0)) {
            return in.readAllBytes();
        }
    }

    /// Writes, reads, lists and deletes a small object, so that a start finds wrong keys and missing rights.
    ///
    /// @param name of the probe; no other process uses it at the same time
    default void probe(ObjectUrl directory, String name) throws IOException {
        ObjectUrl probes = directory.resolve("probes");
        ObjectUrl probe = probes.resolve(name);
        put(probe, ObjectContent.of(new byte[] {'\n'}));
        var _ = readAll(probe);
        list(probes, _ -> {});
        delete(probe);
    }

    @Override
    default void close() {}
}
