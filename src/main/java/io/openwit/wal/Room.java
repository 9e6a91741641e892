package io.openwit.wal;

import io.openwit.base.disk.FreeSpace;
import org.jspecify.annotations.Nullable;

/// Tells whether the WAL has room for more: in the open segment, within `processing.wal.max_bytes`, and on the volume.
/// Thread-safe.
final class Room {
    /// The volume counts as unused while it has room for this many segments besides its reserve.
    private static final int AMPLE_SEGMENTS = 4;

    private final Segments segments;
    private final Spares spares;
    private final FreeSpace freeSpace;

    /// Bytes that groups can still take in the open segment.
    private volatile long openBytes;

    Room(Segments segments, Spares spares, FreeSpace freeSpace) {
        this.segments = segments;
        this.spares = spares;
        this.freeSpace = freeSpace;
    }

    long inOpenSegment() {
        return openBytes;
    }

    void setInOpenSegment(long bytes) {
        openBytes = bytes;
    }

    /// Whether a group with `bytes` of frames fits into the open segment, or another segment can be had.
    ///
    /// @return the reason in words, or null if there is room
    @Nullable
    String whyNone(long bytes) {
        long usable = freeSpace.bytes();
        if (usable < segments.config().reserveBytes()) {
            return "the volume of the WAL has " + usable + " bytes left, less than processing.wal.reserve_bytes";
        }
        if (GroupHeader.aligned(GroupHeader.BYTES + bytes) > openBytes && !canHaveSegment()) {
            return "the WAL has reached processing.wal.max_bytes, and its followers still need all of it";
        }
        return null;
    }

    /// Bytes that groups can still take: in the open segment, in spares, and in segments that may be made.
    long freeBytes() {
        WalConfig config = segments.config();
        return openBytes + spares.count() * config.segmentBytes() + bytesForNewFiles();
    }

    long capacityBytes() {
        return Math.min(segments.config().maxBytes(), spares.usedBytes() + bytesForNewFiles());
    }

    private long bytesForNewFiles() {
        WalConfig config = segments.config();
        return Math.max(0, Math.min(config.maxBytes() - spares.usedBytes(), freeSpace.bytes() - config.reserveBytes()));
    }

    /// How near the WAL is to refusing all batches, 0 to 1: by its backlog, or by other files that fill its volume.
    ///
    /// @param backlogBytes bytes whose rows a follower still needs
    /// @param yieldedBytes bytes that followers give up when the room is needed
    double usedShare(long backlogBytes, long yieldedBytes) {
        WalConfig config = segments.config();
        long segment = config.segmentBytes();
        // Room for less than a whole segment is of no use.
        long free = openBytes + (spares.count() + bytesForNewFiles() / segment) * segment;
        free += whyNone(0) == null ? yieldedBytes : 0;
        // Without a backlog the WAL can still be full, if its segments cannot be recycled.
        double ofWal = 1 - (double) free / Math.max(backlogBytes + free, segment);
        double ofVolume = 1 - (double) (freeSpace.bytes() - config.reserveBytes()) / (AMPLE_SEGMENTS * segment);
        return Math.clamp(Math.max(ofWal, ofVolume), 0, 1);
    }

    private boolean canHaveSegment() {
        return spares.count() > 0 || spares.mayMakeOne();
    }

    /// The position that followers must pass to make room: the end of the oldest segment with rows.
    ///
    /// @return 0 if another segment can be had anyway, if the oldest one cannot be recycled yet, or if other files fill
    ///     the volume so far that recycling cannot restore the reserve
    long wanted() {
        long missing = segments.config().reserveBytes() - freeSpace.bytes();
        if (missing <= 0 ? canHaveSegment() : missing > bytesFreedByRecycling()) {
            return 0;
        }
        for (Segment segment : segments.oldestFirst()) {
            if (segment.hasRows()) {
                return segment.closed() && segment.hasHeads() ? segment.end() : 0;
            }
        }
        return 0;
    }

    /// Bytes that the volume gains if all closed segments are recycled. A segment that becomes a spare frees nothing.
    private long bytesFreedByRecycling() {
        int sparesToKeep = Spares.MAX_SPARES - spares.count();
        long freed = 0;
        for (Segment segment : segments.oldestFirst()) {
            if (segment.closed() && segment.hasRows()) {
                if (sparesToKeep > 0 && segment.roomBytes() == segments.config().segmentBytes()) {
                    sparesToKeep--;
                } else {
                    freed += segment.roomBytes();
                }
            }
        }
        return freed;
    }
}
