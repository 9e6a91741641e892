package io.openwit.node;

import io.openwit.admin.AdminApi;
import io.openwit.config.ConfigKeys;
import io.openwit.config.rules.GossipRules;
import io.openwit.control.ControlStore;
import io.openwit.model.ClusterView;
import io.openwit.model.MemberState;
import io.openwit.model.RoutingPlan;
import io.openwit.process.CommandException;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// This process in its cluster: it tells the others its state and load, drains when an operator wants that, and may lead
/// the control plane. A node that belongs to no cluster sees only itself, and can be drained as well.
final class ClusterPart {
    /// How long no request may come to a draining gateway until it counts as empty.
    private static final Duration GATEWAY_QUIET = Duration.ofSeconds(5);

    /// The parts of this process, for those that look at them while the process runs.
    ///
    /// @param state of the whole process, without regard to drains
    /// @param ingest null until it has started, and in a process without one
    /// @param gateway null until it has started, and in a process without one
    /// @param kafka null until it is read, and in a process that reads no topic
    /// @param storage null until it has started, and in a process without one
    record Parts(
            Supplier<MemberState> state,
            Supplier<@Nullable IngestPart> ingest,
            Supplier<@Nullable GatewayPart> gateway,
            Supplier<@Nullable KafkaDoor> kafka,
            Supplier<@Nullable StoragePart> storage) {
        /// Requests of clients, or batches of gateways, that have no answer yet.
        int waiting() {
            GatewayPart gatewayPart = gateway.get();
            IngestPart ingestPart = ingest.get();
            return Math.max(
                    gatewayPart == null ? 0 : gatewayPart.gateway().waiting(),
                    ingestPart == null ? 0 : ingestPart.node().waiting());
        }

        boolean isEmpty() {
            IngestPart ingestPart = ingest.get();
            return ingestPart == null
                    ? waiting() == 0
                    : ingestPart.node().waiting() == 0 && ingestPart.lagBytes() == 0;
        }
    }

    private final Wiring wiring;
    private final Parts parts;
    private final LongSupplier epoch;
    private final @Nullable GossipPart gossip;
    private final Supplier<ClusterView> view;
    private final DrainPart drain;
    private volatile Optional<MetadataPart> postgres = Optional.empty();
    private volatile Optional<ControlStore> store = Optional.empty();
    private volatile @Nullable ControlPart control;

    /// Joins the cluster.
    ///
    /// @param epoch higher than at any earlier start of this node, or 0 while it is not known
    ClusterPart(Wiring wiring, LongSupplier epoch, Parts parts) throws CommandException, IOException {
        this.wiring = wiring;
        this.epoch = epoch;
        this.parts = parts;
        OwnMember own = new OwnMember(wiring, epoch, this::now);
        drain = DrainPart.open(wiring, new DrainPart.Work(
                this::refuse, parts::isEmpty, wiring.role().hasIngest() ? Duration.ZERO : GATEWAY_QUIET));
        gossip = GossipPart.start(wiring, own).orElse(null);
        GossipPart joined = gossip;
        view = joined == null ? own::alone : joined::view;
    }

    /// Follows the wishes of operators. Refuses new work at once if the node drained at its last stop. Call it after the
    /// ingest node has started, and before any door opens.
    ///
    /// @param database empty if this process uses none
    void follow(Optional<MetadataPart> database) {
        postgres = database;
        store = gossip != null && GossipRules.sharesPostgres(wiring.config())
                ? database.map(MetadataPart::control)
                : Optional.empty();
        drain.follow(store, view);
    }

    void stopFollowing() {
        drain.stop();
    }

    /// What gossip knows; empty if this node belongs to no cluster.
    Optional<Supplier<ClusterView>> members() {
        return gossip == null ? Optional.empty() : Optional.of(view);
    }

    /// All members that have answered this node while it joined the cluster; empty if it belongs to none.
    Optional<ClusterView> firstView() throws InterruptedException {
        GossipPart joined = gossip;
        return joined == null ? Optional.empty() : Optional.of(joined.firstView());
    }

    /// A gateway goes on answering while it drains, because clients may know no other one. It only says that it is not
    /// ready, so that load balancers leave it out.
    private void refuse(boolean wanted) {
        IngestPart ingest = parts.ingest().get();
        if (ingest != null) {
            ingest.node().drain(wanted);
        }
        tellDoors();
        announce();
        KafkaDoor kafka = parts.kafka().get();
        if (kafka != null) {
            kafka.drain(wanted);
        }
    }

    /// Whether an operator wants this node to be empty.
    boolean drains() {
        return drain.drains();
    }

    /// Tells the clients of the gRPC health service whether this node takes work.
    void tellDoors() {
        GatewayPart gateway = parts.gateway().get();
        if (gateway != null) {
            gateway.ready(state() == MemberState.READY);
        }
    }

    /// What this node does at the moment.
    MemberState state() {
        MemberState state = parts.state().get();
        return state == MemberState.READY && drain.drains() ? MemberState.DRAINING : state;
    }

    private OwnMember.Now now() {
        MemberState state = state();
        int waiting = parts.waiting();
        if (state == MemberState.DRAINING) {
            waiting = drain.isEmpty() ? 0 : Math.max(1, waiting);
        }
        ControlPart leading = control;
        return new OwnMember.Now(state, waiting, leading == null ? RoutingPlan.NONE : leading.plan());
    }

    /// Tells the other members at once what has changed.
    void announce() {
        GossipPart joined = gossip;
        if (joined != null) {
            joined.announce();
        }
    }

    /// Takes part in the control plane, if the role has it. A node with no other role waits for Postgres; its admin
    /// address is open meanwhile, and shows the alarm.
    ///
    /// @return whether it takes part; then [#stopControl] has to be called
    boolean startControl() throws CommandException, InterruptedException {
        GossipPart joined = gossip;
        if (joined == null || store.isEmpty() || !GossipRules.canLead(wiring.config())) {
            return false;
        }
        if (!wiring.role().hasIngest()) {
            postgres.orElseThrow().await();
        }
        control = ControlPart.start(wiring, store.get(), joined, epoch.getAsLong());
        return true;
    }

    void stopControl() {
        ControlPart part = control;
        if (part != null) {
            part.stop();
        }
    }

    /// For the admin address.
    AdminApi.Cluster page() {
        return new ClusterPage(
                wiring.get(ConfigKeys.NODE_ID_KEY), view, drain, store,
                () -> Optional.ofNullable(control).ifPresent(ControlPart::wake));
    }

    /// Leaves the cluster.
    void stop() {
        GossipPart joined = gossip;
        if (joined != null) {
            joined.stop();
        }
    }
}
