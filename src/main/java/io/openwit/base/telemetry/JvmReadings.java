package io.openwit.base.telemetry;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.sun.management.UnixOperatingSystemMXBean;
import io.prometheus.metrics.core.metrics.SummaryWithCallback;
import io.prometheus.metrics.model.snapshots.Quantiles;
import java.io.IOException;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.ToLongFunction;

/// Reads the figures of the JVM and its process at each scrape. A start reads none of them.
///
/// A figure that cannot be read is NaN, so that the scrape still has all others, also when no file can be opened.
final class JvmReadings {
    private static final Path STATUS = Path.of("/proc/self/status");
    private static final String RESIDENT = "VmRSS:";

    private JvmReadings() {}

    /// A figure for one series.
    enum Figure {
        HEAP_USED,
        HEAP_COMMITTED,
        HEAP_MAX,
        NON_HEAP_USED,
        NON_HEAP_COMMITTED,
        NON_HEAP_MAX,
        THREADS,
        CPU_SECONDS,
        RESIDENT_BYTES,
        OPEN_FILES,
        MAX_FILES,
        START_SECONDS
    }

    static double read(Figure figure) {
        MemoryMXBean memory = ManagementFactory.getMemoryMXBean();
        return switch (figure) {
            case HEAP_USED -> memory.getHeapMemoryUsage().getUsed();
            case HEAP_COMMITTED -> memory.getHeapMemoryUsage().getCommitted();
            case HEAP_MAX -> memory.getHeapMemoryUsage().getMax();
            case NON_HEAP_USED -> memory.getNonHeapMemoryUsage().getUsed();
            case NON_HEAP_COMMITTED -> memory.getNonHeapMemoryUsage().getCommitted();
            case NON_HEAP_MAX -> memory.getNonHeapMemoryUsage().getMax();
            case THREADS -> ManagementFactory.getThreadMXBean().getThreadCount();
            case CPU_SECONDS -> ofSystem(UnixOperatingSystemMXBean::getProcessCpuTime) / 1e9;
            case RESIDENT_BYTES -> residentBytes();
            case OPEN_FILES -> ofSystem(UnixOperatingSystemMXBean::getOpenFileDescriptorCount);
            case MAX_FILES -> ofSystem(UnixOperatingSystemMXBean::getMaxFileDescriptorCount);
            case START_SECONDS -> ManagementFactory.getRuntimeMXBean().getStartTime() / 1e3;
        };
    }

    static void collections(SummaryWithCallback.Callback series) {
        for (GarbageCollectorMXBean gc : ManagementFactory.getGarbageCollectorMXBeans()) {
            series.call(gc.getCollectionCount(), gc.getCollectionTime() / 1e3, Quantiles.EMPTY, gc.getName());
        }
    }

    private static double ofSystem(ToLongFunction<UnixOperatingSystemMXBean> figure) {
        try {
            return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
                    ? figure.applyAsLong(system)
                    : Double.NaN;
        } catch (InternalError _) {
            return Double.NaN; // the JDK throws this if it cannot list the open files
        }
    }

    private static double residentBytes() {
        try {
            return Files.readAllLines(STATUS, ISO_8859_1).stream()
                    .filter(line -> line.startsWith(RESIDENT))
                    .mapToDouble(line -> Double.parseDouble(line.replaceAll("\\D", "")) * 1024)
                    .findFirst()
                    .orElse(Double.NaN);
        } catch (IOException _) {
            return Double.NaN;
        }
    }
}
