/// Moves the Parquet files of this disk into the lake: `openwit lake import`. Read [LakeImport] first.
package io.openwit.storage.lake.move;
