/// Iceberg tables on object storage. With its sub-packages this is the only code that uses Iceberg.
///
/// ```
/// landing file ─► Parquet in the bucket ─► publish: one transaction in the ledger ─► commit ─► Iceberg
/// ```
///
/// Read [io.openwit.storage.lake.ledger.Ledger] first, and then [io.openwit.storage.lake.Committer].
@NullMarked
package io.openwit.storage.lake;

import org.jspecify.annotations.NullMarked;
