package io.openwit.erase;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.disk.ChecksummedTextFormat;
import io.openwit.disk.DamagedFileException;
import io.openwit.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.logging.Logger;

/// Each [ErasureBucket] that this data directory has ever used. An erasure is finished only when it has reached all of
/// them.
///
/// ```
/// DATA_DIR/buckets/lake-1a2b3c4d    the URL, in ChecksummedTextFormat; the operator deletes it to give the bucket up
/// DATA_DIR/buckets/id               see [#id]
/// ```
///
/// Thread-safe once the node has started.
///
/// When a bucket is turned on again, the node finishes the erasure there without pausing the tenant, and keeps later
/// rows. Queries can see a lake's erased rows until then.
public final class ErasureBucketHistory {
    private static final Logger LOG = Logger.getLogger(ErasureBucketHistory.class.getName());
    private static final String KIND = "bucket";
    private static final String ID = "id";

    private final Disk disk;
    private final Path directory;

    /// By the name of the file.
    private final Map<String, ErasureBucket> known = new ConcurrentSkipListMap<>();

    private final Map<ErasureBucket, BucketErasureRecords> turnedOn = new ConcurrentHashMap<>();
    private String id = "";

    public ErasureBucketHistory(Disk disk, Path directory) throws IOException {
        this.disk = disk;
        this.directory = directory;
        for (String name : disk.exists(directory) ? disk.list(directory) : List.<String>of()) {
            for (ErasureBucket.Kind kind : ErasureBucket.Kind.values()) {
                if (name.matches(kind.label() + "-[0-9a-f]{8}")) {
                    known.put(name, new ErasureBucket(kind, read(name).orElse(ErasureBucket.UNKNOWN)));
                }
            }
        }
    }

    /// Records the buckets of this start. Call this before anything is written to them.
    ///
    /// @param traces the buckets that the other files of the directory tell of; they count only at the first call
    /// @param origin names this data directory, or the one whose backup it is
    public void record(List<ErasureBucket> configured, List<ErasureBucket> traces, String origin) throws IOException {
        Optional<String> recorded = read(ID);
        id = recorded.orElse(hash(origin));
        if (recorded.isEmpty()) {
            traces.forEach(this::add);
        }
        configured.forEach(this::add);
        if (recorded.isEmpty()) {
            write(ID, id);
        }
    }

    /// The same in a data directory and in all that are restored from it, but not after a lost disk.
    public String id() {
        return id;
    }

    private void add(ErasureBucket bucket) {
        if (!known.containsValue(bucket)) {
            String name = known.entrySet().stream()
                    .filter(each -> each.getValue().equals(new ErasureBucket(bucket.kind(), ErasureBucket.UNKNOWN)))
                    .map(Map.Entry::getKey).findFirst()
                    .orElse(bucket.kind().label() + "-" + hash(bucket.url()).substring(0, 8));
            known.put(name, bucket);
            write(name, bucket.url());
        }
    }

    private static String hash(String text) {
        return UUID.nameUUIDFromBytes(text.getBytes(UTF_8)).toString();
    }

    private Optional<String> read(String name) throws IOException {
        try {
            return ChecksummedTextFormat.read(disk, directory.resolve(name), KIND, lines -> lines.get(0));
        } catch (DamagedFileException e) {
            LOG.warning(e.getMessage() + "; the configuration takes its place");
            return Optional.empty();
        }
    }

    /// A failure, as on a full disk, does not keep the node from starting.
    private void write(String name, String line) {
        try {
            disk.createDirectories(directory);
            disk.replace(directory.resolve(name), ChecksummedTextFormat.encode(KIND, List.of(line)));
        } catch (IOException e) {
            LOG.warning(directory.resolve(name) + " is not written before the next start: " + e.getMessage());
        }
    }

    /// Notes that the erasers of this process reach a recorded bucket.
    public void turnOn(ErasureBucket bucket, BucketErasureRecords records) {
        turnedOn.put(bucket, records);
    }

    public Collection<BucketErasureRecords> notes() {
        return turnedOn.values();
    }

    public Set<String> names() {
        return new HashSet<>(known.keySet());
    }

    /// Empty if the bucket is turned off, or given up.
    public Optional<ErasureBucket> findTurnedOn(String name) {
        return Optional.ofNullable(known.get(name)).filter(turnedOn::containsKey);
    }

    BucketErasureRecords notesIn(ErasureBucket bucket) {
        return Objects.requireNonNull(turnedOn.get(bucket));
    }

    /// What the operator has to do; empty if the bucket is turned on, or given up.
    public Optional<String> whyOutOfReach(String name) {
        Path file = directory.resolve(name);
        return Optional.ofNullable(known.get(name))
                .filter(bucket -> !turnedOn.containsKey(bucket) && disk.exists(file))
                .map(bucket -> bucket + " is turned off: start the node with it, and the erasure finishes there; if it"
                        + " is gone for good, delete " + file.toAbsolutePath());
    }
}
