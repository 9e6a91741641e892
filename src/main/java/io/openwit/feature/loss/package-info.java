/// Finds acknowledged rows that storage lacks because a disk was lost or restored from an older copy, and keeps an
/// alarm up until they are back. Read [io.openwit.feature.loss.StorageLossWatch] first.
@NullMarked
package io.openwit.feature.loss;

import org.jspecify.annotations.NullMarked;
