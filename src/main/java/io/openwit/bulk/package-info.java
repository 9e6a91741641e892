/// The gRPC service that carries sealed batches from a gateway to an ingest node. Both ends are a
/// [io.openwit.base.model.BatchConsumer]. The file `src/main/proto/openwit/bulk/v1/bulk.proto` documents the messages.
@NullMarked
package io.openwit.bulk;

import org.jspecify.annotations.NullMarked;
