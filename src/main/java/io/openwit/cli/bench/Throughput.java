package io.openwit.cli.bench;

import io.openwit.cli.load.Latency;

/// What a measurement has written in its time.
///
/// @param count of batches or blocks
/// @param latency of each of them
public record Throughput(long count, long bytes, long nanos, Latency latency) {
    double perSecond() {
        return count * 1e9 / nanos;
    }

    double bytesPerSecond() {
        return bytes * 1e9 / nanos;
    }
}
