/// The ways in for clients. This package reads and decompresses bodies for all sources.
///
/// | sub-package | has |
/// |---|---|
/// | `grpc` | OTLP over gRPC, the Arrow API, the health service |
/// | `http` | OTLP, log lines, Loki, Elasticsearch bulk and remote write over HTTP/1.1 and HTTP/2 |
/// | `kafka` | the consumer of topics, with its two clients |
@NullMarked
package io.openwit.source;

import org.jspecify.annotations.NullMarked;
