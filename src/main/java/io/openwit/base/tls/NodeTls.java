package io.openwit.base.tls;

import java.util.Map;
import java.util.Optional;

/// The TLS of this process: of its doors, and of its connections to other nodes.
///
/// @param certificates reads the files again when they change; a loop steps it
/// @param toIngestNodes empty if the gateway of this process uses none
/// @param toStorage for the endpoints of the handoff that use TLS
public record NodeTls(
        Certificates certificates,
        Map<TlsKeys, ServerTls> doors,
        Optional<ClientTls> toIngestNodes,
        Optional<ClientTls> toStorage) {
    /// The TLS of a door; empty if it uses none.
    public Optional<ServerTls> door(TlsKeys keys) {
        return Optional.ofNullable(doors.get(keys));
    }
}
