package io.openwit.storage.peers;

import io.openwit.base.model.NodeId;
import io.openwit.base.model.Signal;
import io.openwit.storage.files.Store;
import io.openwit.storage.lake.Lake;
import io.openwit.storage.lake.ledger.PeerTable.Peer;
import io.openwit.storage.lake.scan.LakeScan;
import io.openwit.storage.peers.PeerMessages.Ticket;
import io.openwit.storage.sql.NeededTimes;
import io.openwit.storage.sql.OtherLandings;
import io.openwit.storage.sql.Visible;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;

/// Asks the other storage nodes of a lake for their landed batches. Thread-safe.
public final class Peers implements OtherLandings {
    private final Store store;
    private final NodeId self;
    private final LakeScan scan;
    private final RandomGenerator random;
    private final Executor threads;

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
        String ticket = new Ticket(needed, visible).encode();
        List<Peer> peers = scan.peers(deadlineNanos);
        PeerAnswers answers = new PeerAnswers(store, random, deadlineNanos);
        peers.stream().filter(peer -> !peer.node().equals(self)).forEach(peer -> answers.ask(peer, ticket, threads));
        return answers;
    }
}
