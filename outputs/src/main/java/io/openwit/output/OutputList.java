package io.openwit.output;

import io.openwit.archive.ArchiveSettings;
import io.openwit.handoff.Handoff;
import io.openwit.handoff.HandoffSettings;
import io.openwit.metastore.OutputGapSource;
import io.openwit.model.FailureText;
import io.openwit.process.CommandException;
import io.openwit.process.Wiring;
import io.openwit.reload.InvalidConfigFileException;
import io.openwit.sampling.KeptTraceFinder;
import io.openwit.sampling.OutputSampling.Opening;
import io.openwit.telemetry.Alarm;
import io.openwit.wal.FollowerCursor;
import io.openwit.wal.FollowerCursorRegistry;
import io.openwit.wal.WalPosition;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.logging.Logger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The open outputs of a node. A change of the configuration closes those that differ, treats their files as a start
/// would ([OutputReconciler]), and opens the new ones. The other outputs go on.
///
/// A change holds from one position of the WAL: a removed output gets the rows before it, and a new one those after it.
/// The WAL recycles nothing until the new cursors are open. A crash in between leaves the files to the next start.
/// An output whose rows wait for their traces stays open until it has reached that position ([FinishingOutputs]).
///
/// The node postpones a change while it recovers from a WAL copy, if its heap is too small for the new outputs, or if
/// the file also changes `handoff.enabled`.
///
/// One thread calls [#follow]. The methods that only read are thread-safe.
final class OutputList {
    private static final Logger LOG = Logger.getLogger(OutputList.class.getName());

    /// The subject of the alarm for outputs that cannot be changed.
    private static final String SUBJECT = "outputs";

    /// A removed output has this long to send its backlog.
    private static final Duration CATCH_UP = Duration.ofSeconds(5);

    private static final long POLL_NANOS = 20_000_000L;

    private final RunningOutput.Context context;
    private final Wiring wiring;
    private final FollowerCursorRegistry cursors;
    private final OutputReconciler files;
    private final FinishingOutputs finishing;
    private final List<OutputService.Observer> observers = new ArrayList<>();
    private final Map<String, LongSupplier> doneBytes = new ConcurrentHashMap<>();

    /// In the order of the configuration. A closed output stays here until its change is complete.
    private volatile List<RunningOutput> running = List.of();

    private volatile OutputGapSource gaps = List::of;

    /// Also those of removed outputs.
    private List<OutputDirectory> directories = List.of();

    /// The position of the change that has begun; null if there is none.
    private volatile @Nullable WalPosition changeAt;

    /// Opens the outputs of a start.
    OutputList(RunningOutput.Context context, OutputSource source) throws IOException, CommandException {
        this.context = context;
        wiring = context.wiring();
        cursors = context.node().wal().followers();
        files = new OutputReconciler(context.disk(), wiring.directory().path(), context.node().wal());
        finishing = new FinishingOutputs(cursors, wiring.clocks());
        List<PreparedOutput> all = prepare(source, source.entries());
        // An isolated start has no outputs and no remote storage, and keeps their positions, so the WAL keeps their
        // rows.
        if (!wiring.config().isIsolated()) {
            if (!wiring.get(HandoffSettings.HANDOFF_ENABLED)) {
                files.releaseHandoff();
            }
            plan(all, List.of(), context.node().wal().durable(), source).apply();
        }
        open(all, List.of(), source);
        endChange();
    }

    List<RunningOutput> running() {
        return running;
    }

    Map<String, LongSupplier> doneBytes() {
        return Collections.unmodifiableMap(doneBytes);
    }

    OutputGapSource gaps() {
        return gaps;
    }

    List<OutputDirectory> directories() {
        return directories;
    }

    boolean isChanging() {
        return changeAt != null;
    }

    void observe(OutputService.Observer observer) {
        observers.add(observer);
    }

    /// Makes the outputs those of the configuration. If that fails, an alarm says why, and the next call tries again.
    void follow(OutputSource source) {
        Optional<String> problem = Optional.empty();
        try {
            List<RunningOutput> kept = new ArrayList<>();
            for (RunningOutput output : running) {
                output.prepared.followRate(source);
                if (!output.isClosing() && source.entries().contains(output.prepared.entry)) {
                    finishing.cancel(output);
                    kept.add(output);
                } else if (finishing.isAtWork(output, source)) {
                    kept.add(output);
                }
            }
            if (isChanging() || kept.size() != running.size() || !entriesBeside(kept, source).isEmpty()) {
                change(source, kept);
            }
        } catch (CommandException | IOException e) {
            boolean areAllRunning = running.stream().noneMatch(RunningOutput::isClosing);
            if (areAllRunning && e instanceof CommandException) {
                endChange();
            }
            problem = Optional.of("the outputs cannot be changed: " + FailureText.of(e)
                    + (areAllRunning ? "; the former outputs go on" : "; the WAL keeps their rows"));
        }
        wiring.telemetry().alarms().set(Alarm.CONFIG_FILE, SUBJECT, problem);
    }

    private static List<OutputConfigEntry> entriesBeside(List<RunningOutput> kept, OutputSource source) {
        return source.entries().stream().filter(entry -> !names(kept).contains(entry.name())).toList();
    }

    /// @param kept the outputs that stay open; those that have to finish first are added
    private void change(OutputSource source, List<RunningOutput> kept) throws IOException, CommandException {
        for (OutputService.Observer observer : observers) {
            Optional<String> obstacle = observer.obstacle();
            if (obstacle.isPresent()) {
                throw CommandException.failed(obstacle.get());
            }
        }
        source.checkHeap();
        List<PreparedOutput> fresh = prepare(source, entriesBeside(kept, source));

        WalPosition at = beginChange(fresh);
        kept.addAll(beginFinishing(fresh, kept, at, source));
        fresh.removeIf(output -> names(kept).contains(output.config.name()));
        List<RunningOutput> leaving = running.stream().filter(output -> !kept.contains(output)).toList();
        awaitRemoved(leaving, source, at);
        var _ = plan(fresh, kept, at, source); // it may refuse the change
        for (RunningOutput output : leaving) {
            output.close();
        }
        // An erasure must not miss dead letters whose directory is being renamed.
        synchronized (context.deadLetters()) {
            closeCursorsExcept(kept);
            plan(fresh, kept, at, source).apply();
            open(fresh, kept, source);
        }
        start(running.stream().filter(output -> !kept.contains(output)).toList(), at);
        endChange();
        LOG.info("outputs changed: now=" + running.stream().map(RunningOutput::name).toList());
    }

    private List<PreparedOutput> prepare(OutputSource source, List<OutputConfigEntry> entries)
            throws CommandException {
        List<PreparedOutput> prepared = new ArrayList<>();
        try {
            for (OutputConfigEntry entry : entries) {
                prepared.add(new PreparedOutput(wiring, source, entry));
            }
        } catch (InvalidConfigFileException e) {
            throw CommandException.usage(String.valueOf(e.getMessage()), e);
        }
        return prepared;
    }

    /// The copy of the WAL learns the new outputs at once, so that it keeps their rows.
    private WalPosition beginChange(List<PreparedOutput> fresh) {
        cursors.pauseRecycling();
        WalPosition at = changeAt == null ? context.node().wal().durable() : changeAt;
        changeAt = at;
        fresh.forEach(output -> doneBytes.putIfAbsent(output.config.name(), at::bytes));
        return at;
    }

    private void endChange() {
        running.forEach(output -> doneBytes.put(output.name(), output.follower::doneBytes));
        doneBytes.keySet().retainAll(names(running));
        finishing.retain(running);
        changeAt = null;
        cursors.resumeRecycling();
    }

    /// @return the outputs whose change has to wait
    private List<RunningOutput> beginFinishing(
            List<PreparedOutput> fresh, List<RunningOutput> kept, WalPosition at, OutputSource source)
            throws IOException {
        Set<OutputDirectory> renamed = files.renamed(configs(fresh), names(kept));
        List<RunningOutput> atWork = new ArrayList<>();
        for (RunningOutput output : running) {
            if (output.keepsTraces() && !kept.contains(output) && !renamed.contains(output.directory)
                    && configs(fresh).stream().noneMatch(next -> takesOverWaitingRows(next, output.prepared.config))) {
                finishing.begin(output, at, source);
                if (finishing.isAtWork(output, source)) {
                    atWork.add(output);
                }
            }
        }
        return atWork;
    }

    /// A selection that keeps more must judge the waiting rows too, or it would get only the ends of its traces. The
    /// traces that the former one has found stay kept.
    private static boolean takesOverWaitingRows(OutputConfig next, OutputConfig former) {
        return next.name().equals(former.name()) && (next.selection().equals(former.selection())
                || next.selection().mayKeepMoreThan(former.selection()));
    }

    private void awaitRemoved(List<RunningOutput> leaving, OutputSource source, WalPosition at) throws IOException {
        long deadline = wiring.clocks().monotonicNanos() + CATCH_UP.toNanos();
        for (RunningOutput output : leaving) {
            boolean isRemoved = source.entries().stream().noneMatch(entry -> entry.name().equals(output.name()));
            while (isRemoved && !output.keepsTraces() && !output.isClosing() && !output.isFailing()
                    && wiring.clocks().monotonicNanos() - deadline < 0
                    && cursors.hasUndelivered(output.follower.name(), at)) {
                wiring.clocks().pause(POLL_NANOS);
            }
        }
    }

    private OutputReconciler.Plan plan(
            List<PreparedOutput> fresh, List<RunningOutput> kept, WalPosition at, OutputSource source)
            throws IOException, CommandException {
        return files.plan(configs(fresh), names(kept), name -> finishing.end(name, source).orElse(at),
                wiring.get(ArchiveSettings.ARCHIVE_ENABLED));
    }

    private static List<OutputConfig> configs(List<PreparedOutput> outputs) {
        return outputs.stream().map(output -> output.config).toList();
    }

    private static Set<String> names(List<RunningOutput> outputs) {
        return outputs.stream().map(RunningOutput::name).collect(Collectors.toSet());
    }

    /// That includes the cursors that a failed attempt has opened.
    private void closeCursorsExcept(List<RunningOutput> kept) throws IOException {
        cursors.close(cursor -> Stream.of(OutputDirectory.FOLLOWER_PREFIX, KeptTraceFinder.PREFIX)
                .anyMatch(cursor.name()::startsWith) && !cursorsOf(kept).contains(cursor));
    }

    static List<FollowerCursor> cursorsOf(List<RunningOutput> outputs) {
        return outputs.stream().flatMap(output -> output.cursors().stream()).toList();
    }

    private void open(List<PreparedOutput> fresh, List<RunningOutput> kept, OutputSource source) throws IOException {
        List<RunningOutput> all = new ArrayList<>(kept);
        try {
            for (PreparedOutput output : fresh) {
                all.add(new RunningOutput(context, output, openingOf(output.config, source), this::running));
            }
            directories = OutputDirectory.all(context.disk(), wiring.directory().path());
            gaps = files.gapsOf(all.stream().map(output -> output.directory).toList());
            Map<String, Path> removed = directories.stream().filter(each -> !names(all).contains(each.name()))
                    .collect(Collectors.toMap(OutputDirectory::name, OutputDirectory::letters));
            context.deadLetters().outputsAre(names(all), removed);
        } catch (IOException e) {
            closeAll(all.subList(kept.size(), all.size()));
            throw e;
        }
        all.forEach(output -> output.handoff.limitWindow(Handoff.MAX_WINDOW / all.size()));
        all.sort(Comparator.comparingInt(output -> source.entries().indexOf(output.prepared.entry)));
        running = List.copyOf(all);
    }

    private Opening openingOf(OutputConfig output, OutputSource source) {
        boolean replaces = running.stream().filter(RunningOutput::keepsTraces).map(each -> each.prepared.config)
                .filter(former -> source.entries().stream().noneMatch(entry -> entry.name().equals(former.name())))
                .anyMatch(former -> former.address().equals(output.address())
                        && output.selection().mayKeepMoreThan(former.selection()));
        return !isChanging() ? Opening.START : replaces ? Opening.REPLACEMENT : Opening.CHANGE;
    }

    private void start(List<RunningOutput> fresh, WalPosition at) throws IOException {
        try {
            for (OutputService.Observer observer : observers) {
                observer.changed(at.bytes());
            }
        } catch (IOException e) {
            closeAll(fresh);
            throw e;
        }
        context.deadLetters().takeOver();
        fresh.forEach(RunningOutput::start);
    }

    private static void closeAll(List<RunningOutput> outputs) throws IOException {
        for (RunningOutput output : outputs) {
            output.close();
        }
    }
}
