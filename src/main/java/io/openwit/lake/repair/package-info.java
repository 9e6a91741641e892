/// Repairs the ledger and the catalog after Postgres was restored. Begin with [io.openwit.lake.repair.LakeRepair].
@NullMarked
package io.openwit.lake.repair;

import org.jspecify.annotations.NullMarked;
