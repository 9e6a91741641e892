package io.openwit.follower.copy;

import io.openwit.follower.copy.CopyHead.OutputMark;
import io.openwit.follower.handoff.Destination;
import java.util.List;
import java.util.stream.Stream;

/// The batches of a start that one of its recipients gets in a replay.
sealed interface CopyDebt {
    /// No earlier object has one of them.
    long firstObject();

    boolean includes(CopiedBatch batch);

    static List<CopyDebt> all(CopyHead head) {
        return Stream.<CopyDebt>concat(
                head.endpoints().stream().map(ToEndpoint::new), head.outputs().stream().map(ToOutput::new))
                .toList();
    }

    /// Storage also gets the batches that it has answered, because it may have lost them with the same disk. It drops
    /// those that it has.
    record ToEndpoint(Destination endpoint) implements CopyDebt {
        @Override
        public long firstObject() {
            return 1;
        }

        @Override
        public boolean includes(CopiedBatch batch) {
            return batch.endpoint().equals(endpoint.name());
        }

        @Override
        public String toString() {
            return "endpoint " + endpoint.name();
        }
    }

    /// An output would store a batch again, so it gets only those behind its last known position.
    record ToOutput(OutputMark output) implements CopyDebt {
        @Override
        public long firstObject() {
            return output.firstObject();
        }

        @Override
        public boolean includes(CopiedBatch batch) {
            return batch.position() >= output.position();
        }

        @Override
        public String toString() {
            return "output " + output.name();
        }
    }
}
