/// The ways in for clients. This package reads and decompresses bodies for all doors.
///
/// | sub-package | has |
/// |---|---|
/// | `grpc` | OTLP over gRPC, the bulk service for exporters, the health service |
/// | `http` | OTLP and log lines over HTTP/1.1 and HTTP/2 |
/// | `kafka` | the consumer of topics, with its two clients |
@NullMarked
package io.openwit.door;

import org.jspecify.annotations.NullMarked;
