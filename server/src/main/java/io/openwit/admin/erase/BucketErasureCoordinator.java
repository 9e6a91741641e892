package io.openwit.admin.erase;

import io.openwit.admin.backup.RestoredBackupPreparer;
import io.openwit.archive.ArchiveSettings;
import io.openwit.archive.bucket.ArchiveUploadProgress;
import io.openwit.archive.service.ArchiveService;
import io.openwit.config.check.LakeConfigCheck;
import io.openwit.disk.Disk;
import io.openwit.disk.FileSystemDisk;
import io.openwit.erase.BucketErasureRecords;
import io.openwit.erase.BucketErasureRecords.Note;
import io.openwit.erase.ErasureBucket;
import io.openwit.erase.ErasureBucket.Kind;
import io.openwit.erase.ErasureBucketHistory;
import io.openwit.erase.ErasureRunner;
import io.openwit.ingest.IngestSettings;
import io.openwit.job.Job;
import io.openwit.keys.Config;
import io.openwit.keys.ConfigKey;
import io.openwit.keys.NodeSettings;
import io.openwit.model.FailureText;
import io.openwit.objects.ObjectStore;
import io.openwit.objects.ObjectUrl;
import io.openwit.process.CommandException;
import io.openwit.process.Wiring;
import io.openwit.storage.config.LakeSettings;
import io.openwit.storage.lake.LakeConfig;
import io.openwit.telemetry.Alarm;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.logging.Logger;
import java.util.stream.Stream;

/// Tells the erasures of this node which buckets it has used and uses, and what the notes in them say.
public final class BucketErasureCoordinator {
    private static final Logger LOG = Logger.getLogger(BucketErasureCoordinator.class.getName());

    /// How long a start waits for the notes of a bucket, before it goes on and reads them in the background.
    private static final Duration USUAL_WAIT = Duration.ofSeconds(3);

    /// The same for the first start of a restored backup, which then fails.
    private static final Duration RESTORED_WAIT = Duration.ofMinutes(5);

    private static final Duration RETRY_PAUSE = Duration.ofSeconds(2);

    private final Wiring wiring;
    private final Disk disk = new FileSystemDisk();
    private final Path data;
    private final ErasureRunner erasures;
    private final ErasureBucketHistory buckets;

    /// Opens the store that a key names, and probes it.
    public interface Stores {
        ObjectStore open(ConfigKey<Optional<ObjectUrl>> key) throws CommandException;
    }

    public BucketErasureCoordinator(Wiring wiring, ErasureRunner erasures) throws IOException {
        this.wiring = wiring;
        this.erasures = erasures;
        data = wiring.directory().path();
        buckets = erasures.buckets();
        List<ErasureBucket> configured = Stream.of(Kind.values()).flatMap(kind -> configured(kind).stream()).toList();
        buckets.record(configured, traces(), RestoredBackupPreparer.origin(disk, data));
    }

    private static ConfigKey<Optional<ObjectUrl>> keyOf(Kind kind) {
        return switch (kind) {
            case LAKE -> LakeSettings.LAKE_WAREHOUSE;
            case COPY -> IngestSettings.WAL_COPY_URL;
            case ARCHIVE -> ArchiveSettings.ARCHIVE_URL;
        };
    }

    /// The roles may share a configuration, and use only their part of it.
    private Optional<ErasureBucket> configured(Kind kind) {
        Config config = wiring.config().beforeIsolation();
        return config.get(keyOf(kind))
                .filter(_ -> kind == Kind.LAKE ? LakeConfigCheck.isOn(config) : wiring.role().hasIngest())
                .map(url -> new ErasureBucket(kind, String.valueOf(kind == Kind.LAKE ? new LakeConfig(config) : url)));
    }

    /// The buckets that the other files of a data directory show, for a directory without `buckets/id`.
    private List<ErasureBucket> traces() {
        List<ErasureBucket> traces = new ArrayList<>();
        if (disk.exists(data.resolve("storage/published"))) {
            traces.add(new ErasureBucket(Kind.LAKE, ErasureBucket.UNKNOWN));
        }
        if (disk.exists(data.resolve("wal-copy"))) {
            traces.add(new ErasureBucket(Kind.COPY, ErasureBucket.UNKNOWN));
        }
        ArchiveUploadProgress.lastUrl(disk, ArchiveService.directory(wiring), ErasureBucket.UNKNOWN)
                .ifPresent(url -> traces.add(new ErasureBucket(Kind.ARCHIVE, url)));
        return traces;
    }

    /// Opens a configured bucket; empty if its key is not set.
    public Optional<ObjectStore> open(Kind kind, Stores objects) throws CommandException {
        Optional<ObjectStore> store =
                wiring.get(keyOf(kind)).isPresent() ? Optional.of(objects.open(keyOf(kind))) : Optional.empty();
        store.ifPresent(opened -> turnOn(kind, opened));
        return store;
    }

    public void turnOn(Kind kind, ObjectStore store) {
        ObjectUrl notes =
                wiring.get(keyOf(kind)).orElseThrow().resolve(BucketErasureRecords.DIRECTORY + "/" + buckets.id());
        buckets.turnOn(
                configured(kind).orElseThrow(),
                new BucketErasureRecords(store, notes, wiring.get(NodeSettings.NODE_ID_KEY)));
    }

    /// Repeats the erasures that a restored backup lacks. Call this before the WAL is opened.
    ///
    /// A snapshot of the disk looks like the disk itself, so every start reads the notes. If a bucket does not answer,
    /// the node starts, and its outputs withhold the batches of earlier starts until the notes are read.
    ///
    /// @throws CommandException the node would send erased rows out, and cannot delete them without later ones
    public void applyNotes() throws CommandException, IOException, InterruptedException {
        boolean isRestored = RestoredBackupPreparer.isFirstStart(disk, data);
        for (BucketErasureRecords notes : buckets.notes()) {
            for (Note note : read(notes, isRestored)) {
                if (isRestored) {
                    erasures.repeat(note.erasure(), notes.node());
                } else if (!erasures.hasOrderAfter(note.erasure())) {
                    throw CommandException
                            .usage("the node does not start: " + describe(note, "start it with --isolated and erase"));
                }
            }
        }
        if (erasures.mayBeIncomplete()) {
            wiring.loops().start("erasure-notes", Job.every(RETRY_PAUSE, wiring.clocks(), this::checkNotes).alarm(
                    wiring.telemetry().alarms(), Alarm.ERASURE_UNFINISHED, "", 1,
                    e -> "outputs with rows from before this start send nothing, because " + e.getMessage()));
        }
    }

    private void checkNotes() throws IOException {
        if (!erasures.mayBeIncomplete()) {
            return;
        }
        for (BucketErasureRecords notes : buckets.notes()) {
            List<Note> unknown;
            try {
                unknown = notes.readUnknown(erasures);
            } catch (IOException e) {
                throw new IOException(unreadable(notes, FailureText.of(e)), e);
            }
            for (Note note : unknown) {
                if (!erasures.hasOrderAfter(note.erasure())) {
                    throw new IOException(describe(note, "erase"));
                }
            }
        }
        erasures.setMayBeIncomplete(false);
    }

    private String describe(Note note, String howToErase) {
        return "tenant " + note.erasure().tenant() + " was erased at " + note.erasure().ordered() + ", but " + data
                + " is a copy from before that, and may have later rows too: " + howToErase + " the tenant again; to"
                + " keep the tenant's rows, delete " + note.url();
    }

    private static String unreadable(BucketErasureRecords notes, String reason) {
        return "the erasures in " + notes.directory() + " cannot be read: " + reason;
    }

    private List<Note> read(BucketErasureRecords notes, boolean isRestored)
            throws CommandException, InterruptedException {
        FutureTask<List<Note>> task = new FutureTask<>(() -> notes.readUnknown(erasures));
        wiring.virtualThreads().execute(task);
        try {
            return task.get((isRestored ? RESTORED_WAIT : USUAL_WAIT).toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException | TimeoutException e) {
            String why = unreadable(notes, e.getCause() == null ? "no answer" : FailureText.of(e));
            if (isRestored) {
                throw CommandException.failed("a restored backup does not start while " + why + "; try again, or"
                        + " start it once with --isolated and erase the tenants again that were erased since", e);
            }
            LOG.warning("the node starts although " + why);
            erasures.setMayBeIncomplete(true);
            return List.of();
        } finally {
            task.cancel(true);
        }
    }

    /// Call this before the sources open, because the directory may have later rows from then on.
    public void endRestore() throws IOException {
        if (RestoredBackupPreparer.isFirstStart(disk, data)
                && (buckets.notes().isEmpty() || !wiring.role().hasIngest())) {
            LOG.warning("this backup may have tenants that were erased after it, and no bucket records that: erase"
                    + " them again; only --isolated keeps their rows from leaving the node meanwhile");
        }
        RestoredBackupPreparer.endFirstStart(disk, data);
    }
}
