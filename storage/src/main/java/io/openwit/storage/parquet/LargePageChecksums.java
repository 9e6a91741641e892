package io.openwit.storage.parquet;

import static java.nio.ByteOrder.LITTLE_ENDIAN;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.openwit.columnar.bytes.Bytes;
import io.openwit.columnar.bytes.LittleEndian;
import io.openwit.disk.Crc32cCombiner;
import io.openwit.disk.DamagedFileException;
import io.openwit.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.CRC32C;

/// The list of a file's large pages that have the checksum of zstd, with a checksum of all other bytes of the body.
///
/// Every reader verifies such a page when it decompresses it. No reader verifies the headers of pages, in which one
/// flipped bit can change every value of the page. With this list, a check reads those bytes and skips most of the
/// file. The list ends the body ([ParquetFileChecksums]), and a file without such pages has none. Little-endian:
///
/// ```
/// pages      for each: offset u64 │ length u32, of the compressed content without the header
/// count      u32
/// checksum   u32      CRC32C of the file before it, without the listed pages
/// marker     8 bytes  "OWPAGES1"
/// ```
///
/// An instance collects the list while a file is written. Not thread-safe.
final class LargePageChecksums {
    /// Reading a smaller page costs less than skipping it.
    static final int MIN_BYTES = 16 << 10;

    private static final byte[] MARKER = "OWPAGES1".getBytes(US_ASCII);
    private static final int ENTRY_BYTES = Long.BYTES + Integer.BYTES;
    private static final int CHECKSUM_AT = Integer.BYTES;
    private static final int MARKER_AT = CHECKSUM_AT + Integer.BYTES;
    private static final int TAIL_BYTES = MARKER_AT + MARKER.length;

    /// Source: RFC 8878, "Frame_Header_Descriptor" and "Content_Checksum_Flag".
    private static final int ZSTD_DESCRIPTOR_AT = 4;

    private static final int ZSTD_CHECKSUM_FLAG = 1 << 2;

    private final Bytes list = new Bytes(0);
    private final CRC32C ofOtherBytes = new CRC32C();

    /// Whether a page that zstd has compressed belongs in the list. Pages of earlier releases have no checksum of zstd.
    static boolean qualifies(byte[] content, int from, int length) {
        return length >= MIN_BYTES && (content[from + ZSTD_DESCRIPTOR_AT] & ZSTD_CHECKSUM_FLAG) != 0;
    }

    void addPage(long offset, int length) {
        list.putLong(offset);
        list.putInt(length);
    }

    /// Takes the next bytes of the file that are not in a listed page.
    void addOtherBytes(byte[] bytes, int from, int length) {
        ofOtherBytes.update(bytes, from, length);
    }

    /// The bytes that end the body; none if no page is listed.
    byte[] finish() {
        if (list.size() > 0) {
            list.putInt(list.size() / ENTRY_BYTES);
            addOtherBytes(list.array(), 0, list.size());
            list.putInt((int) ofOtherBytes.getValue());
            list.put(MARKER, 0, MARKER.length);
        }
        return Arrays.copyOf(list.array(), list.size());
    }

    /// Verifies all bytes of the body that are not in a listed page.
    ///
    /// @param buffer memory that is used
    /// @return false if the body has no list; then nothing was verified
    /// @throws DamagedFileException one of these bytes has changed
    static boolean verifyOtherBytes(DiskFile in, Path file, long bodyBytes, ByteBuffer buffer) throws IOException {
        if (bodyBytes < MIN_BYTES) {
            return false;
        }
        long tailAt = bodyBytes - TAIL_BYTES;
        byte[] tail = ParquetFileChecksums.bytes(in, file, tailAt, TAIL_BYTES);
        if (!Arrays.equals(tail, MARKER_AT, TAIL_BYTES, MARKER, 0, MARKER.length)) {
            return false;
        }
        int count = LittleEndian.getInt(tail, 0);
        if (count <= 0 || count > bodyBytes / MIN_BYTES) {
            throw new DamagedFileException(file + " is damaged: it cannot have " + count + " large pages");
        }
        int listBytes = count * ENTRY_BYTES;
        ByteBuffer pages = ByteBuffer.wrap(ParquetFileChecksums.bytes(in, file, tailAt - listBytes, listBytes));
        pages.order(LITTLE_ENDIAN);
        CRC32C crc = new CRC32C();
        long at = 0;
        while (pages.hasRemaining()) {
            long offset = pages.getLong();
            int length = pages.getInt();
            if (offset < at || length < 0 || offset > tailAt - listBytes - length) {
                throw new DamagedFileException(
                        file + " is damaged: it cannot have a page of " + length + " bytes at " + offset);
            }
            Crc32cCombiner.update(crc, in, at, offset, buffer);
            at = offset + length;
        }
        Crc32cCombiner.update(crc, in, at, tailAt + CHECKSUM_AT, buffer);
        ParquetFileChecksums.compare(
                file, "body without its large pages", (int) crc.getValue(), LittleEndian.getInt(tail, CHECKSUM_AT));
        return true;
    }
}
