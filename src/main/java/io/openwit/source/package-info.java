/// Reads and decompresses bodies, for all doors. The doors themselves are in the packages below.
@NullMarked
package io.openwit.source;

import org.jspecify.annotations.NullMarked;
