package io.openwit.follower.archive;

import io.openwit.base.disk.BlockInput;
import io.openwit.base.disk.Disk;
import io.openwit.base.disk.DiskFile;
import io.openwit.follower.archive.CatalogueTailReader.Located;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/// The bytes of batches from several streams, one batch after the other. Owned by one thread.
final class ArchivedBatchBytes extends BlockInput {
    private final OpenArchiveFiles streams;
    private final List<Located> batches;
    private int index;
    private long at;

    ArchivedBatchBytes(Disk disk, List<Located> batches) {
        streams = new OpenArchiveFiles(disk);
        this.batches = batches;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        if (index == batches.size()) {
            return -1;
        }
        Located batch = batches.get(index);
        int count = (int) Math.min(length, batch.entry().length() - at);
        DiskFile file = streams.of(batch.file()).file();
        if (file.read(ByteBuffer.wrap(into, offset, count), batch.offset() + at) < count) {
            throw new IOException(batch.file() + " ends within batch " + batch.entry().id());
        }
        at += count;
        if (at == batch.entry().length()) {
            index++;
            at = 0;
        }
        return count;
    }

    @Override
    public void close() throws IOException {
        streams.close();
    }
}
