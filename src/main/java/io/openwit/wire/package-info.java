/// The forms in which rows travel.
///
/// | sub-package | has |
/// |---|---|
/// | `otlp` | the decoder, which reads OTLP into columns, and the translations to and from OTLP |
/// | `columnar` | the columns, and the sealed batch in Arrow's format |
/// | `bulk` | the gRPC service between gateway and ingest node |
/// | `flight` | the messages of Arrow Flight |
/// | `gzip` | the native library for gzip |
@NullMarked
package io.openwit.wire;

import org.jspecify.annotations.NullMarked;
