package io.openwit.config;

import java.nio.file.Path;
import java.util.Optional;

/// The keys for the TLS of one door or of one client. The section `tls` stands in for those that are not set.
///
/// @param authorities the file of the CAs that are trusted: `client_ca_path` of a door, `ca_path` of a client
public record TlsKeys(
        ConfigKey<Optional<Boolean>> enabled,
        ConfigKey<Optional<Path>> certificate,
        ConfigKey<Optional<Path>> key,
        ConfigKey<Optional<Path>> authorities) {}
