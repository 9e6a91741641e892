package io.openwit.cluster;

import io.openwit.cluster.ClusterRoutes.Connection;
import io.openwit.ingest.IngestNode;
import io.openwit.model.BatchConsumer;
import io.openwit.model.BatchHeader;
import io.openwit.model.FingerprintKey;
import io.openwit.model.RowMask;
import java.util.Optional;
import java.util.concurrent.Future;

/// Reaches the ingest node of this process by a direct call. Thread-safe.
public record DirectConnection(IngestNode node) implements Connection {
    @Override
    public BatchConsumer consumer() {
        return node;
    }

    @Override
    public Future<Optional<RowMask>> recognise(BatchHeader header) {
        return node.recognise(header);
    }

    @Override
    public boolean isFailing() {
        return false;
    }

    @Override
    public Optional<FingerprintKey> fingerprintKey() {
        return Optional.of(node.fingerprintKey());
    }

    @Override
    public void abandon(String why) {
        // A direct call always gets its answer.
    }

    @Override
    public void close() {
        // The ingest node is stopped after the gateway.
    }
}
