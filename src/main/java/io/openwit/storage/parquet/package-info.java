/// Writes sealed rows as Parquet files, merges such files, and removes rows from them.
///
/// ```
///  batches ─► ExpandedSize ─► RowGroupPlanner                                     which rows form a row group
///
///  sealed rows ─► SealedColumnValues ─┐
///                               ├─► ChunkBuilder ─► PageWriter ─► file      ParquetWriter
///  small row groups             │
///     ChunkPages ─► ChunkReader ┘                                           ParquetMerge
///  large row groups ─► RowGroupCopy ──────────────────────────► file
///
///  ChunkReader ─► RowFilteringValues ─► ChunkBuilder, without some rows               ParquetFilter
/// ```
///
/// [FileChecksums] and [LargePageChecksums] protect the files. [PageCheck] checks the files of earlier releases.
///
/// Source: the Apache Parquet format, `parquet.thrift` and `Encodings.md`.
@NullMarked
package io.openwit.storage.parquet;

import org.jspecify.annotations.NullMarked;
