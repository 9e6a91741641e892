package io.openwit.admin.console.flow;

import static io.openwit.admin.console.flow.JsonFields.object;

import io.openwit.admin.ConsolePage;
import io.openwit.base.model.Clocks;
import io.openwit.follower.metastore.NodeBacklogs.NodeBacklog;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// `/api/flow/nodes`: the backlogs of the other ingest nodes. All viewers share one answer of Postgres, or its failure,
/// for a few seconds.
public final class NodesPage implements ConsolePage {
    static final long KEPT_NANOS = 3_000_000_000L;

    private final Source source;
    private final Clocks clocks;
    private final ReentrantLock asking = new ReentrantLock();

    /// These three are guarded by [#asking].
    private List<NodeBacklog> nodes = List.of();

    private @Nullable IOException failure;
    private long staleNanos;

    /// Asks Postgres.
    @FunctionalInterface
    public interface Source {
        List<NodeBacklog> read() throws IOException;
    }

    public NodesPage(Source source, Clocks clocks) {
        this.source = source;
        this.clocks = clocks;
        staleNanos = clocks.monotonicNanos();
    }

    @Override
    public Map<String, @Nullable Object> answer(Question question) throws IOException {
        return object().put("nodes", nodes().stream().map(NodesPage::node).toList()).map();
    }

    private List<NodeBacklog> nodes() throws IOException {
        asking.lock();
        try {
            if (clocks.monotonicNanos() - staleNanos >= 0) {
                ask();
            }
            if (failure != null) {
                throw new IOException(failure.getMessage(), failure);
            }
            return nodes;
        } finally {
            asking.unlock();
        }
    }

    private void ask() {
        try {
            nodes = source.read();
            failure = null;
        } catch (IOException e) {
            failure = e;
        }
        staleNanos = clocks.monotonicNanos() + KEPT_NANOS;
    }

    private static Map<String, @Nullable Object> node(NodeBacklog node) {
        return object()
                .put("node", node.node())
                .put("as_of", node.asOf())
                // Postgres does not know which segments the node has recycled.
                .put("wal", object().put("oldest", (Object) null).put("end", node.end()).map())
                .put("followers", node.followers().stream()
                        .map(follower -> object()
                                .put("name", follower.name())
                                .put("lag_bytes", follower.bytes())
                                .put("lag_rows", follower.rows())
                                .put("age_seconds", follower.age().toMillis() / 1e3)
                                .map())
                        .toList())
                .map();
    }
}
