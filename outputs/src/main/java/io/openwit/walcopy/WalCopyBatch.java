package io.openwit.walcopy;

import io.openwit.model.BatchId;
import io.openwit.model.GatewayBatchName;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.Optional;

/// A batch in an object: what a replay needs of its frame. The fingerprints are left out, because a replay needs none,
/// and they do not compress.
///
/// @param endpoint the name of the storage endpoint that the batch goes to; empty if it goes to none
/// @param position of its frame in the WAL
/// @param keep the rows that are no duplicates, as set bits
/// @param sealed the sealed rows, duplicates included, from position to limit
record WalCopyBatch(
        BatchId id,
        Optional<GatewayBatchName> origin,
        TenantId tenant,
        Signal signal,
        String endpoint,
        long position,
        BitSet keep,
        ByteBuffer sealed) {}
