package io.openwit.storage.files;

import io.openwit.columnar.ArrowSchemas;
import io.openwit.disk.ChecksummedTextFormat;
import io.openwit.disk.DamagedFileException;
import io.openwit.disk.Disk;
import io.openwit.model.BatchId;
import io.openwit.model.CountText;
import io.openwit.model.TenantId;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Telemetry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The directory `quarantine/`: damaged files as they were found, and batches that could not be converted as they were
/// sent. Only the operator or an erasure deletes them. Thread-safe.
///
/// A note beside each batch names its partition, so that queries can be warned without reading rows that may end the
/// process.
///
/// A batch without its note `ID.arrows.partition` may have rows of any tenant, so it affects all queries. If a
/// conversion has crashed the process three times, the staging file's batches of that partition are moved here.
public final class StorageQuarantine {
    static final String BATCH_SUFFIX = ".arrows";

    private static final Logger LOG = Logger.getLogger(StorageQuarantine.class.getName());
    private static final String NOTE_KIND = "partition";
    private static final String NOTE_SUFFIX = "." + NOTE_KIND;
    private static final Pattern FILE_NUMBER = Pattern.compile("([0-9]{10})\\.(land|parquet)");
    private static final Pattern STAGING_FILE = Pattern.compile("[0-9]{10}\\.land(\\.[0-9]+)?");

    private final StorageLayout layout;
    private final Disk disk;
    private final Telemetry telemetry;

    /// The partition of each batch that is here, by the name of its file; empty if its note is missing or damaged.
    /// Changed under the lock, and read without it.
    private final Map<String, Optional<DayPartition>> batches = new ConcurrentHashMap<>();

    StorageQuarantine(StorageLayout layout, Telemetry telemetry) {
        this.layout = layout;
        this.disk = layout.disk();
        this.telemetry = telemetry;
    }

    /// Moves a file here. If the name is taken, a number is added to it.
    public synchronized void keep(Path file, String name) throws IOException {
        disk.createDirectories(layout.quarantine());
        Path kept = layout.quarantine().resolve(name);
        for (int number = 2; disk.exists(kept); number++) {
            kept = layout.quarantine().resolve(name + "." + number);
        }
        disk.rename(file, kept);
        disk.syncDirectory(layout.quarantine());
        disk.syncDirectory(StorageLayout.directoryOf(file));
    }

    /// Reads a small file of storage. A damaged one is moved here and counts as missing, with an alarm.
    ///
    /// @param consequence what the loss of the file means
    public <T> Optional<T> readOrKeep(Path file, String kind, Function<List<String>, T> parser, String consequence)
            throws IOException {
        try {
            return ChecksummedTextFormat.read(disk, file, kind, parser);
        } catch (DamagedFileException e) {
            keep(file, StorageLayout.nameOf(file) + ".damaged");
            telemetry.alarms().raise(Alarm.STORAGE_STATE_DAMAGED, file.toString(),
                    e.getMessage() + "; its bytes are kept in "
                            + layout.quarantine() + "; no row is lost and nothing must be restored, but "
                            + consequence);
            return Optional.empty();
        }
    }

    /// Keeps a batch that cannot be converted, as an Arrow stream. It counts as stored while its file is here.
    public synchronized void keep(StagedBatchLocation batch, ByteBuffer sealed, String reason) throws IOException {
        disk.createDirectories(layout.quarantine());
        Path file = fileOf(batch.id());
        ByteBuffer end = ByteBuffer.allocate(8).putInt(0xffffffff).putInt(0).flip();
        disk.replace(noteOf(StorageLayout.nameOf(file)),
                ChecksummedTextFormat.encode(NOTE_KIND, List.of(batch.partition().toString())));
        disk.replace(file, ByteBuffer.wrap(ArrowSchemas.schemaMessage(batch.signal())), sealed, end);
        batches.put(StorageLayout.nameOf(file), Optional.of(batch.partition()));
        raise(file + ": " + OneLineText.of(reason) + "; its " + CountText.count(batch.rows(), "row is", "rows are")
                + " missing from SQL");
    }

    public boolean has(BatchId id) {
        return disk.exists(fileOf(id));
    }

    /// Whether a batch that is here may belong to one of these partitions.
    public boolean mayHaveRowsOf(Predicate<DayPartition> partitions) {
        return batches.values().stream().anyMatch(kept -> kept.isEmpty() || partitions.test(kept.get()));
    }

    /// Finds out which batches are here. The alarm stands as long as there are any.
    public synchronized void refresh() throws IOException {
        List<String> names = layout.names(layout.quarantine());
        SortedSet<String> present =
                new TreeSet<>(names.stream().filter(name -> name.endsWith(BATCH_SUFFIX)).toList());
        batches.keySet().retainAll(present);
        present.forEach(name -> batches.put(name, batches.getOrDefault(name, Optional.empty()).or(() -> noted(name))));
        if (present.isEmpty()) {
            telemetry.alarms().clear(Alarm.STORAGE_BATCH_QUARANTINED);
        } else if (!telemetry.alarms().standing().containsKey(Alarm.STORAGE_BATCH_QUARANTINED.label())) {
            raise(layout.quarantine().resolve(present.first()) + (present.size() == 1 ? "" : " and others")
                    + " could not be converted; the rows are missing from SQL");
        }
        for (String name : names) {
            if (name.endsWith(NOTE_SUFFIX) && !present.contains(name.substring(0, name.lastIndexOf('.')))) {
                disk.delete(layout.quarantine().resolve(name));
            }
        }
    }

    private Optional<DayPartition> noted(String batch) {
        try {
            return ChecksummedTextFormat.read(disk, noteOf(batch), NOTE_KIND,
                    lines -> DayPartition.parse(lines.get(0)));
        } catch (IOException e) {
            LOG.log(Level.FINE, "all queries are warned of {0}: {1}", new Object[] {batch, e.getMessage()});
            return Optional.empty();
        }
    }

    private Path noteOf(String batch) {
        return layout.quarantine().resolve(batch + NOTE_SUFFIX);
    }

    private void raise(String finding) {
        telemetry.alarms().raise(Alarm.STORAGE_BATCH_QUARANTINED,
                finding + "; to try again, move the files *" + BATCH_SUFFIX
                        + " away and send the rows with `openwit archive restore`");
    }

    /// Deletes the batches and the damaged Parquet files of a tenant. They are off the disk when this returns.
    synchronized void erase(TenantId tenant) throws IOException {
        refresh();
        Pattern parquet = Pattern.compile(tenant + "\\.[a-z]+\\..+\\.parquet\\.damaged(\\.[0-9]+)?");
        for (String name : layout.names(layout.quarantine())) {
            Optional<TenantId> owner = batches.getOrDefault(name, Optional.empty()).map(DayPartition::tenant);
            if (parquet.matcher(name).matches() || owner.equals(Optional.of(tenant))) {
                disk.delete(layout.quarantine().resolve(name));
            }
        }
        if (disk.exists(layout.quarantine())) {
            // The rows go before their notes, which tell whose they are.
            disk.syncDirectory(layout.quarantine());
        }
        refresh();
    }

    /// The files that may have rows of any tenant: damaged staging files, and batches without their note.
    public List<Path> ofUnknownTenants() throws IOException {
        return layout.names(layout.quarantine()).stream()
                .filter(name -> STAGING_FILE.matcher(name).matches()
                        || Optional.empty().equals(batches.get(name)))
                .map(layout.quarantine()::resolve)
                .toList();
    }

    /// The highest number of a staging or Parquet file that is here or has a note here; 0 if there is none.
    long highestNumber() throws IOException {
        return layout.names(layout.quarantine()).stream()
                .map(FILE_NUMBER::matcher)
                .filter(Matcher::find)
                .mapToLong(found -> Long.parseLong(found.group(1)))
                .max()
                .orElse(0);
    }

    private Path fileOf(BatchId id) {
        return layout.quarantine().resolve(id + BATCH_SUFFIX);
    }
}
