/// The native library for gzip, which the ports and the outputs share.
@NullMarked
package io.openwit.wire.gzip;

import org.jspecify.annotations.NullMarked;
