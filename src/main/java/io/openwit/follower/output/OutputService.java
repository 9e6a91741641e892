package io.openwit.follower.output;

import io.openwit.base.disk.Disk;
import io.openwit.base.process.CommandException;
import io.openwit.base.process.Wiring;
import io.openwit.base.reload.InvalidConfigFileException;
import io.openwit.base.reload.WatchedConfigFiles;
import io.openwit.base.telemetry.Alarm;
import io.openwit.base.tls.ClientTls;
import io.openwit.follower.FollowerDescription;
import io.openwit.follower.ReportedFollowerPosition;
import io.openwit.follower.archive.ArchiveConfig.OnLag;
import io.openwit.follower.archive.ArchiveSettings;
import io.openwit.follower.deadletter.RecipientDeadLetterService;
import io.openwit.follower.deadletter.RecipientDeadLetters;
import io.openwit.follower.deadletter.RedriveTarget;
import io.openwit.follower.handoff.BacklogSkipper;
import io.openwit.follower.handoff.BatchDelivery;
import io.openwit.follower.handoff.Handoff;
import io.openwit.follower.handoff.HandoffConfig;
import io.openwit.follower.handoff.HandoffDeliveryContext;
import io.openwit.follower.handoff.HandoffRecipient;
import io.openwit.follower.handoff.HandoffSettings;
import io.openwit.follower.handoff.WalRange;
import io.openwit.follower.handoff.flight.FlightDelivery;
import io.openwit.follower.handoff.flight.FlightHandoff;
import io.openwit.follower.handoff.flight.FlightResender;
import io.openwit.follower.handoff.otlp.OtlpBackendConfig;
import io.openwit.follower.handoff.otlp.OtlpClient;
import io.openwit.follower.handoff.otlp.OtlpDelivery;
import io.openwit.follower.handoff.otlp.OtlpHandoff;
import io.openwit.follower.handoff.otlp.OtlpResender;
import io.openwit.follower.handoff.otlp.OutputProgressFile;
import io.openwit.follower.handoff.otlp.client.BackendClient;
import io.openwit.follower.metastore.OutputGapSource;
import io.openwit.follower.metastore.OutputStateAtStart;
import io.openwit.follower.resend.ResendTarget;
import io.openwit.wal.FollowerCursor;
import io.openwit.wal.WalVerifier;
import io.openwit.wal.ingest.IngestNode;
import io.openwit.wire.flight.SenderEpochAnnouncement;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.logging.Logger;
import java.util.stream.Collectors;

/// Sends rows to the outputs. Each has a follower of the WAL, a thread, a connection and dead letters of its own.
public final class OutputService extends RecipientDeliveryService {
    private static final Logger LOG = Logger.getLogger(OutputService.class.getName());

    /// The default of `max_lag_bytes` is this part of the WAL. At half of it, the largest tenant is throttled already.
    private static final int LAG_SHARE = 4;

    private final Disk disk;
    private final IngestNode node;
    private final long walBytes;
    private final List<OutputConfig> configs;
    private final RecipientDeadLetterService deadLetters;
    private final List<Running> outputs = new ArrayList<>();
    private final List<OutputDirectory> directories;
    private final OutputGapSource gapFiles;
    private final HeadersFiles headers;
    private Predicate<OutputDirectory> isRepaired = _ -> false;

    /// Opens the `otlp.headers_file` of outputs.
    public interface HeadersFiles {
        /// @return empty if the output has no such file
        Optional<WatchedConfigFiles<OtlpBackendConfig>> open(String output, OtlpBackendConfig started)
                throws InvalidConfigFileException;
    }

    /// @param replay the way for the batches of a lost WAL
    private record Running(
            OutputConfig config, OutputDirectory directory, FollowerCursor follower, Handoff handoff,
            WalCopyReplayTarget replay) {}

    /// Opens the followers. Nothing is sent before [#takeOver].
    ///
    /// @param walBytes `processing.wal.max_bytes`
    public OutputService(
            Wiring wiring, Disk disk, IngestNode node, long walBytes, List<OutputConfig> configs, HeadersFiles headers,
            RecipientDeadLetterService deadLetters)
            throws IOException, CommandException {
        super(wiring);
        this.disk = disk;
        this.node = node;
        this.walBytes = walBytes;
        this.deadLetters = deadLetters;
        this.configs = configs;
        this.headers = headers;
        OutputChangeDetector changes = new OutputChangeDetector(disk, wiring.directory().path(), node.wal());
        try {
            // An isolated start has no outputs and no remote storage, and keeps their positions, so the WAL keeps their
            // rows.
            if (!wiring.config().isIsolated()) {
                if (!wiring.get(HandoffSettings.HANDOFF_ENABLED)) {
                    changes.releaseHandoff();
                }
                changes.apply(configs, wiring.get(ArchiveSettings.ARCHIVE_ENABLED));
            }
            for (OutputConfig config : configs) {
                outputs.add(open(config));
            }
        } catch (InvalidConfigFileException e) {
            throw CommandException.usage(String.valueOf(e.getMessage()), e);
        }
        gapFiles = changes.gapsOf(outputs.stream().map(Running::directory).toList());
        directories = OutputDirectory.all(disk, wiring.directory().path());
        for (OutputDirectory directory : directories) {
            if (configs.stream().noneMatch(config -> config.name().equals(directory.name()))) {
                deadLetters.noteRemoved(directory.name(), directory.letters());
            }
        }
    }

    private Running open(OutputConfig config) throws IOException, InvalidConfigFileException {
        OutputDirectory directory = OutputDirectory.of(disk, wiring.directory().path(), config.name());
        FollowerCursor follower = node.wal().follower(directory.follower(), true);
        HandoffRecipient.Output recipient =
                new HandoffRecipient.Output(config.name(), config.address(), config.selection(),
                        wiring.telemetry().metrics());
        Optional<ClientTls> tls =
                config.usesTls() ? Optional.of(wiring.tls().certificates().client(config.tls())) : Optional.empty();
        RecipientDeadLetters refused;
        ResendTarget.Connector connector;
        Handoff handoff = switch (config.backend()) {
            case OutputConfig.Backend.Otlp(OtlpBackendConfig endpoint) -> {
                Supplier<OtlpBackendConfig> current = withCurrentHeaders(config.name(), endpoint);
                RedriveTarget.Otlp route = route(current, tls, recipient);
                refused = deadLetters.open(config.name(), follower, directory.letters(), route);
                connector = () -> route.resenders().apply(OtlpResender.PATIENCE).countingRejectedAsRefused();
                HandoffDeliveryContext<OtlpDelivery> backlog = backlog(follower, recipient, refused);
                OtlpClient client = BackendClient.following(current, tls, wiring.clocks());
                OutputProgressFile progress = new OutputProgressFile(disk, directory.progress());
                yield new Handoff(backlog, new OtlpHandoff(endpoint, client, backlog, progress));
            }
            case OutputConfig.Backend.Flight(HandoffConfig configured) -> {
                HandoffConfig flight = configured.forOutput(tls);
                refused = deadLetters.open(config.name(), follower, directory.letters(), route(flight, recipient));
                connector = () -> new FlightResender(flight, wiring.clocks());
                HandoffDeliveryContext<FlightDelivery> backlog = backlog(follower, recipient, refused);
                yield new Handoff(backlog,
                        new FlightHandoff(flight, backlog, new SenderEpochAnnouncement(node.node(), node.epoch())));
            }
        };
        recordGaps(config, directory, handoff);
        add(handoff, refused, part(config.name(), config.address(), config.onLag() == OnLag.BACKPRESSURE));
        WalCopyReplayTarget replay = WalCopyReplayTarget.of(config.selection(), connector, refused.letters());
        return new Running(config, directory, follower, handoff, replay);
    }

    private Supplier<OtlpBackendConfig> withCurrentHeaders(String name, OtlpBackendConfig started)
            throws InvalidConfigFileException {
        Optional<WatchedConfigFiles<OtlpBackendConfig>> file = headers.open(name, started);
        file.ifPresent(reloaded -> wiring.loops().start("headers-file-" + name, reloaded));
        return () -> file.map(WatchedConfigFiles::current).orElse(started);
    }

    private RedriveTarget.Otlp route(
            Supplier<OtlpBackendConfig> current, Optional<ClientTls> tls, HandoffRecipient.Output recipient) {
        return new RedriveTarget.Otlp(patience -> new OtlpResender(
                current.get(), BackendClient.following(current, tls, wiring.clocks()), patience,
                wiring.clocks(), wiring.random()).countingFor(recipient));
    }

    private RedriveTarget route(HandoffConfig flight, HandoffRecipient.Output recipient) {
        return new RedriveTarget.Flight(
                _ -> flight, wiring.get(HandoffSettings.FLIGHT_GIVE_UP_AFTER),
                deadLetter -> recipient.count(deadLetter.signal(), HandoffRecipient.Result.SENT, deadLetter.rows()));
    }

    private <D extends BatchDelivery> HandoffDeliveryContext<D> backlog(FollowerCursor follower,
            HandoffRecipient recipient,
            RecipientDeadLetters refused) {
        return new HandoffDeliveryContext<>(
                follower, recipient, Handoff.MAX_WINDOW / configs.size(), refused.letters(), deadLetters.writer(),
                wiring.clocks(), wiring.randomOfOneThread(), wiring.telemetry());
    }

    private void recordGaps(OutputConfig config, OutputDirectory directory, Handoff handoff) {
        BacklogSkipper.Recorder gaps = ranges -> {
            Path file = OutputGap.leave(directory, node.wal().start(), ranges).file();
            long bytes = ranges.stream().mapToLong(WalRange::bytes).sum();
            wiring.telemetry().metrics().outputGapBytes.labelValues(config.name()).inc(bytes);
            LOG.warning("output skipped rows: file=" + file + " bytes=" + bytes);
        };
        handoff.keepDamageIn(gaps);
        if (config.onLag() == OnLag.GAP) {
            WalVerifier wal = new WalVerifier(disk, wiring.directory().path());
            long maxLag = config.maxLagBytes().orElse(walBytes / LAG_SHARE);
            handoff.skipBeyond(maxLag, ranges -> gaps.record(OutputGap.fromFirstBatch(wal, ranges)));
        }
    }

    /// Call this before [#takeOver].
    ///
    /// @param isRepaired as for [OutputAlarmWatch]
    public void repairedBy(Predicate<OutputDirectory> isRepaired) {
        this.isRepaired = isRepaired;
    }

    @Override
    public void takeOver() {
        super.takeOver();
        if (!directories.isEmpty()) {
            threads.start("output-watch", new OutputAlarmWatch(
                    directories, wiring.directory().path().toAbsolutePath(),
                    wiring.get(ArchiveSettings.ARCHIVE_ENABLED), isRepaired, wiring.telemetry().alarms())
                    .job(wiring.clocks()));
        }
    }

    public Map<OutputDirectory, Handoff> handoffs() {
        return outputs.stream().collect(Collectors.toMap(Running::directory, Running::handoff));
    }

    /// For each output, the position before which it needs no batch.
    public Map<String, LongSupplier> doneBytes() {
        return outputs.stream()
                .collect(Collectors.toMap(output -> output.config.name(), output -> output.follower::doneBytes));
    }

    /// Empty if there is no such output.
    public Optional<WalCopyReplayTarget> replayTo(String name) {
        return outputs.stream().filter(output -> output.config.name().equals(name)).map(Running::replay).findFirst();
    }

    public static FollowerDescription part(String name, String address, boolean holdsWal) {
        return new FollowerDescription(
                OutputDirectory.FOLLOWER_PREFIX + name, FollowerDescription.OUTPUT, "Output " + name, address, holdsWal,
                List.of(Alarm.HANDOFF_CANNOT_READ, Alarm.OUTPUT_FAILING, Alarm.BATCH_REFUSED), name);
    }

    /// The outputs that have not passed the whole WAL, in words.
    @Override
    public List<String> laggards() {
        return outputs.stream()
                .filter(output -> output.follower.lagBytes() > 0)
                .map(output -> "output " + output.config.name()
                        + (isFailing(output.follower) ? " (see alarm " + Alarm.OUTPUT_FAILING.label() + ")" : ""))
                .toList();
    }

    /// The outputs for Postgres. Call this before [#takeOver].
    public List<OutputStateAtStart> started() {
        return outputs.stream()
                .map(output -> new OutputStateAtStart(
                        output.config.name(), output.config.identity(), output.config.selection().signals(),
                        output.config.selection().tenants(), output.handoff.storedBytes()))
                .toList();
    }

    public OutputGapSource gaps() {
        return gapFiles;
    }

    @Override
    public StopWait stopWait(FollowerCursor cursor) {
        return isFailing(cursor) ? StopWait.NONE : StopWait.WHILE_MOVING;
    }

    /// Whether this is the follower of an output whose backend takes nothing at present.
    private boolean isFailing(FollowerCursor follower) {
        return outputs.stream().anyMatch(output -> output.follower.equals(follower)
                && wiring.telemetry().alarms().isRaised(Alarm.OUTPUT_FAILING, output.config.name()));
    }

    /// Adds the positions that all outputs have passed.
    @Override
    public List<ReportedFollowerPosition> positions() {
        List<ReportedFollowerPosition> watched = new ArrayList<>(super.positions());
        if (!outputs.isEmpty()) {
            watched.add(new ReportedFollowerPosition(ReportedFollowerPosition.ALL_OUTPUTS,
                    () -> least(Handoff::storedBytes)));
            watched.add(new ReportedFollowerPosition(
                    ReportedFollowerPosition.sent(ReportedFollowerPosition.ALL_OUTPUTS),
                    () -> least(Handoff::sentBytes)));
        }
        return watched;
    }

    private long least(ToLongFunction<Handoff> position) {
        return outputs.stream().map(Running::handoff).mapToLong(position).min().orElseThrow();
    }
}
