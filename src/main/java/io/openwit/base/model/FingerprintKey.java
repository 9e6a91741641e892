package io.openwit.base.model;

/// The secret key of row and part fingerprints. Without it, a client cannot forge a collision.
///
/// The ingest node keeps it in `wal/dedup.key`, and gateways receive it in the bulk handshake. It is never logged.
public record FingerprintKey(long high, long low) {
    @Override
    public String toString() {
        return "FingerprintKey[secret]";
    }
}
