package io.openwit.source.kafka;

import static java.util.Objects.requireNonNull;

import io.openwit.base.model.Clocks;
import io.openwit.source.kafka.KafkaClient.Range;
import java.time.Duration;
import java.util.List;

/// Fetches a damaged batch again. If it stays damaged, `on_error` decides whether the partition skips the batch or
/// stops. Not thread-safe.
final class DamagedBatchFetcher {
    /// How often a batch is fetched before `on_error` decides. The damage may come from the network.
    private static final int MAX_TRIES = 4;

    /// If a fetch brings neither a record nor an error for this long, its offset is not damaged.
    private static final long SILENCE_NANOS = 5_000_000_000L;

    private final KafkaClient client;
    private final AssignedPartitions partitions;
    private final LostRecords lost;
    private final Clocks clocks;

    DamagedBatchFetcher(KafkaClient client, AssignedPartitions partitions, LostRecords lost, Clocks clocks) {
        this.client = client;
        this.partitions = partitions;
        this.lost = lost;
        this.clocks = clocks;
    }

    /// Handles a partition whose next batch is damaged.
    ///
    /// @param batch as in [KafkaClient.Receiver#damaged]
    void add(PartitionReader work, long batch, String why) {
        DamagedBatch damaged = work.damagedBatch();
        if (damaged != null) {
            damaged.damaged(batch);
            goOn(work, damaged);
        } else if (work.damaged() < MAX_TRIES) {
            partitions.unreadable(work, why);
        } else if (work.rule().stopsOnError()) {
            partitions.stop(work, work.next(), "damaged at the broker: " + why);
        } else {
            goPast(work, batch, why);
        }
    }

    private void goPast(PartitionReader work, long batch, String why) {
        try {
            Range range = requireNonNull(client.ranges(List.of(work.partition())).get(work.partition()));
            DamagedBatch damaged = new DamagedBatch(batch, why, work.next(), range.end());
            work.search(damaged);
            goOn(work, damaged);
        } catch (KafkaFailure e) {
            partitions.unreadable(work, e.getMessage());
        }
    }

    /// Notes that a record has come.
    ///
    /// @return whether the record only helps to find the end of a damaged batch, and is read again later
    boolean hear(PartitionReader work) {
        DamagedBatch damaged = work.damagedBatch();
        if (damaged == null) {
            return false;
        }
        damaged.isBehind();
        goOn(work, damaged);
        return true;
    }

    /// Treats silence like a record, because nothing comes after the last batch.
    void step() {
        long now = clocks.monotonicNanos();
        for (PartitionReader work : partitions.all()) {
            if (work.damagedBatch() != null && !work.paused() && now - work.resumedNanos() >= SILENCE_NANOS) {
                hear(work);
            }
        }
    }

    private void goOn(PartitionReader work, DamagedBatch damaged) {
        if (damaged.isFound()) {
            work.lose(damaged);
            partitions.readable(work.partition());
            lost.add(work.partition(), damaged.first(), damaged.end() - 1, "damaged at the broker: " + damaged.why());
        }
        partitions.pause(work, Duration.ZERO, "it skips a damaged batch");
    }
}
