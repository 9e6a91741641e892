/// Decides which batches and rows an output gets.
@NullMarked
package io.openwit.follower.handoff.select;

import org.jspecify.annotations.NullMarked;
