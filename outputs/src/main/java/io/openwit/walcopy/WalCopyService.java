package io.openwit.walcopy;

import io.openwit.disk.Disk;
import io.openwit.erase.Eraser;
import io.openwit.handoff.Handoff;
import io.openwit.handoff.NamedStorageEndpoint;
import io.openwit.handoff.service.StorageHandoffService;
import io.openwit.ingest.IngestNode;
import io.openwit.ingest.IngestSettings;
import io.openwit.keys.NodeSettings;
import io.openwit.objects.ObjectStore;
import io.openwit.objects.ObjectUrl;
import io.openwit.output.OutputDirectory;
import io.openwit.output.OutputService;
import io.openwit.process.StepperThreads;
import io.openwit.process.Wiring;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Alarms;
import io.openwit.wal.FollowerCursor;
import io.openwit.wal.Wal;
import io.openwit.wal.WalPosition;
import io.openwit.wal.follower.FollowerDescription;
import io.openwit.wal.follower.FollowerService;
import io.openwit.walcopy.DamagedWalBatchResender.Skipper;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.logging.Logger;

/// The copy of the WAL at `processing.wal.copy.url`, with its four threads.
///
/// The store must be durable when it answers. If the copy is turned on while the node has a backlog, clients are
/// throttled until the backlog is copied.
public final class WalCopyService implements FollowerService {
    private static final Logger LOG = Logger.getLogger(WalCopyService.class.getName());
    private static final String SKIPPED = "skipped";

    /// Limits how long a start waits for the epochs that the store knows.
    private static final Duration EPOCH_LIMIT = Duration.ofSeconds(2);

    /// How long a stop waits for the last object, and for threads whose work the next start repeats.
    private static final Duration STOP_LIMIT = Duration.ofSeconds(2);

    private static final long POLL_NANOS = 5_000_000L;

    private final Wiring wiring;
    private final FollowerCursor follower;
    private final WalCopyWriter copy;
    private final WalCopyRecoveryTargets recovering;
    private final WalCopyRecovery recovery;
    private final WalCopySweeper sweeper;
    private final LiveEpochProbe liveEpochs;
    private final List<Skipper> skippers = new CopyOnWriteArrayList<>();
    private final Map<Handoff, Skipper> ofOutputs = new HashMap<>();
    private final StepperThreads.Group copying;
    private final StepperThreads.Group upkeep;
    private final StepperThreads.Group recoveries;
    private boolean hasRecoveryEnded;

    /// What the copy needs from the rest of the process.
    ///
    /// @param oldestStaging as in [WalCopyDeletionDelay]
    public record Context(ObjectStore store, Supplier<OptionalLong> oldestStaging) {}

    /// The highest epoch of the node that the store knows; 0 if it does not answer. It is ahead of the clock after a
    /// start with a wrong one.
    public static long lastEpoch(Wiring wiring, Context context) throws InterruptedException {
        FutureTask<Long> ask = new FutureTask<>(() -> LiveEpochProbe.lastEpoch(context.store, urlOf(wiring)));
        wiring.virtualThreads().execute(ask);
        try {
            return ask.get(EPOCH_LIMIT.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException | TimeoutException _) {
            LOG.info("processing.wal.copy.url has not reported this node's last start,"
                    + " so this start takes its number from the clock");
            return 0;
        }
    }

    private static ObjectUrl urlOf(Wiring wiring) {
        return wiring.get(IngestSettings.WAL_COPY_URL).orElseThrow()
                .resolve(wiring.get(NodeSettings.NODE_ID_KEY).value());
    }

    /// Lets a later start with the key begin at the backlog of that time.
    private static void switchOff(Wiring wiring, Disk disk, Wal wal) throws IOException {
        // A start without the key does not check this file against the WAL.
        EarlierEpochWalEnds.forget(disk, WalCopyRecoveryTargets.keptStarts(wiring));
        if (disk.exists(wal.followers().path(WalCopyWriter.NAME))) {
            wal.followers().forget(WalCopyWriter.NAME);
            LOG.warning("the WAL has no copy any more, because processing.wal.copy.url is not set; the objects of"
                    + " earlier starts stay until you delete them");
        }
    }

    /// Makes the node's answers wait for the copy. Call this before the writer's first step.
    ///
    /// @param context empty without `processing.wal.copy.url`, like the result
    public static Optional<WalCopyService> open(
            Wiring wiring, Disk disk, Optional<Context> context, IngestNode node,
            Optional<StorageHandoffService> handoff, OutputService outputs)
            throws IOException {
        if (context.isEmpty()) {
            switchOff(wiring, disk, node.wal());
            return Optional.empty();
        }
        return Optional.of(new WalCopyService(wiring, disk, context.get(), node, handoff, outputs));
    }

    private WalCopyService(
            Wiring wiring, Disk disk, Context context, IngestNode node, Optional<StorageHandoffService> handoff,
            OutputService outputs)
            throws IOException {
        this.wiring = wiring;
        copying = wiring.threads();
        upkeep = wiring.threads();
        recoveries = wiring.threads();
        Wal wal = node.wal();
        WalCopyEpochDirectory epochDirectory =
                new WalCopyEpochDirectory(urlOf(wiring), node.epoch(), node.incarnation());
        Path directory = wiring.directory().resolve(WalCopyRecoveryTargets.DIRECTORY);
        WalCopyRecipients recipients = new WalCopyRecipients(
                handoff.map(StorageHandoffService::endpoints).orElse(List.of()),
                frame -> handoff.flatMap(storage -> storage.endpointOf(frame)).map(NamedStorageEndpoint::name)
                        .orElse(""),
                handoff.map(StorageHandoffService::cursors).orElse(List.of()).stream()
                        .<LongSupplier>map(each -> each::doneBytes)
                        .toList(),
                outputs.doneBytes());
        boolean wasOn = disk.exists(wal.followers().path(WalCopyWriter.NAME));
        wal.followers().begin(WalCopyWriter.NAME,
                new WalPosition(Math.min(recipients.passed(), wal.durable().bytes())));
        follower = wal.follower(WalCopyWriter.NAME, true);
        SkippedDamagedWalRanges ofCopy =
                new SkippedDamagedWalRanges(disk, directory.resolve(SKIPPED), follower, wal.start());
        copy = new WalCopyWriter(
                epochDirectory, context.store, follower, recipients, ofCopy,
                node.awaitCopy()::copied, wiring.virtualThreads(), wiring.clocks(), wiring.randomOfOneThread(),
                wiring.telemetry());
        if (wasOn) {
            copy.resumeBefore(wal.durable());
        }
        recovering = new WalCopyRecoveryTargets(wiring, disk, wal, recipients.passed(), handoff, outputs);
        watchOutputs(disk, directory, outputs, wal);
        for (StorageHandoffService.Sender sender : handoff.map(StorageHandoffService::senders).orElse(List.of())) {
            skippers.add(new Skipper.Endpoint(sender.to(), watch(disk, directory, sender.handoff(), wal)));
        }
        Alarms alarms = wiring.telemetry().alarms();
        recovery = new WalCopyRecovery(
                context.store, recovering, new DamagedWalBatchResender(epochDirectory, skippers, ofCopy, alarms),
                wiring.virtualThreads(),
                wiring.clocks(), wiring.telemetry());
        LiveEpochProbe.Self self = new LiveEpochProbe.Self(
                epochDirectory, recovering.starts(epochDirectory.node()), node.fencing()::hasEnded, disk,
                directory.resolve("foreign"));
        liveEpochs = new LiveEpochProbe(context.store, self, alarms);
        WalCopyDeletionDelay deletionDelay =
                new WalCopyDeletionDelay(Duration.ofSeconds(wiring.get(IngestSettings.WAL_COPY_KEEP_SECONDS)),
                        context.oldestStaging);
        sweeper = new WalCopySweeper(
                context.store, copy, recovery, liveEpochs, wal.durable(), deletionDelay, wiring.virtualThreads(),
                wiring.clocks(),
                wiring.telemetry());
        outputs.repairedBy(this::isRepairing);
        outputs.observe(new OutputService.Observer() {
            /// The recovery sends to the outputs, and writes their dead letters.
            @Override
            public Optional<String> obstacle() {
                return Optional.of("the recovery from the copy of the WAL has not ended; wait, or restart the node")
                        .filter(_ -> !recovery.isDone());
            }

            @Override
            public void changed(long walEnd) throws IOException {
                watchOutputs(disk, directory, outputs, wal);
            }
        });
    }

    private void watchOutputs(Disk disk, Path directory, OutputService outputs, Wal wal) throws IOException {
        Map<OutputDirectory, Handoff> present = outputs.handoffs();
        ofOutputs.entrySet()
                .removeIf(each -> !present.containsValue(each.getKey()) && skippers.remove(each.getValue()));
        for (Map.Entry<OutputDirectory, Handoff> output : present.entrySet()) {
            if (!ofOutputs.containsKey(output.getValue())) {
                skippers.add(new Skipper.Output(output.getKey(), watch(disk, directory, output.getValue(), wal)));
                ofOutputs.put(output.getValue(), skippers.getLast());
            }
        }
    }

    private static SkippedDamagedWalRanges watch(Disk disk, Path directory, Handoff handoff, Wal wal)
            throws IOException {
        SkippedDamagedWalRanges skipped =
                new SkippedDamagedWalRanges(disk, directory.resolve(SKIPPED), handoff.follower(), wal.start());
        handoff.keepDamageIn(skipped);
        return skipped;
    }

    /// Whether an output waits for batches that are damaged in the WAL. Thread-safe.
    private boolean isRepairing(OutputDirectory output) {
        return skippers.stream().anyMatch(
                each -> each instanceof Skipper.Output its && its.files().equals(output) && !its.skipped().isEmpty());
    }

    public WalCopyRecovery recovery() {
        return recovery;
    }

    public WalCopySweeper sweeper() {
        return sweeper;
    }

    @Override
    public List<FollowerCursor> cursors() {
        return List.of(follower);
    }

    /// The WAL's eraser deletes the objects through [#sweeper], after the WAL itself has dropped the tenant's rows.
    @Override
    public Optional<Eraser> eraser() {
        return Optional.empty();
    }

    @Override
    public List<FollowerDescription> descriptions() {
        String url = wiring.get(IngestSettings.WAL_COPY_URL).orElseThrow().toString();
        return List.of(new FollowerDescription(
                WalCopyWriter.NAME, "copy", "The copy of the WAL", url, true, List.of(Alarm.WAL_COPY_FAILING), ""));
    }

    @Override
    public boolean flush() {
        return recovery.isDone();
    }

    @Override
    public List<String> laggards() {
        return recovery.isDone() ? List.of() : List.of("the recovery from the copy of the WAL");
    }

    @Override
    public void start() {
        copying.start(WalCopyWriter.NAME, copy);
    }

    @Override
    public void takeOver() {
        upkeep.start("copy-roll-call", liveEpochs.job(wiring.clocks()));
        upkeep.start("copy-sweeper", sweeper);
        recoveries.start("copy-recovery", recovery);
    }

    /// Stores how far the outputs have come, and ends the threads.
    @Override
    public boolean stop() {
        sweeper.stop();
        recovery.stop();
        long end = wiring.clocks().monotonicNanos()
                + Math.min(STOP_LIMIT.toNanos(), wiring.shutdownDeadline().timeToFlush().toNanos());
        while (follower.lagBytes() == 0 && !copy.flush() && wiring.clocks().monotonicNanos() - end < 0) {
            wiring.clocks().pause(POLL_NANOS);
        }
        boolean hasEnded = copying.stop();
        upkeep.stop(STOP_LIMIT.dividedBy(2));
        hasRecoveryEnded = recoveries.stop(STOP_LIMIT.dividedBy(2));
        return hasEnded;
    }

    @Override
    public void close() throws IOException {
        copy.commit();
        if (hasRecoveryEnded) {
            recovering.close();
        }
    }
}
