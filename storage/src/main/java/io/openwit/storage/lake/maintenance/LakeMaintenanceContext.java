package io.openwit.storage.lake.maintenance;

import com.google.common.hash.BloomFilter;
import com.google.common.hash.Funnel;
import io.openwit.model.Signal;
import io.openwit.objects.ObjectUrl;
import io.openwit.storage.files.StorageOnDisk;
import io.openwit.storage.lake.Lake;
import io.openwit.storage.lake.LakeTable;
import io.openwit.storage.lake.LakeTableState;
import io.openwit.telemetry.LakeMetrics;
import java.io.IOException;
import java.time.Instant;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;

/// What all tasks of the maintenance work with.
///
/// @param mustEnd whether the node stops, or has lost the lease
record LakeMaintenanceContext(Lake lake, StorageOnDisk store, RandomGenerator random, BooleanSupplier mustEnd) {
    /// See [LakeTableState#load].
    LakeTable load(Signal signal) throws IOException {
        return LakeTableState.load(lake, signal);
    }

    /// Lets the version hint follow a commit.
    void moveHint(Signal signal) throws IOException {
        var _ = load(signal);
    }

    /// @throws IOException the task must end
    void checkGoingOn() throws IOException {
        if (mustEnd.getAsBoolean()) {
            throw new IOException("the node stops, or has lost the lease");
        }
    }

    /// Each filter has its own seed, so that a false positive of one pass does not repeat in each later pass.
    ///
    /// @param falsePositiveRate when the filter has this number of objects
    BloomFilter<ObjectUrl> newFilter(int objects, double falsePositiveRate) {
        long seed = random.nextLong();
        Funnel<ObjectUrl> seeded = (url, hash) -> hash.putLong(seed).putUnencodedChars(String.valueOf(url));
        return BloomFilter.create(seeded, objects, falsePositiveRate);
    }

    Instant now() {
        return Instant.EPOCH.plusNanos(store.clocks.wallNanos());
    }

    LakeMetrics metrics() {
        return store.telemetry.metrics().lake;
    }
}
