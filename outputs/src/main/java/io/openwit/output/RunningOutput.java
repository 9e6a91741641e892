package io.openwit.output;

import io.openwit.archive.ArchiveConfig.OnLag;
import io.openwit.archive.ArchiveSettings;
import io.openwit.disk.Disk;
import io.openwit.flight.SenderEpochAnnouncement;
import io.openwit.handoff.BacklogSkipper;
import io.openwit.handoff.BatchDelivery;
import io.openwit.handoff.Handoff;
import io.openwit.handoff.HandoffConfig;
import io.openwit.handoff.HandoffDeliveryContext;
import io.openwit.handoff.HandoffRecipient;
import io.openwit.handoff.HandoffSettings;
import io.openwit.handoff.OutputSentNotes;
import io.openwit.handoff.WalRange;
import io.openwit.handoff.deadletter.RecipientDeadLetterService;
import io.openwit.handoff.deadletter.RecipientDeadLetters;
import io.openwit.handoff.deadletter.RedriveTarget;
import io.openwit.handoff.flight.FlightDelivery;
import io.openwit.handoff.flight.FlightHandoff;
import io.openwit.handoff.flight.FlightResender;
import io.openwit.handoff.resend.ResendTarget;
import io.openwit.handoff.select.CapCounter;
import io.openwit.handoff.sent.SentRecordDirectory;
import io.openwit.handoff.sent.SentRecordOwner;
import io.openwit.handoff.service.WalCopyReplayTarget;
import io.openwit.ingest.IngestNode;
import io.openwit.metastore.OutputStateAtStart;
import io.openwit.model.NodeId;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.output.otlp.OtlpBackendConfig;
import io.openwit.output.otlp.OtlpClient;
import io.openwit.output.otlp.OtlpDelivery;
import io.openwit.output.otlp.OtlpHandoff;
import io.openwit.output.otlp.OtlpRequestPool;
import io.openwit.output.otlp.OtlpResender;
import io.openwit.output.otlp.OutputProgressFile;
import io.openwit.output.otlp.client.BackendClient;
import io.openwit.postgres.MetadataDatabase;
import io.openwit.process.StepperThreads;
import io.openwit.process.Wiring;
import io.openwit.sampling.KeptTraceFinder;
import io.openwit.sampling.KeptTraceTables;
import io.openwit.sampling.OutputSampling;
import io.openwit.telemetry.Alarm;
import io.openwit.wal.FollowerCursor;
import io.openwit.wal.WalPosition;
import io.openwit.wal.WalVerifier;
import io.openwit.wal.follower.FollowerDescription;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.logging.Logger;
import java.util.stream.Stream;

/// One open output: its follower of the WAL, its threads, its connection and its dead letters. One thread at a time
/// opens, starts and closes it.
final class RunningOutput {
    private static final Logger LOG = Logger.getLogger(RunningOutput.class.getName());

    /// The default of `max_lag_bytes` is this part of the WAL. At half of it, the largest tenant is throttled already.
    private static final int LAG_SHARE = 4;

    /// The alarms whose subject is the name or the address of an output, and that only its handoff clears.
    private static final List<Alarm> ALARMS = List.of(
            Alarm.BATCH_REFUSED, Alarm.HANDOFF_CANNOT_READ, Alarm.OUTPUT_FAILING, Alarm.OUTPUT_PARTIAL_SUCCESS,
            Alarm.OUTPUT_KEEPS_ALL, Alarm.OUTPUT_WAIT_TOO_SHORT, Alarm.STALE_SENDER, Alarm.STORAGE_SLOW);

    final PreparedOutput prepared;
    final OutputDirectory directory;
    final FollowerCursor follower;
    final Handoff handoff;

    /// The way for the batches of a lost WAL.
    final WalCopyReplayTarget replay;

    /// The output as it was opened, for Postgres.
    final OutputStateAtStart opened;

    private final OutputSampling sampling;
    private final Context context;
    private final Wiring wiring;
    private final OutputConfig config;
    private final SentRecordOwner recordOwner;
    private final Supplier<List<RunningOutput>> all;
    private final HandoffRecipient.Output recipient;
    private final RecipientDeadLetters refused;
    private final StepperThreads.Group threads;
    private long erasuresSeen;
    private boolean isClosing;
    private boolean isClosed;

    /// What all outputs of a node share.
    record Context(
            Wiring wiring, Disk disk, IngestNode node, RecipientDeadLetterService deadLetters,
            MetadataDatabase database, Supplier<Set<NodeId>> liveIngestNodes, Supplier<OutputSource> configured,
            OtlpRequestPool requestPool) {}

    /// Sends nothing before [#start].
    ///
    /// @param all gives the open outputs of the node, to any thread
    RunningOutput(Context context, PreparedOutput prepared, OutputSampling.Opening opening,
            Supplier<List<RunningOutput>> all) throws IOException {
        this.all = all;
        this.context = context;
        this.prepared = prepared;
        wiring = context.wiring;
        config = prepared.config;
        wiring.telemetry().metrics().anonymous.setOutput(name(), config.selection().tenants().isEmpty());
        recordOwner = config.recordOwner();
        threads = wiring.threads();
        directory = OutputDirectory.of(context.disk, wiring.directory().path(), name());
        follower = context.node.wal().follower(directory.follower(), true);
        erasuresSeen = follower.erased().changes();
        sampling = openSampling(opening);
        recipient = new HandoffRecipient.Output(
                name(), config.address(), sampling.selection(), wiring.telemetry().metrics());
        ResendTarget.Connector connector;
        switch (config.backend()) {
            case OutputConfig.Backend.Otlp(OtlpBackendConfig endpoint) -> {
                Supplier<OtlpBackendConfig> current = () -> prepared.current(endpoint);
                Supplier<OtlpClient> clients = () -> BackendClient.following(current, prepared.tls, wiring.clocks());
                Function<Duration, OtlpResender> resenders = patience -> new OtlpResender(
                        current.get(), clients.get(), prepared.rateLimit, patience, wiring.clocks(), wiring.random())
                        .countingFor(recipient);
                RedriveTarget route = new RedriveTarget.Otlp(resenders);
                refused = context.deadLetters.open(name(), follower, directory.letters(), route, config.selection());
                connector = () -> resenders.apply(OtlpResender.PATIENCE).countingRejectedAsRefused();
                HandoffDeliveryContext<OtlpDelivery> delivery = deliveryContext();
                OutputProgressFile progress = new OutputProgressFile(context.disk, directory.progress());
                handoff = new Handoff(delivery, new OtlpHandoff(
                        endpoint, clients.get(), prepared.rateLimit, context.requestPool, delivery, progress));
            }
            case OutputConfig.Backend.Flight(HandoffConfig configured) -> {
                HandoffConfig flight = configured.forOutput(prepared.tls);
                refused = context.deadLetters.open(
                        name(), follower, directory.letters(), route(flight), config.selection());
                connector = () -> new FlightResender(flight, wiring.clocks());
                HandoffDeliveryContext<FlightDelivery> delivery = deliveryContext();
                SenderEpochAnnouncement start = new SenderEpochAnnouncement(context.node.node(), context.node.epoch());
                handoff = new Handoff(delivery, new FlightHandoff(flight, delivery, start));
            }
        }
        recordGaps();
        sampling.guard(handoff);
        refused.takeFrom(handoff);
        refused.hideBy(() -> context.configured.get().hidingRules());
        replay = WalCopyReplayTarget.of(config.selection(), connector, refused.letters());
        opened = new OutputStateAtStart(
                name(), config.identity(), config.selection().signals(), config.selection().tenants(),
                handoff.storedBytes());
    }

    private OutputSampling openSampling(OutputSampling.Opening opening) throws IOException {
        IngestNode node = context.node;
        return new OutputSampling(
                name(), config.selection(), follower, OutputWaitFile.read(directory).unsampledBefore(), opening,
                new OutputSampling.Context(
                        node.node(), node.wal(),
                        (output, conditions) -> new KeptTraceTables(
                                context.database, node.node(), node.epoch(), output, conditions),
                        context.liveIngestNodes, OutputSampling.Context.MAX_IDS, wiring.random(), wiring.clocks(),
                        wiring.telemetry()));
    }

    List<FollowerCursor> cursors() {
        return Stream.concat(Stream.of(follower), sampling.finder().stream().map(KeptTraceFinder::cursor)).toList();
    }

    /// Whether a stop of the node waits for the backlog. The rows that wait for their traces stay in the WAL.
    boolean catchesUpAtStop() {
        return !keepsTraces() && !isFailing();
    }

    boolean keepsTraces() {
        return sampling.finder().isPresent();
    }

    private RedriveTarget route(HandoffConfig flight) {
        return new RedriveTarget.Flight(
                _ -> flight, wiring.get(HandoffSettings.FLIGHT_GIVE_UP_AFTER),
                deadLetter -> recipient.count(deadLetter.signal(), HandoffRecipient.Result.SENT, deadLetter.rows()));
    }

    private <D extends BatchDelivery> HandoffDeliveryContext<D> deliveryContext() {
        HandoffDeliveryContext<D> delivery = new HandoffDeliveryContext<>(
                follower, recipient, Handoff.MAX_WINDOW, refused.letters(), context.deadLetters.writer(),
                wiring.clocks(), wiring.randomOfOneThread(), wiring.telemetry());
        // A backend cannot give back the rows of an erased tenant.
        delivery.withhold(batch -> batch.epoch() < context.node.epoch() && follower.erased().mayBeIncomplete());
        if (wiring.get(ArchiveSettings.ARCHIVE_ENABLED)) {
            delivery.noteIn(new SentRecordDirectory(
                    context.disk, wiring.directory().resolve("archive"), recordOwner, wiring.random()));
            delivery.sent().shareWith(this::sharersBehind);
        }
        return delivery;
    }

    /// As [OutputSentNotes.Sharers#behind]. An output writes its notes before it forces its position.
    private int sharersBehind(TenantId tenant, Signal signal, WalPosition position) {
        int behind = 0;
        boolean maySend = false;
        for (RunningOutput other : all.get()) {
            if (!other.name().equals(name()) && other.recordOwner.sharesAccountWith(recordOwner)
                    && other.follower.durable().bytes() <= position.bytes()) {
                behind++;
                maySend |= other.config.selection().takes(tenant, signal);
            }
        }
        return maySend ? behind : 0;
    }

    /// The names of capped groups are users' text, so an erasure ends them. Thread-safe.
    synchronized OutputService.Open shown() {
        List<CapCounter> counters = Stream
                .concat(Stream.of(handoff.counter()), sampling.finder().stream().map(KeptTraceFinder::counter))
                .toList();
        if (erasuresSeen != follower.erased().changes()) {
            erasuresSeen = follower.erased().changes();
            counters.forEach(CapCounter::forgetCapped);
        }
        return new OutputService.Open(config, prepared.entry.select(),
                counters.stream().flatMap(each -> each.capped().stream()).toList());
    }

    private void recordGaps() {
        WalVerifier wal = new WalVerifier(context.disk, wiring.directory().path());
        BacklogSkipper.Recorder gaps = ranges -> {
            OutputGap gap = OutputGap.leave(directory, context.node.wal().start(), ranges);
            OutputGapRows.store(context.disk, gap, wal, config.selection());
            long bytes = ranges.stream().mapToLong(WalRange::bytes).sum();
            wiring.telemetry().metrics().outputGapBytes.labelValues(name()).inc(bytes);
            LOG.warning("output skipped rows: file=" + gap.file() + " bytes=" + bytes);
        };
        handoff.keepDamageIn(gaps);
        handoff.keepRejectedIn(new RejectedBatchGaps(directory, context.node.wal().start(), handoff::rejectedRows));
        if (config.onLag() == OnLag.GAP) {
            LongSupplier maxLag = () -> config.maxLagBytes().orElse(context.node.wal().maxBytes() / LAG_SHARE);
            handoff.skipBeyond(maxLag, ranges -> gaps.record(OutputGap.fromFirstBatch(wal, ranges)));
        }
    }

    String name() {
        return config.name();
    }

    FollowerDescription description() {
        return OutputService.part(name(), config.address(), config.onLag() == OnLag.BACKPRESSURE);
    }

    /// Whether the backend takes nothing at present. Thread-safe.
    boolean isFailing() {
        return wiring.telemetry().alarms().isRaised(Alarm.OUTPUT_FAILING, name());
    }

    void start() {
        prepared.watch(threads);
        threads.start(follower.name(), handoff);
        sampling.finder().ifPresent(own -> threads.start(own.cursor().name(), own));
    }

    /// @return whether the threads have ended
    boolean stop() {
        return threads.stop();
    }

    /// Whether [#close] was called.
    boolean isClosing() {
        return isClosing;
    }

    /// Ends the output in a node that goes on. It waits some seconds for the backend's last answers. The cursor stays
    /// open.
    ///
    /// @throws IOException a thread has not ended, or the position cannot be stored; the call may be repeated
    void close() throws IOException {
        isClosing = true;
        if (!stop()) {
            throw new IOException("the thread of output " + name() + " does not end");
        }
        closeHandoff(false);
        context.deadLetters.close(name());
        prepared.clearAlarms();
        for (Alarm alarm : ALARMS) {
            wiring.telemetry().alarms().resolve(alarm, name());
            wiring.telemetry().alarms().resolve(alarm, config.address());
        }
        wiring.telemetry().metrics().outputInFlightBytes.remove(name());
        wiring.telemetry().metrics().keptTraces.remove(name());
        wiring.telemetry().metrics().outputCapGroups.remove(name());
    }

    /// A second call does nothing. If the first has failed, the output sends its last batches again.
    void closeHandoff(boolean isNodeStopping) throws IOException {
        if (!isClosed) {
            isClosed = true;
            sampling.close(isNodeStopping);
            handoff.close();
        }
    }
}
