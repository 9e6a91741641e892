package io.openwit.base.disk;

import io.openwit.base.model.Clocks;
import java.nio.file.Path;

/// Free bytes of the WAL's volume. Admission reads it for every batch, so the value is cached for [#AGE_NANOS]. A disk
/// can write only a small part of `processing.wal.reserve_bytes` in that time. Thread-safe.
public final class WalFreeSpaceCache {
    private static final long AGE_NANOS = 5_000_000;

    private final Disk disk;
    private final Path directory;
    private final Clocks clocks;
    private volatile long bytes;

    /// Written after [#bytes] and read before it, so that a fresh time never goes with an old value.
    private volatile long askedAtNanos;

    public WalFreeSpaceCache(Disk disk, Path directory, Clocks clocks) {
        this.disk = disk;
        this.directory = directory;
        this.clocks = clocks;
        askedAtNanos = clocks.monotonicNanos() - AGE_NANOS;
    }

    public long bytes() {
        long now = clocks.monotonicNanos();
        if (now - askedAtNanos >= AGE_NANOS) {
            bytes = disk.usableBytes(directory);
            askedAtNanos = now;
        }
        return bytes;
    }
}
