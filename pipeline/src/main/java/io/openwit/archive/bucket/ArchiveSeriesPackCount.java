package io.openwit.archive.bucket;

import io.openwit.disk.ChecksummedTextFormat;
import io.openwit.handoff.StorageEndpointHistory;
import io.openwit.objects.ObjectStore;
import io.openwit.objects.ObjectUploadBody;
import io.openwit.objects.ObjectUrl;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Says how many packs a series has, so that a reader misses even the last one. It is put before the first pack, and
/// again after each.
///
/// ```
/// openwit archive series 1
/// 17                                         packs; the series may have one more
/// n1 1 3 0 handoff=grpc://10.0.0.1:9401      the lines of archive/endpoints.txt
/// crc32c 0fa1b2c3
/// ```
///
/// The loss of a whole series goes unnoticed, because no other object names it.
record ArchiveSeriesPackCount(int packs, StorageEndpointHistory endpoints) {
    private static final String FORMAT = "openwit archive series 1\n";

    void put(ObjectStore store, ObjectUrl url) throws IOException {
        List<String> lines = new ArrayList<>(List.of(Integer.toString(packs)));
        lines.addAll(endpoints.lines());
        store.put(url, ObjectUploadBody.of(ChecksummedTextFormat.seal(FORMAT, lines)));
    }

    /// Empty if the object is damaged.
    ///
    /// @throws java.nio.file.NoSuchFileException there is no such object
    static Optional<ArchiveSeriesPackCount> read(ObjectStore store, ObjectUrl url) throws IOException {
        try (InputStream in = store.read(url, 0)) {
            return ChecksummedTextFormat.unseal(FORMAT, in).filter(lines -> !lines.isEmpty())
                    .map(lines -> new ArchiveSeriesPackCount(
                            Integer.parseInt(lines.getFirst()),
                            StorageEndpointHistory.ofLines(lines.subList(1, lines.size()))));
        } catch (IllegalArgumentException _) {
            return Optional.empty();
        }
    }
}
