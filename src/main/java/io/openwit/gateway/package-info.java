/// Reads the requests of all sources into batches, and delivers the batches to ingest nodes.
///
/// 1. [Gateway] takes the [ExportRequest] of a source, after the checks of `access` and `limits`.
/// 2. A [GatewayWorker] lets its [RequestDecoder] read the request. [RequestPartsBuilder] divides the rows among the
///    [IngestNodeRoutes] and into [RequestSections], and [RequestDedupNamer] decides which later request counts as its
///    retry.
/// 3. [OpenBatches] holds each [OpenBatch] of a worker, and seals it when it is full or old.
/// 4. [IngestNodeDelivery] sends the sealed batch, and [PendingRequest] answers the client.
///
/// [DryRun] shows what would be stored of a request, and [RejectedRowSink] keeps rejected rows.
///
/// | sub-package | has |
/// |---|---|
/// | `access` | tokens and certificates: which client may send for which tenant |
/// | `limits` | permits for memory, and the quotas of tenants |
/// | `rules` | the operator's rules for the attributes of rows |
@NullMarked
package io.openwit.gateway;

import org.jspecify.annotations.NullMarked;
