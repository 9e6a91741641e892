package io.openwit.storage.peers;

import io.openwit.base.model.BatchId;
import io.openwit.base.model.NodeId;
import io.openwit.base.model.Signal;
import io.openwit.storage.files.Catalogue;
import io.openwit.storage.files.LandedBatch;
import io.openwit.storage.files.Store;
import io.openwit.storage.lake.Lake;
import io.openwit.storage.lake.ledger.PeerTable.Peer;
import io.openwit.storage.lake.scan.LakeScan;
import io.openwit.storage.peers.PeerMessages.Ticket;
import io.openwit.storage.sql.LandedPart.Named;
import io.openwit.storage.sql.NeededTimes;
import io.openwit.storage.sql.OtherLandings;
import io.openwit.storage.sql.QueryFailedException;
import io.openwit.storage.sql.Visible;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Asks the other storage nodes of a lake for their landed batches. Thread-safe.
public final class Peers implements OtherLandings {
    private final Store store;
    private final NodeId self;
    private final LakeScan scan;
    private final RandomGenerator random;
    private final Executor threads;

    /// @param landed the asked names that a landed batch has as its id or its origin
    /// @param silent the nodes that have not answered, and may have further ones
    public record Found(Set<BatchId> landed, List<NodeId> silent) {}

    /// @param random thread-safe
    /// @param threads run each task on a thread of its own
    public Peers(Store store, Lake lake, RandomGenerator random, Executor threads) {
        this.store = store;
        self = lake.node();
        scan = new LakeScan(lake, threads, store.clocks);
        this.random = random;
        this.threads = threads;
    }

    @Override
    public Asked ask(Map<Signal, NeededTimes> needed, Visible visible, long deadlineNanos) throws IOException {
        return askAll(new Ticket(needed, visible).encode(), deadlineNanos);
    }

    /// Finds the names that are landed on any node, this one included. Ask for the claims afterwards: a batch that has
    /// left its landing file by then is claimed.
    ///
    /// @throws IOException Postgres does not tell the nodes, or they have too many batches
    public Found landedAnywhere(Set<BatchId> names) throws IOException {
        long deadlineNanos = store.clocks.monotonicNanos() + store.config.queryTimeout().toNanos();
        try (PeerAnswers answers = askAll(PeerMessages.NAMES, deadlineNanos)) {
            var _ = answers.await();
            return new Found(
                    Stream.concat(landedOn(store).stream(), answers.names())
                            .flatMap(batch -> LandedBatch.names(batch.id(), batch.origin()).stream())
                            .filter(names::contains)
                            .collect(Collectors.toSet()),
                    answers.silent());
        } catch (QueryFailedException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private PeerAnswers askAll(String ticket, long deadlineNanos) throws IOException {
        List<Peer> peers = scan.peers(deadlineNanos);
        PeerAnswers answers = new PeerAnswers(store, random, deadlineNanos);
        peers.stream().filter(peer -> !peer.node().equals(self)).forEach(peer -> answers.ask(peer, ticket, threads));
        return answers;
    }

    static List<Named> landedOn(Store store) {
        Catalogue.ViewWithLandings moment = store.catalogue.viewWithLandings(_ -> false);
        moment.view().close();
        return moment.pending().stream()
                .flatMap(landing -> landing.batches().stream())
                .map(batch -> new Named(batch.id(), batch.origin()))
                .toList();
    }
}
