package io.openwit.objects;

import io.openwit.disk.Disk;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/// Objects in buckets and directories. Thread-safe.
///
/// Each call has a time limit. A call that fails may have had its effect all the same, and a delayed one may have it
/// later. A failure that only an operator can end is an [ObjectStoreRejectedException].
public interface ObjectStore extends Closeable {
    /// An object in a listing.
    record Listed(ObjectUrl url, long bytes, Instant modified) {
        /// Whether this is the file of a put into a directory that is in flight, or whose process was killed. Deleting
        /// the draft of a put in flight fails that put.
        public boolean isDraft() {
            return url.name().startsWith(".") && url.name().endsWith(Disk.DRAFT_SUFFIX);
        }
    }

    /// Takes the objects of a listing.
    interface Visitor {
        void visit(Listed object) throws IOException;
    }

    /// Creates or replaces an object. Readers see all of it or nothing, and it is durable when this returns.
    void put(ObjectUrl url, ObjectUploadBody content) throws IOException;

    /// Reads an object from an offset to its end. The caller closes the stream.
    ///
    /// @param offset 0, or less than the size
    /// @throws NoSuchFileException there is no such object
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

    /// The time by the clock that dates the objects. It is read from a small object, which stays.
    default Instant now(ObjectUrl directory, String name) throws IOException {
        ObjectUrl probe = directory.resolve(name);
        put(probe, ObjectUploadBody.of(new byte[] {'\n'}));
        Map<ObjectUrl, Instant> times = new HashMap<>();
        list(directory, object -> times.put(object.url(), object.modified()));
        return Optional.ofNullable(times.get(probe))
                .orElseThrow(() -> new IOException(probe + " was written, but is not listed"));
    }

    /// Writes, reads, lists and deletes a small object, so that a start finds wrong keys, missing rights and an
    /// endpoint at which listings miss objects.
    ///
    /// @param name of the probe; no other process uses it at the same time
    default void probe(ObjectUrl directory, String name) throws IOException {
        ObjectUrl probes = directory.resolve("probes");
        ObjectUrl probe = probes.resolve(name);
        byte[] content = {'\n'};
        String advice = "; object_store.endpoint must name the store alone, without a bucket in its host or path";
        put(probe, ObjectUploadBody.of(content));
        try (InputStream in = read(probe, 0)) {
            if (!Arrays.equals(in.readNBytes(content.length + 1), content)) {
                throw new ObjectStoreRejectedException(probe + " was written, but is read with other bytes" + advice,
                        null);
            }
        } catch (NoSuchFileException e) {
            throw new ObjectStoreRejectedException(probe + " was written, but cannot be found" + advice, e);
        }
        Set<ObjectUrl> listed = new HashSet<>();
        list(probes, object -> listed.add(object.url()));
        delete(probe);
        if (!listed.contains(probe)) {
            throw new ObjectStoreRejectedException(probe + " was written, but the store does not list it" + advice,
                    null);
        }
    }

    @Override
    default void close() {}
}
