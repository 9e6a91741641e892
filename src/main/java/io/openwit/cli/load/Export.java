package io.openwit.cli.load;

import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import java.nio.ByteBuffer;
import java.util.Optional;

/// One export request.
///
/// @param tenant empty if the target chooses it
/// @param body the protobuf message, from position to limit, in an array. A sender changes neither bytes nor position
/// @param gzip whether the sender compresses the body
public record Export(Signal signal, Optional<TenantId> tenant, ByteBuffer body, boolean gzip) {
    static final String TENANT_HEADER = "x-openwit-tenant";
}
