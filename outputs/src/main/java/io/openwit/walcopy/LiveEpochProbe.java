package io.openwit.walcopy;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.openwit.disk.ChecksummedTextFormat;
import io.openwit.disk.DamagedFileException;
import io.openwit.disk.Disk;
import io.openwit.job.Job;
import io.openwit.model.Clocks;
import io.openwit.objects.ObjectStore;
import io.openwit.objects.ObjectUploadBody;
import io.openwit.objects.ObjectUrl;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Alarms;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Tells the starts that have ended from those of another running node with the same name, without a wall clock.
///
/// The *roll* is the object `URL/roll-call/NODE`. It has a line for each process: `running` or `replaced`, the name of
/// its start, and the other starts that it answers for. A process *calls* by writing a roll with only its own line.
/// Every process reads the roll regularly, and adds its line if that is missing, so a lone node writes hardly ever. A
/// start has ended if no other process has named it within [#ANSWER_READS] reads.
///
/// A start that another process has named is *foreign* for good, also after a restart, because its rows belong to that
/// node's recipients. Only a process that knows that it was replaced hands its starts over.
///
/// Owned by the thread of its [#job]. The methods that share state with the sweeper are synchronized.
///
/// Design note: a heartbeat in place of the roll call would cost an idle node a PUT every few seconds.
final class LiveEpochProbe {
    static final long READ_NANOS = 2_000_000_000L;
    static final int ANSWER_READS = 5;

    /// While the roll has other lines, the node calls again after this many reads, to learn which processes have ended.
    private static final int RECALL_READS = 3 * ANSWER_READS;

    private static final int MAX_ROLL_BYTES = 1 << 20;
    private static final String RUNNING = "running";
    private static final String REPLACED = "replaced";
    private static final String KIND = "foreign-starts";
    private static final Logger LOG = Logger.getLogger(LiveEpochProbe.class.getName());

    private final ObjectStore store;
    private final Self self;
    private final Alarms alarms;

    private final Set<String> foreign = new TreeSet<>();
    private List<String> savedForeign = List.of();
    private final Set<String> ended = new TreeSet<>();

    /// For each other start in the last listing, the value of [#reads] when it was first listed.
    private final Map<String, Long> listed = new HashMap<>();

    /// The successful reads so far, and their number at the last write or failure, and at the last other process.
    private long reads;
    private long unbrokenFrom;
    private long lastOtherAt = -ANSWER_READS;

    private boolean hasCalled;
    private volatile long changes;
    private volatile @Nullable IOException failure;

    /// This process.
    ///
    /// @param earlier the starts of its WAL
    /// @param isReplaced whether storage, Postgres or the cluster has told it of a successor
    /// @param file keeps the names of the foreign starts
    record Self(WalCopyEpochDirectory place, List<WalCopyEpochDirectory> earlier, BooleanSupplier isReplaced,
            Disk disk,
            Path file) {}

    LiveEpochProbe(ObjectStore store, Self self, Alarms alarms) throws IOException {
        this.store = store;
        this.self = self;
        this.alarms = alarms;
        try {
            ChecksummedTextFormat.read(self.disk, self.file, KIND, List::copyOf).ifPresent(foreign::addAll);
        } catch (DamagedFileException e) {
            LOG.warning(e.getMessage() + "; the starts of a stopped node with this name count as this node's own");
        }
    }

    /// The highest epoch in the roll of a node; 0 if it has none.
    static long lastEpoch(ObjectStore store, ObjectUrl node) throws IOException {
        return read(store, node).stream()
                .flatMap(line -> line.stream().skip(1))
                .flatMap(name -> WalCopyEpochDirectory.parse(node, name).stream())
                .mapToLong(WalCopyEpochDirectory::epoch)
                .max()
                .orElse(0);
    }

    private static ObjectUrl rollOf(ObjectUrl node) {
        return WalCopyEpochDirectory.parentOf(node).resolve("roll-call").resolve(node.name());
    }

    /// The words of each line.
    private static List<List<String>> read(ObjectStore store, ObjectUrl node) throws IOException {
        try (InputStream in = store.read(rollOf(node), 0)) {
            return new String(in.readNBytes(MAX_ROLL_BYTES), US_ASCII).lines()
                    .map(line -> List.of(line.split(" ")))
                    .filter(words -> words.size() > 1)
                    .toList();
        } catch (NoSuchFileException _) {
            return List.of();
        }
    }

    /// Rises when [#endedOf] may have another result. Thread-safe.
    long changes() {
        return changes;
    }

    /// Chooses the starts that this node may send and delete.
    ///
    /// @param others all starts in a listing but the present one
    /// @return empty while another process may still name one of them
    /// @throws IOException the roll cannot be read or written at present
    synchronized Optional<List<WalCopyListing>> endedOf(List<WalCopyListing> others) throws IOException {
        List<String> names = others.stream().map(start -> start.place().name()).toList();
        listed.keySet().retainAll(names);
        ended.retainAll(names);
        names.forEach(name -> listed.putIfAbsent(name, reads));
        IOException last = failure;
        if (last != null) {
            throw new IOException(last.getMessage(), last);
        }
        if (!hasOthers()) {
            foreign.retainAll(names);
        }
        report(others);
        return names.stream().allMatch(name -> ended.contains(name) || foreign.contains(name))
                ? Optional.of(others.stream().filter(start -> ended.contains(start.place().name())).toList())
                : Optional.empty();
    }

    private boolean hasOthers() {
        return reads - lastOtherAt < ANSWER_READS;
    }

    private void report(List<WalCopyListing> others) {
        List<ObjectUrl> left = others.stream()
                .filter(start -> start.objects() > 0 && foreign.contains(start.place().name()))
                .map(start -> start.place().url())
                .toList();
        if (hasOthers()) {
            alarms.raise(Alarm.WAL_COPY_SHARED, "another running node writes its copy to " + self.place.node()
                    + " too; neither node sends or deletes the objects of the other; give one of them another node.id");
        } else if (left.isEmpty()) {
            alarms.clear(Alarm.WAL_COPY_SHARED);
        } else {
            String replay = "`openwit wal replay " + left.getFirst() + " --config FILE ";
            alarms.raise(Alarm.WAL_COPY_SHARED, "another node with this node.id has stopped, and " + left.getFirst()
                    + " may have acknowledged rows that it has not delivered; if its disk is lost, send them with its"
                    + " configuration: " + replay + "--endpoint grpc://HOST:PORT` for storage, and " + replay
                    + "--output NAME` for each output; then delete that directory");
        }
    }

    Job job(Clocks clocks) {
        return Job.every(Duration.ofNanos(READ_NANOS), clocks, this::readRoll);
    }

    private void readRoll() {
        try {
            // The lines of a roll from before the first call may be those of ended processes.
            Optional<String> answer = answerTo(hasCalled ? read(store, self.place.node()) : List.of());
            if (answer.isPresent()) {
                store.put(rollOf(self.place.node()), ObjectUploadBody.of(answer.get().getBytes(US_ASCII)));
                hasCalled = true;
            }
            failure = null;
        } catch (IOException e) {
            failure = e;
            unbrokenFrom = reads + 1;
        }
        saveForeign();
    }

    /// Learns from a roll, and returns the next one if this process has to write.
    private synchronized Optional<String> answerTo(List<List<String>> roll) {
        List<Object> before = List.of(hasOthers(), foreign.size(), ended.size());
        reads++;
        List<List<String>> others =
                new ArrayList<>(roll.stream().filter(line -> !line.get(1).equals(self.place.name())).toList());
        for (List<String> line : others) {
            if (line.getFirst().equals(REPLACED)) {
                line.stream().skip(1).forEach(foreign::remove);
            } else {
                foreign.addAll(line.subList(1, line.size()));
                lastOtherAt = reads;
            }
        }
        boolean isReplaced = self.isReplaced.getAsBoolean();
        ended.removeIf(name -> isReplaced || foreign.contains(name));
        if (!isReplaced && roll.size() > others.size()) {
            listed.forEach((name, since) -> {
                if (!foreign.contains(name) && reads - Math.max(since, unbrokenFrom) >= ANSWER_READS) {
                    ended.add(name);
                }
            });
        }
        if (!before.equals(List.of(hasOthers(), foreign.size(), ended.size()))) {
            changes++;
        }
        List<String> own = ownLine(isReplaced);
        if (!others.isEmpty() && !isReplaced && reads - unbrokenFrom >= RECALL_READS) {
            others.clear();
        } else if (roll.contains(own)) {
            return Optional.empty();
        }
        unbrokenFrom = reads;
        others.add(own);
        return Optional.of(String.join("\n", others.stream().map(line -> String.join(" ", line)).toList()) + "\n");
    }

    private List<String> ownLine(boolean isReplaced) {
        Set<String> words = new LinkedHashSet<>(List.of(isReplaced ? REPLACED : RUNNING, self.place.name()));
        Stream.concat(self.earlier.stream().map(WalCopyEpochDirectory::name), ended.stream()).forEach(words::add);
        return List.copyOf(words);
    }

    private void saveForeign() {
        List<String> names;
        synchronized (this) {
            names = List.copyOf(foreign);
        }
        try {
            if (!names.equals(savedForeign)) {
                savedForeign = names;
                self.disk.replace(self.file, ChecksummedTextFormat.encode(KIND, names));
            }
        } catch (IOException e) {
            LOG.warning(self.file + " cannot be written, so a restart may take the objects of a stopped node with this"
                    + " name: " + e.getMessage());
        }
    }
}
