package io.openwit.loss;

import io.openwit.model.BatchId;
import java.time.Instant;

/// Where the missing batches of one alarm are among the batches of the node.
///
/// @param subject [#WAL], or the follower of the endpoint that has lost the batches
/// @param from arrival of the oldest missing batch
/// @param to arrival of the newest missing batch
/// @param oldest the oldest missing batch; Postgres forgets it first
/// @param isPartial whether Postgres has forgotten batches of this loss, whose return cannot be seen
record Loss(String subject, Instant from, Instant to, BatchId oldest, boolean isPartial) {
    /// The subject of the batches that never reached storage.
    static final String WAL = "wal";

    boolean spans(Instant arrival) {
        return !arrival.isBefore(from) && !arrival.isAfter(to);
    }

    Loss asPartial() {
        return new Loss(subject, from, to, oldest, true);
    }

    /// The text that [#parse] reads.
    String line() {
        return subject + " " + from + " " + to + " " + oldest + " " + isPartial;
    }

    static Loss parse(String line) {
        String[] words = line.split(" ", -1);
        return new Loss(
                words[0],
                Instant.parse(words[1]),
                Instant.parse(words[2]),
                BatchId.parse(words[3]),
                Boolean.parseBoolean(words[4]));
    }
}
