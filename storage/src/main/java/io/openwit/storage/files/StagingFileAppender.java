package io.openwit.storage.files;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

import io.openwit.disk.Crc32cCombiner;
import io.openwit.disk.DamagedFileException;
import io.openwit.disk.Disk;
import io.openwit.disk.DiskFile;
import io.openwit.flight.FlightBatchMetadata;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Writes a file of batches, unchanged and in order of arrival. Little-endian; entries start at multiples of 8:
///
/// ```
///    0  magic      u64  "OWLAND02"
///    8  nonce      u64  random, so that bytes sent by a client cannot look like an entry
///   16  forced     u64  length of the file at a force that has succeeded
///   24  zero       u32
///   28  header     u32  CRC32C of the preceding 28 bytes
///
///    0  nonce      u64  the nonce of the file
///    8  metadata   u32  length of the metadata in bytes
///   12  sealed     u32  length of the sealed rows in bytes
///   16  newest     i64  time of the newest row, ns since 1970
///   24  payload    u32  CRC32C of metadata and sealed rows
///   28  head       u32  CRC32C of the preceding 28 bytes and the metadata
///   32  metadata   JSON, as it was sent (docs/reference/outputs.md)
///    ·  sealed     Arrow IPC messages: dictionaries, then one record batch; padded with zeros to 8 bytes
/// ```
///
/// `forced` tells damage from a torn end: below it, the disk has changed acknowledged bytes. It is written after each
/// force and before the answers, and reaches the disk with the next force.
///
/// In version 1 the header ends after the nonce, and the checksum of an entry's head does not cover its metadata.
/// [StagingFileScanner] reads both versions.
public final class StagingFileAppender implements AutoCloseable {
    static final long MAGIC = 0x3230444e414c574fL;
    static final int FILE_HEAD_BYTES = 32;
    static final int ENTRY_HEAD_BYTES = 32;

    /// The place of the checksum in the file's header and in the head of an entry.
    static final int CHECKSUM_AT = 28;

    private static final Logger LOG = Logger.getLogger(StagingFileAppender.class.getName());
    private static final int COPY_BYTES = 1 << 20;

    private final Path path;
    private final DiskFile file;
    private final long nonce;
    private long bytes = FILE_HEAD_BYTES;
    private long forcedBytes = FILE_HEAD_BYTES;
    private boolean isHeaderForced = true;

    /// A batch to be appended.
    ///
    /// @param sealed the sealed rows, from position to limit; not changed
    public record Arrival(FlightBatchMetadata metadata, byte[] json, ByteBuffer sealed, long newestNanos) {
        public int bytes() {
            return ENTRY_HEAD_BYTES + json.length + sealed.remaining();
        }

        public DayPartition partition() {
            return new DayPartition(metadata.tenant(), metadata.signal(), StagedBatchLocation.dayOf(newestNanos));
        }
    }

    private StagingFileAppender(Path path, DiskFile file, long nonce) {
        this.path = path;
        this.file = file;
        this.nonce = nonce;
    }

    /// Creates a file without batches. Its name and header are on disk when this returns.
    public static StagingFileAppender create(Disk disk, Path path, long nonce) throws IOException {
        try {
            disk.replace(path, header(nonce, FILE_HEAD_BYTES));
            return new StagingFileAppender(path, disk.open(path), nonce);
        } catch (IOException e) {
            // Otherwise each retry on a full disk would leave one more file.
            disk.delete(path);
            throw e;
        }
    }

    /// Verifies every checksum in a copy of a staging file. A torn end is no damage.
    ///
    /// @throws DamagedFileException names the original
    static void verify(Disk disk, Path original, Path copy) throws IOException {
        if (StagingFileScanner.of(disk, copy).lacksRows()) {
            throw new DamagedFileException(original + " is damaged: acknowledged batches do not match their checksums");
        }
    }

    static ByteBuffer header(long nonce, long forcedBytes) {
        ByteBuffer header = ByteBuffer.allocate(FILE_HEAD_BYTES).order(LITTLE_ENDIAN);
        header.putLong(MAGIC).putLong(nonce).putLong(forcedBytes).putInt(0);
        return header.putInt(Crc32cCombiner.of(header.slice(0, CHECKSUM_AT))).flip();
    }

    public Path path() {
        return path;
    }

    public long bytes() {
        return bytes;
    }

    /// The length of the file at the last force that has succeeded.
    public long forcedBytes() {
        return forcedBytes;
    }

    /// Appends the entries. They are durable only after [#force].
    ///
    /// @return the position of each batch
    /// @throws IOException the write failed; call [#takeBack] before writing anything else
    public List<StagedBatchLocation> append(List<Arrival> arrivals) throws IOException {
        List<StagedBatchLocation> staged = new ArrayList<>(arrivals.size());
        List<ByteBuffer> pieces = new ArrayList<>(arrivals.size() * 3);
        long at = bytes;
        for (Arrival arrival : arrivals) {
            ByteBuffer json = ByteBuffer.wrap(arrival.json());
            int payload = Crc32cCombiner.of(json, arrival.sealed());
            int sealedBytes = arrival.sealed().remaining();
            ByteBuffer head = ByteBuffer.allocate(ENTRY_HEAD_BYTES + json.remaining()).order(LITTLE_ENDIAN);
            head.putLong(nonce).putInt(json.remaining()).putInt(sealedBytes).putLong(arrival.newestNanos());
            head.putInt(payload);
            head.putInt(Crc32cCombiner.of(head.slice(0, CHECKSUM_AT), json)).put(arrival.json()).flip();
            pieces.add(head);
            pieces.add(arrival.sealed().duplicate());
            int padding = -arrival.bytes() & 7;
            if (padding > 0) {
                pieces.add(ByteBuffer.allocate(padding));
            }
            staged.add(StagedBatchLocation.of(
                    arrival.metadata(), arrival.newestNanos(), at, arrival.json().length, sealedBytes, payload));
            at += arrival.bytes() + padding;
        }
        file.write(pieces.toArray(ByteBuffer[]::new), pieces.size(), bytes);
        bytes = at;
        return staged;
    }

    /// Forces the entries to disk, and then notes in the header that they are there.
    ///
    /// @throws IOException data written since the last force may be lost, and this file must not be used again
    public void force() throws IOException {
        file.force();
        forcedBytes = bytes;
        isHeaderForced = false;
        writeHeader();
    }

    /// A failure costs no batch: it only makes damage look like a torn end until the header is written again.
    private void writeHeader() {
        try {
            file.write(new ByteBuffer[] {header(nonce, forcedBytes)}, 1, 0);
        } catch (IOException e) {
            LOG.log(Level.WARNING, "the header of {0} cannot be written: {1}", new Object[] {path, e.getMessage()});
        }
    }

    /// Forces the header if no further entries have taken it to the disk.
    ///
    /// @throws IOException as [#force]
    public void forceHeader() throws IOException {
        if (!isHeaderForced) {
            writeHeader();
            file.force();
            isHeaderForced = true;
        }
    }

    /// Truncates the file to its length at the last force, after a failed write.
    public void takeBack() throws IOException {
        file.truncate(forcedBytes);
        bytes = forcedBytes;
        file.force();
    }

    @Override
    public void close() throws IOException {
        file.close();
    }

    /// Replaces a file by a forced copy of its first `bytes` bytes.
    ///
    /// An earlier process may have written data without a successful force. That data can be trusted only after this
    /// copy.
    ///
    /// @param header replaces the first bytes; may be empty
    static void rewrite(Disk disk, Path path, long bytes, ByteBuffer header) throws IOException {
        Path draft = path.resolveSibling(path.getFileName() + Disk.DRAFT_SUFFIX);
        ByteBuffer piece = ByteBuffer.allocate(COPY_BYTES);
        try (DiskFile in = disk.openForReading(path);
                DiskFile out = disk.create(draft)) {
            for (long at = 0; at < bytes; at += COPY_BYTES) {
                in.read(piece.clear().limit((int) Math.min(COPY_BYTES, bytes - at)), at);
                if (piece.hasRemaining()) {
                    throw new IOException("it ends at " + (at + piece.position()));
                }
                out.write(new ByteBuffer[] {piece.flip()}, 1, at);
            }
            out.write(new ByteBuffer[] {header}, 1, 0);
            out.force();
        } catch (IOException e) {
            // On a full disk the draft would take the room of others.
            disk.delete(draft);
            throw new IOException(
                    path + " cannot be copied, which needs " + bytes + " free bytes: " + e.getMessage(), e);
        }
        disk.rename(draft, path);
        disk.syncDirectory(StorageLayout.directoryOf(path));
    }
}
