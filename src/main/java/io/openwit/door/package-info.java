/// Reads and decompresses bodies, for all doors. The doors themselves are in the packages below.
@NullMarked
package io.openwit.door;

import org.jspecify.annotations.NullMarked;
