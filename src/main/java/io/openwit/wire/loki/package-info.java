/// Converts a Loki push to OTLP. [LokiTranscoder] reads protobuf, [LokiJsonTranscoder] reads JSON, and [LokiStreams]
/// writes the streams of both.
@NullMarked
package io.openwit.wire.loki;

import org.jspecify.annotations.NullMarked;
