package io.openwit.admin.erase;

import io.openwit.erase.Eraser;
import io.openwit.erase.ErasurePlace;
import io.openwit.erase.ErasureRunner;
import io.openwit.erase.TenantErasureRecord;
import io.openwit.ingest.IngestNode;
import io.openwit.model.BatchId;
import io.openwit.model.TenantId;
import io.openwit.stepper.TaskMailbox;
import io.openwit.wal.Wal;
import io.openwit.walcopy.WalCopySweeper;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Makes the cut of an erasure in the WAL, and takes the segments before it off the disk, and out of the copy.
///
/// The copy then also lacks the delivered rows of all other tenants from before the cut, so a restored backup cannot
/// get those rows from the copy.
///
/// @param writer runs tasks between the groups of the WAL's writer
/// @param copy empty without a copy of the WAL
public record WalEraser(IngestNode node, TaskMailbox writer,
        Optional<WalCopySweeper> copy) implements Eraser, ErasureRunner.Intake {
    @Override
    public BatchId lastId() throws IOException {
        return writer.call(node.wal()::lastId);
    }

    @Override
    public void forget(TenantId tenant) {
        node.forget(tenant);
    }

    @Override
    public ErasurePlace place() {
        return ErasurePlace.WAL;
    }

    /// The WAL has no index of tenants.
    @Override
    public Optional<String> describe(TenantId tenant) {
        return Optional.empty();
    }

    @Override
    public Work beginInBucket(TenantErasureRecord erasure) {
        return copy.orElseThrow().dropStored()::get;
    }

    @Override
    public Work begin(TenantErasureRecord erasure) {
        Wal wal = node.wal();
        return new Work() {
            // The number of the first segment without earlier rows; 0 before the roll.
            private long firstClean;

            private @Nullable Supplier<Optional<String>> inCopy;

            @Override
            public Optional<String> advance() throws IOException {
                if (firstClean == 0) {
                    wal.dropOldSpares();
                    firstClean = writer.call(wal::rollForErasure);
                }
                Optional<String> onDisk = wal.whyRowsBefore(firstClean);
                if (onDisk.isPresent() || copy.isEmpty()) {
                    return onDisk;
                }
                if (inCopy == null) {
                    // The copy has passed these segments too, so no later object has their rows.
                    inCopy = copy.get().dropStored();
                }
                return inCopy.get();
            }
        };
    }
}
