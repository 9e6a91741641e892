/// Opens sealed batches again.
///
/// 1. [SealedMessages] finds the messages of a batch, and [IpcCheck] checks the sizes that they declare.
/// 2. [SealedColumns] reads single columns. [BatchOpener] opens all of them with Arrow's reader, and [SealedRows] gives
///    them by name, each as an [OpenedColumn].
/// 3. [RowFilter] copies a batch without some of its rows, and [PlainRows] copies it without compression.
/// 4. [NoteMessage] describes a batch in an Arrow stream.
@NullMarked
package io.openwit.columnar.read;

import org.jspecify.annotations.NullMarked;
