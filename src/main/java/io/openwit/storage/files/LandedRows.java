package io.openwit.storage.files;

import io.openwit.base.disk.Crc32cMath;
import io.openwit.base.disk.DamagedFileException;
import io.openwit.base.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Reads the sealed rows of batches from a landing file, and checks them.
public final class LandedRows {
    private final Path file;
    private final DiskFile in;
    private final Memory memory;

    /// Memory for rows that are read. It is used again for the next file. Not thread-safe.
    static final class Memory {
        private static final int FIRST_BYTES = 1 << 20;

        private ByteBuffer bytes = ByteBuffer.allocateDirect(0);

        /// The next `length` bytes. What was returned before stays valid until [#clear].
        private ByteBuffer next(int length) {
            if (bytes.remaining() < length) {
                int room = Math.max(Math.max(FIRST_BYTES, length), bytes.capacity() * 2);
                bytes = ByteBuffer.allocateDirect(room);
            }
            ByteBuffer part = bytes.slice(bytes.position(), length).order(ByteOrder.LITTLE_ENDIAN);
            bytes.position(bytes.position() + length);
            return part;
        }
    }

    LandedRows(Path file, DiskFile in, Memory memory) {
        this.file = file;
        this.memory = memory;
        this.in = in;
    }

    /// Reads the sealed rows of one batch. They stay valid until [#clear].
    ///
    /// @throws IOException the rows cannot be read, or their checksum is wrong
    public ByteBuffer read(LandedBatch batch) throws IOException {
        ByteBuffer payload = memory.next(Math.addExact(batch.metadataBytes(), batch.sealedBytes()));
        long at = batch.offset() + LandingFile.ENTRY_HEAD_BYTES;
        try {
            in.read(payload, at);
        } catch (ClosedChannelException e) {
            // Not a fault of the batch: its file was closed.
            throw e;
        } catch (IOException e) {
            throw new IOException(place(batch) + " cannot be read: " + e.getMessage(), e);
        }
        if (payload.hasRemaining()) {
            throw new DamagedFileException(
                    place(batch) + " cannot be read: the file ends at " + (at + payload.position()));
        }
        payload.flip();
        int checksum = Crc32cMath.of(payload);
        if (checksum != batch.checksum()) {
            throw new DamagedFileException(
                    String.format("%s has crc %08x, expected %08x", place(batch), checksum, batch.checksum()));
        }
        return payload.slice(batch.metadataBytes(), batch.sealedBytes());
    }

    private String place(LandedBatch batch) {
        return file + ": batch " + batch.id() + " of " + batch.tenant() + " at " + batch.offset();
    }

    /// Gives up the memory of all rows that were read.
    public void clear() {
        memory.bytes.clear();
    }

    /// Finds the batches that the disk has corrupted or cannot read.
    ///
    /// @return for each damaged batch a description that names the file, the batch and its position
    /// @throws IOException the file was closed
    public Map<LandedBatch, String> damaged(List<LandedBatch> batches) throws IOException {
        Map<LandedBatch, String> damaged = new LinkedHashMap<>();
        for (LandedBatch batch : batches) {
            try {
                read(batch);
            } catch (ClosedChannelException e) {
                throw e;
            } catch (IOException e) {
                damaged.put(batch, String.valueOf(e.getMessage()));
            } finally {
                clear();
            }
        }
        return damaged;
    }
}
