package io.openwit.admin.erase;

import io.openwit.erase.Eraser;
import io.openwit.erase.ErasurePlace;
import io.openwit.erase.TenantErasureRecord;
import io.openwit.model.ErasedTenants;
import io.openwit.model.TenantId;
import io.openwit.storage.StorageErasure;
import io.openwit.storage.StorageNode;
import io.openwit.storage.lake.erase.LakeErasure;
import io.openwit.storage.lake.erase.LakeErasureRowSelector;
import java.io.IOException;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Erases a tenant in a storage with a lake: first on its disk, which publishes the staged rows, then in the tables,
/// and last in the copies that queries have downloaded.
public record LakeEraser(StorageNode storage, LakeErasure.Parts lake, ErasedTenants erased) implements Eraser {
    @Override
    public ErasurePlace place() {
        return ErasurePlace.STORAGE;
    }

    @Override
    public Optional<String> describe(TenantId tenant) throws IOException {
        return Stream.of(lake.describe(tenant), storage.describe(tenant))
                .flatMap(Optional::stream)
                .reduce((inLake, onDisk) -> inLake + "; on this node: " + onDisk);
    }

    @Override
    public Work begin(TenantErasureRecord erasure) {
        return begin(erasure, false);
    }

    @Override
    public Work beginInBucket(TenantErasureRecord erasure) {
        return begin(erasure, true);
    }

    private Work begin(TenantErasureRecord erasure, boolean onlyInLake) {
        LakeErasureRowSelector.Cuts cuts = new LakeErasureRowSelector.Cuts(erasure.tenant(), erasure.ordered(),
                erasure.cuts().values().stream().filter(cut -> erasure.takingPart().contains(cut.node())).toList());
        boolean isLate = onlyInLake || erasure.client().equals(TenantErasureRecord.RESTORE);
        StorageErasure local = storage.erasureOf(erasure.tenant());
        return new Work() {
            private @Nullable LakeErasure tables;
            private boolean isOffTheDisk = onlyInLake;

            @Override
            public Optional<String> advance() throws IOException {
                Optional<String> wait = isOffTheDisk ? Optional.empty() : local.advance();
                isOffTheDisk = wait.isEmpty();
                if (tables == null) {
                    tables = isLate
                            ? new LakeErasure(lake, LakeErasureRowSelector.late(cuts, erased, erasure.absent()))
                            : new LakeErasure(lake, cuts, erased);
                }
                if (wait.isEmpty()) {
                    wait = tables.advance();
                }
                if (wait.isEmpty()) {
                    wait = local.dropCopies();
                }
                return wait;
            }
        };
    }
}
