/// Iceberg tables on object storage. With its sub-packages this is the only code that uses Iceberg.
///
/// ```
/// landing file ─► Parquet in the bucket ─► publish: one transaction in the ledger ─► commit ─► Iceberg
/// ```
///
/// Read [io.openwit.lake.ledger.Ledger] first, and then [io.openwit.lake.Committer].
@NullMarked
package io.openwit.lake;

import org.jspecify.annotations.NullMarked;
