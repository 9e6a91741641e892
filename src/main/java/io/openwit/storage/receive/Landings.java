package io.openwit.storage.receive;

import io.openwit.base.job.Job;
import io.openwit.base.telemetry.Alarm;
import io.openwit.base.telemetry.Metrics;
import io.openwit.storage.config.StorageSettings;
import io.openwit.storage.files.LandedBatch;
import io.openwit.storage.files.LandedFile;
import io.openwit.storage.files.LandingFile;
import io.openwit.storage.files.LandingFile.Arrival;
import io.openwit.storage.files.Store;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Appends batches to the open landing file, and closes it when it is full or old. Owned by the [Lander].
final class Landings {
    private static final Logger LOG = Logger.getLogger(Landings.class.getName());

    /// A landing file with this many batches is closed, even if they have few rows. So conversion can begin before the
    /// batches reach the limit of [io.openwit.storage.files.Catalogue#admits].
    private static final int MAX_FILE_BATCHES = 50_000;

    /// After this long without a batch, the header of the open file is forced by itself.
    private static final long IDLE_NANOS = 1_000_000_000L;

    private final Store store;
    private final RandomGenerator random;
    private final long flushNanos;
    private final int flushRows;

    private @Nullable LandingFile open;
    private long number;
    private long rows;
    private int batches;
    private long openedNanos;
    private long forcedNanos;
    private volatile @Nullable String poison;

    /// @param random for the nonces of landing files
    Landings(Store store, RandomGenerator random) {
        this.store = store;
        this.random = random;
        flushNanos = TimeUnit.SECONDS.toNanos(store.config.get(StorageSettings.STORAGE_FLUSH_SECONDS));
        flushRows = store.config.get(StorageSettings.STORAGE_FLUSH_ROWS);
    }

    /// Why this process acknowledges nothing more; empty while the disk works. Thread-safe.
    Optional<String> poison() {
        return Optional.ofNullable(poison);
    }

    /// Writes and forces the batches. After that they are known and visible to queries.
    ///
    /// @throws IOException none of them counts as stored; a later call can succeed unless there is a [#poison]
    void store(List<Arrival> fresh) throws IOException {
        LandingFile file = openFile();
        List<LandedBatch> landed;
        try {
            landed = file.append(fresh);
        } catch (IOException e) {
            poisonOnFailure(() -> {
                file.takeBack();
                close("write-failed");
            });
            throw e;
        }
        poisonOnFailure(file::force);
        forcedNanos = store.clocks.monotonicNanos();
        landed.forEach(batch -> store.known.addLanded(number, batch));
        rows += landed.stream().mapToLong(LandedBatch::rows).sum();
        batches += landed.size();
        store.catalogue.landed(number, landed);
        Metrics metrics = store.telemetry.metrics();
        metrics.storageForces.inc();
        metrics.storageBytesWritten.labelValues("landing").inc(fresh.stream().mapToLong(Arrival::bytes).sum());
    }

    /// After a failed force the content of the disk is unknown. This process acknowledges nothing more until it is
    /// restarted.
    private void poisonOnFailure(Job.Task forcing) throws IOException {
        try {
            forcing.run();
        } catch (IOException e) {
            poison = "storage's disk failed: " + e.getMessage();
            store.telemetry
                    .alarms()
                    .raise(Alarm.STORAGE_DISK_FAILED,
                            e.getMessage() + "; storage accepts no batches until it is restarted");
            try (Closeable _ = () -> close("disk-failed")) {
                throw e;
            }
        }
    }

    private LandingFile openFile() throws IOException {
        LandingFile file = open;
        if (file == null) {
            number = store.catalogue.nextNumber();
            Path path = store.layout.landing().resolve(LandedFile.fileName(number));
            file = LandingFile.create(store.layout.disk(), path, random.nextLong());
            expect(file);
            open = file;
            rows = 0;
            batches = 0;
            openedNanos = store.clocks.monotonicNanos();
            store.catalogue.add(new LandedFile(number, path, List.of(), openedNanos, false, false));
        }
        return file;
    }

    /// Marks a new file, or deletes it if that fails.
    private void expect(LandingFile file) throws IOException {
        try {
            store.layout.expected().add(file.path());
        } catch (IOException e) {
            file.close();
            store.layout.expected().remove(List.of(file.path()));
            store.layout.disk().delete(file.path());
            throw e;
        }
    }

    /// The time until the open file is old enough to be closed.
    long nanosUntilClose() {
        return open == null
                ? Long.MAX_VALUE
                : openedNanos + flushNanos - store.clocks.monotonicNanos();
    }

    /// @param isIdle whether no batch is waiting
    /// @return whether the file was closed
    boolean closeIfDue(boolean isIdle) {
        LandingFile file = open;
        if (file == null) {
            return false;
        }
        Optional<String> reason = reasonToClose(file);
        try {
            if (reason.isPresent()) {
                poisonOnFailure(() -> close(reason.get()));
            } else if (isIdle && store.clocks.monotonicNanos() - forcedNanos >= IDLE_NANOS) {
                poisonOnFailure(file::forceHeader);
            }
        } catch (IOException e) {
            LOG.log(Level.WARNING, "{0} cannot be synced to disk: {1}", new Object[] {file.path(), e.getMessage()});
        }
        return open == null;
    }

    private Optional<String> reasonToClose(LandingFile file) {
        if (rows >= flushRows) {
            return Optional.of("rows");
        }
        if (batches >= MAX_FILE_BATCHES) {
            return Optional.of("batches");
        }
        if (file.bytes() >= store.config.limits().flushBytes()) {
            return Optional.of("bytes");
        }
        if (store.catalogue.isCloseRequested(number)) {
            return Optional.of("requested");
        }
        return nanosUntilClose() <= 0 ? Optional.of("age") : Optional.empty();
    }

    /// Closes the open file, if there is one.
    void close(String reason) throws IOException {
        LandingFile file = open;
        if (file == null) {
            return;
        }
        open = null;
        try (file) {
            if (poison == null) {
                file.forceHeader();
            }
        } finally {
            store.catalogue.close(number);
        }
        LOG.log(Level.FINE, "staging file closed: file={0} bytes={1} rows={2} reason={3}", new Object[] {
            file.path().getFileName(), file.bytes(), rows, reason
        });
    }
}
