package io.openwit.storage.files;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

import io.openwit.disk.Crc32cCombiner;
import io.openwit.disk.Disk;
import io.openwit.disk.DiskFile;
import io.openwit.flight.FlightBatchMetadata;
import io.openwit.model.MalformedBatchException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.zip.CRC32C;

/// Finds the entries of a [StagingFileAppender] of an earlier run, verifies every checksum, and tells damage from a
/// torn end.
final class StagingFileScanner {
    private static final long FIRST_MAGIC = 0x3130444e414c574fL;
    private static final int FIRST_HEAD_BYTES = 16;

    /// The bytes of the magic without its two digits.
    private static final long MAGIC_LETTERS = (1L << 48) - 1;

    private static final int PIECE_BYTES = 64 << 10;

    private final DiskFile in;
    private final Path path;
    private final long size;
    private final ByteBuffer piece = ByteBuffer.allocate(PIECE_BYTES).order(LITTLE_ENDIAN);

    /// The result of a scan.
    ///
    /// @param damaged acknowledged batches whose rows are damaged
    /// @param lostBytes acknowledged bytes that are missing or make no sense, so that their batches are not known
    /// @param keptBytes length of the file without its torn end
    /// @param tornBytes bytes after that, from a group that was never acknowledged
    /// @param header for the file when it is cut to `keptBytes` and forced; empty if the header must stay as it is
    record Contents(
            List<StagedBatchLocation> batches,
            List<StagedBatchLocation> damaged,
            long lostBytes,
            boolean isHeaderDamaged,
            long keptBytes,
            long tornBytes,
            ByteBuffer header) {
        boolean lacksRows() {
            return !damaged.isEmpty() || lostBytes > 0;
        }
    }

    /// @param forcedBytes empty if the header does not say it
    private record Header(boolean isFirstVersion, long nonce, OptionalLong forcedBytes, boolean isDamaged) {
        int bytes() {
            return isFirstVersion ? FIRST_HEAD_BYTES : StagingFileAppender.FILE_HEAD_BYTES;
        }
    }

    private StagingFileScanner(DiskFile in, Path path) throws IOException {
        this.in = in;
        this.path = path;
        size = in.size();
    }

    /// @throws IOException the file cannot be read, or comes from a later release
    static Contents of(Disk disk, Path path) throws IOException {
        try (DiskFile in = disk.openForReading(path)) {
            StagingFileScanner scan = new StagingFileScanner(in, path);
            return scan.entries(scan.header());
        }
    }

    private Header header() throws IOException {
        ByteBuffer header = read(0, StagingFileAppender.FILE_HEAD_BYTES);
        long magic = header.getLong(0);
        long nonce = header.getLong(8);
        ByteBuffer expected = StagingFileAppender.header(nonce, header.getLong(16));
        if (header.getInt(StagingFileAppender.CHECKSUM_AT) == expected.getInt(StagingFileAppender.CHECKSUM_AT)) {
            return new Header(false, nonce, OptionalLong.of(header.getLong(16)), !header.equals(expected));
        }
        // The first entry repeats the nonce, under a checksum of its own.
        for (boolean isFirstVersion : new boolean[] {true, false}) {
            int at = isFirstVersion ? FIRST_HEAD_BYTES : StagingFileAppender.FILE_HEAD_BYTES;
            long repeated = read(at, Long.BYTES).getLong(0);
            boolean isDamaged = !isFirstVersion || magic != FIRST_MAGIC || repeated != nonce;
            Header found = new Header(isFirstVersion, repeated, OptionalLong.empty(), isDamaged);
            if (headAt(at, found).isPresent()) {
                return found;
            }
        }
        if (magic != FIRST_MAGIC && magic != StagingFileAppender.MAGIC
                && ((magic ^ FIRST_MAGIC) & MAGIC_LETTERS) == 0) {
            throw new IOException(path + " is not a staging file of this version");
        }
        // A file of version 1 that ends in its header was being created when its process ended.
        boolean isFirstVersion = magic == FIRST_MAGIC || size <= FIRST_HEAD_BYTES;
        return new Header(isFirstVersion, nonce, OptionalLong.empty(), !isFirstVersion);
    }

    private Contents entries(Header header) throws IOException {
        List<StagedBatchLocation> batches = new ArrayList<>();
        List<StagedBatchLocation> damaged = new ArrayList<>();
        long forced = header.forcedBytes.orElse(size);
        long lost = 0;
        long at = Math.min(size, header.bytes());
        while (at < Math.max(size, forced)) {
            Optional<ByteBuffer> head = headAt(at, header);
            Optional<StagedBatchLocation> batch = head.isPresent() ? batchAt(at, head.get(), header) : Optional.empty();
            if (batch.isPresent() && isWhole(batch.get())) {
                batches.add(batch.get());
                at = batch.get().end();
                continue;
            }
            long next = batch.isPresent() ? batch.get().end() : Math.min(forced, nextNonce(header.nonce, at + 8));
            if (at >= forced || header.isFirstVersion && looksTorn(at, head, header.nonce)) {
                break;
            }
            batch.ifPresent(damaged::add);
            lost += batch.isPresent() ? 0 : next - at;
            at = next;
        }
        long kept = Math.min(size, at);
        ByteBuffer next = header.forcedBytes.isEmpty() || header.isDamaged
                ? ByteBuffer.allocate(0)
                : StagingFileAppender.header(header.nonce, Math.max(forced, kept));
        return new Contents(batches, damaged, lost, header.isDamaged, kept, size - kept, next);
    }

    /// Version 1 does not say how far it was forced. A write that did not finish leaves an end that is too short, or
    /// zeros in place of its last bytes; a flipped bit leaves neither.
    private boolean looksTorn(long at, Optional<ByteBuffer> head, long nonce) throws IOException {
        if (nextNonce(nonce, at + 8) < size) {
            return false;
        }
        long payload = head.map(bytes -> (long) bytes.getInt(8) + bytes.getInt(12)).orElse(0L);
        long end = at + StagingFileAppender.ENTRY_HEAD_BYTES + payload;
        int zeros = head.isPresent() ? (int) Math.min(payload, 512) : StagingFileAppender.ENTRY_HEAD_BYTES;
        return end > size || read(end - zeros, zeros).equals(ByteBuffer.allocate(zeros));
    }

    /// The head of the entry at this place; empty if its checksum is wrong.
    private Optional<ByteBuffer> headAt(long at, Header header) throws IOException {
        ByteBuffer head = read(at, StagingFileAppender.ENTRY_HEAD_BYTES);
        int metadataBytes = head.getInt(8);
        if (head.getLong(0) != header.nonce || metadataBytes <= 0 || head.getInt(12) < 0) {
            return Optional.empty();
        }
        CRC32C crc = new CRC32C();
        crc.update(head.slice(0, StagingFileAppender.CHECKSUM_AT));
        int checksum =
                checksum(crc, at + StagingFileAppender.ENTRY_HEAD_BYTES, header.isFirstVersion ? 0 : metadataBytes);
        return checksum == head.getInt(StagingFileAppender.CHECKSUM_AT) ? Optional.of(head) : Optional.empty();
    }

    /// @return empty if the metadata cannot be trusted
    private Optional<StagedBatchLocation> batchAt(long at, ByteBuffer head, Header header) throws IOException {
        long from = at + StagingFileAppender.ENTRY_HEAD_BYTES;
        int metadataBytes = head.getInt(8);
        int sealedBytes = head.getInt(12);
        if (header.isFirstVersion && !hasChecksum(from, (long) metadataBytes + sealedBytes, head.getInt(24))) {
            return Optional.empty();
        }
        try {
            FlightBatchMetadata metadata = FlightBatchMetadata.parse(read(from, metadataBytes).array());
            return Optional.of(
                    StagedBatchLocation.of(metadata, head.getLong(16), at, metadataBytes, sealedBytes,
                            head.getInt(24)));
        } catch (MalformedBatchException e) {
            throw new IOException(path + ": entry at " + at + " has invalid metadata", e);
        }
    }

    private boolean isWhole(StagedBatchLocation batch) throws IOException {
        long from = batch.offset() + StagingFileAppender.ENTRY_HEAD_BYTES;
        return hasChecksum(from, (long) batch.metadataBytes() + batch.sealedBytes(), batch.checksum());
    }

    private boolean hasChecksum(long from, long bytes, int expected) throws IOException {
        return from + bytes <= size && checksum(new CRC32C(), from, bytes) == expected;
    }

    private int checksum(CRC32C crc, long from, long bytes) throws IOException {
        Crc32cCombiner.update(crc, in, from, Math.min(size, from + bytes), piece);
        return (int) crc.getValue();
    }

    /// The next position of the nonce at or after `from`; the largest number if there is none.
    private long nextNonce(long nonce, long from) throws IOException {
        for (long at = from; at < size; at += PIECE_BYTES) {
            int read = in.read(piece.clear(), at);
            for (int i = 0; i + Long.BYTES <= read; i += Long.BYTES) {
                if (piece.getLong(i) == nonce) {
                    return at + i;
                }
            }
        }
        return Long.MAX_VALUE;
    }

    /// Bytes beyond the end of the file are zeros.
    private ByteBuffer read(long at, int length) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(length).order(LITTLE_ENDIAN);
        in.read(bytes, at);
        return bytes.clear();
    }
}
