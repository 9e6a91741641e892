package io.openwit.storage.files;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.openwit.disk.ChecksummedTextFormat;
import io.openwit.disk.Crc32cCombiner;
import io.openwit.disk.DamagedFileException;
import io.openwit.disk.Disk;
import io.openwit.disk.DiskFile;
import io.openwit.model.Clocks;
import io.openwit.storage.parquet.ParquetConsistencyCheck;
import io.openwit.storage.parquet.ParquetFileChecksums;
import io.openwit.storage.parquet.ParquetFooter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Verifies the checksums of Parquet files. Thread-safe.
///
/// Files of earlier releases have no [ParquetFileChecksums]. Such a file is checked once as far as Parquet allows, and
/// its checksums of that moment are noted below `checksums/`. A note is not forced: if it is lost or damaged, it is
/// made again.
///
/// In a file without checksums, damage from before the first check is found only by decoding the file. A flipped bit
/// can therefore go unnoticed, also in `lake import`, or make queries fail without an alarm. The operator can then
/// delete the day, and restore it if the archive still has all of it.
public final class ParquetChecksumVerifier {
    private static final Logger LOG = Logger.getLogger(ParquetChecksumVerifier.class.getName());
    private static final String KIND = "checksums";
    private static final int BUFFER_BYTES = 64 << 10;

    /// The engine cannot verify the pages of earlier releases. A large query relies on a check of such a file for this
    /// long, for up to [#MAX_TRUSTED] files.
    private static final long TRUST_NANOS = 3_600_000_000_000L;

    private static final int MAX_TRUSTED = 16_384;

    private final StorageLayout layout;
    private final Disk disk;
    private final Clocks clocks;

    /// When files of earlier releases were read whole.
    private final Cache<Path, Long> verifiedNanos =
            CacheBuilder.newBuilder().concurrencyLevel(1).maximumSize(MAX_TRUSTED).build();

    /// The checksums of the end of a file, and of all its bytes.
    private record Noted(int end, int whole) {
        static Noted parse(List<String> lines) {
            return new Noted(Integer.parseUnsignedInt(lines.get(0), 16), Integer.parseUnsignedInt(lines.get(1), 16));
        }
    }

    ParquetChecksumVerifier(StorageLayout layout, Clocks clocks) {
        this.clocks = clocks;
        this.layout = layout;
        this.disk = layout.disk();
    }

    /// Reads the metadata of a file, and verifies it.
    ///
    /// @throws DamagedFileException the metadata has changed
    ParquetFooter readFooter(Path file) throws IOException {
        ParquetFooter footer = ParquetFooter.read(disk, file);
        if (!footer.hasChecksums()) {
            verifyPartly(file, false);
        }
        return footer;
    }

    /// Verifies all bytes except the large pages, which the engine verifies. In a file of an earlier release, it
    /// verifies only the metadata.
    ///
    /// @param hasChecksums whether the file was written with checksums
    /// @throws DamagedFileException one of these bytes has changed
    void verifyPartly(Path file, boolean hasChecksums) throws IOException {
        try (DiskFile in = disk.openForReading(file)) {
            ParquetFileChecksums end = ParquetFileChecksums.read(in, file);
            if (hasChecksums || end.areThere()) {
                end.verifyBodyExceptLargePages(in, ByteBuffer.allocate(BUFFER_BYTES));
                return;
            }
            Optional<Noted> noted = noted(file);
            if (noted.isPresent()) {
                compare(file, end.ofEnd(), noted.get().end);
            }
        }
    }

    /// Reads every byte of a file.
    ///
    /// @param hasChecksums whether the file was written with checksums
    /// @throws DamagedFileException a byte has changed
    public void verifyWhole(Path file, boolean hasChecksums) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
        try (DiskFile in = disk.openForReading(file)) {
            ParquetFileChecksums end = ParquetFileChecksums.read(in, file);
            if (hasChecksums || end.areThere()) {
                end.verifyBody(in, buffer);
                return;
            }
            int whole = Crc32cCombiner.of(in, in.size(), buffer);
            Optional<Noted> noted = noted(file);
            if (noted.isPresent()) {
                compare(file, whole, noted.get().whole);
            } else {
                ParquetConsistencyCheck.verify(in, file,
                        ParquetFileSummary.batches(file, ParquetFooter.read(disk, file))::contains);
                note(file, new Noted(end.ofEnd(), whole));
            }
            verifiedNanos.put(file, clocks.monotonicNanos());
        }
    }

    /// Whether a large query may read the file after [#verifyPartly] alone.
    public boolean isTrusted(ParquetFileSummary file) {
        Long verified = verifiedNanos.getIfPresent(file.path());
        return file.hasChecksums() || verified != null && clocks.monotonicNanos() - verified < TRUST_NANOS;
    }

    private void compare(Path file, int found, int expected) throws DamagedFileException {
        if (found != expected) {
            throw new DamagedFileException(String.format(
                    "%s is damaged: it has crc %08x, but had %08x when it was first checked", file, found, expected));
        }
    }

    private Optional<Noted> noted(Path file) throws IOException {
        try {
            return ChecksummedTextFormat.read(disk, layout.checksumsOf(file), KIND, Noted::parse);
        } catch (DamagedFileException e) {
            LOG.log(Level.WARNING, "{0}; the checksums are taken again", e.getMessage());
            disk.delete(layout.checksumsOf(file));
            return Optional.empty();
        }
    }

    private synchronized void note(Path file, Noted noted) {
        Path note = layout.checksumsOf(file);
        Path draft = layout.temporary().resolve(KIND);
        List<String> lines = List.of(Integer.toHexString(noted.end), Integer.toHexString(noted.whole));
        try {
            try (DiskFile out = disk.create(draft)) {
                out.write(new ByteBuffer[] {ChecksummedTextFormat.encode(KIND, lines)}, 1, 0);
            }
            disk.createUnsyncedDirectories(StorageLayout.directoryOf(note));
            disk.rename(draft, note);
        } catch (IOException e) {
            LOG.log(Level.FINE, "{0} is written at the next check: {1}", new Object[] {note, e.getMessage()});
        }
    }

    /// Deletes what was noted for a file that is gone.
    synchronized void forget(Path file) throws IOException {
        Path note = layout.checksumsOf(file);
        if (disk.exists(note)) {
            disk.delete(note);
            layout.deleteIfEmpty(StorageLayout.directoryOf(note));
        }
    }
}
