/// Reads and decompresses bodies, and limits connections, for all doors. The doors are in the packages below.
@NullMarked
package io.openwit.source;

import org.jspecify.annotations.NullMarked;
