package io.openwit.node;

import io.openwit.base.disk.Disk;
import io.openwit.base.keys.NodeSettings;
import io.openwit.base.objects.ObjectStore;
import io.openwit.base.objects.ObjectUrl;
import io.openwit.base.telemetry.Alarms;
import io.openwit.config.rules.FlightEndpoints;
import io.openwit.config.rules.LakeRules;
import io.openwit.follower.copy.CopyFollower;
import io.openwit.follower.copy.CopyPlace;
import io.openwit.follower.copy.CopyRecipients;
import io.openwit.follower.copy.CopyRecovery;
import io.openwit.follower.copy.CopyRepair;
import io.openwit.follower.copy.CopyRepair.Skipper;
import io.openwit.follower.copy.CopySweeper;
import io.openwit.follower.copy.Grace;
import io.openwit.follower.copy.KeptStarts;
import io.openwit.follower.copy.RollCall;
import io.openwit.follower.copy.SkippedRanges;
import io.openwit.follower.handoff.Destination;
import io.openwit.follower.handoff.Handoff;
import io.openwit.follower.output.OutputDirectory;
import io.openwit.wal.Follower;
import io.openwit.wal.Wal;
import io.openwit.wal.WalPosition;
import io.openwit.wal.ingest.IngestNode;
import io.openwit.wal.ingest.IngestSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.logging.Logger;

/// The copy of the WAL at `processing.wal.copy.url`, with its four threads.
final class CopyComponent {
    private static final Logger LOG = Logger.getLogger(CopyComponent.class.getName());
    private static final String SWEEPER = "copy-sweeper";
    private static final String RECOVERY = "copy-recovery";
    private static final String ROLL_CALL = "copy-roll-call";
    private static final String SKIPPED = "skipped";

    /// Limits how long a start waits for the epochs that the store knows.
    private static final Duration EPOCH_LIMIT = Duration.ofSeconds(2);

    /// How long a stop waits for the last object, and for threads whose work the next start repeats.
    private static final Duration STOP_LIMIT = Duration.ofSeconds(2);

    private static final long LOOK_NANOS = 5_000_000L;

    private final Wiring wiring;
    private final Follower follower;
    private final CopyFollower copy;
    private final RecoveringNode recovering;
    private final CopyRecovery recovery;
    private final CopySweeper sweeper;
    private final RollCall roll;
    private final List<Skipper> skippers = new ArrayList<>();
    private boolean hasRecoveryEnded;

    /// What the copy needs from the rest of the process.
    ///
    /// @param oldestLanding as in [Grace]
    record Surroundings(ObjectStore store, Supplier<OptionalLong> oldestLanding) {}

    /// The highest epoch of the node that the store knows; 0 if it does not answer. It is ahead of the clock after a
    /// start with a wrong one.
    static long lastEpoch(Wiring wiring, Surroundings around) throws InterruptedException {
        FutureTask<Long> ask = new FutureTask<>(() -> RollCall.lastEpoch(around.store, urlOf(wiring)));
        wiring.virtualThreads().execute(ask);
        try {
            return ask.get(EPOCH_LIMIT.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException | TimeoutException _) {
            LOG.info("processing.wal.copy.url has not told the last epoch of this node, so the clock stands in for it");
            return 0;
        }
    }

    private static ObjectUrl urlOf(Wiring wiring) {
        return wiring.get(IngestSettings.WAL_COPY_URL).orElseThrow().resolve(wiring.get(NodeSettings.NODE_ID_KEY).value());
    }

    /// Lets a later start with the key begin at the backlog of that time.
    static void switchOff(Wiring wiring, Disk disk, Wal wal) throws IOException {
        // A start without the key does not check this file against the WAL.
        KeptStarts.forget(disk, RecoveringNode.keptStarts(wiring));
        if (disk.exists(wal.followers().path(CopyFollower.NAME))) {
            wal.followers().forget(CopyFollower.NAME);
            LOG.warning("the WAL has no copy any more, because processing.wal.copy.url is not set; the objects of"
                    + " earlier starts stay until you delete them");
        }
    }

    /// Makes the node's answers wait for the copy. Call this before the writer's first step.
    CopyComponent(
            Wiring wiring, Disk disk, Surroundings around, IngestNode node, Optional<HandoffComponent> handoff,
            OutputsComponent outputs)
            throws IOException {
        this.wiring = wiring;
        Wal wal = node.wal();
        CopyPlace place = new CopyPlace(urlOf(wiring), node.epoch(), node.incarnation());
        Path directory = wiring.directory().resolve(RecoveringNode.DIRECTORY);
        CopyRecipients recipients = new CopyRecipients(
                handoff.map(HandoffComponent::endpoints).orElse(List.of()),
                frame -> handoff.flatMap(storage -> storage.endpointOf(frame)).map(Destination::name).orElse(""),
                handoff.map(HandoffComponent::followers).orElse(List.of()).stream()
                        .<LongSupplier>map(each -> each::doneBytes)
                        .toList(),
                outputs.positions());
        boolean wasOn = disk.exists(wal.followers().path(CopyFollower.NAME));
        wal.followers().begin(CopyFollower.NAME, new WalPosition(Math.min(recipients.passed(), wal.durable().bytes())));
        follower = wal.follower(CopyFollower.NAME, true);
        SkippedRanges ofCopy = new SkippedRanges(disk, directory.resolve(SKIPPED), follower, wal.start());
        copy = new CopyFollower(
                place, around.store, follower, recipients, ofCopy,
                node.awaitCopy()::copied, wiring.virtualThreads(), wiring.clocks(), wiring.randomOfOneThread(),
                wiring.telemetry());
        if (wasOn) {
            copy.resumeBefore(wal.durable());
        }
        recovering = new RecoveringNode(wiring, disk, wal, recipients.passed(), handoff, outputs);
        for (Map.Entry<OutputDirectory, Handoff> output : outputs.handoffs().entrySet()) {
            skippers.add(new Skipper.Output(output.getKey(), watch(disk, directory, output.getValue(), wal)));
        }
        List<Handoff> toStorage = handoff.map(HandoffComponent::handoffs).orElse(List.of());
        for (int i = 0; i < toStorage.size(); i++) {
            Destination to = recipients.endpoints().get(i);
            skippers.add(new Skipper.Endpoint(to, watch(disk, directory, toStorage.get(i), wal)));
        }
        Alarms alarms = wiring.telemetry().alarms();
        recovery = new CopyRecovery(
                around.store, recovering, new CopyRepair(place, skippers, ofCopy, alarms), wiring.virtualThreads(),
                wiring.clocks(), wiring.telemetry());
        RollCall.Self self = new RollCall.Self(
                place, recovering.starts(place.node()), node.fencing()::hasEnded, disk, directory.resolve("foreign"));
        roll = new RollCall(around.store, self, wiring.clocks(), alarms);
        Grace grace = new Grace(Duration.ofSeconds(wiring.get(IngestSettings.WAL_COPY_KEEP_SECONDS)), around.oldestLanding);
        sweeper = new CopySweeper(
                around.store, copy, recovery, roll, wal.durable(), grace, wiring.virtualThreads(), wiring.clocks(),
                wiring.telemetry());
        if (handoff.isPresent() && FlightEndpoints.isStorageInside(wiring.config())
                && !LakeRules.isOn(wiring.config())) {
            LOG.warning("storage is on the disk of the WAL, so processing.wal.copy.url saves only the rows of the last"
                    + " processing.wal.copy.keep_seconds; set lake.warehouse or archive.url to save the others");
        }
    }

    private static SkippedRanges watch(Disk disk, Path directory, Handoff handoff, Wal wal) throws IOException {
        SkippedRanges skipped = new SkippedRanges(disk, directory.resolve(SKIPPED), handoff.follower(), wal.start());
        handoff.keepDamageIn(skipped);
        return skipped;
    }

    /// Whether an output waits for batches that are damaged in the WAL. Thread-safe.
    boolean isRepairing(OutputDirectory output) {
        return skippers.stream().anyMatch(
                each -> each instanceof Skipper.Output its && its.files().equals(output) && !its.skipped().isEmpty());
    }

    Follower follower() {
        return follower;
    }

    CopyRecovery recovery() {
        return recovery;
    }

    CopySweeper sweeper() {
        return sweeper;
    }

    void start() {
        wiring.loops().start(CopyFollower.NAME, copy);
    }

    /// Called when the start cannot fail any more, because these threads delete the objects of earlier starts.
    void replacePredecessor() {
        wiring.loops().start(ROLL_CALL, roll);
        wiring.loops().start(SWEEPER, sweeper);
        wiring.loops().start(RECOVERY, recovery);
    }

    /// Stores how far the outputs have come, and ends the threads. Call this when the followers have caught up.
    ///
    /// @return whether the thread that reads the WAL has ended
    boolean stop() {
        sweeper.stop();
        recovery.stop();
        long end = wiring.clocks().monotonicNanos()
                + Math.min(STOP_LIMIT.toNanos(), wiring.stopWatch().timeToFlush().toNanos());
        while (follower.lagBytes() == 0 && !copy.flush() && wiring.clocks().monotonicNanos() - end < 0) {
            wiring.clocks().pause(LOOK_NANOS);
        }
        boolean hasEnded = wiring.loops().stop(CopyFollower.NAME, wiring.stopTimeout());
        Duration limit = Collections.min(List.of(STOP_LIMIT.dividedBy(2), wiring.stopTimeout()));
        wiring.loops().stop(ROLL_CALL, limit);
        wiring.loops().stop(SWEEPER, limit);
        hasRecoveryEnded = wiring.loops().stop(RECOVERY, limit);
        return hasEnded;
    }

    /// Call this when [#stop] has returned true.
    void close() throws IOException {
        copy.commit();
        if (hasRecoveryEnded) {
            recovering.close();
        }
    }
}
