package io.openwit.base.process;

import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/// Lets the heap shrink after a burst. G1 returns memory only in a marking cycle, and under light load it begins none:
/// the old objects do not grow, and each young collection postpones its periodic one. Owned by one thread.
public final class HeapShrinker {
    public static final Duration PERIOD = Duration.ofMinutes(1);

    /// A smaller heap is not worth a cycle.
    private static final long SMALL_HEAP_BYTES = 64L << 20;

    /// A heap whose collections take longer in a period is needed.
    private static final long BUSY_MILLIS = PERIOD.toMillis() / 200;

    private final LongSupplier heapBytes;
    private final LongSupplier collectedMillis;
    private final Runnable cycle;

    /// The first period counts as busy.
    private long millisBefore = -BUSY_MILLIS;

    HeapShrinker(LongSupplier heapBytes, LongSupplier collectedMillis, Runnable cycle) {
        this.heapBytes = heapBytes;
        this.collectedMillis = collectedMillis;
        this.cycle = cycle;
    }

    /// Empty unless the script `openwit` has set the flags with which a cycle stops no thread for long.
    public static Optional<HeapShrinker> ofThisJvm() {
        LongSupplier millis = () -> ManagementFactory.getGarbageCollectorMXBeans().stream()
                .mapToLong(GarbageCollectorMXBean::getCollectionTime).sum();
        return Boolean.getBoolean("openwit.heap.return")
                ? Optional.of(new HeapShrinker(Runtime.getRuntime()::totalMemory, millis, System::gc))
                : Optional.empty();
    }

    /// Called once in a [#PERIOD].
    public void check() {
        if (collectedMillis.getAsLong() - millisBefore < BUSY_MILLIS && heapBytes.getAsLong() > SMALL_HEAP_BYTES) {
            cycle.run();
        }
        millisBefore = collectedMillis.getAsLong();
    }
}
