package io.openwit.wal;

import io.openwit.disk.Disk;
import io.openwit.disk.DiskErrorClassifier;
import io.openwit.telemetry.Telemetry;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Spare files that will become segments. They are recycled segments, or new files filled with zeros and forced, so
/// that an append never grows a file. Also counts the bytes that segments and spares take.
///
/// All spares have one size: that of `processing.wal.segment_bytes`, or [#SMALL_BYTES] while the load is light.
///
/// Thread-safe. While the housekeeper makes a spare, a writer that needs one waits for it.
///
/// A spare becomes a segment in three steps: its first block is written and forced under the spare's name, the file is
/// renamed, and the directory is forced.
final class SpareSegments {
    /// Spares to keep. If there are as many, a recycled segment is deleted.
    static final int MAX_SPARES = 2;

    /// Size of the first segment of a start, and of all segments under light load.
    static final long SMALL_BYTES = 8 << 20;

    private static final String PREFIX = "spare-";
    private static final Pattern FILE = Pattern.compile("spare-(\\d{6,18})\\.wal");
    private static final String UNFINISHED = "spare.tmp";

    private final Disk disk;
    private final WalConfig config;
    private final Telemetry telemetry;
    private final AtomicLong usedBytes = new AtomicLong();
    private final Queue<Spare> ready = new LinkedBlockingQueue<>();

    private volatile long spareBytes;

    /// New files since the last segment was recycled.
    private int madeInRow;

    private long nextNumber = 1;

    /// Segments with a lower number are deleted instead of becoming spares.
    private long firstReusable;

    /// @param reused whether the file may hold bytes of an old segment; otherwise it holds zeros
    record Spare(Path path, boolean reused, long bytes) {}

    /// Takes over the spares that earlier starts have left.
    SpareSegments(Disk disk, WalConfig config, Telemetry telemetry) throws IOException {
        this.disk = disk;
        this.config = config;
        this.telemetry = telemetry;
        spareBytes = config.segmentBytes();
        disk.delete(config.directory().resolve(UNFINISHED));
        for (String name : disk.list(config.directory())) {
            Matcher file = FILE.matcher(name);
            if (file.matches()) {
                Path path = config.directory().resolve(name);
                long bytes = disk.size(path);
                if (ready.isEmpty() && bytes == SMALL_BYTES) {
                    spareBytes = Math.min(spareBytes, bytes);
                }
                if (ready.size() < MAX_SPARES && bytes == spareBytes) {
                    nextNumber = Math.max(nextNumber, Long.parseLong(file.group(1)) + 1);
                    ready.add(new Spare(path, true, bytes));
                    usedBytes.addAndGet(bytes);
                } else {
                    disk.delete(path);
                }
            }
        }
    }

    /// Counts the file of a segment that earlier starts have left.
    void adopt(Segment segment) throws IOException {
        segment.takesRoom(disk.size(segment.path()));
        usedBytes.addAndGet(segment.roomBytes());
    }

    /// Bytes of all segments and spares.
    long usedBytes() {
        return usedBytes.get();
    }

    /// Takes no lock.
    int count() {
        return ready.size();
    }

    /// The size of each spare.
    long spareBytes() {
        return spareBytes;
    }

    boolean isSmall() {
        return spareBytes < config.segmentBytes();
    }

    /// Whether new files of this size fit into `processing.wal.max_bytes` and leave the reserve on the volume free.
    boolean hasRoomFor(long bytes) {
        return usedBytes.get() + bytes <= config.maxBytes()
                && disk.usableBytes(config.directory()) - bytes >= config.reserveBytes();
    }

    /// Changes the size of the spares. Small ones stay in use until a large one exists, so that a full volume does not
    /// stop the recycling.
    ///
    /// @return whether the size has changed
    synchronized boolean resize(boolean small) throws IOException {
        long bytes = small ? Math.min(SMALL_BYTES, config.segmentBytes()) : config.segmentBytes();
        if (bytes == spareBytes || !hasRoomFor(bytes)) {
            return false;
        }
        List<Spare> replaced = List.copyOf(ready);
        madeInRow = 0;
        ready.add(make(bytes));
        try {
            for (Spare spare : replaced) {
                delete(spare);
            }
        } finally {
            // A spare of the other size must not be taken. If its file is left, the next start finds it.
            ready.removeAll(replaced);
            spareBytes = bytes;
        }
        return true;
    }

    /// Makes a spare if there is none and there is room for one.
    ///
    /// @return whether it made one
    synchronized boolean prepare() throws IOException {
        if (!ready.isEmpty() || !hasRoomFor(spareBytes)) {
            return false;
        }
        ready.add(make(spareBytes));
        return true;
    }

    /// Takes or makes a file of at least `bytes`. The caller owns it from then on.
    ///
    /// @throws WalFullException there is no room for a file
    synchronized Spare take(long bytes) throws IOException {
        Spare spare = takeReady(bytes);
        if (spare != null) {
            return spare;
        }
        long wanted = Math.max(bytes, config.segmentBytes());
        if (usedBytes.get() + wanted > config.maxBytes()) {
            throw new WalFullException("the WAL takes " + usedBytes.get() + " bytes of " + config.limit()
                    + ", and its readers still need all of them");
        }
        long usable = disk.usableBytes(config.directory());
        if (usable - wanted < config.reserveBytes()) {
            throw new WalFullException("the volume of " + config.directory() + " has " + usable
                    + " bytes left, and processing.wal.reserve_bytes is " + config.reserveBytes());
        }
        return make(wanted);
    }

    /// Like [#take], but ignores the limits, and makes a small file if possible. The start of the node waits for the
    /// file, and while nothing is recycled, every start takes such a file of the WAL's room.
    synchronized Spare takeAnyway(long bytes) throws IOException {
        try {
            return make(Math.max(bytes, Math.min(SMALL_BYTES, config.segmentBytes())));
        } catch (WalFullException e) {
            Spare spare = takeReady(bytes);
            if (spare == null) {
                throw e;
            }
            return spare;
        }
    }

    /// Takes a spare that still exists: an operator may have deleted some to free room on the volume.
    private @Nullable Spare takeReady(long bytes) {
        Spare spare = bytes <= spareBytes ? ready.poll() : null;
        while (spare != null && !disk.exists(spare.path())) {
            usedBytes.addAndGet(-spare.bytes());
            spare = ready.poll();
        }
        return spare;
    }

    private Spare make(long bytes) throws IOException {
        Path made = config.directory().resolve(UNFINISHED);
        try {
            // Writing zeros pays off when files are recycled. While nothing is recycled, because storage is away, it
            // would take half of the disk's throughput for nothing, so the blocks are only allocated.
            boolean isBacklog = madeInRow >= MAX_SPARES;
            // A small segment can fill up faster than a large file is written, and the writer would then wait.
            if (isBacklog || isSmall() && bytes > spareBytes) {
                disk.allocateZeros(made, bytes);
            } else {
                disk.createZeros(made, bytes);
                telemetry.metrics().walBytesPrewritten.inc(bytes);
            }
            madeInRow++;
            Path path = newPath();
            disk.rename(made, path);
            disk.syncDirectory(config.directory());
            usedBytes.addAndGet(bytes);
            return new Spare(path, false, bytes);
        } catch (IOException e) {
            disk.delete(made);
            if (DiskErrorClassifier.isFull(e)) {
                throw new WalFullException("the volume of " + config.directory() + " is full", e);
            }
            throw e;
        }
    }

    private Path newPath() {
        return config.directory().resolve(String.format("%s%06d.wal", PREFIX, nextNumber++));
    }

    /// Makes a spare of a segment file that is not needed any more, or deletes it. Allocates nothing on the disk. If
    /// the file was deleted from outside, its room is still given back.
    synchronized void recycle(Segment segment) throws IOException {
        madeInRow = 0;
        Path file = segment.path();
        long bytes = disk.exists(file) ? disk.size(file) : 0;
        if (ready.size() < MAX_SPARES && bytes == spareBytes && segment.number() >= firstReusable) {
            Path path = newPath();
            disk.rename(file, path);
            // Force the new name before the header is overwritten. Otherwise a crash could bring back the old name with
            // new content.
            disk.syncDirectory(config.directory());
            ready.add(new Spare(path, true, bytes));
        } else {
            disk.delete(file);
            disk.syncDirectory(config.directory());
            usedBytes.addAndGet(-segment.roomBytes());
        }
    }

    /// Deletes the spares that hold old bytes, and makes no more of them until [#reuseFrom].
    synchronized void stopReuse() throws IOException {
        firstReusable = Long.MAX_VALUE;
        for (Spare spare : List.copyOf(ready)) {
            if (spare.reused()) {
                delete(spare);
            }
        }
        disk.syncDirectory(config.directory());
    }

    private void delete(Spare spare) throws IOException {
        disk.delete(spare.path());
        ready.remove(spare);
        usedBytes.addAndGet(-spare.bytes());
    }

    /// Lets this segment and later ones become spares.
    synchronized void reuseFrom(long segment) {
        firstReusable = segment;
    }
}
