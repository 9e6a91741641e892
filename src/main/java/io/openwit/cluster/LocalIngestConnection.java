package io.openwit.cluster;

import io.openwit.base.model.BatchConsumer;
import io.openwit.base.model.BatchHeader;
import io.openwit.base.model.FingerprintKey;
import io.openwit.base.model.RowMask;
import io.openwit.cluster.IngestNodeRouteUpdater.Connection;
import io.openwit.wal.ingest.IngestNode;
import java.util.Optional;
import java.util.concurrent.Future;

/// Reaches the ingest node of this process by a direct call. Thread-safe.
public record LocalIngestConnection(IngestNode node) implements Connection {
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
}
