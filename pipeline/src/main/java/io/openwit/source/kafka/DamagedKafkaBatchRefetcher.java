package io.openwit.source.kafka;

import static java.util.Objects.requireNonNull;

import io.openwit.model.Clocks;
import io.openwit.source.kafka.client.KafkaClient;
import io.openwit.source.kafka.client.KafkaClient.Range;
import io.openwit.source.kafka.client.KafkaFailure;
import java.time.Duration;
import java.util.List;

/// Fetches a damaged batch again. If it stays damaged, `on_error` decides whether the partition skips the batch or
/// stops. Not thread-safe.
///
/// Skipping is the default, because the records are lost already, and a waiting partition loses more to retention. An
/// intact batch that cannot be decompressed is never skipped, because another build of the client may read it.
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
    void add(PartitionReadState state, long batch, String why) {
        DamagedKafkaBatchEndFinder damaged = state.damagedBatch();
        if (damaged != null) {
            damaged.damaged(batch);
            probeNext(state, damaged);
        } else if (state.countDamagedFetch() < MAX_TRIES) {
            partitions.unreadable(state, why);
        } else if (state.rule().stopsOnError()) {
            partitions.stop(state, state.firstUnsettledOffset(), "damaged at the broker: " + why);
        } else {
            skip(state, batch, why);
        }
    }

    private void skip(PartitionReadState state, long batch, String why) {
        try {
            Range range = requireNonNull(client.ranges(List.of(state.partition())).get(state.partition()));
            DamagedKafkaBatchEndFinder damaged =
                    new DamagedKafkaBatchEndFinder(batch, why, state.firstUnsettledOffset(), range.end());
            state.search(damaged);
            probeNext(state, damaged);
        } catch (KafkaFailure e) {
            partitions.unreadable(state, e.getMessage());
        }
    }

    /// Notes that a record has come.
    ///
    /// @return whether the record only helps to find the end of a damaged batch, and is read again later
    boolean onRecord(PartitionReadState state) {
        DamagedKafkaBatchEndFinder damaged = state.damagedBatch();
        if (damaged == null) {
            return false;
        }
        damaged.onProbePastDamage();
        probeNext(state, damaged);
        return true;
    }

    /// Treats silence like a record, because nothing comes after the last batch.
    void step() {
        long now = clocks.monotonicNanos();
        for (PartitionReadState state : partitions.all()) {
            if (state.damagedBatch() != null && !state.paused() && now - state.resumedNanos() >= SILENCE_NANOS) {
                onRecord(state);
            }
        }
    }

    private void probeNext(PartitionReadState state, DamagedKafkaBatchEndFinder damaged) {
        if (damaged.isFound()) {
            state.skipDamagedBatch(damaged);
            partitions.clearUnreadableAlarm(state);
            lost.add(state.partition(), damaged.first(), damaged.end() - 1, "damaged at the broker: " + damaged.why());
        }
        partitions.pause(state, Duration.ZERO, "it skips a damaged batch");
    }
}
