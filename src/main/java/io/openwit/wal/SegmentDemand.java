package io.openwit.wal;

/// Decides whether small segments are enough. They are not under heavy load, with a backlog, or when room gets scarce:
/// the WAL then takes its large files while it can.
///
/// Owned by the keeper's thread.
final class SegmentDemand {
    private static final long SECOND_NANOS = 1_000_000_000L;
    private static final long HEAVY_BYTES_PER_SECOND = Spares.SMALL_BYTES / 2;
    private static final long BACKLOG_BYTES = 2 * Spares.SMALL_BYTES;

    /// Limits the small heads files, which pile up while Postgres is away.
    private static final int MAX_SMALL_SEGMENTS = 1_024;

    /// Segments stay large for this long, so that repeated bursts find their files.
    private static final long LARGE_NANOS = 600 * SECOND_NANOS;

    private final Segments segments;
    private final Room room;
    private long largeUntilNanos;

    /// When the measured second began, and where the WAL ended then.
    private long fromNanos;
    private long fromPosition = Long.MAX_VALUE;

    /// @param wasLarge whether the last start has left large spares
    SegmentDemand(Segments segments, Room room, boolean wasLarge, long nowNanos) {
        this.segments = segments;
        this.room = room;
        largeUntilNanos = nowNanos + (wasLarge ? LARGE_NANOS : 0);
        fromNanos = nowNanos - SECOND_NANOS;
    }

    /// Call this at least once a second.
    boolean isLight(long nowNanos) {
        long position = segments.durable();
        if (position - fromPosition >= HEAVY_BYTES_PER_SECOND || room.neededBytes() > BACKLOG_BYTES
                || segments.oldestFirst().size() > MAX_SMALL_SEGMENTS || !room.isAmple()) {
            largeUntilNanos = nowNanos + LARGE_NANOS;
        }
        if (nowNanos - fromNanos >= SECOND_NANOS) {
            fromNanos = nowNanos;
            fromPosition = position;
        }
        return nowNanos - largeUntilNanos >= 0;
    }
}
