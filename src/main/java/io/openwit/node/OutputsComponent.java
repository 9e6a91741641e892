package io.openwit.node;

import io.openwit.admin.api.LetterRoute;
import io.openwit.admin.api.RefusedBatches;
import io.openwit.admin.console.flow.FollowerPart;
import io.openwit.base.disk.Disk;
import io.openwit.base.process.CommandException;
import io.openwit.base.reload.MistakenFileException;
import io.openwit.base.reload.ReloadedFiles;
import io.openwit.base.telemetry.Alarm;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.base.tls.ClientTls;
import io.openwit.config.rules.Outputs;
import io.openwit.config.rules.ReloadedHeaders;
import io.openwit.follower.archive.ArchiveConfig.OnLag;
import io.openwit.follower.archive.ArchiveSettings;
import io.openwit.follower.copy.CopyTarget;
import io.openwit.follower.handoff.Backlog;
import io.openwit.follower.handoff.Handoff;
import io.openwit.follower.handoff.HandoffConfig;
import io.openwit.follower.handoff.HandoffSettings;
import io.openwit.follower.handoff.HandoffWire;
import io.openwit.follower.handoff.Recipient;
import io.openwit.follower.handoff.Skipping;
import io.openwit.follower.handoff.WalRange;
import io.openwit.follower.handoff.flight.FlightDelivery;
import io.openwit.follower.handoff.flight.FlightResender;
import io.openwit.follower.handoff.flight.FlightWire;
import io.openwit.follower.handoff.otlp.OtlpDelivery;
import io.openwit.follower.handoff.otlp.OtlpEndpoint;
import io.openwit.follower.handoff.otlp.OtlpResender;
import io.openwit.follower.handoff.otlp.OtlpWire;
import io.openwit.follower.handoff.otlp.ProgressFile;
import io.openwit.follower.handoff.otlp.client.OtlpClients;
import io.openwit.follower.handoff.select.Selection;
import io.openwit.follower.metastore.SkippedBatches;
import io.openwit.follower.metastore.StartedOutput;
import io.openwit.follower.metastore.WatchedPosition;
import io.openwit.follower.output.OutputChanges;
import io.openwit.follower.output.OutputConfig;
import io.openwit.follower.output.OutputDirectory;
import io.openwit.follower.output.OutputGap;
import io.openwit.follower.output.OutputResenders;
import io.openwit.follower.output.OutputWatch;
import io.openwit.follower.output.OwedRowsException;
import io.openwit.wal.Follower;
import io.openwit.wal.WalVerifier;
import io.openwit.wal.ingest.IngestNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.logging.Logger;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/// Sends rows to the outputs. Each has a follower of the WAL, a thread, a connection and dead letters of its own.
final class OutputsComponent {
    private static final Logger LOG = Logger.getLogger(OutputsComponent.class.getName());
    private static final String WATCH = "output-watch";

    /// The default of `max_lag_bytes` is this part of the WAL. At half of it, the largest tenant is throttled already.
    private static final int LAG_SHARE = 4;

    private final Wiring wiring;
    private final Disk disk;
    private final IngestNode node;
    private final long walBytes;
    private final List<OutputConfig> configs;
    private final LetterComponent letters;
    private final List<Running> outputs = new ArrayList<>();
    private final List<OutputDirectory> directories;
    private final SkippedBatches gapFiles;

    /// @param replay the way for the batches of a lost WAL
    private record Running(
            OutputConfig config, OutputDirectory directory, Follower follower, Handoff handoff, CopyTarget replay) {}

    /// Opens the followers. Nothing is sent before [#start].
    ///
    /// @param walBytes `processing.wal.max_bytes`
    OutputsComponent(Wiring wiring, Disk disk, IngestNode node, long walBytes, LetterComponent letters)
            throws IOException, CommandException {
        this.wiring = wiring;
        this.disk = disk;
        this.node = node;
        this.walBytes = walBytes;
        this.letters = letters;
        configs = Outputs.of(wiring.config());
        OutputChanges changes = new OutputChanges(disk, wiring.directory().path(), node.wal());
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
        } catch (OwedRowsException | MistakenFileException e) {
            throw CommandException.usage(String.valueOf(e.getMessage()), e);
        }
        gapFiles = changes.gapsOf(outputs.stream().map(Running::directory).toList());
        directories = OutputDirectory.all(disk, wiring.directory().path());
        for (OutputDirectory directory : directories) {
            if (configs.stream().noneMatch(config -> config.name().equals(directory.name()))) {
                letters.noteRemoved(directory);
            }
        }
    }

    private Running open(OutputConfig config) throws IOException, MistakenFileException {
        Telemetry telemetry = wiring.telemetry();
        OutputDirectory directory = OutputDirectory.of(disk, wiring.directory().path(), config.name());
        Follower follower = node.wal().follower(directory.follower(), true);
        Recipient.Output recipient =
                new Recipient.Output(config.name(), config.address(), config.selection(), telemetry.metrics());
        Optional<ClientTls> tls =
                config.usesTls() ? Optional.of(wiring.tls().certificates().client(config.tls())) : Optional.empty();
        int window = Handoff.MAX_WINDOW / configs.size();
        RandomGenerator random = wiring.randomOfOneThread();
        RefusedBatches refused;
        CopyTarget.Connector connector;
        Handoff handoff = switch (config.backend()) {
            case OutputConfig.Backend.Otlp(OtlpEndpoint endpoint) -> {
                Supplier<OtlpEndpoint> current = withCurrentHeaders(config.name(), endpoint);
                LetterRoute.Otlp route = route(current, tls, recipient);
                refused = letters.open(directory, route);
                connector = () -> route.resenders().apply(OutputResenders.PATIENCE).countingRejectedAsRefused();
                Backlog<OtlpDelivery> backlog =
                        new Backlog<>(follower, recipient, window, refused.letters(), letters.writer());
                HandoffWire wire = new OtlpWire(
                        endpoint, OtlpClients.following(current, tls, wiring.clocks()), backlog,
                        new ProgressFile(disk, directory.progress()), wiring.clocks(), random, telemetry);
                yield handoff(config, directory, backlog, wire, random);
            }
            case OutputConfig.Backend.Flight(HandoffConfig flight) -> {
                refused = letters.open(directory, route(flight, tls, recipient));
                connector = () -> new FlightResender(flight.with(tls, flight.maxBatches()), wiring.clocks());
                Backlog<FlightDelivery> backlog =
                        new Backlog<>(follower, recipient, window, refused.letters(), letters.writer());
                HandoffWire wire = new FlightWire(
                        flight.with(tls, window), backlog, node.node(), node.epoch(), wiring.clocks(), random,
                        telemetry);
                yield handoff(config, directory, backlog, wire, random);
            }
        };
        refused.takeFrom(handoff);
        CopyTarget replay =
                CopyTarget.of(config.selection(), connector, CopyTarget.RefusedRows.keptIn(refused.letters()));
        return new Running(config, directory, follower, handoff, replay);
    }

    private Supplier<OtlpEndpoint> withCurrentHeaders(String name, OtlpEndpoint started) throws MistakenFileException {
        Optional<ReloadedFiles<OtlpEndpoint>> file =
                ReloadedHeaders.open(wiring.config(), name, started, wiring.clocks(), wiring.telemetry());
        file.ifPresent(reloaded -> wiring.loops().start("headers-file-" + name, reloaded));
        return () -> file.map(ReloadedFiles::current).orElse(started);
    }

    /// A letter has only selected rows, so none is left out when it is sent again.
    private LetterRoute.Otlp route(
            Supplier<OtlpEndpoint> current, Optional<ClientTls> tls, Recipient.Output recipient) {
        return new LetterRoute.Otlp(patience -> new OtlpResender(
                current.get(), OtlpClients.following(current, tls, wiring.clocks()), Selection.ALL, patience,
                wiring.clocks(), wiring.random()).countingFor(recipient));
    }

    private LetterRoute route(HandoffConfig flight, Optional<ClientTls> tls, Recipient.Output recipient) {
        return new LetterRoute.Flight(
                _ -> flight.with(tls, flight.maxBatches()), wiring.get(HandoffSettings.FLIGHT_GIVE_UP_AFTER),
                letter -> recipient.count(letter.signal(), Recipient.Result.SENT, letter.rows()));
    }

    private Handoff handoff(
            OutputConfig config, OutputDirectory directory, Backlog<?> backlog, HandoffWire wire,
            RandomGenerator random) {
        Telemetry telemetry = wiring.telemetry();
        Skipping.Recorder gaps = ranges -> {
            Path file = OutputGap.leave(directory, node.wal().start(), ranges).file();
            long bytes = ranges.stream().mapToLong(WalRange::bytes).sum();
            telemetry.metrics().outputGapBytes.labelValues(config.name()).inc(bytes);
            LOG.warning("output gap: file=" + file + " bytes=" + bytes);
        };
        backlog.keepDamageIn(gaps);
        long maxLag = config.maxLagBytes().orElse(walBytes / LAG_SHARE);
        WalVerifier wal = new WalVerifier(directory.disk(), wiring.directory().path());
        Skipping.Recorder skipped = ranges -> gaps.record(OutputGap.fromFirstBatch(wal, ranges));
        Optional<Skipping> skipping = switch (config.onLag()) {
            case GAP -> Optional.of(new Skipping(backlog, maxLag, skipped, wiring.clocks(), telemetry.alarms()));
            case BACKPRESSURE -> Optional.empty();
        };
        return new Handoff(backlog, wire, skipping, wiring.clocks(), random, telemetry);
    }

    /// @param isRepaired as for [OutputWatch]
    void start(Predicate<OutputDirectory> isRepaired) {
        outputs.forEach(output -> wiring.loops().start(output.follower.name(), output.handoff));
        if (!directories.isEmpty()) {
            Path data = wiring.directory().path().toAbsolutePath();
            wiring.loops().start(
                    WATCH, new OutputWatch(
                            directories, data, wiring.get(ArchiveSettings.ARCHIVE_ENABLED), isRepaired, wiring.clocks(),
                            wiring.telemetry().alarms()));
        }
    }

    /// @return whether all threads have ended
    boolean stop(Duration limit) {
        boolean ended = wiring.loops().stop(WATCH, limit);
        for (Running output : outputs) {
            ended &= wiring.loops().stop(output.follower.name(), limit);
        }
        return ended;
    }

    /// Closes the handoffs. Call this when all threads have ended.
    void close() throws IOException {
        for (Running output : outputs) {
            output.handoff.close();
        }
    }

    List<Follower> followers() {
        return outputs.stream().map(Running::follower).toList();
    }

    Map<OutputDirectory, Handoff> handoffs() {
        return outputs.stream().collect(Collectors.toMap(Running::directory, Running::handoff));
    }

    /// For each output, the position before which it needs no batch.
    Map<String, LongSupplier> positions() {
        return outputs.stream()
                .collect(Collectors.toMap(output -> output.config.name(), output -> output.follower::doneBytes));
    }

    /// Empty if there is no such output.
    Optional<CopyTarget> replayTo(String name) {
        return outputs.stream().filter(output -> output.config.name().equals(name)).map(Running::replay).findFirst();
    }

    List<FollowerPart> followerParts() {
        return outputs.stream()
                .map(output -> new FollowerPart(
                        output.follower.name(), FollowerPart.Kind.OUTPUT, output.config.address(),
                        output.config.onLag() == OnLag.BACKPRESSURE))
                .toList();
    }

    /// The outputs that have not passed the whole WAL, in words.
    List<String> laggards() {
        return outputs.stream()
                .filter(output -> output.follower.lagBytes() > 0)
                .map(output -> "output " + output.config.name()
                        + (isFailing(output.follower) ? " (see alarm " + Alarm.OUTPUT_FAILING.label() + ")" : ""))
                .toList();
    }

    /// The outputs for Postgres. Call this before [#start].
    List<StartedOutput> started() {
        return outputs.stream()
                .map(output -> new StartedOutput(
                        output.config.name(), output.config.identity(), output.config.selection().signals(),
                        output.config.selection().tenants(), output.handoff.storedBytes()))
                .toList();
    }

    SkippedBatches gaps() {
        return gapFiles;
    }

    /// Whether this is the follower of an output whose backend takes nothing at present.
    boolean isFailing(Follower follower) {
        return outputs.stream().anyMatch(output -> output.follower.equals(follower)
                && wiring.telemetry().alarms().isRaised(Alarm.OUTPUT_FAILING, output.config.name()));
    }

    /// The positions up to which each output was sent batches, and has answered them, and the least of them.
    List<WatchedPosition> watched() {
        List<WatchedPosition> watched = new ArrayList<>();
        for (Running output : outputs) {
            watched.add(new WatchedPosition(output.follower.name(), output.handoff::storedBytes));
            watched.add(new WatchedPosition(WatchedPosition.sent(output.follower.name()), output.handoff::sentBytes));
        }
        if (!outputs.isEmpty()) {
            watched.add(new WatchedPosition(WatchedPosition.ALL_OUTPUTS, () -> least(Handoff::storedBytes)));
            watched.add(new WatchedPosition(
                    WatchedPosition.sent(WatchedPosition.ALL_OUTPUTS), () -> least(Handoff::sentBytes)));
        }
        return watched;
    }

    private long least(ToLongFunction<Handoff> position) {
        return outputs.stream().map(Running::handoff).mapToLong(position).min().orElseThrow();
    }
}
