package io.openwit.source.kafka;

import io.openwit.model.KafkaRecordHolders;
import io.openwit.source.kafka.OffsetCommitter.Shortening;
import io.openwit.source.kafka.client.PartitionProgress;
import java.util.Collection;
import java.util.stream.Stream;

/// Fits the metadata of commits into the brokers' `offset.metadata.max.bytes`. Not thread-safe.
///
/// The brokers do not tell that limit. So a text stays whole unless they have refused one of its length, and is
/// otherwise cut to the middle between the longest accepted and the shortest refused text.
///
/// A text loses its parts in this order: the records that are settled beyond the offset, the leader epoch, the list of
/// ingest nodes, and the topic's id. With a limit of 1,024 bytes, as Azure Event Hubs has, it normally loses only the
/// first part.
final class CommitShortener {
    private int longestAccepted;
    private int shortestRefused = Integer.MAX_VALUE;
    private Shortening shortening = Shortening.NONE;

    Shortening shortening() {
        return shortening;
    }

    /// The progress to commit. The last settled records are dropped first, because the ingest nodes recognise them.
    PartitionProgress progressOf(PartitionReadState state) {
        PartitionProgress whole = state.progress();
        if (mayFit(whole.withinLimit())) {
            return whole.withinLimit();
        }
        if (shortening == Shortening.NONE) {
            shortening = Shortening.SETTLED_RECORDS;
        }
        KafkaRecordHolders holders = whole.settled().isEmpty() ? whole.holders() : state.holdersWithSettled();
        PartitionProgress cut = whole.withNotes(whole.lastRecord(), holders)
                .withSettledCutTo((longestAccepted + shortestRefused) / 2);
        if (mayFit(cut)) {
            return cut;
        }
        shortening = Shortening.ID_OR_NODES;
        PartitionProgress offset = whole.offsetOnly();
        PartitionProgress withId = offset.withTopicId(whole.topic());
        return Stream.of(withId.withNotes(null, holders), withId, offset.withNotes(null, holders))
                .filter(this::mayFit).findFirst().orElse(offset);
    }

    private boolean mayFit(PartitionProgress progress) {
        return progress.metadata().length() < shortestRefused;
    }

    void onAccepted(PartitionProgress progress) {
        if (mayFit(progress)) {
            longestAccepted = Math.max(longestAccepted, progress.metadata().length());
        }
    }

    /// Notes that the brokers have refused a commit as too long.
    ///
    /// @return whether a shorter commit is possible
    boolean onRefused(Collection<PartitionProgress> commit) {
        shortestRefused = commit.stream().mapToInt(progress -> progress.metadata().length()).max().orElseThrow();
        if (longestAccepted >= shortestRefused) {
            longestAccepted = 0; // the operator has lowered the limit
        }
        return shortestRefused > 0;
    }
}
