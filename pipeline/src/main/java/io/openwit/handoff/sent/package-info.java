/// The *sent record*: which rows of each batch an output has sent. It lies beside the archive, and has no content of
/// rows, only batch ids and bits.
///
/// An output or a restore gives [SentNote]s to a [SentRecordStore], and [SentRecord] joins them for a reader.
///
/// Design note: a backfill must know which rows the backend already has. Running the selection again cannot tell,
/// because selections change, and tail sampling and rate limits depend on the moment. Outputs without `select` note
/// their rows too, so that the record has no gap when `select` is added.
@NullMarked
package io.openwit.handoff.sent;

import org.jspecify.annotations.NullMarked;
