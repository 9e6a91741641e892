package io.openwit.wal;

import io.openwit.disk.DiskFile;
import io.openwit.model.Invariant;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The group that is written next, together with its heads for the heads file. Reused from group to group.
///
/// Owned by the thread that writes the WAL.
final class PendingWriteGroup {
    private final int incarnation;
    private final long epoch;
    private final WalGroupWriter writer = new WalGroupWriter();
    private final WalGroupWriter headsWriter = new WalGroupWriter();
    private final HeadsFileBuilder.Memory headsMemory = new HeadsFileBuilder.Memory();

    private WalClock.@Nullable Stamp stamp;
    private long nonce;
    private @Nullable HeadsFileBuilder heads;
    private long sequence = 1;
    private long nextBatch = 1;

    PendingWriteGroup(int incarnation, long epoch) {
        this.incarnation = incarnation;
        this.epoch = epoch;
    }

    /// Moves to a segment that was just opened, and drops what is laid out.
    ///
    /// @return the draft of the segment's heads file
    HeadsFileBuilder moveTo(long segmentNonce) {
        nonce = segmentNonce;
        HeadsFileBuilder headsBuilder = new HeadsFileBuilder(headsWriter, nonce, headsMemory);
        heads = headsBuilder;
        return headsBuilder;
    }

    /// Begins an empty group, and drops what is laid out.
    ///
    /// @param first position of the group
    /// @param memory for the whole group, if it enters the [WalTailCache]
    void begin(long first, WalClock.Stamp newStamp, @Nullable ByteBuffer memory) {
        long before = stamp == null ? 0 : stamp.logAgeNanos();
        long age = newStamp.logAgeNanos();
        Invariant.check(age >= before, "the age of the WAL went back from %d to %d ns", before, age);
        stamp = newStamp;
        writer.begin(nonce, first, memory);
        heads().begin(first, newStamp.logAgeNanos());
    }

    /// Adds a copy of a frame that an earlier start has written.
    void add(WalRecovery.Recovered frame) {
        FrameHeader head = frame.head();
        heads().add(writer.add(head.epoch(), head.sequence(), head.incarnation(), head.original(), frame.entry()));
    }

    void add(Wal.Entry entry) {
        heads().add(writer.add(epoch, nextBatch++, incarnation, -1, entry));
    }

    /// The sequence number of the last batch of this start; 0 before the first.
    long lastBatch() {
        return nextBatch - 1;
    }

    /// Current size of the group, its header included.
    long bytes() {
        return writer.bytes();
    }

    /// Writes the group at `offset` of its segment, padded to whole 4 KiB blocks: before a partial write, the kernel
    /// would have to read the page if it is not in the cache.
    ///
    /// @return crc of the group's header
    /// @throws WithdrawnGroupException the file has the group, but this object is as after a failed write
    int write(DiskFile file, long offset, WalGroupHeader.Kind kind, int previousCrc, Wal.Objection objection)
            throws IOException {
        WalClock.Stamp begun = Objects.requireNonNull(stamp);
        int crc =
                writer.write(file::write, offset, WalGroupHeader.ALIGNMENT, kind, epoch, sequence, previousCrc, begun);
        if (objection.whyNot() instanceof String why) {
            throw new WithdrawnGroupException(why);
        }
        heads().end(kind, epoch, sequence, crc, begun);
        sequence++;
        return crc;
    }

    private HeadsFileBuilder heads() {
        return Objects.requireNonNull(heads);
    }
}
