package io.openwit.base.process;

import io.openwit.base.disk.Disk;
import io.openwit.base.model.Clocks;
import io.openwit.base.model.Stepper;
import io.openwit.base.telemetry.Metrics;
import java.nio.file.Path;

/// Keeps `openwit_disk_free_bytes` up to date. It has its own thread, so that a volume that hangs delays no scrape.
public record DiskWatch(Disk disk, Path directory, Clocks clocks, Metrics metrics) implements Stepper {
    @Override
    public boolean step() {
        metrics.diskFreeBytes.set(disk.usableBytes(directory));
        return false;
    }

    @Override
    public void awaitWork(long maxNanos) {
        clocks.pause(maxNanos);
    }
}
