package io.openwit.source.kafka;

import static java.util.Objects.requireNonNull;

import io.openwit.base.model.Clocks;
import io.openwit.source.kafka.KafkaClient.Range;
import java.time.Duration;
import java.util.List;

/// Fetches a damaged batch again. If it stays damaged, `on_error` decides whether the partition skips the batch or
/// stops. Not thread-safe.
final class DamagedKafkaBatchRefetcher {
    /// How often a batch is fetched before `on_error` decides. The damage may come from the network.
    private static final int MAX_TRIES = 4;

    /// If a fetch brings neither a record nor an error for this long, its offset is not damaged.
    private static final long SILENCE_NANOS = 5_000_000_000L;

    private final KafkaClient client;
    private final AssignedPartitions partitions;
    private final LostRecordAlarm lost;
    private final Clocks clocks;

    DamagedKafkaBatchRefetcher(KafkaClient client, AssignedPartitions partitions, LostRecordAlarm lost, Clocks clocks) {
        this.client = client;
        this.partitions = partitions;
        this.lost = lost;
        this.clocks = clocks;
    }

    /// Handles a partition whose next batch is damaged.
    ///
    /// @param batch as in [KafkaClient.Receiver#onDamagedBatch]
    void add(PartitionReadState reader, long batch, String why) {
        DamagedKafkaBatchEndFinder damaged = reader.damagedBatch();
        if (damaged != null) {
            damaged.damaged(batch);
            probeNext(reader, damaged);
        } else if (reader.damaged() < MAX_TRIES) {
            partitions.unreadable(reader, why);
        } else if (reader.rule().stopsOnError()) {
            partitions.stop(reader, reader.firstUnsettledOffset(), "damaged at the broker: " + why);
        } else {
            skip(reader, batch, why);
        }
    }

    private void skip(PartitionReadState reader, long batch, String why) {
        try {
            Range range = requireNonNull(client.ranges(List.of(reader.partition())).get(reader.partition()));
            DamagedKafkaBatchEndFinder damaged =
                    new DamagedKafkaBatchEndFinder(batch, why, reader.firstUnsettledOffset(), range.end());
            reader.search(damaged);
            probeNext(reader, damaged);
        } catch (KafkaFailure e) {
            partitions.unreadable(reader, e.getMessage());
        }
    }

    /// Notes that a record has come.
    ///
    /// @return whether the record only helps to find the end of a damaged batch, and is read again later
    boolean onRecord(PartitionReadState reader) {
        DamagedKafkaBatchEndFinder damaged = reader.damagedBatch();
        if (damaged == null) {
            return false;
        }
        damaged.isBehind();
        probeNext(reader, damaged);
        return true;
    }

    /// Treats silence like a record, because nothing comes after the last batch.
    void step() {
        long now = clocks.monotonicNanos();
        for (PartitionReadState reader : partitions.all()) {
            if (reader.damagedBatch() != null && !reader.paused() && now - reader.resumedNanos() >= SILENCE_NANOS) {
                onRecord(reader);
            }
        }
    }

    private void probeNext(PartitionReadState reader, DamagedKafkaBatchEndFinder damaged) {
        if (damaged.isFound()) {
            reader.lose(damaged);
            partitions.clearUnreadableAlarm(reader.partition());
            lost.add(reader.partition(), damaged.first(), damaged.end() - 1, "damaged at the broker: " + damaged.why());
        }
        partitions.pause(reader, Duration.ZERO, "it skips a damaged batch");
    }
}
