/// The copy of the WAL at `processing.wal.copy.url`. Read [CopyFollower] first, which writes it, then [CopySweeper] and
/// [CopyRecovery]. [CopyPlace] has the names of the objects, and [CopyFormat] their bytes.
@NullMarked
package io.openwit.follower.copy;

import org.jspecify.annotations.NullMarked;
