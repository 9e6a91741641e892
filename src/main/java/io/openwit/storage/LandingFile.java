package io.openwit.storage;

import static java.nio.ByteOrder.LITTLE_ENDIAN;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.util.Objects.requireNonNull;

import io.openwit.flight.BatchMetadata;
import io.openwit.model.MalformedBatchException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// A file of batches, unchanged and in order of arrival. Little-endian; entries start at multiples of 8:
///
/// ```
///    0  magic      u64  "OWLAND01"
///    8  nonce      u64  random, so that bytes sent by a client cannot look like an entry
///
///    0  nonce      u64  the nonce of the file
///    8  metadata   u32  length of the metadata in bytes
///   12  sealed     u32  length of the sealed rows in bytes
///   16  newest     i64  time of the newest row, ns since 1970
///   24  payload    u32  CRC32C of metadata and sealed rows
///   28  head       u32  CRC32C of the preceding 28 bytes
///   32  metadata   JSON, as it was sent (docs/flight.md)
///    ·  sealed     Arrow IPC messages: dictionaries, then one record batch; padded with zeros to 8 bytes
/// ```
///
/// A group of entries is written only after the previous group has been forced. Damage at the end of the file therefore
/// affects only batches that were never acknowledged. Damage that is followed by a valid entry means that the disk has
/// lost data, and is reported separately.
final class LandingFile implements AutoCloseable {
    static final int FILE_HEAD_BYTES = 16;
    static final int ENTRY_HEAD_BYTES = 32;

    private static final long MAGIC = 0x3130444e414c574fL;
    private static final int WRITE_PIECES = 512;
    private static final int SEARCH_BYTES = 64 << 10;

    private final Path path;
    private final FileChannel channel;
    private final long nonce;
    private long bytes;
    private long forcedBytes;

    /// A batch to be appended.
    ///
    /// @param sealed the sealed rows, from position to limit; not changed
    record Arrival(BatchMetadata metadata, byte[] json, ByteBuffer sealed, long newestNanos) {
        int bytes() {
            return ENTRY_HEAD_BYTES + json.length + sealed.remaining();
        }
    }

    /// The result of a scan.
    ///
    /// @param wholeBytes length of the file up to the end of the last valid entry
    /// @param tornBytes bytes after that, from a group that was never acknowledged
    /// @param damagedBytes invalid bytes between valid entries
    record Contents(List<LandedBatch> batches, long wholeBytes, long tornBytes, long damagedBytes) {}

    private LandingFile(Path path, FileChannel channel, long nonce) {
        this.path = path;
        this.channel = channel;
        this.nonce = nonce;
    }

    /// Creates an empty file. Its name and header are on disk when this returns.
    static LandingFile create(Path path, long nonce) throws IOException {
        FileChannel channel = FileChannel.open(path, CREATE_NEW, WRITE);
        LandingFile file = new LandingFile(path, channel, nonce);
        try {
            ByteBuffer head = ByteBuffer.allocate(FILE_HEAD_BYTES).order(LITTLE_ENDIAN);
            head.putLong(MAGIC).putLong(nonce).flip();
            file.write(List.of(head));
            file.force();
            ForcedFiles.forceDirectory(requireNonNull(path.toAbsolutePath().getParent()));
            return file;
        } catch (IOException e) {
            channel.close();
            // Otherwise each retry on a full disk would leave one more file.
            Files.deleteIfExists(path);
            throw e;
        }
    }

    Path path() {
        return path;
    }

    long bytes() {
        return bytes;
    }

    /// Appends the entries. They are durable only after [#force].
    ///
    /// @return the position of each batch
    /// @throws IOException the write failed; call [#takeBack] before writing anything else
    List<LandedBatch> append(List<Arrival> arrivals) throws IOException {
        List<LandedBatch> landed = new ArrayList<>(arrivals.size());
        List<ByteBuffer> pieces = new ArrayList<>(arrivals.size() * 3);
        long at = bytes;
        for (Arrival arrival : arrivals) {
            CRC32C payload = new CRC32C();
            payload.update(arrival.json());
            payload.update(arrival.sealed().duplicate());
            int sealedBytes = arrival.sealed().remaining();
            ByteBuffer head = ByteBuffer.allocate(ENTRY_HEAD_BYTES + arrival.json().length).order(LITTLE_ENDIAN);
            head.putLong(nonce)
                    .putInt(arrival.json().length)
                    .putInt(sealedBytes)
                    .putLong(arrival.newestNanos())
                    .putInt((int) payload.getValue());
            head.putInt(headChecksum(head)).put(arrival.json()).flip();
            pieces.add(head);
            pieces.add(arrival.sealed().duplicate());
            int padding = -arrival.bytes() & 7;
            if (padding > 0) {
                pieces.add(ByteBuffer.allocate(padding));
            }
            BatchMetadata metadata = arrival.metadata();
            landed.add(new LandedBatch(
                    metadata.id(),
                    metadata.origin(),
                    metadata.tenant(),
                    metadata.signal(),
                    metadata.rows(),
                    arrival.newestNanos(),
                    at,
                    arrival.json().length,
                    sealedBytes,
                    (int) payload.getValue()));
            at += arrival.bytes() + padding;
        }
        write(pieces);
        return landed;
    }

    private void write(List<ByteBuffer> pieces) throws IOException {
        for (int from = 0; from < pieces.size(); from += WRITE_PIECES) {
            ByteBuffer[] some =
                    pieces.subList(from, Math.min(pieces.size(), from + WRITE_PIECES)).toArray(ByteBuffer[]::new);
            ByteBuffer last = some[some.length - 1];
            while (last.hasRemaining()) {
                bytes += channel.write(some);
            }
        }
    }

    /// Forces everything written so far to disk.
    ///
    /// @throws IOException data written since the last force may be lost, and this file must not be used again
    void force() throws IOException {
        channel.force(false);
        forcedBytes = bytes;
    }

    /// Truncates the file to its length at the last force, after a failed write.
    void takeBack() throws IOException {
        channel.truncate(forcedBytes);
        channel.force(true);
        bytes = forcedBytes;
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }

    /// Finds the entries of a file, and verifies every checksum.
    ///
    /// @throws IOException the file cannot be read, or is not a landing file
    static Contents scan(Path path) throws IOException {
        try (FileChannel in = FileChannel.open(path, READ)) {
            long size = in.size();
            if (size < FILE_HEAD_BYTES) {
                // The process ended while it created the file, so no batch in it was acknowledged.
                return new Contents(List.of(), 0, size, 0);
            }
            ByteBuffer head = read(in, path, 0, FILE_HEAD_BYTES);
            if (head.getLong(0) != MAGIC) {
                throw new IOException(path + " is not a landing file of this version");
            }
            long nonce = head.getLong(8);
            List<LandedBatch> batches = new ArrayList<>();
            long whole = FILE_HEAD_BYTES;
            long damaged = 0;
            for (long at = FILE_HEAD_BYTES; at + ENTRY_HEAD_BYTES <= size; ) {
                LandedBatch batch = entryAt(in, path, nonce, at, size);
                if (batch == null) {
                    at = nextNonce(in, path, nonce, at + 8, size);
                    continue;
                }
                damaged += at - whole;
                batches.add(batch);
                long length = ENTRY_HEAD_BYTES + (long) batch.metadataBytes() + batch.sealedBytes();
                at += (length + 7) & -8L;
                whole = Math.min(at, size);
            }
            return new Contents(batches, whole, size - whole, damaged);
        }
    }

    /// The next position of the nonce at or after `at`; `size` if there is none.
    private static long nextNonce(FileChannel in, Path path, long nonce, long at, long size) throws IOException {
        while (at + 8 <= size) {
            ByteBuffer piece = read(in, path, at, (int) Math.min(SEARCH_BYTES, (size - at) & -8L));
            for (int i = 0; i < piece.limit(); i += 8) {
                if (piece.getLong(i) == nonce) {
                    return at + i;
                }
            }
            at += piece.limit();
        }
        return size;
    }

    private static @Nullable LandedBatch entryAt(
            FileChannel in, Path path, long nonce, long at, long size) throws IOException {
        ByteBuffer head = read(in, path, at, ENTRY_HEAD_BYTES);
        if (head.getLong(0) != nonce || head.getInt(28) != headChecksum(head)) {
            return null;
        }
        int metadataBytes = head.getInt(8);
        int sealedBytes = head.getInt(12);
        long payloadBytes = (long) metadataBytes + sealedBytes;
        if (metadataBytes < 0 || sealedBytes < 0 || at + ENTRY_HEAD_BYTES + payloadBytes > size) {
            return null;
        }
        ByteBuffer payload = read(in, path, at + ENTRY_HEAD_BYTES, (int) payloadBytes);
        if (checksum(payload) != head.getInt(24)) {
            return null;
        }
        byte[] json = new byte[metadataBytes];
        payload.get(0, json);
        try {
            BatchMetadata metadata = BatchMetadata.parse(json);
            return new LandedBatch(
                    metadata.id(),
                    metadata.origin(),
                    metadata.tenant(),
                    metadata.signal(),
                    metadata.rows(),
                    head.getLong(16),
                    at,
                    metadataBytes,
                    sealedBytes,
                    head.getInt(24));
        } catch (MalformedBatchException e) {
            throw new IOException(path + ": entry at " + at + " has invalid metadata", e);
        }
    }

    /// Replaces a file by a forced copy of its first `bytes` bytes.
    ///
    /// An earlier process may have written data without a successful force. That data can be trusted only after this
    /// copy.
    static void rewrite(Path path, long bytes) throws IOException {
        Path draft = path.resolveSibling(path.getFileName() + ".tmp");
        try (FileChannel in = FileChannel.open(path, READ);
                FileChannel out = FileChannel.open(
                        draft, CREATE, WRITE,
                        TRUNCATE_EXISTING)) {
            for (long at = 0; at < bytes; ) {
                long moved = in.transferTo(at, bytes - at, out);
                if (moved <= 0) {
                    throw new IOException(path + " ends at " + at + ", expected " + bytes + " bytes");
                }
                at += moved;
            }
            out.force(true);
        } catch (IOException e) {
            // On a full disk the draft would take the room of others.
            Files.deleteIfExists(draft);
            throw new IOException(
                    path + " cannot be copied, which needs " + bytes + " free bytes: " + e.getMessage(), e);
        }
        ForcedFiles.rename(draft, path);
    }

    private static ByteBuffer read(FileChannel in, Path path, long at, int length) throws IOException {
        ByteBuffer buffer = length < 4096 ? ByteBuffer.allocate(length) : ByteBuffer.allocateDirect(length);
        buffer.order(LITTLE_ENDIAN);
        while (buffer.hasRemaining()) {
            if (in.read(buffer, at + buffer.position()) < 0) {
                throw new IOException(path + " ends at " + (at + buffer.position()) + ", expected " + (at + length));
            }
        }
        return buffer.flip();
    }

    static int checksum(ByteBuffer payload) {
        CRC32C crc = new CRC32C();
        crc.update(payload.duplicate());
        return (int) crc.getValue();
    }

    private static int headChecksum(ByteBuffer head) {
        CRC32C crc = new CRC32C();
        crc.update(head.duplicate().limit(28).position(0));
        return (int) crc.getValue();
    }
}
