package io.openwit.parquet;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.openwit.columnar.LittleEndian;
import io.openwit.model.Signal;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;
import org.apache.parquet.format.FileMetaData;
import org.apache.parquet.format.KeyValue;

/// The metadata at the end of a Parquet file, of any writer.
///
/// ```
/// PAR1 │ row groups, page index │ metadata │ length of the metadata, 4 bytes │ PAR1
/// ```
public final class ParquetFooter {
    static final int MAGIC_BYTES = 4;

    private static final String MAGIC = "PAR1";
    private static final int TAIL_BYTES = Integer.BYTES + MAGIC_BYTES;

    /// Maximum size of the metadata. A damaged length above it is an error, and never an allocation.
    private static final int MAX_BYTES = 64 << 20;

    private final FileMetaData content;
    private final long fileBytes;
    private final Map<String, String> metadata = new HashMap<>();

    ParquetFooter(FileMetaData content, long fileBytes) {
        this.content = content;
        this.fileBytes = fileBytes;
        if (content.isSetKey_value_metadata()) {
            for (KeyValue pair : content.getKey_value_metadata()) {
                metadata.put(pair.getKey(), pair.isSetValue() ? pair.getValue() : "");
            }
        }
    }

    /// @throws IOException the file cannot be read, or is no complete Parquet file
    public static ParquetFooter read(Path file) throws IOException {
        try (FileChannel in = FileChannel.open(file, StandardOpenOption.READ)) {
            return read(in, file);
        }
    }

    /// @param file names the file in messages
    static ParquetFooter read(FileChannel in, Path file) throws IOException {
        long size = in.size();
        if (size < MAGIC_BYTES + TAIL_BYTES) {
            throw new IOException(file + " is no Parquet file: it has only " + size + " bytes");
        }
        byte[] head = bytes(in, file, 0, MAGIC_BYTES);
        byte[] tail = bytes(in, file, size - TAIL_BYTES, TAIL_BYTES);
        if (!new String(head, US_ASCII).equals(MAGIC)) {
            throw new IOException(file + " is no Parquet file: it does not begin with " + MAGIC);
        }
        if (!new String(tail, Integer.BYTES, MAGIC_BYTES, US_ASCII).equals(MAGIC)) {
            throw new IOException(file + " is damaged or incomplete: it does not end with " + MAGIC);
        }
        int length = LittleEndian.getInt(tail, 0);
        long room = Math.min(MAX_BYTES, size - MAGIC_BYTES - TAIL_BYTES);
        if (length <= 0 || length > room) {
            throw new IOException(file + " is damaged: its metadata cannot have " + Integer.toUnsignedString(length)
                    + " bytes, because there is room for " + room);
        }
        byte[] encoded = bytes(in, file, size - TAIL_BYTES - length, length);
        try {
            return new ParquetFooter(Structures.read(new ByteArrayInputStream(encoded), new FileMetaData()), size);
        } catch (IOException e) {
            throw new IOException(file + ": " + e.getMessage(), e);
        }
    }

    private static byte[] bytes(FileChannel in, Path file, long at, int length) throws IOException {
        byte[] bytes = new byte[length];
        readFully(in, file, at, bytes, length);
        return bytes;
    }

    /// Reads into the beginning of an array.
    static void readFully(FileChannel in, Path file, long at, byte[] into, int length) throws IOException {
        int done = 0;
        while (done < length) {
            // The JDK keeps a direct buffer of the size of the largest read for each thread.
            int piece = Math.min(length - done, 1 << 20);
            int read = in.read(ByteBuffer.wrap(into, done, piece), at + done);
            if (read < 0) {
                throw new IOException(file + " is damaged or incomplete: it ends at " + (at + done)
                        + ", but should have " + (length - done) + " more bytes there");
            }
            done += read;
        }
    }

    /// The size of the whole file.
    public long fileBytes() {
        return fileBytes;
    }

    /// Number of rows in the file.
    public long rows() {
        return content.getNum_rows();
    }

    /// The file's key-value metadata.
    public Map<String, String> metadata() {
        return metadata;
    }

    /// Whether [ParquetMerge] can merge the file: it comes from this version of [ParquetWriter], and has the columns of
    /// this signal. Earlier releases wrote files through DuckDB.
    public boolean isMergeable(Signal signal) {
        return content.isSetCreated_by()
                && content.getCreated_by().equals(ParquetWriter.CREATED_BY)
                && content.getSchema().equals(ParquetSchema.of(signal).elements());
    }

    FileMetaData content() {
        return content;
    }
}
