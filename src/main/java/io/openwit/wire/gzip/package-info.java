/// The native libraries for gzip, for the ports and the outputs.
@NullMarked
package io.openwit.wire.gzip;

import org.jspecify.annotations.NullMarked;
