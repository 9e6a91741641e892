package io.openwit.admin.erase;

import io.openwit.erase.Eraser;
import io.openwit.erase.ErasurePlace;
import io.openwit.erase.TenantErasureRecord;
import io.openwit.model.TenantId;
import io.openwit.storage.StorageNode;
import java.io.IOException;
import java.util.Optional;

/// Erases the staged rows, the Parquet files and the gaps of a tenant, and what quarantine has under its name.
public record StorageEraser(StorageNode storage) implements Eraser {
    @Override
    public ErasurePlace place() {
        return ErasurePlace.STORAGE;
    }

    @Override
    public Optional<String> describe(TenantId tenant) throws IOException {
        return storage.describe(tenant);
    }

    @Override
    public Work begin(TenantErasureRecord erasure) {
        return storage.erasureOf(erasure.tenant())::advance;
    }
}
