package io.openwit.gateway.limits;

import io.openwit.fairness.TenantCapacityLimiter;
import io.openwit.model.Clocks;
import io.openwit.model.Outcome.Throttled;
import io.openwit.model.TenantId;
import io.openwit.telemetry.LimitEvidence;
import io.openwit.telemetry.LimitEvidence.Limit;
import io.openwit.telemetry.Metrics;
import io.prometheus.metrics.core.datapoints.GaugeDataPoint;
import io.prometheus.metrics.core.metrics.Gauge;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/// Limits the memory and the number of unanswered requests. Memory is counted in bytes after decompression. Tenants
/// share both fairly.
///
/// The permits of a request first cover its body and then its share of the open and sealed batches. So all of them
/// together never exceed the limit.
///
/// A worker needs more while it reads a request: for its protobuf, and for its columns. The workers take that from
/// their own *work memory* first, and then from the buffer for requests.
///
/// A request that finds too little memory is throttled. A request that would find too little on an idle node is
/// rejected as too large. A larger `processing.buffer.max_size_bytes` enlarges the heap and the work memory too.
///
/// Thread-safe. A share is checked and taken under one lock; otherwise a flood on several threads would pass the check
/// several times and leave no room for other tenants.
public final class MemoryPermits {
    /// Limits of the retry delay for throttled clients.
    static final Duration MIN_DELAY = Duration.ofMillis(100);

    static final Duration MAX_DELAY = Duration.ofSeconds(30);

    /// Interval between two samples of the drain rate.
    private static final long SAMPLE_NANOS = 200_000_000L;

    /// Weight of a new sample.
    private static final double SAMPLE_WEIGHT = 0.3;

    private final long maxBytes;
    private final long maxWorkBytes;
    private final int maxRequests;
    private final Clocks clocks;
    private final GaugeDataPoint shownBytes;
    private final LimitEvidence evidence;
    private final Jitter jitter;
    private final AtomicLong usedBytes = new AtomicLong();
    private final AtomicInteger usedRequests = new AtomicInteger();
    private final AtomicLong drainedBytes = new AtomicLong();
    private final AtomicLong shortages = new AtomicLong();
    private final TenantCapacityLimiter sharesOfBytes;
    private final TenantCapacityLimiter sharesOfRequests;

    // These two are guarded by `this`.
    private final RecentPeak peakOfBytes;
    private final RecentPeak peakOfRequests;

    /// What the workers have taken. The part beyond [#maxWorkBytes] is in [#usedBytes] too. Guarded by `this`.
    private long workBytes;

    // The measured rate. Guarded by `this`.
    private long sampledNanos;
    private long sampledDrained;
    private double bytesPerSecond;

    public MemoryPermits(
            long maxBytes, long maxWorkBytes, int maxRequests, Clocks clocks, Metrics metrics, Jitter jitter) {
        this.maxBytes = maxBytes;
        this.maxWorkBytes = maxWorkBytes;
        this.maxRequests = maxRequests;
        this.clocks = clocks;
        this.jitter = jitter;
        sharesOfBytes = new TenantCapacityLimiter(clocks);
        sharesOfRequests = new TenantCapacityLimiter(clocks);
        sampledNanos = clocks.monotonicNanos();
        metrics.memoryPermitsBytes.labelValues("limit").set(maxBytes);
        shownBytes = metrics.memoryPermitsBytes.labelValues("used");
        shownBytes.set(0);
        evidence = metrics.evidence;
        peakOfBytes = new RecentPeak(sampledNanos);
        peakOfRequests = new RecentPeak(sampledNanos);
        metrics.sample(() -> showPeaks(metrics.memoryPermitsPeak));
    }

    public synchronized boolean takeRequest(TenantId tenant) {
        int free = maxRequests - usedRequests.get();
        if (!sharesOfRequests.admits(tenant, 0, free) || free <= 0) {
            evidence.reach(Limit.BUFFER_REQUESTS);
            return false;
        }
        peakOfRequests.note(usedRequests.incrementAndGet());
        sharesOfRequests.take(tenant, 1);
        return true;
    }

    synchronized void releaseRequest(TenantId tenant) {
        sharesOfRequests.give(tenant, 1);
        usedRequests.decrementAndGet();
    }

    /// @param taken the bytes that the same request has already
    synchronized boolean takeBytes(TenantId tenant, long bytes, long taken) {
        if (!sharesOfBytes.admits(tenant, taken, maxBytes - usedBytes.get())) {
            evidence.reach(Limit.BUFFER_BYTES);
            return false;
        }
        if (!takeBytes(bytes)) {
            return false;
        }
        sharesOfBytes.take(tenant, bytes);
        return true;
    }

    /// Takes bytes for a worker, which serves all tenants.
    synchronized boolean takeForWork(long bytes) {
        long ofBuffer = Math.clamp(workBytes + bytes - maxWorkBytes, 0, bytes);
        if (!takeBytes(ofBuffer)) {
            return false;
        }
        workBytes += bytes;
        return true;
    }

    synchronized void releaseFromWork(long bytes) {
        releaseBytes(Math.clamp(workBytes - maxWorkBytes, 0, bytes));
        workBytes -= bytes;
    }

    synchronized boolean takeBytes(long bytes) {
        if (usedBytes.addAndGet(bytes) > maxBytes) {
            usedBytes.addAndGet(-bytes);
            evidence.reach(Limit.BUFFER_BYTES);
            return false;
        }
        peakOfBytes.note(usedBytes.get());
        shownBytes.inc(bytes);
        return true;
    }

    synchronized void releaseBytes(TenantId tenant, long bytes) {
        sharesOfBytes.give(tenant, bytes);
        releaseBytes(bytes);
    }

    void releaseBytes(long bytes) {
        if (bytes == 0) {
            return;
        }
        usedBytes.addAndGet(-bytes);
        shownBytes.dec(bytes);
        drainedBytes.addAndGet(bytes);
        sample();
    }

    long maxBytes() {
        return maxBytes;
    }

    long maxWorkBytes() {
        return maxWorkBytes;
    }

    /// Throttled requests may wait only in the first half of the buffer, so that they never block the others.
    public boolean hasRoomToWait(long moreBytes) {
        return usedBytes.get() + moreBytes < maxBytes / 2;
    }

    boolean isHalfFull() {
        return !hasRoomToWait(0) || 2 * usedRequests.get() >= maxRequests;
    }

    /// How much of the bytes is in use, 0 to 1.
    public double usedShare() {
        return Math.min(1, (double) usedBytes.get() / maxBytes);
    }

    public int usedRequests() {
        return usedRequests.get();
    }

    /// How many requests have found no room.
    public long shortages() {
        return shortages.get();
    }

    /// Creates the answer for a request without room. The delay is the time after which half of the used memory will be
    /// free, at the current drain rate.
    public Throttled throttled(String what) {
        shortages.incrementAndGet();
        double rate = sample();
        long used = usedBytes.get();
        double seconds = rate <= 0 ? MAX_DELAY.toSeconds() : used / 2.0 / rate;
        long nanos = jitter.around((long) (Math.min(seconds, MAX_DELAY.toSeconds()) * 1e9));
        Duration delay = Duration.ofNanos(Math.clamp(nanos, MIN_DELAY.toNanos(), MAX_DELAY.toNanos()));
        return new Throttled(false, delay, what);
    }

    private synchronized void showPeaks(Gauge gauge) {
        long now = clocks.monotonicNanos();
        gauge.labelValues("bytes").set((double) peakOfBytes.highest(usedBytes.get(), now) / maxBytes);
        gauge.labelValues("requests").set((double) peakOfRequests.highest(usedRequests.get(), now) / maxRequests);
    }

    /// The rate at which memory is freed, in bytes per second. It is a moving average, which falls while nothing is
    /// freed.
    private synchronized double sample() {
        long elapsed = clocks.monotonicNanos() - sampledNanos;
        if (elapsed >= SAMPLE_NANOS) {
            long drained = drainedBytes.get();
            double now = (drained - sampledDrained) / (elapsed / 1e9);
            // A long interval counts as several samples.
            double weight = 1 - Math.pow(1 - SAMPLE_WEIGHT, (double) elapsed / SAMPLE_NANOS);
            bytesPerSecond += weight * (now - bytesPerSecond);
            sampledDrained = drained;
            sampledNanos += elapsed;
        }
        return bytesPerSecond;
    }
}
