package io.openwit.gateway;

import io.openwit.base.model.BatchConsumer;
import java.util.function.BooleanSupplier;

/// An ingest node as the destination of batches. Open batches are kept by route, not by an index of the routing table,
/// so a change of the table never gives them to another node by mistake.
///
/// @param name of the node in the routing table
/// @param failing whether the node is known to fail at this moment, which the routing table shows only a little later.
///     Thread-safe
public record IngestNodeRoute(String name, BatchConsumer node, BooleanSupplier failing) {
    /// A route whose failures are not watched.
    public IngestNodeRoute(String name, BatchConsumer node) {
        this(name, node, () -> false);
    }

    @Override
    public String toString() {
        return name;
    }
}
