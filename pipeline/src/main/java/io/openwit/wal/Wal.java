package io.openwit.wal;

import io.openwit.disk.Disk;
import io.openwit.disk.DiskErrorClassifier;
import io.openwit.disk.UnreadableSectorException;
import io.openwit.disk.WalFreeSpaceCache;
import io.openwit.model.BatchHeader;
import io.openwit.model.BatchId;
import io.openwit.model.Clocks;
import io.openwit.model.ErasedTenants;
import io.openwit.model.Invariant;
import io.openwit.model.NodeId;
import io.openwit.model.WalEpochStart;
import io.openwit.stepper.Stepper;
import io.openwit.telemetry.Telemetry;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// The short-term WAL of a node: the accepted batches in order, in segment files that are recycled when all followers
/// have passed them.
///
/// What was appended is durable when [#force] returns. Every start of the node opens a new segment with a new epoch,
/// and copies the last group of the WAL into it, because that group may stand only in the page cache.
///
/// Threads: [#stamp], [#append], [#force] and [#markEnd] belong to one platform thread, which must never be
/// interrupted. Each [FollowerCursor] belongs to its own thread, and [#housekeeper] to another. All other methods are
/// thread-safe.
public final class Wal implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(Wal.class.getName());
    static final String LOCK = "LOCK";

    private final Closeable lock;
    private final StartName start;
    private final Segments segments;
    private final SpareSegments spares;
    private final WalCapacity capacity;
    private final WalClock clock;
    private final SegmentWriter writer;
    private final FollowerCursorRegistry followers;
    private final WalHousekeeper housekeeper;
    private long lastGroup;
    private volatile BatchSizes onAppend = (_, _, _, _) -> {};

    /// Is told where batches stand and how many rows they have, in the order of the WAL.
    @FunctionalInterface
    public interface BatchSizes {
        /// @param first position of the frame
        /// @param end position behind the frame
        /// @param rows without duplicates
        /// @param arrivalNanos as [Frame#arrivalNanos]
        void batch(long first, long end, int rows, long arrivalNanos);
    }

    /// Tells whether a group that was just written may stay in the WAL.
    public interface Objection {
        Objection NONE = () -> null;

        /// @return null if the group may stay
        @Nullable
        String whyNot();
    }

    /// A batch to append, with its duplicates.
    ///
    /// @param mask a bit per row, lowest first: 1 is a duplicate; empty if there are no duplicates
    /// @param duplicates number of set bits; if every row is a duplicate, the rows are not written
    /// @param rows sealed rows from position to limit; borrowed until [Wal#append] returns
    public record Entry(BatchHeader header, long[] mask, int duplicates, ByteBuffer rows) {
        boolean headerOnly() {
            return duplicates > 0 && duplicates == header.rows();
        }

        /// The client is told the count, and the followers drop rows by the mask.
        void checkMask() {
            int marked = 0;
            for (long word : mask) {
                marked += Long.bitCount(word);
            }
            Invariant.check(marked == duplicates, "a batch has %d duplicates, but its mask has %d", duplicates, marked);
        }

        /// Bytes that the frame of this batch takes.
        public long bytes() {
            return WalGroupWriter.frameBytes(header, mask.length, headerOnly() ? 0 : rows.remaining());
        }
    }

    /// Opens the WAL in the configured directory, or creates it.
    ///
    /// @param random draws the incarnation and the nonces
    /// @param epochFloor the highest epoch of this node that the archive or the metadata database knows, or 0; the new
    ///     epoch is higher
    /// @throws ForeignWalException the directory belongs to another node or version
    /// @throws WalFullException the volume has no room for the first segment
    /// @throws UnreadableSectorException the disk cannot read a sector now; a later attempt may succeed
    /// @throws IOException another process uses the directory, or the disk fails
    public static Wal open(
            WalConfig config,
            Disk disk,
            Clocks clocks,
            RandomGenerator random,
            Telemetry telemetry,
            LongSupplier epochFloor)
            throws IOException {
        Path directory = config.directory();
        disk.createDirectories(directory);
        Path parent = directory.toAbsolutePath().getParent();
        Path shown = parent == null ? directory : parent;
        Closeable lock = disk.lock(directory.resolve(LOCK))
                .orElseThrow(() -> new IOException("data directory " + shown + " is in use by another process"));
        try {
            return new Wal(config, disk, clocks, random, telemetry, epochFloor, lock);
        } catch (IOException e) {
            lock.close();
            throw DiskErrorClassifier.isFull(e) ? new WalFullException("the volume of " + directory + " is full", e)
                    : e;
        } catch (RuntimeException e) {
            lock.close();
            throw e;
        }
    }

    private Wal(
            WalConfig config,
            Disk disk,
            Clocks clocks,
            RandomGenerator random,
            Telemetry telemetry,
            LongSupplier epochFloor,
            Closeable lock)
            throws IOException {
        this.lock = lock;
        WalTailCache tail = new WalTailCache(config.tailBytes(), config.segmentBytes(), telemetry.metrics());
        DamagedWalRanges damagedRanges = new DamagedWalRanges(disk, config.directory(), telemetry);
        spares = new SpareSegments(disk, config, telemetry);
        WalRecovery found = new WalRecovery(disk, config, damagedRanges, telemetry);
        found.run();
        clock = new WalClock(clocks, telemetry.alarms(), found.lastStamp);
        segments = new Segments(config, disk, damagedRanges, tail, clock);
        for (Segment segment : found.segments.values()) {
            segments.add(segment);
            if (segment.hasRows()) {
                spares.adopt(segment);
            }
        }
        capacity = new WalCapacity(segments, spares, new WalFreeSpaceCache(disk, config.directory(), clocks));
        int incarnation = random.nextInt();
        // The original of a backup may have been started again, and outputs may know its epochs. No start has had an
        // epoch above the seconds since 1970.
        Path restored = config.directory().resolve(WalBackupFileFinder.RESTORED);
        long ofOriginal = disk.exists(restored) ? clocks.wallNanos() / 1_000_000_000L : 0;
        long epoch = 1 + Math.max(Math.max(found.lastEpoch, ofOriginal), epochFloor.getAsLong());
        followers = new FollowerCursorRegistry(segments, capacity, telemetry);
        // Positions are never used twice, even if the WAL has lost its end and a follower had read further.
        long first = WalGroupHeader.aligned(Math.max(found.end, followers.farthest(found.end)));
        start = new StartName(epoch, incarnation);
        writer = new SegmentWriter(segments, spares, capacity, random, telemetry, start);
        writer.begin(found, first);
        if (ofOriginal > 0) {
            disk.delete(restored);
        }
        housekeeper = new WalHousekeeper(segments, spares, capacity, clocks, telemetry);
        LOG.log(
                Level.INFO,
                "WAL opened: directory={0} epoch={1} segments={2} first={3} durable={4} copied={5}",
                new Object[] {
                    config.directory(), epoch, segments.oldestFirst().size(), segments.oldest(false),
                    segments.durable(),
                    found.doubtful.size()
                });
    }

    /// Whether the directory holds a WAL. Does not open it.
    public static boolean isIn(Disk disk, Path directory) throws IOException {
        return WalFiles.isWal(disk, directory);
    }

    /// The node that has written the WAL in this directory; empty if there is no WAL with an intact header.
    public static Optional<NodeId> ownerOf(Disk disk, Path directory) throws IOException {
        return isIn(disk, directory) ? new WalFiles(disk, directory).owner() : Optional.empty();
    }

    public NodeId node() {
        return segments.config().node();
    }

    /// A random number, drawn at this start of the node.
    public int incarnation() {
        return start.incarnation();
    }

    /// Higher than the epoch of any earlier start.
    public long epoch() {
        return start.epoch();
    }

    /// This start of the node.
    public WalEpochStart start() {
        return new WalEpochStart(node(), epoch());
    }

    /// Position behind the last durable group.
    public WalPosition durable() {
        return new WalPosition(segments.durable());
    }

    /// First position of the oldest segment that still has its rows.
    public WalPosition oldest() {
        return new WalPosition(segments.oldest(true));
    }

    /// A start of the node. The epoch alone may repeat after a restore.
    public record StartName(long epoch, int incarnation) {}

    /// Where the last segment of each start ends, as far as the WAL has a file of it. A WAL that was restored from a
    /// backup has only the beginning of a start.
    public Map<StartName, WalPosition> ends() {
        Map<StartName, WalPosition> ends = new HashMap<>();
        for (Segment segment : segments.oldestFirst()) {
            SegmentHeader header = segment.header();
            ends.put(new StartName(header.epoch(), header.incarnation()), new WalPosition(segment.end()));
        }
        return ends;
    }

    public WalClock clock() {
        return clock;
    }

    /// The segments, for this package.
    Segments segments() {
        return segments;
    }

    // --- room

    public WalCapacity room() {
        return capacity;
    }

    /// The value of `processing.wal.max_bytes`.
    public long maxBytes() {
        return segments.config().maxBytes();
    }

    /// The longest frame that a batch can need. It needs that much if some of its rows are duplicates.
    public static long maxFrameBytes(BatchHeader header, int rowBytes) {
        return WalGroupWriter.frameBytes(header, (header.rows() + 63) >>> 6, rowBytes);
    }

    /// The longest frame that any group can hold.
    public long maxFrameBytes() {
        return SegmentWriter.maxFrameBytes(segments.config());
    }

    // --- writing

    /// Returns the times for the next group. The dedup windows use its WAL age. Groups must be appended in the order
    /// of their stamps.
    public WalClock.Stamp stamp() {
        return clock.next();
    }

    /// Writes the entries as one group, in their order. They are durable when [#force] has returned.
    ///
    /// @param stamp from [#stamp], later than that of the previous group
    /// @return the position behind the last entry
    /// @throws WalFullException there is no room; the entries count as not written, and the caller may append again
    /// @throws IOException the write failed; this WAL refuses all further writes
    public WalPosition append(WalClock.Stamp stamp, List<Entry> entries) throws IOException {
        return append(stamp, entries, Objection.NONE);
    }

    /// As [#append(WalClock.Stamp, List)], but asks for an objection when the file has the group.
    ///
    /// @throws WithdrawnGroupException there was an objection; the entries count as not written
    public WalPosition append(WalClock.Stamp stamp, List<Entry> entries, Objection objection) throws IOException {
        try {
            lastGroup = writer.append(stamp, entries, objection);
        } catch (WithdrawnGroupException e) {
            followers.wake(); // end marks have replaced the group
            throw e;
        }
        long position = lastGroup + WalGroupHeader.BYTES;
        for (Entry entry : entries) {
            long end = position + entry.bytes();
            onAppend.batch(position, end, entry.header.rows() - entry.duplicates, stamp.arrivalNanos());
            position = end;
        }
        return new WalPosition(position);
    }

    /// Where the group of the last [#append] begins. Called by the thread that appends.
    public WalPosition lastGroup() {
        return new WalPosition(lastGroup);
    }

    /// Sets the one listener that [#append] tells of each batch, before any follower can read the batch.
    public void listen(BatchSizes listener) {
        onAppend = listener;
    }

    /// Makes everything that was appended durable, and shows it to the followers.
    ///
    /// @throws IOException the force failed, and it is unknown what is durable; this WAL refuses all further writes
    public void force() throws IOException {
        writer.force();
        followers.wake();
    }

    /// Whether the last group is an end mark or there is no group: then the next start has no group to copy.
    public boolean hasEndMark() {
        return writer.hasEndMark();
    }

    /// Writes and forces a group without frames. It proves that the group before it was forced.
    ///
    /// @param stamp as for [#append]
    /// @throws IOException as for [#append] and [#force]
    public void markEnd(WalClock.Stamp stamp) throws IOException {
        writer.markEnd(stamp);
        followers.wake();
    }

    /// The id of the last batch that was appended; its sequence number is 0 if this start has appended none. Called by
    /// the thread that appends.
    public BatchId lastId() {
        return writer.lastId();
    }

    // --- erasures

    /// Makes [Frame#isErased] follow these erasures. Call this before the WAL is read.
    public void setErasures(ErasedTenants erased) {
        segments.setErasures(erased);
    }

    public ErasedTenants erased() {
        return segments.erased();
    }

    /// Deletes the spares that hold old bytes, and makes no more of them until [#rollForErasure]. Also makes the file
    /// for that roll, because all requests would wait while the writer fills it with zeros.
    public void dropOldSpares() throws IOException {
        spares.stopReuse();
        spares.prepare();
    }

    /// Opens a segment that has never held older rows. The segments before it are deleted when their followers have
    /// passed them, because a spare would keep their bytes. Called after [#dropOldSpares] by the thread that appends,
    /// between two groups.
    ///
    /// @return the number of the new segment
    /// @throws IOException as for [#append]
    public long rollForErasure() throws IOException {
        long opened = writer.rollEarly();
        spares.reuseFrom(opened);
        followers.wake();
        return opened;
    }

    /// Why a segment before this one still has its file, in words; empty when all of them are off the disk.
    public Optional<String> whyRowsBefore(long number) throws IOException {
        for (Segment segment : segments.youngestFirst()) {
            if (segment.number() < number && segments.disk().exists(segment.path())) {
                List<String> behind = capacity.needingRowsBefore(segment.end()).stream().map(FollowerCursor::name)
                        .toList();
                return Optional.of("the segments up to " + segment.path().getFileName() + (behind.isEmpty()
                        ? " are being deleted"
                        : " have rows that wait for " + String.join(", ", behind)));
            }
        }
        segments.disk().syncDirectory(segments.config().directory());
        return Optional.empty();
    }

    // --- reading and housekeeping

    /// Opens a follower, which continues at the position that is stored under its name. Open all followers before the
    /// housekeeper's first step, or while recycling is paused: the housekeeper recycles what all open followers have passed.
    ///
    /// @param name 1 to 100 letters, digits, dots, dashes and underscores; used in a file name and as the value of a
    ///     label
    /// @param needsRows whether the follower calls [Frame#rows]; segments are kept until all such followers have passed
    ///     them
    public FollowerCursor follower(String name, boolean needsRows) throws IOException {
        return followers.open(name, needsRows);
    }

    public FollowerCursorRegistry followers() {
        return followers;
    }

    /// Prepares spare segments, writes heads files and recycles segments. Runs on a thread of its own.
    public Stepper housekeeper() {
        return housekeeper;
    }

    /// Writes an end mark and releases the directory. Stop all threads that write, follow or keep the WAL first.
    @Override
    public void close() throws IOException {
        try (lock) {
            writer.close();
            followers.close();
        }
    }
}
