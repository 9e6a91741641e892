package io.openwit.storage.lake.repair;

import io.openwit.base.model.BatchId;
import java.io.IOException;
import java.io.InputStream;
import java.time.LocalDate;

/// Reads which batches have rows in a Parquet file of another engine, which lists none in its footer.
public interface BatchColumn {

    /// Takes one batch with its day.
    interface Receiver {
        void take(BatchId batch, LocalDate day) throws IOException;
    }

    /// Skips the rows whose `batch_id` is no id of a batch, because OpenWit has not written them.
    ///
    /// @param content the whole file; the caller closes it
    void read(InputStream content, Receiver receiver) throws IOException;
}
