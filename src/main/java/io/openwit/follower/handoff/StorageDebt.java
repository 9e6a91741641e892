package io.openwit.follower.handoff;

import io.openwit.base.disk.Disk;
import io.openwit.wal.WalPosition;
import io.openwit.wal.WalVerifier;
import io.openwit.wal.WalVerifier.StoredBatch;
import java.io.IOException;
import java.util.BitSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/// Divides the [OwedBatches] of a lost node among the endpoints that an operator names. Owned by one thread.
public final class StorageDebt implements ReplayDebt {
    private final OwedBatches owed;
    private final Consumer<String> undelivered;
    private final Map<Destination, Resender> connections = new LinkedHashMap<>();

    /// Whether the only connection takes the batches of all endpoints of the node.
    private final boolean oneTakesAll;

    /// Endpoints of the node that no connection leads to, and that were reported.
    private final Set<Destination> unnamed = new HashSet<>();

    /// Opens the connection to an endpoint.
    public interface Connector {
        Resender connect(Destination endpoint) throws IOException;
    }

    /// @param endpoints each gets the batches that the node has assigned to an endpoint with this name or address. A
    ///     single one gets all batches, unless it is one of several that the node has
    /// @param undelivered takes a line for each endpoint of the node that is owed batches and is not among them
    /// @throws IOException the WAL or a token file cannot be read
    public StorageDebt(
            Disk disk, WalVerifier wal, List<Destination> endpoints, Connector connector, Consumer<String> undelivered)
            throws IOException {
        this.undelivered = undelivered;
        owed = OwedBatches.read(disk, wal, endpoints);
        oneTakesAll = endpoints.size() == 1 && endpoints.stream().noneMatch(owed::isOneOfSeveral);
        try {
            for (Destination endpoint : endpoints) {
                connections.put(endpoint, connector.connect(endpoint));
            }
        } catch (IOException | RuntimeException e) {
            connections.values().forEach(Resender::close);
            throw e;
        }
    }

    /// Whether the files of a WAL show a handoff to storage. A node with `handoff.enabled: false` has never written a
    /// list of endpoints, or has released their followers.
    public static boolean hasHandoff(Disk disk, WalVerifier wal) throws IOException {
        return wal.followers().keySet().stream().anyMatch(Destination::isFollower)
                || disk.exists(wal.directory().resolve(EndpointFile.NAME))
                        && wal.released().stream().noneMatch(Destination::isFollower);
    }

    @Override
    public WalPosition first() {
        return owed.first();
    }

    @Override
    public List<Resender> connections() {
        return List.copyOf(connections.values());
    }

    @Override
    public BitSet rowsOf(StoredBatch batch) {
        return owed.owedTo(batch).isPresent() ? batch.keep() : new BitSet();
    }

    @Override
    public Optional<Resender> connectionFor(StoredBatch batch) {
        Destination owner = owed.owedTo(batch).orElseThrow();
        Optional<Destination> to = choose(List.copyOf(connections.keySet()), owner, oneTakesAll);
        if (to.isEmpty() && unnamed.add(owner)) {
            undelivered.accept("the batches of the node's endpoint " + owner + " are not sent: add --endpoint "
                    + owner.name() + "=grpc://HOST:PORT");
        }
        return to.map(connections::get);
    }

    /// The one of an operator's endpoints that gets the batches of a node's endpoint, by the rule of the constructor.
    ///
    /// @param ofNode all endpoints of the node
    public static Optional<Destination> choose(List<Destination> named, Destination owner, List<Destination> ofNode) {
        boolean oneTakesAll =
                named.size() == 1 && (ofNode.size() == 1 || ofNode.stream().noneMatch(named.getFirst()::standsFor));
        return choose(named, owner, oneTakesAll);
    }

    /// The endpoint with the name of `owner`, or else the one with its address.
    public static Optional<Destination> choose(List<Destination> named, Destination owner, boolean oneTakesAll) {
        return named.stream().filter(each -> each.name().equals(owner.name())).findFirst()
                .or(() -> named.stream().filter(each -> oneTakesAll || each.standsFor(owner)).findFirst());
    }
}
