/// Opens sealed batches again.
///
/// 1. [SealedMessages] finds the messages of a batch, and [IpcCheck] checks the sizes that they declare.
/// 2. [SealedColumnReader] reads single columns. [RowOpener] opens all of them as [SealedRows], each as an
///    [OpenedColumn]. [BatchOpener] gives a batch to Arrow's reader, for code that needs Arrow's vectors.
/// 3. [RowCopier] copies a batch without some of its rows, and [UncompressedRows] copies it without compression.
/// 4. [BatchMetadataMessage] describes a batch in an Arrow stream.
@NullMarked
package io.openwit.wire.columnar.read;

import org.jspecify.annotations.NullMarked;
