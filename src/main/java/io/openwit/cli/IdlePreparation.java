package io.openwit.cli;

import com.sun.management.OperatingSystemMXBean;
import io.openwit.base.keys.Config;
import io.openwit.base.process.ProcessSettings;
import io.openwit.config.rules.ContainerMemory;
import io.openwit.config.rules.MemoryPlan;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.logging.Logger;

/// Makes the AOT cache for the next start of a node that has none. It runs `openwit prepare` once, at the lowest
/// priority, when the machine has had processor time and memory to spare for a minute. It does nothing under a memory
/// limit, because the memory plan has no share for the training.
final class IdlePreparation implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(IdlePreparation.class.getName());

    /// The script `openwit` sets this property to its own path if it has no cache and can make one.
    private static final String SCRIPT = "openwit.prepare";

    private static final Duration CALM = Duration.ofMinutes(1);
    private static final double MAX_MACHINE_LOAD = 0.25;
    private static final long MIN_AVAILABLE_BYTES = 2L << 30;
    private static final Duration STOP_LIMIT = Duration.ofSeconds(30);

    private final Thread thread;

    IdlePreparation(Config config) {
        thread = Thread.ofPlatform().name("prepare").daemon(true).unstarted(() -> run(config));
    }

    /// Call this when the node is ready.
    void start() {
        if (System.getProperty(SCRIPT) != null) {
            thread.start();
        }
    }

    private static void run(Config config) {
        String script = System.getProperty(SCRIPT);
        if (!MemoryPlan.of(config, ContainerMemory.limitBytes()).hasRoomForAotCache()) {
            return;
        }
        boolean isLimited = config.get(ProcessSettings.MEMORY_GB).isPresent() || ContainerMemory.limitBytes().isPresent();
        LOG.info("there is no AOT cache, so the node takes longer to reach its speed: `" + script + " prepare` makes it"
                + (isLimited ? "" : ", and so does this node when the machine is idle"));
        if (isLimited) {
            return;
        }
        try {
            awaitCalm();
            prepare(script);
        } catch (IOException e) {
            LOG.info("the AOT cache cannot be made: " + e.getMessage());
        } catch (InterruptedException _) {
            LOG.fine("the node stops before the AOT cache is made");
        }
    }

    private static void awaitCalm() throws InterruptedException {
        OperatingSystemMXBean machine = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
        // Each call gives the load since the one before.
        var _ = machine.getCpuLoad();
        do {
            Thread.sleep(CALM);
        } while (machine.getCpuLoad() > MAX_MACHINE_LOAD || ContainerMemory.availableBytes() < MIN_AVAILABLE_BYTES);
    }

    /// Runs `openwit prepare`, and returns whether the cache is ready. An interrupt ends the training.
    static boolean prepare(String script) throws IOException, InterruptedException {
        String self = Long.toString(ProcessHandle.current().pid());
        Process process = new ProcessBuilder("nice", "-n", "19", script, "prepare", "--for", self)
                .redirectErrorStream(true)
                .redirectOutput(Redirect.DISCARD)
                .start();
        try {
            boolean isReady = process.waitFor() == 0;
            LOG.info(isReady
                    ? "the AOT cache is ready for the next start"
                    : "the AOT cache cannot be made: `" + script + " prepare` says why");
            return isReady;
        } catch (InterruptedException e) {
            // The script removes the files of the training when its JVM has ended.
            process.descendants()
                    .filter(each -> each.info().command().orElse("").matches(".*/(java|flock)"))
                    .forEach(ProcessHandle::destroy);
            if (!process.waitFor(STOP_LIMIT.toNanos(), TimeUnit.NANOSECONDS)) {
                LOG.warning("the training of the AOT cache is still stopping: pid=" + process.pid());
            }
            throw e;
        }
    }

    /// Ends a training that is running, and waits for that.
    @Override
    public void close() {
        thread.interrupt();
        try {
            thread.join();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
