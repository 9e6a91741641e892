/// Writes sealed rows as Parquet files, merges such files, and removes rows from them.
///
/// ```
///  batches ─► ExpandedSize ─► RowGroupPlanner                                     which rows form a row group
///
///  sealed rows ─► SealedColumnValues ─┐
///                               ├─► ColumnChunkWriter ─► PageWriter ─► file      ParquetWriter
///  small row groups             │
///     ColumnPageReader ─► ColumnChunkReader ┘                                           ParquetMerge
///  large row groups ─► RowGroupCopy ──────────────────────────► file
///
///  ColumnChunkReader ─► RowFilteringValues ─► ColumnChunkWriter, without some rows               ParquetFilter
/// ```
///
/// [FileChecksums] and [LargePageChecksums] protect the files. [ParquetPageCheck] checks the files of earlier releases.
///
/// Source: the Apache Parquet format, `parquet.thrift` and `Encodings.md`.
@NullMarked
package io.openwit.storage.parquet;

import org.jspecify.annotations.NullMarked;
