/// Opens the Arrow streams that other programs have written, whatever their layout is.
///
/// 1. [ForeignRows] reads the messages of a stream, and [ForeignBuffers] the buffers of each record batch.
/// 2. [ForeignColumns] opens the columns, with [ForeignDictionary] and [ForeignNumbers].
/// 3. [ForeignSchemaAdapter] fits them to OpenWit's schemas.
@NullMarked
package io.openwit.wire.columnar.foreign;

import org.jspecify.annotations.NullMarked;
