package io.openwit.wal;

import io.openwit.disk.Disk;
import io.openwit.disk.DiskErrorClassifier;
import io.openwit.disk.DiskFile;
import io.openwit.model.BatchId;
import io.openwit.model.Invariant;
import io.openwit.telemetry.Telemetry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Writes groups into the open segment, and opens the next segment when it is full.
///
/// A group is written only after the group before it was forced, so only the last group of a WAL can be torn. After a
/// failed write or force the writer never writes again, because what the disk holds is then unknown.
///
/// Owned by the thread that writes the WAL.
///
/// Only a write that fails on a full disk lets the writer go on. The batches of the group are throttled, the segment is
/// abandoned, and the next segment says in `previousEnd` where it ended. If the open segment is deleted from outside,
/// the next group goes to a new segment.
///
/// Design note: groups go through the page cache, because direct writes cost the followers more than they save the
/// writer.
final class SegmentWriter {
    private static final Logger LOG = Logger.getLogger(SegmentWriter.class.getName());

    /// Room that every segment keeps for the end mark behind its last group.
    private static final int END_MARK_BYTES = WalGroupHeader.ALIGNMENT;

    private final WalConfig config;
    private final Disk disk;
    private final Segments segments;
    private final SpareSegments spares;
    private final WalCapacity capacity;
    private final RandomGenerator random;
    private final Telemetry telemetry;
    private final Wal.StartName start;
    private final PendingWriteGroup next;

    private long nextNumber;

    /// Position of the next group.
    private long nextFirst;

    /// Position behind the last forced group.
    private long forced;

    private int previousCrc;
    private boolean hasEndMark;

    /// Set while the disk is changed, so that any failure leaves it set.
    private boolean broken;

    /// Null before the first segment, and after a segment was abandoned because the disk was full.
    private @Nullable DiskFile file;

    /// The last segment that was opened.
    private @Nullable Segment open;

    /// @param random draws the nonce of each segment
    SegmentWriter(
            Segments segments,
            SpareSegments spares,
            WalCapacity capacity,
            RandomGenerator random,
            Telemetry telemetry,
            Wal.StartName start) {
        config = segments.config();
        disk = segments.disk();
        this.segments = segments;
        this.spares = spares;
        this.capacity = capacity;
        this.random = random;
        this.telemetry = telemetry;
        this.start = start;
        next = new PendingWriteGroup(start.incarnation(), start.epoch());
    }

    /// The longest frame that any group can hold.
    static long maxFrameBytes(WalConfig config) {
        long overhead = SegmentHeader.BLOCK_BYTES + WalGroupHeader.BYTES + WalGroupHeader.ALIGNMENT + END_MARK_BYTES;
        return config.segmentBytes() - overhead;
    }

    /// Opens the first segment of this start, and writes and forces a copy of the last group before anything else.
    ///
    /// @param first position of the segment
    void begin(WalRecovery found, long first) throws IOException {
        nextNumber = found.lastNumber + 1;
        nextFirst = first;
        forced = found.end;
        previousCrc = found.lastCrc;
        WalClock.Stamp stamp = segments.clock().next();
        long bytes = WalGroupHeader.BYTES + found.doubtful.stream().mapToLong(frame -> frame.entry().bytes()).sum();
        // May exceed the limits, because nothing can be recycled before the WAL is open.
        openSegment(spares.takeAnyway(segmentBytesFor(bytes)), stamp);
        if (!found.doubtful.isEmpty()) {
            next.begin(nextFirst, stamp, null);
            found.doubtful.forEach(next::add);
            writeGroup(WalGroupHeader.Kind.COPY, Wal.Objection.NONE);
            force();
        }
        hasEndMark = found.doubtful.isEmpty();
    }

    private static long segmentBytesFor(long groupBytes) {
        return SegmentHeader.BLOCK_BYTES + WalGroupHeader.aligned(groupBytes) + END_MARK_BYTES;
    }

    /// As [Wal#append].
    ///
    /// @return the position of the group
    long append(WalClock.Stamp stamp, List<Wal.Entry> entries, Wal.Objection objection) throws IOException {
        checkWhole();
        long bytes = WalGroupHeader.BYTES;
        for (Wal.Entry entry : entries) {
            entry.checkMask();
            bytes += entry.bytes();
        }
        broken = true;
        try {
            if (file == null || current().removed() || WalGroupHeader.aligned(bytes) > capacity.inOpenSegment()) {
                roll(stamp, bytes);
            }
            long first = nextFirst;
            writeBatches(stamp, entries, WalGroupHeader.aligned(bytes), objection);
            hasEndMark = false;
            broken = false;
            return first;
        } catch (WithdrawnGroupException e) {
            overwriteWithEndMarks(stamp, nextFirst + WalGroupHeader.aligned(bytes));
            throw e;
        } catch (IOException e) {
            throw recoverIfFull(e);
        }
    }

    /// Replaces all blocks of a withdrawn group, so that no later batch gets its positions. A backup may have the
    /// group, and a restore takes from the WAL copy only the batches behind the backup's end.
    private void overwriteWithEndMarks(WalClock.Stamp stamp, long end) throws IOException {
        while (nextFirst < end) {
            writeEndMark(stamp);
        }
    }

    // --- segments

    /// As [Wal#lastId].
    BatchId lastId() {
        return new BatchId(config.node(), start.incarnation(), start.epoch(), next.lastBatch());
    }

    /// Closes the open segment before it is full. Its end mark keeps the next start from copying its last group.
    ///
    /// @return the number of the new segment
    /// @throws IOException as for [Wal#append]
    long rollEarly() throws IOException {
        markEnd(segments.clock().next());
        broken = true;
        try {
            roll(segments.clock().next(), WalGroupHeader.BYTES);
        } catch (IOException e) {
            throw recoverIfFull(e);
        }
        broken = false;
        return current().number();
    }

    private void roll(WalClock.Stamp stamp, long groupBytes) throws IOException {
        SpareSegments.Spare spare = spares.take(segmentBytesFor(groupBytes));
        closeFile();
        Segment last = open;
        openSegment(spare, stamp);
        if (last != null) {
            LOG.log(Level.FINE, "segment closed: file={0} end={1}", new Object[] {last.path(), last.end()});
        }
        segments.housekeeperWakeup.wake();
    }

    /// Makes the spare the open segment: writes and forces its first block, renames it, and forces the new name.
    private void openSegment(SpareSegments.Spare spare, WalClock.Stamp stamp) throws IOException {
        SegmentHeader header = new SegmentHeader(
                false,
                nextNumber,
                start.epoch(),
                start.incarnation(),
                config.node(),
                spare.reused(),
                nextFirst,
                random.nextLong(),
                forced,
                previousCrc,
                stamp.logAgeNanos(),
                stamp.arrivalNanos(),
                SegmentHeader.Summary.NONE);
        long first = nextFirst + SegmentHeader.BLOCK_BYTES;
        Segment segment = new Segment(config.directory(), header, first, false, true, false);
        DiskFile opened = disk.open(spare.path());
        try {
            opened.write(new ByteBuffer[] {header.encode()}, 1, 0);
            opened.force();
            disk.rename(spare.path(), segment.path());
            disk.syncDirectory(config.directory());
        } catch (IOException e) {
            opened.close();
            throw e;
        }
        Segment before = open;
        file = opened;
        open = segment;
        segment.takesRoom(spare.bytes());
        segment.begin(next.moveTo(header.nonce()));
        nextNumber++;
        nextFirst = first;
        forced = first;
        capacity.setInOpenSegment(spare.bytes() - SegmentHeader.BLOCK_BYTES - END_MARK_BYTES);
        segments.add(segment);
        if (before != null) {
            before.close();
        }
        segments.moveDurable(first);
    }

    /// Keeps the writer usable if it has only lacked room.
    ///
    /// @return what the caller throws
    private IOException recoverIfFull(IOException cause) throws IOException {
        if (cause instanceof WalFullException) {
            broken = false;
        } else if (DiskErrorClassifier.isFull(cause)) {
            WalFullException full = abandon(cause);
            broken = false;
            return full;
        }
        return cause;
    }

    /// Gives up the open segment after the disk was full during a write. The next segment's header says where the last
    /// whole group ended, so the bytes behind it are never read.
    private WalFullException abandon(IOException cause) throws IOException {
        LOG.log(Level.WARNING, "segment abandoned: file={0} end={1} reason=disk-full", new Object[] {
            current().path(), forced
        });
        nextFirst = forced;
        capacity.setInOpenSegment(0);
        if (file != null) {
            invalidateGroup(file, forced - current().first());
        }
        closeFile();
        return new WalFullException("the volume of " + config.directory() + " is full", cause);
    }

    /// Overwrites the header of a group that failed because the disk was full.
    ///
    /// All of its frames may have reached the disk, but its batches were throttled and its positions will be used
    /// again. A reader that has this segment but not the next one must not take the group for a part of the WAL.
    private static void invalidateGroup(DiskFile full, long offset) throws IOException {
        try {
            full.write(new ByteBuffer[] {ByteBuffer.allocateDirect(WalGroupHeader.BYTES)}, 1, offset);
        } catch (IOException e) {
            // If the disk has no room for these bytes, the header was not written either.
            if (!DiskErrorClassifier.isFull(e)) {
                throw e;
            }
        }
    }

    // --- groups

    /// @param bytes of the group with its padding
    private void writeBatches(WalClock.Stamp stamp, List<Wal.Entry> entries, long bytes, Wal.Objection objection)
            throws IOException {
        ByteBuffer inTail = segments.tail().reserve(current().number(), nextFirst - current().first(), bytes);
        next.begin(nextFirst, stamp, inTail);
        entries.forEach(next::add);
        long laidOut = WalGroupHeader.aligned(next.bytes());
        Invariant.check(laidOut == bytes, "a group has %d bytes, but room was made for %d", laidOut, bytes);
        writeGroup(WalGroupHeader.Kind.DATA, objection);
        if (inTail != null) {
            segments.tail().written(bytes);
        }
    }

    private void writeGroup(WalGroupHeader.Kind kind, Wal.Objection objection) throws IOException {
        long bytes = WalGroupHeader.aligned(next.bytes());
        long free = capacity.inOpenSegment() + END_MARK_BYTES;
        Invariant.check(nextFirst == forced, "a group begins at %d, but the WAL is synced to %d", nextFirst, forced);
        Invariant.check(bytes <= free, "a group has %d bytes, but its segment has only %d left", bytes, free);
        long offset = nextFirst - current().first();
        previousCrc = next.write(Objects.requireNonNull(file), offset, kind, previousCrc, objection);
        telemetry.metrics().walBytesWritten.inc(bytes);
        nextFirst += bytes;
        capacity.setInOpenSegment(capacity.inOpenSegment() - bytes);
    }

    /// As [Wal#force].
    void force() throws IOException {
        checkWhole();
        DiskFile at = Objects.requireNonNull(file);
        if (config.syncOnWrite()) {
            broken = true;
            at.force();
            broken = false;
        }
        forced = nextFirst;
        current().moveEnd(forced);
        segments.moveDurable(forced);
    }

    /// As [Wal#hasEndMark].
    boolean hasEndMark() {
        return hasEndMark;
    }

    /// As [Wal#markEnd].
    void markEnd(WalClock.Stamp stamp) throws IOException {
        checkWhole();
        if (hasEndMark || file == null) {
            return;
        }
        writeEndMark(stamp);
    }

    private void writeEndMark(WalClock.Stamp stamp) throws IOException {
        broken = true;
        next.begin(nextFirst, stamp, null);
        writeGroup(WalGroupHeader.Kind.END_MARK, Wal.Objection.NONE);
        broken = false;
        force();
        hasEndMark = true;
    }

    private void checkWhole() throws IOException {
        if (broken) {
            throw new IOException("the WAL is closed after a failure");
        }
    }

    private Segment current() {
        return Objects.requireNonNull(open);
    }

    /// Writes an end mark if the WAL can still be written, and closes the file.
    void close() throws IOException {
        if (!broken && file != null) {
            markEnd(segments.clock().next());
        }
        closeFile();
    }

    private void closeFile() throws IOException {
        try (DiskFile _ = file) {
            file = null;
        }
    }
}
