package io.openwit.storage.parquet;

import java.io.IOException;

/// The rows of a row group, which [ParquetWriter] reads column by column.
interface RowSource {
    /// Takes the values of a column, part by part.
    interface Sink {
        /// @param values of the next rows; used again after the call
        void take(LeafValues values) throws IOException;
    }

    int rows();

    Expansion expansion();

    /// Whether a column must stay in its dictionary, however large that becomes. The source then limits its size.
    boolean keepsDictionary(Leaf leaf);

    /// Reads a column of all rows.
    void read(Leaf leaf, Sink sink) throws IOException;
}
