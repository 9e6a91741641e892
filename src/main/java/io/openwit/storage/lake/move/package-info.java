/// Moves the Parquet files of this disk into the lake: `openwit lake import`. Read [LakeImport] first.
@NullMarked
package io.openwit.storage.lake.move;

import org.jspecify.annotations.NullMarked;
