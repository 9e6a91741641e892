package io.openwit.config.rules;

import static io.openwit.base.process.ProcessSettings.MEMORY_GB;

import io.openwit.base.keys.Config;
import java.util.Optional;
import java.util.OptionalLong;

/// Says how many cores the [MemoryPlan] leaves unused, and how much memory uses them.
public final class UnusedCoresNote {
    /// The system property with the cores of the machine. A JVM that the plan has limited cannot count them itself.
    public static final String CORES_PROPERTY = "openwit.cores";

    /// The largest value of `memory.max_memory_gb`.
    private static final int MAX_GB = 1024;

    private UnusedCoresNote() {}

    /// The note for this process; empty if more memory would use no further core.
    public static Optional<String> ofProcess(Config config) {
        MemoryPlan plan = MemoryPlan.of(config, ContainerMemoryLimit.limitBytes(), MemoryPlan.heapOfProcess());
        int cores = Integer.getInteger(CORES_PROPERTY, Runtime.getRuntime().availableProcessors());
        return of(config, plan.maxProcessors(), cores)
                .map(note -> note + (MemoryPlan.isHeapChosen() ? ", without -Xmx in OPENWIT_JAVA_OPTS" : ""));
    }

    static Optional<String> of(Config config, int used, int cores) {
        int usable = Math.min(cores, MemoryPlan.MAX_PROCESSORS);
        if (used >= usable) {
            return Optional.empty();
        }
        for (int gb = 1; gb <= MAX_GB; gb++) {
            Config raised = config.withValuesOf(config.with(MEMORY_GB, Optional.of(gb), "--set"), _ -> true);
            MemoryPlan plan = MemoryPlan.of(raised, OptionalLong.empty());
            if (plan.fits() && plan.maxProcessors() >= usable) {
                return Optional.of("the node leaves " + (cores - used) + " of " + cores + " cores unused; "
                        + MEMORY_GB.name() + ": " + gb + " uses " + usable);
            }
        }
        return Optional.empty();
    }
}
