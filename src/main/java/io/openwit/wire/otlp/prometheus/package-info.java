/// Converts Prometheus remote write 1.0 and 2.0 to an OTLP request in protobuf.
///
/// [RemoteWriteTranscoder] lets [Series] read each series. [OpenMetric] writes its resource, scope and metric, and
/// [Points] its samples, with [NativeHistogram] for the buckets.
///
/// Source: `prompb` of Prometheus 3.16; OpenTelemetry specification, "Prometheus and OpenMetrics Compatibility".
@NullMarked
package io.openwit.wire.otlp.prometheus;

import org.jspecify.annotations.NullMarked;
