package io.openwit.gateway;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

/// Keeps dead letters in memory.
public final class FakeRejects implements RejectedRowSink {
    public final List<Rows> kept = new CopyOnWriteArrayList<>();

    /// Whether further letters are kept.
    volatile boolean hasRoom = true;

    @Override
    public int maxBytes(ExportRequest request) {
        return 1 << 20;
    }

    @Override
    public CompletableFuture<Boolean> keep(ExportRequest request, List<Rows> rows) {
        return CompletableFuture.completedFuture(hasRoom && kept.addAll(rows));
    }
}
