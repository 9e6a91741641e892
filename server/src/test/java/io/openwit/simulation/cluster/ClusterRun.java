package io.openwit.simulation.cluster;

import io.openwit.keys.ProcessRole;
import io.openwit.model.NodeId;
import io.openwit.simulation.cluster.Surroundings.Way;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// One run of a cluster that carries rows. The seed chooses the members, the requests, the faults and every delay.
final class ClusterRun {
    static final String REFUSED = "refused with one full node";
    static final String STILL_USED = "a full node still gets batches";

    static final String WAITED = "clients waited too long";

    /// Count of the runs in which one of three nodes has refused batches for room.
    static final String ONE_FULL = "one of three nodes full";

    /// The interval of the periodic work, as in `IngestNodeRouteUpdater`.
    private static final Duration TICK = Duration.ofMillis(250);

    /// The interval while only a few retries are left. It saves most of the time that a run takes.
    private static final Duration IDLE_TICK = Duration.ofSeconds(2);

    /// After this time the gateways have stopped asking about the last change.
    private static final Duration CALM = Duration.ofSeconds(320);

    /// The most time that clients and handoffs may take when all faults have ended.
    private static final Duration LONGEST_END = Duration.ofHours(1);

    /// Each cluster begins with three ingest nodes.
    private static final List<List<ProcessRole>> CLUSTERS = List.of(
            List.of(ProcessRole.STANDALONE, ProcessRole.STANDALONE, ProcessRole.STANDALONE),
            List.of(ProcessRole.INGEST, ProcessRole.INGEST, ProcessRole.INGEST, ProcessRole.GATEWAY,
                    ProcessRole.GATEWAY),
            List.of(ProcessRole.STANDALONE, ProcessRole.INGEST, ProcessRole.STANDALONE, ProcessRole.GATEWAY));

    private final long seed;
    private final Timeline timeline;
    private final Surroundings around;
    private final Clients clients;
    private final Faults faults;
    private final KafkaTopic topic;
    private final List<String> violations = new ArrayList<>();

    /// @param trace every batch that was written, with its time
    record Result(List<String> violations, Map<String, Integer> counts, List<History.Written> trace) {}

    /// @param directory for a few small files
    static Result of(long seed, Path directory) throws IOException {
        ClusterRun run = new ClusterRun(seed, Files.createTempDirectory(directory, "run"));
        return run.run(run::play);
    }

    /// Three gateways start beside thirty ingest nodes that have run for long, and faults follow at once.
    static Result ofThirtyNodes(long seed, Path directory) throws IOException {
        ClusterRun run = new ClusterRun(seed, Files.createTempDirectory(directory, "run"));
        return run.run(run::playThirtyNodes);
    }

    /// Runs seeds until one has a violation of a kind.
    ///
    /// @return the seed and the violation
    static Optional<String> find(String kind, long firstSeed, int seeds, Path directory) throws IOException {
        for (long seed = firstSeed; seed < firstSeed + seeds; seed++) {
            for (String violation : of(seed, directory).violations) {
                if (violation.startsWith(kind)) {
                    return Optional.of("seed " + seed + ": " + violation);
                }
            }
        }
        return Optional.empty();
    }

    private ClusterRun(long seed, Path directory) {
        this.seed = seed;
        timeline = new Timeline(seed);
        // Where nodes stand still in turn, the batches of one pause must fit: a full WAL would be a second fault.
        around = new Surroundings(timeline, directory, seed % 12 == 1 ? 16 : 4);
        Requests requests = new Requests(timeline);
        clients = new Clients(around, requests);
        topic = new KafkaTopic(around, requests);
        faults = new Faults(around);
    }

    private Result run(Runnable events) {
        try {
            events.run();
            finish();
        } finally {
            around.machines().values().forEach(machine -> machine.crash(false));
            timeline.pass(Duration.ZERO);
        }
        return new Result(violations, around.history().counts, around.history().written);
    }

    private void play() {
        start(CLUSTERS.get(Math.floorMod(seed, CLUSTERS.size())));
        pass(Duration.ofSeconds(5), TICK);
        if (seed % 4 == 0) {
            fillOneNode();
        } else {
            if (seed % 2 == 1) {
                violations.addAll(new KafkaWaits(around, topic, time -> pass(time, TICK)).check());
            }
            if (seed % CLUSTERS.size() == 1) {
                checkWaits();
            }
            causeFaults();
            delayBatchesOfReaders();
        }
    }

    private void playThirtyNodes() {
        start(Collections.nCopies(30, ProcessRole.INGEST));
        pass(CALM, Duration.ofSeconds(10));
        pass(Duration.ofSeconds(8), IDLE_TICK);
        start(Collections.nCopies(3, ProcessRole.GATEWAY));
        pass(Duration.ofSeconds(1), TICK);
        send(Duration.ofSeconds(14), true);
        pass(Faults.LONGEST, TICK);
    }

    private void start(List<ProcessRole> roles) {
        for (ProcessRole role : roles) {
            var _ = new Machine(new NodeId("n" + (around.machines().size() + 1)), role, around);
        }
    }

    /// One of the three ingest nodes runs out of room, and nothing else happens to the cluster.
    private void fillOneNode() {
        History history = around.history();
        Machine full = around.machines().get(new NodeId("n" + (1 + timeline.random().nextInt(3))));
        if (seed % 8 == 0) {
            send(Duration.ofSeconds(4), false);
            RunningIngest.fill(full.disk());
            send(Machine.LONGEST_LAG.plusSeconds(2), false);
            int untilKnown = history.countOf(History.BATCH_REFUSED);
            send(Duration.ofSeconds(3), false);
            if (history.countOf(History.BATCH_REFUSED) > untilKnown) {
                violations.add(STILL_USED + ": " + full.name());
            }
        } else {
            around.cut().add(new Way(full.name(), Surroundings.STORAGE));
            send(Duration.ofSeconds(18), false);
        }
        if (history.countOf(History.BATCH_REFUSED) > 0) {
            history.count(ONE_FULL);
        }
        if (history.countOf(History.REQUEST_REFUSED) > 0) {
            violations.add(REFUSED + ": " + history.countOf(History.REQUEST_REFUSED) + " requests");
        }
        around.cut().clear();
        full.disk().capacity(Long.MAX_VALUE);
        send(Duration.ofSeconds(3), false);
    }

    /// One fault of "What happens when" in docs/reference/operation.md#the-cluster hits a cluster with separate roles.
    private void checkWaits() {
        List<Machine> machines = List.copyOf(around.machines().values());
        List<Machine> nodes = machines.subList(0, 3);
        switch ((int) (seed % 4)) {
            case 1 -> {
                for (int turn = 0; turn < 12; turn++) {
                    SimulatedProcess node = nodes.get(turn % nodes.size()).process();
                    timeline.after(Duration.ofSeconds(2L * turn), node::suspend);
                    timeline.after(Duration.ofSeconds(2L * turn + 4), node::resume);
                }
                expectAnswers("each node stands still in turn", Duration.ofSeconds(26), Duration.ofMillis(5_500));
            }
            case 2 -> {
                RunningIngest node = nodes.getFirst().ingest().orElseThrow();
                node.setSyncTime(LONGEST_END);
                expectAnswers("a disk begins to hang", Duration.ofSeconds(4), Duration.ofSeconds(4));
                expectAnswers("a disk still hangs", Duration.ofSeconds(10), Duration.ofMillis(1_500));
                node.setSyncTime(Duration.ZERO);
            }
            default -> {
                nodes.forEach(node -> around.cut().add(new Way(machines.getLast().name(), node.name())));
                send(Duration.ofSeconds(6), false);
                expectAnswers("a gateway is cut off", Duration.ofSeconds(10), Duration.ofSeconds(1));
                around.cut().clear();
            }
        }
    }

    /// Sends for some time. Each attempt must be accepted within the limit.
    private void expectAnswers(String event, Duration time, Duration limit) {
        long began = timeline.now();
        send(time, false);
        pass(limit, TICK);
        around.history().attempts.values().stream().flatMap(List::stream)
                .filter(attempt -> attempt.nanos >= began && attempt.nanos < began + time.toNanos())
                .filter(attempt -> !attempt.isAccepted || attempt.answeredNanos - attempt.nanos > limit.toNanos())
                .findFirst().ifPresent(attempt -> violations.add("%s when %s: from %d to %d ms, accepted %s".formatted(
                        WAITED, event, attempt.nanos / 1_000_000, attempt.answeredNanos / 1_000_000,
                        attempt.isAccepted)));
    }

    /// Faults hit a cluster that has just started, and then one that has been calm for long. The first fault after the
    /// calm is one that only a single gateway sees.
    private void causeFaults() {
        send(Duration.ofSeconds(14), true);
        pass(Faults.LONGEST, TICK);
        pass(CALM, IDLE_TICK);
        send(Duration.ofSeconds(1), false);
        faults.cutLinkOfGateway();
        send(Duration.ofSeconds(6), false);
        send(Duration.ofSeconds(6), true);
        pass(Faults.LONGEST, TICK);
    }

    /// The batches of each gateway in turn wait in the network, and arrive after other readers have claimed their
    /// partitions.
    private void delayBatchesOfReaders() {
        for (Machine reader : List.copyOf(around.machines().values())) {
            if (reader.gateway().isEmpty()) {
                continue;
            }
            List<Way> ways = around.machines().keySet().stream().filter(node -> !node.equals(reader.name()))
                    .map(node -> new Way(reader.name(), node)).toList();
            // The late batches then go to a stand-in, which does not get the next reader's records.
            around.cut().add(ways.get(timeline.random().nextInt(2)));
            pass(Duration.ofSeconds(4), TICK);
            produceFor(Duration.ofSeconds(1));
            around.cut().addAll(ways);
            produceFor(timeline.millis(250, 1_000));
            topic.reassign();
            produceFor(timeline.millis(500, 2_000));
            around.cut().removeAll(ways);
        }
    }

    private void produceFor(Duration time) {
        for (long ticks = time.dividedBy(TICK); ticks > 0; ticks--) {
            topic.produce();
            topic.produce();
            pass(TICK, TICK);
        }
    }

    private void send(Duration time, boolean withFaults) {
        clients.setBusy(true);
        for (long ticks = time.dividedBy(TICK); ticks > 0; ticks--) {
            if (!timeline.oneIn(4)) {
                timeline.after(timeline.millis(0, TICK.toMillis()), clients::sendNew);
            }
            if (seed % 4 != 0 && timeline.oneIn(2)) {
                topic.produce();
            }
            if (withFaults && timeline.oneIn(30)) {
                timeline.after(timeline.millis(0, TICK.toMillis()), topic::rebalance);
            }
            if (withFaults && timeline.oneIn(10)) {
                timeline.after(timeline.millis(0, TICK.toMillis()), faults::causeOne);
            }
            pass(TICK, TICK);
        }
        clients.setBusy(false);
    }

    private void pass(Duration time, Duration tick) {
        for (long ticks = time.dividedBy(tick); ticks > 0; ticks--) {
            around.machines().values().forEach(Machine::tick);
            around.storage().tick();
            topic.tick();
            timeline.pass(tick);
        }
    }

    private void finish() {
        long end = timeline.now() + LONGEST_END.toNanos();
        do {
            pass(Duration.ofSeconds(10), IDLE_TICK);
        } while (!isIdle() && timeline.now() < end);
        if (!isIdle()) {
            violations.add("clients or handoffs are still waiting " + LONGEST_END + " after the last fault");
        }
        around.storage().cutPower();
        around.storage().start();
        Map<Row, List<StorageMachine.Copy>> stored = around.storage().copies();
        violations.addAll(topic.judge(stored));
        violations.addAll(new Oracle(around.history()).judge(stored));
    }

    private boolean isIdle() {
        return clients.areDone() && topic.isRead() && around.machines().values().stream()
                .flatMap(machine -> machine.ingest().stream())
                .allMatch(ingest -> ingest.process().hasEnded() || ingest.isEmpty());
    }
}
