package io.openwit.storage.maintenance;

import io.openwit.base.disk.Attempts.Advice;
import io.openwit.storage.files.BatchEncoder;
import io.openwit.storage.files.BatchEncoder.Encoded;
import io.openwit.storage.files.LandedBatch;
import io.openwit.storage.files.LandedRows;
import io.openwit.storage.files.Store;
import io.openwit.storage.parquet.ParquetSchema;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// Writes parts of an open landing file as Parquet files.
///
/// A batch that cannot be converted would block all later ones, so it goes to the `StorageQuarantine`. So do the
/// batches of a part whose conversion keeps ending the process.
public final class LandedParts {
    private final Store store;
    private final BatchEncoder encoder;
    private final LandedRows landed;

    LandedParts(Store store, BatchEncoder encoder, LandedRows landed) {
        this.store = store;
        this.encoder = encoder;
        this.landed = landed;
    }

    /// @param work one of [Conversion#works]
    /// @return empty if all batches were set aside; then there is no file
    public Optional<Encoded> write(
            String work, ParquetSchema schema, List<LandedBatch> batches, BatchEncoder.Target target)
            throws IOException {
        boolean isGivenUp = store.riskyWork.advice(work) == Advice.GIVE_UP;
        return store.riskyWork.run(work, () -> {
            if (!isGivenUp) {
                return encoder.write(target, schema, landed, batches,
                        (batch, cause) -> setAside(batch, String.valueOf(cause.getMessage())));
            }
            for (LandedBatch batch : batches) {
                setAside(batch, "three processes have died during " + work);
            }
            return Optional.empty();
        });
    }

    private void setAside(LandedBatch batch, String reason) throws IOException {
        try {
            store.quarantine.keep(batch, landed.read(batch), reason);
        } finally {
            landed.clear();
        }
    }
}
