package io.openwit.simulation.cluster;

import io.openwit.base.model.BatchHeader.SourceRange;
import io.openwit.base.model.Outcome;
import io.openwit.base.model.Signal;
import io.openwit.gateway.KafkaAssignment;
import io.openwit.simulation.cluster.StorageMachine.Copy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// A topic and its consumer group, in place of the broker and `KafkaSource`. A reader groups its records at random and
/// commits late. It loses its partition without a commit, and may learn that only after its successor has begun.
final class KafkaTopic {
    static final String TWICE = Oracle.TWICE + " from Kafka";
    static final String READ_AGAIN = "Kafka: records read again";

    private static final int MAX_IN_FLIGHT = 8;
    private static final Duration SESSION = Duration.ofSeconds(4);
    private static final List<Signal> SIGNALS = List.of(Signal.LOGS, Signal.LOGS, Signal.TRACES, Signal.METRICS);

    private final Surroundings around;
    private final Timeline timeline;
    private final Requests requests;
    private final List<Partition> partitions = IntStream.range(0, SIGNALS.size()).mapToObj(Partition::new).toList();
    private final Set<SimulatedProcess> members = new HashSet<>();

    KafkaTopic(Surroundings around, Requests requests) {
        this.around = around;
        this.requests = requests;
        timeline = around.timeline();
    }

    /// Writes a record. A producer of spans sometimes repeats its last one first.
    void produce() {
        Partition partition = partitions.get(timeline.random().nextInt(partitions.size()));
        Signal signal = SIGNALS.get(partition.number);
        if (signal == Signal.TRACES && !partition.records.isEmpty() && timeline.oneIn(3)) {
            partition.records.add(partition.records.getLast());
        }
        partition.records.add(requests.record(signal));
    }

    void tick() {
        partitions.forEach(Partition::tick);
    }

    /// Moves the partitions as after a commit that failed.
    void rebalance() {
        partitions.forEach(Partition::assign);
    }

    boolean isRead() {
        return partitions.stream().allMatch(partition -> partition.committed == partition.records.size());
    }

    /// Checks the rows of the topic, and removes them from `stored`.
    List<String> judge(Map<Row, List<Copy>> stored) {
        List<String> violations = new ArrayList<>();
        double counted = members.stream().mapToDouble(
                member -> member.telemetry().metrics().possibleDuplicates.labelValues("node_not_asked").get()).sum();
        for (Partition partition : partitions) {
            for (Request record : new LinkedHashSet<>(partition.records)) {
                for (Row row : new LinkedHashSet<>(record.rows())) {
                    List<Copy> copies = Objects.requireNonNullElse(stored.remove(row), List.of());
                    int events = Collections.frequency(record.rows(), row);
                    int surplus = copies.size() - events * Collections.frequency(partition.records, record);
                    // Only a node that has gone for good, or that a new one has never reached, cannot be asked.
                    boolean isExcused = surplus <= counted
                            && around.history().countOf("removal") + around.history().countOf("join") > 0;
                    if (copies.size() < events || surplus > 0 && !isExcused) {
                        violations.add((surplus > 0 ? TWICE : Oracle.LOST) + ": " + describe(record, row, copies));
                    }
                    counted -= Math.max(0, surplus);
                    around.history().count(surplus > 0 ? "Kafka: twice and counted" : "Kafka: once");
                }
            }
        }
        return violations;
    }

    private String describe(Request record, Row row, List<Copy> copies) {
        return row + " of " + record + " has the copies " + copies + around.history().written.stream()
                .filter(batch -> batch.sending().rows().contains(row))
                .map(batch -> "\n  at %d ms %s wrote %s, begun at %d ms".formatted(batch.nanos() / 1_000_000,
                        batch.node(), batch.sending().origin(), batch.sending().begunNanos() / 1_000_000))
                .collect(Collectors.joining());
    }

    private final class Partition {
        final int number;
        final List<Request> records = new ArrayList<>();
        int committed;
        Reader reader;
        long lastSeenNanos;

        Partition(int number) {
            this.number = number;
        }

        void tick() {
            if (reader != null && reader.gateway.isOpen() && reader.process.runs()) {
                lastSeenNanos = timeline.now();
                committed = timeline.oneIn(6) ? reader.settled.nextClearBit(committed) : committed;
                reader.fetch();
            } else if (timeline.now() - lastSeenNanos >= SESSION.toNanos()) {
                assign();
            }
        }

        void assign() {
            List<RunningGateway> running = around.machines().values().stream().flatMap(its -> its.gateway().stream())
                    .filter(gateway -> gateway.isOpen() && gateway.process().runs()).toList();
            if (running.isEmpty()) {
                return;
            }
            Reader before = reader;
            reader = new Reader(this, running.get(timeline.random().nextInt(running.size())));
            members.add(reader.process);
            lastSeenNanos = timeline.now();
            if (before != null) {
                Duration notice = before.process == reader.process ? Duration.ZERO : timeline.millis(0, 3_000);
                before.process.after(notice, before.assignment::revoke);
                if (before.position > committed) {
                    around.history().count(READ_AGAIN);
                }
            }
        }
    }

    private final class Reader {
        final Partition partition;
        final RunningGateway gateway;
        final SimulatedProcess process;
        final KafkaAssignment assignment;
        final BitSet settled = new BitSet();
        int position;

        Reader(Partition partition, RunningGateway gateway) {
            this.partition = partition;
            this.gateway = gateway;
            process = gateway.process();
            position = partition.committed;
            assignment = new KafkaAssignment(partition.records.size(), MAX_IN_FLIGHT);
            process.atEnd(assignment::revoke);
        }

        void fetch() {
            int limit = Math.min(partition.records.size(), settled.nextClearBit(partition.committed) + MAX_IN_FLIGHT);
            while (position < limit) {
                int from = position;
                position = Math.min(limit, from + 1 + timeline.random().nextInt(4));
                submit(from, position);
            }
        }

        private void submit(int from, int end) {
            SourceRange offsets = new SourceRange("topic", partition.number, from, end - 1);
            var _ = gateway.submit(assignment, offsets, partition.records.subList(from, end)).thenAccept(outcome -> {
                if (outcome instanceof Outcome.Accepted) {
                    settled.set(from, end);
                } else {
                    process.after(Duration.ofSeconds(1), () -> {
                        if (partition.reader == this) {
                            submit(from, end);
                        }
                    });
                }
            });
        }
    }
}
