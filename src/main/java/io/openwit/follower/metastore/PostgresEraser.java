package io.openwit.follower.metastore;

import static java.util.Objects.requireNonNull;

import io.openwit.base.erase.Eraser;
import io.openwit.base.erase.Erasure;
import io.openwit.base.erase.Place;
import io.openwit.base.model.TenantId;
import io.openwit.wal.Follower;
import io.openwit.wal.Wal;
import java.io.IOException;
import java.util.Optional;

/// Erases the batches of a tenant in Postgres, their failures, and the index of its archive files.
///
/// @param metastore the follower that writes batches to Postgres
public record PostgresEraser(TenantRows rows, Wal wal, Follower metastore) implements Eraser {
    /// Limits the work of one call, so that other erasures get their turn.
    private static final int MAX_TRANSACTIONS = 10;

    @Override
    public Place place() {
        return Place.POSTGRES;
    }

    @Override
    public Optional<String> describe(TenantId tenant) throws IOException {
        long batches = rows.countBatches(tenant, wal.node());
        return batches == 0
                ? Optional.empty()
                : Optional.of("batches: " + batches + (batches == TenantRows.MAX_COUNTED ? " or more" : ""));
    }

    @Override
    public Work begin(Erasure erasure) {
        // The metastore may have read batches before the order, and write them later.
        long walEnd = wal.durable().bytes();
        TenantRows.Share share = new TenantRows.Share(
                erasure.tenant(), requireNonNull(erasure.cuts().get(wal.node())), erasure.takingPart(),
                erasure.ordered());
        return () -> {
            if (metastore.doneBytes() < walEnd) {
                return Optional.of("Postgres does not have all earlier batches yet; see alarm postgres-unreachable");
            }
            for (int i = 0; i < MAX_TRANSACTIONS; i++) {
                if (rows.deleteSomeBatches(share)) {
                    rows.deleteArchiveFiles(share);
                    return Optional.empty();
                }
            }
            return Optional.of("the batches are being deleted");
        };
    }
}
