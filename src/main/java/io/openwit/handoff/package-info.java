/// Follows the WAL, and sends each batch to storage or to an output until it is answered. [Handoff] is the loop, and a
/// [HandoffProtocol] speaks the protocol.
@NullMarked
package io.openwit.handoff;

import org.jspecify.annotations.NullMarked;
