/// Receives batches over Arrow Flight, and acknowledges each when it is forced to a landing file.
///
/// 1. [FlightServers] and [FlightService] accept streams. [IncomingStream] reads one of them.
/// 2. [BatchCheck] validates each batch, with [VectorCheck].
/// 3. [Lander] drops repeated batches, forces the others and answers. [Landings] holds its open file.
/// 4. [Senders] fences earlier runs of a sender. [LostBatches] detects that acknowledged batches are gone.
@NullMarked
package io.openwit.storage.receive;

import org.jspecify.annotations.NullMarked;
