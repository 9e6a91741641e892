package io.openwit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.cluster.control.ControlPlaneStore;
import io.openwit.cluster.control.RoutingPlanner;
import io.openwit.disk.FileSystemDisk;
import io.openwit.job.Job;
import io.openwit.model.Clocks;
import io.openwit.model.ClusterView;
import io.openwit.model.DrainCommandRecord;
import io.openwit.model.IngestRoutingExclusions;
import io.openwit.model.NodeId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Whether an operator wants this node to be empty, and how far it is.
///
/// Nodes that share a Postgres keep the desired state there. Other nodes follow the plan of the control plane. A
/// command at this node itself works without both. The desired state is also in a file, so that a restarted node goes
/// on draining, and never takes work in between. Only a later [DrainCommandRecord] ends a drain. Thread-safe.
///
/// A cluster forgets a drain if Postgres and the node's disk are both lost while no control node runs.
public final class DrainState {
    private static final Logger LOG = Logger.getLogger(DrainState.class.getName());
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    /// Limits how long a start waits for a Postgres that does not answer.
    private static final Duration FIRST_STEP = Duration.ofSeconds(2);

    /// @param own whether the command came to this node itself, and Postgres or the control plane do not have it yet
    private record DesiredState(DrainCommandRecord order, boolean own) {
        static final DesiredState NONE = new DesiredState(DrainCommandRecord.NONE, false);
        private static final Pattern MICROS = Pattern.compile("[0-9]{1,18}");

        /// The file of an earlier release may have no time.
        static DesiredState parse(String text) {
            Matcher micros = MICROS.matcher(text);
            return new DesiredState(
                    new DrainCommandRecord(text.startsWith("drain"),
                            micros.find() ? Long.parseLong(micros.group()) : 0),
                    text.endsWith("own"));
        }

        boolean drains() {
            return order.drains();
        }

        @Override
        public String toString() {
            return (drains() ? "drain " : "work ") + order.micros() + (own ? " own" : "");
        }
    }

    private final NodeId node;
    private final Path file;
    private final Duration quiet;
    private final Clocks clocks;
    private final Job job;
    private final List<Consumer<Boolean>> listeners = new CopyOnWriteArrayList<>();
    private final List<BooleanSupplier> conditions = new CopyOnWriteArrayList<>();
    private final List<Supplier<List<String>>> laggards = new CopyOnWriteArrayList<>();
    private final CountDownLatch stepped = new CountDownLatch(1);
    private volatile DesiredState desired;
    private volatile Optional<ControlPlaneStore> store = Optional.empty();
    private volatile Supplier<ClusterView> view = () -> new ClusterView(List.of());

    /// Since when the node has had nothing left. Written by the loop; -1 while it has something left.
    private volatile long emptySince = -1;

    /// Reads whether the node drained at its last stop.
    ///
    /// @param quiet how long the node must have no work until it counts as empty, because clients may go on sending
    public DrainState(NodeId node, Path file, Duration quiet, Clocks clocks) throws IOException {
        this.node = node;
        this.file = file;
        this.quiet = quiet;
        this.clocks = clocks;
        job = Job.every(INTERVAL, clocks, this::step);
        desired = Files.exists(file) ? DesiredState.parse(Files.readString(file).strip()) : DesiredState.NONE;
        if (desired.drains()) {
            LOG.warning("the node goes on draining, and " + untilUndrain());
        }
    }

    /// Adds a listener that is told at once whether to stop accepting new work. Listeners are called in the order of
    /// adding.
    public void onChange(Consumer<Boolean> listener) {
        listeners.add(listener);
    }

    /// Adds a condition that must hold for the node to count as empty.
    public void waitFor(BooleanSupplier isEmpty) {
        conditions.add(isEmpty);
    }

    /// Adds a source of names for what keeps the node from being empty, such as `output vendor`.
    public void nameLaggards(Supplier<List<String>> names) {
        laggards.add(names);
    }

    /// What the drain waits for, as far as it has a name; empty if the node does not drain.
    public List<String> waitsFor() {
        return drains() ? laggards.stream().flatMap(names -> names.get().stream()).toList() : List.of();
    }

    /// Lets [#step] follow the commands that other nodes get. Tells the listeners if the node drained at its last stop.
    ///
    /// @param shared of the nodes that share a Postgres; empty if this node does not
    public void follow(Optional<ControlPlaneStore> shared, Supplier<ClusterView> seen) {
        store = shared;
        view = seen;
        if (drains()) {
            notifyListeners(true);
        }
    }

    /// Waits for the first [#step], so that a drained node with an empty disk is not ready in between.
    public void awaitFirstStep() throws InterruptedException {
        if (!stepped.await(FIRST_STEP.toNanos(), TimeUnit.NANOSECONDS)) {
            LOG.info("the node starts although Postgres has not said yet whether it is drained");
        }
    }

    /// Carries out a command at this node.
    ///
    /// @throws IllegalArgumentException only another node can carry it out; the message says which
    /// @throws IOException the file cannot be written; nothing has changed
    public synchronized void command(boolean drains) throws IOException {
        if (!drains && store.isEmpty() && RoutingPlanner.plan(view.get()).draining().contains(node)) {
            throw new IllegalArgumentException("the control plane drains " + node + ": call `openwit undrain " + node
                    + "` with --url of a control node or an ingest node");
        }
        DrainCommandRecord order = new DrainCommandRecord(drains, desired.order().micros());
        change(desired, new DesiredState(order, drains || store.isPresent()));
        job.runSoon();
    }

    public boolean drains() {
        return desired.drains();
    }

    /// Says why the node takes no work, and what ends that; empty if it does not drain.
    public Optional<String> explain() {
        List<String> awaited = waitsFor();
        String waits = awaited.isEmpty() ? "" : "; it still has rows for " + String.join(", ", awaited);
        return drains()
                ? Optional.of("an operator has drained this node, so it " + untilUndrain() + waits)
                : Optional.empty();
    }

    private String untilUndrain() {
        return "takes no new work until `openwit undrain " + node + "`";
    }

    /// Whether the node drains and has nothing left.
    public boolean isEmpty() {
        long since = emptySince;
        return drains() && since != -1 && clocks.monotonicNanos() - since >= quiet.toNanos();
    }

    /// Takes a [#step] once a second, and after each command.
    public Job job() {
        return job;
    }

    public void step() {
        DesiredState before = desired;
        DesiredState now = store.isPresent() ? shared(before, store.get()) : planned(before);
        if (!now.equals(before)) {
            try {
                change(before, now);
            } catch (IOException e) {
                LOG.log(Level.WARNING, "the node cannot note whether it drains, and tries again: " + e.getMessage());
            }
        }
        if (!desired.drains() || !conditions.stream().allMatch(BooleanSupplier::getAsBoolean)) {
            emptySince = -1;
        } else if (emptySince == -1) {
            emptySince = clocks.monotonicNanos();
        }
        stepped.countDown();
    }

    private DesiredState shared(DesiredState before, ControlPlaneStore shared) {
        try {
            if (before.own()) {
                return new DesiredState(shared.drain(node, before.drains(), before.order()), false);
            }
            return new DesiredState(shared.reconcile(node, before.order(), shared.orders()), false);
        } catch (IOException e) {
            LOG.log(Level.FINE, "Postgres does not say whether the node drains, so nothing changes", e);
            return before;
        }
    }

    private DesiredState planned(DesiredState before) {
        IngestRoutingExclusions exclusions = RoutingPlanner.plan(view.get());
        if (exclusions.equals(IngestRoutingExclusions.NONE)
                || (before.own() && !exclusions.draining().contains(node))) {
            return before;
        }
        return new DesiredState(before.order().updatedBy(exclusions.order(node)), false);
    }

    /// Does nothing if a command came in between.
    private synchronized void change(DesiredState before, DesiredState now) throws IOException {
        if (desired != before) {
            return;
        }
        new FileSystemDisk().replace(file, ByteBuffer.wrap(now.toString().getBytes(UTF_8)));
        desired = now;
        if (now.drains() != before.drains()) {
            LOG.info(now.drains() ? "the node drains, and " + untilUndrain() : "the node takes work again");
            notifyListeners(now.drains());
        }
    }

    private void notifyListeners(boolean drains) {
        listeners.forEach(listener -> listener.accept(drains));
    }
}
