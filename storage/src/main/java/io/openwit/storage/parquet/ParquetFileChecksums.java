package io.openwit.storage.parquet;

import static java.nio.ByteOrder.LITTLE_ENDIAN;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.openwit.columnar.bytes.LittleEndian;
import io.openwit.disk.Crc32cCombiner;
import io.openwit.disk.DamagedFileException;
import io.openwit.disk.DiskFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.CRC32C;

/// The end of a Parquet file as bytes, with the two checksums that together cover every byte of the file. They stand in
/// front of the metadata, where other readers do not look. Little-endian:
///
/// ```
/// body       "PAR1", row groups, page index, list of [LargePageChecksums]
/// marker     8 bytes  "OWCRC32C"; files of earlier releases have neither the marker nor the checksums
/// body       u32      CRC32C of the body
/// footer     u32      CRC32C of the 12 bytes before it and of all bytes after it
/// metadata │ length of the metadata u32 │ "PAR1"
/// ```
///
/// Design note: Parquet's own checksums cover only the content of pages, and DuckDB ignores them.
public final class ParquetFileChecksums {
    static final byte[] MAGIC = "PAR1".getBytes(US_ASCII);

    private static final byte[] MARKER = "OWCRC32C".getBytes(US_ASCII);
    private static final int BODY_AT = 8;
    private static final int FOOTER_AT = 12;
    private static final int BYTES = 16;
    private static final int TAIL_BYTES = Integer.BYTES + MAGIC.length;

    /// Maximum size of the metadata. A damaged length above it is an error, and never an allocation.
    private static final int MAX_METADATA_BYTES = 64 << 20;

    private final Path file;
    private final long fileBytes;

    /// The last bytes of the file: the metadata, the tail, and [#BYTES] before them if the file has as many.
    private final byte[] end;

    private final int metadataBytes;

    private ParquetFileChecksums(Path file, long fileBytes, byte[] end, int metadataBytes) {
        this.file = file;
        this.fileBytes = fileBytes;
        this.end = end;
        this.metadataBytes = metadataBytes;
    }

    /// The bytes that follow the body.
    static byte[] encode(int bodyChecksum, byte[] metadata) {
        ByteBuffer end = ByteBuffer.allocate(BYTES + metadata.length + TAIL_BYTES).order(LITTLE_ENDIAN);
        end.put(MARKER).putInt(bodyChecksum).putInt(0).put(metadata).putInt(metadata.length).put(MAGIC);
        return end.putInt(FOOTER_AT, footerChecksum(end.array())).array();
    }

    /// Reads the end of a file, and verifies the checksum of the footer if there is one.
    ///
    /// @param file names the file in messages
    /// @throws DamagedFileException it is no complete Parquet file, or its footer has changed
    public static ParquetFileChecksums read(DiskFile in, Path file) throws IOException {
        long size = in.size();
        if (size < MAGIC.length + TAIL_BYTES) {
            throw new DamagedFileException(file + " is no Parquet file: it has only " + size + " bytes");
        }
        if (!Arrays.equals(bytes(in, file, 0, MAGIC.length), MAGIC)) {
            throw new DamagedFileException(file + " is no Parquet file: it does not begin with PAR1");
        }
        byte[] tail = bytes(in, file, size - TAIL_BYTES, TAIL_BYTES);
        if (!Arrays.equals(tail, Integer.BYTES, TAIL_BYTES, MAGIC, 0, MAGIC.length)) {
            throw new DamagedFileException(file + " is damaged or incomplete: it does not end with PAR1");
        }
        int length = LittleEndian.getInt(tail, 0);
        long room = Math.min(MAX_METADATA_BYTES, size - MAGIC.length - TAIL_BYTES);
        if (length <= 0 || length > room) {
            throw new DamagedFileException(file + " is damaged: its metadata cannot have "
                    + Integer.toUnsignedString(length) + " bytes, because there is room for " + room);
        }
        int endBytes = (int) Math.min(size, BYTES + length + TAIL_BYTES);
        ParquetFileChecksums read =
                new ParquetFileChecksums(file, size, bytes(in, file, size - endBytes, endBytes), length);
        if (read.areThere()) {
            compare(file, "footer", footerChecksum(read.end), LittleEndian.getInt(read.end, FOOTER_AT));
        }
        return read;
    }

    static byte[] bytes(DiskFile in, Path file, long at, int length) throws IOException {
        byte[] bytes = new byte[length];
        ParquetFooter.readFully(in, file, at, bytes, length);
        return bytes;
    }

    /// Whether the file has checksums.
    public boolean areThere() {
        return end.length == BYTES + metadataBytes + TAIL_BYTES
                && Arrays.equals(end, 0, MARKER.length, MARKER, 0, MARKER.length);
    }

    /// Reads the body, and verifies its checksum.
    ///
    /// @param buffer memory that is used
    /// @throws DamagedFileException the body has changed, or the file has no checksums
    public void verifyBody(DiskFile in, ByteBuffer buffer) throws IOException {
        if (!areThere()) {
            throw new DamagedFileException(file + " is damaged: it has no checksums");
        }
        compare(file, "body", Crc32cCombiner.of(in, fileBytes - end.length, buffer), LittleEndian.getInt(end, BODY_AT));
    }

    /// As [#verifyBody], but skips the [LargePageChecksums], which a reader verifies when it decompresses them.
    public void verifyBodyExceptLargePages(DiskFile in, ByteBuffer buffer) throws IOException {
        if (!areThere() || !LargePageChecksums.verifyOtherBytes(in, file, fileBytes - end.length, buffer)) {
            verifyBody(in, buffer);
        }
    }

    static void compare(Path file, String part, int found, int expected) throws DamagedFileException {
        if (found != expected) {
            throw new DamagedFileException(
                    String.format("%s is damaged: its %s has crc %08x, expected %08x", file, part, found, expected));
        }
    }

    private static int footerChecksum(byte[] end) {
        return Crc32cCombiner.of(ByteBuffer.wrap(end, 0, FOOTER_AT), ByteBuffer.wrap(end, BYTES, end.length - BYTES));
    }

    /// The CRC32C of the metadata and the bytes around it, as they are in the file.
    public int ofEnd() {
        return Crc32cCombiner.of(ByteBuffer.wrap(end));
    }

    long fileBytes() {
        return fileBytes;
    }

    ByteArrayInputStream metadata() {
        return new ByteArrayInputStream(end, end.length - TAIL_BYTES - metadataBytes, metadataBytes);
    }
}
