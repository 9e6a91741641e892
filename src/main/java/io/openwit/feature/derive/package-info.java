/// Metrics that are derived from the rows of the WAL. Read [io.openwit.feature.derive.DeriveFollower] first.
@NullMarked
package io.openwit.feature.derive;

import org.jspecify.annotations.NullMarked;
