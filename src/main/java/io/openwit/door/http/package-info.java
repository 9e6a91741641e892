/// The HTTP door. It passes bodies to the gateway as raw bytes, and turns outcomes into HTTP answers. Each protocol is
/// a [Dialect].
@NullMarked
package io.openwit.door.http;

import org.jspecify.annotations.NullMarked;
