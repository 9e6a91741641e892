package io.openwit.gateway;

import io.openwit.model.Clocks;
import io.openwit.model.FailureText;
import io.openwit.model.Outcome;
import io.openwit.model.Outcome.Rejected;
import io.openwit.model.Outcome.Rejected.Cause;
import io.openwit.model.Outcome.Unavailable;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/// Ends the retries of requests on which OpenWit's own code fails. Thread-safe.
///
/// After the first failure the client may try again, because another request in the same batch may be the cause. The
/// second time the request gets batches of its own. If it fails again, it is kept as a dead letter, and its client is
/// told so.
///
/// Under rules for secrets no request is kept, because the code that would remove its secrets may be the code that has
/// failed. The client continues to get *Unavailable*, and so keeps the request itself.
final class PoisonRequestTracker {
    /// Most remembered failures; beyond it, the oldest one is forgotten. Each takes about 100 bytes.
    static final int MAX_REMEMBERED = 1 << 14;

    /// Larger requests are not kept, because a dead letter takes several times its size on the heap. Their clients
    /// continue to get *Unavailable*.
    static final int MAX_KEPT_BYTES = 16 << 20;

    private final RejectedRowSink rejects;
    private final BooleanSupplier hidesSecrets;
    private final Clocks clocks;

    /// The checksums of failed requests, oldest first. If two contents have the same checksum, one of them may be kept
    /// at its first failure.
    private final SequencedSet<Long> contents = new LinkedHashSet<>();

    private volatile boolean empty = true;

    /// Set while a request is being kept. Only one is kept at a time, to limit the memory for copies.
    private final AtomicBoolean keeping = new AtomicBoolean();

    PoisonRequestTracker(RejectedRowSink rejects, BooleanSupplier hidesSecrets, Clocks clocks) {
        this.rejects = rejects;
        this.hidesSecrets = hidesSecrets;
        this.clocks = clocks;
    }

    boolean hasFailed(long content) {
        return !empty && contains(content);
    }

    private synchronized boolean contains(long content) {
        return contents.contains(content);
    }

    private synchronized void add(long content) {
        contents.add(content);
        if (contents.size() > MAX_REMEMBERED) {
            contents.removeFirst();
        }
        empty = false;
    }

    /// Turns the outcome of a request into the answer for its client.
    ///
    /// @param again whether the same content had failed before; then the request's body still has its bytes
    CompletableFuture<Outcome> answer(ExportRequest request, long content, boolean again, Outcome outcome) {
        if (!(outcome instanceof Unavailable(_, Throwable error)) || error == null) {
            return CompletableFuture.completedFuture(outcome);
        }
        if (!again) {
            add(content);
            return CompletableFuture.completedFuture(outcome);
        }
        if (request.body().length() > MAX_KEPT_BYTES || hidesSecrets.getAsBoolean()
                || !keeping.compareAndSet(false, true)) {
            return CompletableFuture.completedFuture(outcome);
        }
        String reason = "internal error in OpenWit: " + FailureText.of(error);
        byte[] value = Arrays.copyOf(request.body().array(), request.body().length());
        RejectedRowSink.Rows whole = new RejectedRowSink.Rows(0, reason, request.encoding(), value, false);
        // Called from a stage, so that an exception also reaches the next one.
        return CompletableFuture.completedFuture(List.of(whole))
                .thenCompose(
                        rows -> rejects.keep(new RejectedRowSink.Rejection(request, clocks.wallNanos(), null, rows)))
                .whenComplete((_, _) -> keeping.set(false))
                .thenApply(kept -> kept
                        ? new Rejected(
                                Cause.MALFORMED, "OpenWit failed on this request twice and keeps it as a dead letter")
                        : outcome);
    }
}
