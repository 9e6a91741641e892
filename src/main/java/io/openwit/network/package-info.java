/// Reaches other machines: the host names in URLs, the proxies of the environment, and gRPC channels that use both.
@NullMarked
package io.openwit.network;

import org.jspecify.annotations.NullMarked;
