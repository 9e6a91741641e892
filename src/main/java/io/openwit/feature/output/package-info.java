/// The outputs of a node: their settings, and what a node keeps on disk for each.
@NullMarked
package io.openwit.feature.output;

import org.jspecify.annotations.NullMarked;
