package io.openwit.storage.receive;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.openwit.base.model.BatchId;
import io.openwit.storage.files.KnownBatches;
import io.openwit.storage.files.PublishedBatches;
import io.openwit.storage.files.Retention;
import io.openwit.wire.flight.BatchLookup;
import io.openwit.wire.flight.BatchLookup.Wanted;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/// Answers a [BatchLookup]: which of the batches this storage has never taken, although it would still keep their rows.
/// Thread-safe.
final class LookupService {
    private final String start = UUID.randomUUID().toString();
    private final KnownBatches known;
    private final Retention retention;

    LookupService(KnownBatches known, Retention retention) {
        this.known = known;
        this.retention = retention;
    }

    /// Names this start of storage in each answer. A repair of the lake changes the name too, so that senders search
    /// for lost rows.
    String start() {
        long repair = known.published().map(PublishedBatches::repair).orElse(0L);
        return repair == 0 ? start : start + "-" + repair;
    }

    /// Serves a call whose sender has access.
    ServerCall.Listener<byte[]> serve(ServerCall<byte[], byte[]> call) {
        call.request(1);
        return new ServerCall.Listener<>() {
            @Override
            public void onMessage(byte[] question) {
                call.close(answer(call, question), new Metadata());
            }
        };
    }

    private Status answer(ServerCall<byte[], byte[]> call, byte[] question) {
        Set<BatchId> missing;
        try {
            missing = missing(BatchLookup.parseQuestion(question));
        } catch (IllegalArgumentException e) {
            return Status.INVALID_ARGUMENT.withDescription(e.getMessage());
        } catch (IOException e) {
            return Status.UNAVAILABLE.withDescription(e.getMessage());
        }
        call.sendHeaders(new Metadata());
        call.sendMessage(BatchLookup.encode(new BatchLookup.Answer(start(), missing)));
        return Status.OK;
    }

    private Set<BatchId> missing(List<Wanted> batches) throws IOException {
        boolean wasComplete = known.remembersAll();
        Set<BatchId> missing = new HashSet<>();
        for (Wanted batch : batches) {
            if (retention.keeps(batch.tenant(), batch.day()) && !known.hasTaken(batch.id())) {
                missing.add(batch.id());
            }
        }
        // An incomplete index takes every batch for known, and a look-up can find the damage that makes it incomplete.
        if (!wasComplete || !known.remembersAll()) {
            throw new IOException("storage is rebuilding its index of batches");
        }
        Optional<PublishedBatches> lake = known.published();
        return lake.isPresent() ? lake.get().missing(missing) : missing;
    }
}
