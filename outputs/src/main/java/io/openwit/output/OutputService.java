package io.openwit.output;

import io.openwit.archive.ArchiveSettings;
import io.openwit.disk.Disk;
import io.openwit.handoff.Handoff;
import io.openwit.handoff.deadletter.RecipientDeadLetterService;
import io.openwit.handoff.select.CapCounter;
import io.openwit.handoff.service.RecipientDeliveryService;
import io.openwit.handoff.service.WalCopyReplayTarget;
import io.openwit.ingest.IngestNode;
import io.openwit.job.Job;
import io.openwit.metastore.OutputGapSource;
import io.openwit.metastore.OutputStateAtStart;
import io.openwit.model.NodeId;
import io.openwit.output.otlp.OtlpRequestPool;
import io.openwit.postgres.MetadataDatabase;
import io.openwit.process.CommandException;
import io.openwit.process.StepperThreads;
import io.openwit.process.Wiring;
import io.openwit.stepper.BacklogPool;
import io.openwit.telemetry.Alarm;
import io.openwit.wal.FollowerCursor;
import io.openwit.wal.follower.FollowerDescription;
import io.openwit.wal.follower.ReportedFollowerPosition;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/// Sends rows to the outputs, and follows their changes in the configuration. Each is a [RunningOutput].
public final class OutputService extends RecipientDeliveryService {
    private static final Duration KEEP_POOL_MEMORY = Duration.ofSeconds(30);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

    /// A backend that hangs leaves this much of a stop to the last uploads of the archive and the lake.
    private static final Duration TIME_FOR_UPLOADS = Duration.ofSeconds(5);

    private final OutputList outputs;
    private final OtlpRequestPool requestPool;
    private final Supplier<OutputSource> configured;
    private final StepperThreads.Group watch;
    private Predicate<OutputDirectory> isRepaired = _ -> false;
    private Runnable otherChanges = () -> {};

    /// A follower that has to know the outputs. It is called on the thread that changes them.
    public interface Observer {
        /// Why the outputs cannot change at present; empty if they can.
        default Optional<String> obstacle() {
            return Optional.empty();
        }

        /// Called when the outputs have changed, before the new ones send.
        ///
        /// @param walEnd the position from which the change holds
        /// @throws IOException the change is made again
        void changed(long walEnd) throws IOException;
    }

    /// An output as the console shows it.
    ///
    /// @param select as [OutputConfigEntry#select]
    /// @param capped the groups that have exceeded a cap lately
    public record Open(OutputConfig config, String select, List<CapCounter.Capped> capped) {}

    /// Opens the followers. Nothing is sent before [#takeOver].
    ///
    /// @param configured gives the latest configuration without an error
    public OutputService(
            Wiring wiring, Disk disk, IngestNode node, Supplier<OutputSource> configured,
            RecipientDeadLetterService deadLetters, MetadataDatabase database, Supplier<Set<NodeId>> liveIngestNodes)
            throws IOException, CommandException {
        super(wiring);
        this.configured = configured;
        watch = wiring.threads();
        // A single thread of the pool writes no faster than the output's own, and is slower on a busy processor.
        BacklogPool threads = wiring.backlogPool().threads() > 1 ? wiring.backlogPool() : BacklogPool.NONE;
        requestPool = new OtlpRequestPool(threads, OtlpRequestPool.MIN_BACKLOG_BYTES);
        outputs = new OutputList(
                new RunningOutput.Context(
                        wiring, disk, node, deadLetters, database, liveIngestNodes, configured, requestPool),
                configured.get());
    }

    /// Call this before [#takeOver].
    public void observe(Observer observer) {
        outputs.observe(observer);
    }

    /// Call this before [#takeOver].
    ///
    /// @param isRepaired as for [OutputAlarmWatch]
    public void repairedBy(Predicate<OutputDirectory> isRepaired) {
        this.isRepaired = isRepaired;
    }

    /// Lets the thread that changes the outputs change other followers too. Call this before [#takeOver].
    public void alsoRun(Runnable changes) {
        otherChanges = changes;
    }

    @Override
    protected List<Handoff> allHandoffs() {
        return outputs.running().stream().map(output -> output.handoff).toList();
    }

    @Override
    public List<FollowerCursor> cursors() {
        return OutputList.cursorsOf(outputs.running());
    }

    @Override
    public List<FollowerDescription> descriptions() {
        return outputs.running().stream().map(RunningOutput::description).toList();
    }

    @Override
    public void takeOver() {
        outputs.running().forEach(RunningOutput::start);
        OutputAlarmWatch files = new OutputAlarmWatch(
                wiring.directory().path().toAbsolutePath(), wiring.get(ArchiveSettings.ARCHIVE_ENABLED), isRepaired,
                wiring.telemetry().alarms());
        OutputGapRowsGauge gapRows = new OutputGapRowsGauge(wiring.telemetry().metrics().outputGapRows);
        watch.start("output-memory", Job.every(KEEP_POOL_MEMORY, wiring.clocks(), requestPool::releaseIfUnused));
        watch.start("output-watch", Job.every(POLL_INTERVAL, wiring.clocks(), () -> {
            // Derived series with values that new rules hide must end before a new output opens.
            otherChanges.run();
            outputs.follow(configured.get());
            files.check(outputs.directories());
            gapRows.update(outputs.directories());
        }));
    }

    /// Thread-safe.
    public List<Open> open() {
        return outputs.running().stream().map(RunningOutput::shown).toList();
    }

    public Map<OutputDirectory, Handoff> handoffs() {
        return outputs.running().stream()
                .collect(Collectors.toMap(output -> output.directory, output -> output.handoff));
    }

    /// For each output, the position before which it needs no batch. The map changes with the outputs.
    public Map<String, LongSupplier> doneBytes() {
        return outputs.doneBytes();
    }

    /// Empty if there is no such output.
    public Optional<WalCopyReplayTarget> replayTo(String name) {
        return outputs.running().stream().filter(output -> output.name().equals(name)).map(output -> output.replay)
                .findFirst();
    }

    public static FollowerDescription part(String name, String address, boolean holdsWal) {
        return new FollowerDescription(
                OutputDirectory.FOLLOWER_PREFIX + name, FollowerDescription.OUTPUT, "Output " + name, address, holdsWal,
                List.of(Alarm.HANDOFF_CANNOT_READ, Alarm.OUTPUT_FAILING, Alarm.BATCH_REFUSED), name);
    }

    /// A new output may yet get rows.
    @Override
    public boolean flush() {
        return !outputs.isChanging();
    }

    /// The outputs that have not passed the whole WAL, in words.
    @Override
    public List<String> laggards() {
        return outputs.running().stream()
                .filter(output -> output.follower.lagBytes() > 0)
                .map(output -> "output " + output.name()
                        + (output.isFailing() ? " (see alarm " + Alarm.OUTPUT_FAILING.label() + ")" : ""))
                .toList();
    }

    /// The outputs for Postgres.
    public List<OutputStateAtStart> started() {
        return outputs.running().stream().map(output -> output.opened).toList();
    }

    public OutputGapSource gaps() {
        return outputs.gaps();
    }

    /// A change that has begun is finished first.
    @Override
    public void beginStop() {
        watch.stop();
        Duration forAnswers = wiring.shutdownDeadline().timeToFlush().minus(TIME_FOR_UPLOADS);
        allHandoffs().forEach(handoff -> handoff.beginStop(forAnswers));
    }

    @Override
    public StopWait stopWait(FollowerCursor cursor) {
        return outputs.running().stream().anyMatch(output -> output.follower.equals(cursor) && output.catchesUpAtStop())
                ? StopWait.WHILE_MOVING
                : StopWait.NONE;
    }

    @Override
    public boolean stop() {
        return watch.stop() && outputs.running().stream().map(RunningOutput::stop).reduce(true, Boolean::logicalAnd);
    }

    @Override
    public void close() throws IOException {
        for (RunningOutput output : outputs.running()) {
            output.closeHandoff(true);
        }
        requestPool.close();
    }

    /// Adds the positions that all outputs have passed.
    @Override
    public List<ReportedFollowerPosition> positions() {
        List<ReportedFollowerPosition> watched = new ArrayList<>(super.positions());
        List<Handoff> all = allHandoffs();
        if (!all.isEmpty()) {
            watched.add(new ReportedFollowerPosition(ReportedFollowerPosition.ALL_OUTPUTS,
                    () -> least(all, Handoff::storedBytes)));
            watched.add(new ReportedFollowerPosition(
                    ReportedFollowerPosition.sent(ReportedFollowerPosition.ALL_OUTPUTS),
                    () -> least(all, Handoff::sentBytes)));
        }
        return watched;
    }

    private static long least(List<Handoff> handoffs, ToLongFunction<Handoff> position) {
        return handoffs.stream().mapToLong(position).min().orElseThrow();
    }
}
