/// Reads the requests of all doors into batches, and delivers the batches to ingest nodes.
///
/// 1. [Gateway] is the interface for the doors. It authenticates a client, and takes its [ExportRequest].
/// 2. A [Worker] reads the request. [Reading] divides its rows among the [Routes] and into [Sections], and
///    [RequestIdentity] decides which later request counts as its retry.
/// 3. [OpenBatches] holds each [OpenBatch] of a worker, and seals it when it is full or old.
/// 4. [NodeDelivery] sends the sealed batch, and [PendingRequest] answers the client.
///
/// [DryRun] shows what would be stored of a request, and [Rejects] keeps rejected rows. The packages `access`,
/// `limits` and `rules` decide which clients may send, how much, and what happens to their attributes.
@NullMarked
package io.openwit.gateway;

import org.jspecify.annotations.NullMarked;
