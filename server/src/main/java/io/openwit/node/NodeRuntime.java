package io.openwit.node;

import io.opentelemetry.api.OpenTelemetry;
import io.openwit.admin.api.AuditLogWriter;
import io.openwit.admin.backup.LastBackupTime;
import io.openwit.admin.backup.RestoredBackupPreparer;
import io.openwit.columnar.codec.ArrowCodecFactory;
import io.openwit.config.check.CertificateLoader;
import io.openwit.config.check.MemoryPlan;
import io.openwit.config.check.StoredNodeId;
import io.openwit.config.check.UnusedCores;
import io.openwit.disk.FileSystemDisk;
import io.openwit.job.Job;
import io.openwit.keys.Config;
import io.openwit.keys.NodeSettings;
import io.openwit.model.Signal;
import io.openwit.process.BacklogThreads;
import io.openwit.process.CommandException;
import io.openwit.process.DataDirectory;
import io.openwit.process.HeapShrinker;
import io.openwit.process.ListenAddresses;
import io.openwit.process.ProcessSettings;
import io.openwit.process.Release;
import io.openwit.process.ShutdownDeadline;
import io.openwit.process.ShutdownSteps;
import io.openwit.process.StepperThreads;
import io.openwit.process.SystemClocks;
import io.openwit.process.Wiring;
import io.openwit.telemetry.Metrics;
import io.openwit.telemetry.Telemetry;
import io.openwit.tls.NodeTls;
import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// One node in this process: starts the components of its role in order ([Startup]), and stops them in reverse order.
///
/// Start: probes, directory, admin address, storage, metadata and WAL with its followers, gateway, sources. Stop:
/// sources (requests in flight are answered), gateway, WAL (its followers may catch up), storage, Postgres, directory,
/// probes. The embedded Postgres, and the SQL engine of a standalone node, start in the background.
public final class NodeRuntime {
    private static final Logger LOG = Logger.getLogger(NodeRuntime.class.getName());
    private static final Duration LOOP_PAUSE = Duration.ofSeconds(1);
    private static final Duration DISK_CHECK_INTERVAL = Duration.ofSeconds(1);

    private final Config config;
    private final Consumer<String> fatal;
    private final ListenAddresses ports = new ListenAddresses();
    private final ShutdownSteps announcementSteps = new ShutdownSteps();
    private final ShutdownSteps shutdownSteps = new ShutdownSteps();

    private @Nullable Telemetry telemetry;
    private volatile BooleanSupplier isReady = () -> false;
    private volatile LongSupplier followerLag = () -> 0;
    private volatile Optional<PostgresComponent> postgres = Optional.empty();

    /// @param fatal called when a disk has failed or an invariant is broken; does not return
    public NodeRuntime(Config config, Consumer<String> fatal) {
        this.config = config;
        this.fatal = fatal;
    }

    /// Opens everything up to the ports for data. The caller has to call [#stop] in any case. It closes what was opened
    /// before a failure.
    ///
    /// @throws CommandException the configuration does not fit the machine; the message says what to change
    /// @throws IOException a disk or another node failed
    /// @throws InterruptedException the node was asked to stop while it waited for another node
    public void start() throws CommandException, IOException, InterruptedException {
        SystemClocks clocks = new SystemClocks();
        ProbeComponent.open(config, () -> isReady.getAsBoolean(), clocks, ports, shutdownSteps);
        ArrowCodecFactory.checkInstalled();
        DataDirectory directory = DataDirectory.open(config.get(NodeSettings.DATA_DIR));
        shutdownSteps.add("directory", directory::close);
        RestoredBackupPreparer.prepare(new FileSystemDisk(), directory.path());
        if (!config.isIsolated()) {
            RestoredBackupPreparer.refuseBesideOriginal(
                    new FileSystemDisk(), directory.path(), config.get(NodeSettings.NODE_ID_KEY));
        }
        StoredNodeId.write(directory.path(), config.get(NodeSettings.NODE_ID_KEY));
        Telemetry counting = new Telemetry(clocks, OpenTelemetry.noop());
        telemetry = counting;
        MemoryPlan memory = MemoryPlan.ofProcess(config);
        memory.parts().forEach((part, bytes) -> counting.metrics().memoryLimitBytes.labelValues(part).set(bytes));
        LOG.log(
                memory.fits() ? Level.INFO : Level.WARNING,
                "memory: {0}{1}",
                new Object[] {memory, memory.fits() ? "" : "; the sum exceeds the ceiling (memory.max_memory_gb)"});
        UnusedCores.ofProcess(config).map(UnusedCores::note).ifPresent(LOG::info);
        ExecutorService virtualThreads = Executors.newVirtualThreadPerTaskExecutor();
        shutdownSteps.add("tasks", virtualThreads::shutdownNow);
        StepperThreads loops = new StepperThreads(counting, LOOP_PAUSE, fatal);
        shutdownSteps.add("remaining loops", loops::endRemaining);
        ShutdownDeadline deadline = watchStop(clocks, loops);
        NodeTls tls = CertificateLoader.open(config, clocks, counting);
        Wiring wiring = new Wiring(
                config,
                directory,
                clocks,
                counting,
                virtualThreads,
                new SecureRandom(),
                loops,
                BacklogThreads.open(memory.backlogThreads(), counting.metrics()),
                ports,
                tls,
                deadline,
                fatal);
        TracingComponent.open(wiring).ifPresent(export -> shutdownSteps.add("tracing", export::close));
        wiring.loops().start("certificates", tls.certificates());
        HeapShrinker.ofThisJvm().ifPresent(
                heap -> wiring.loops().start("heap-return", Job.every(HeapShrinker.PERIOD, clocks, heap::check)));
        // It has its own thread, so that a volume that hangs delays no scrape.
        wiring.loops().start("disk-watch", Job.every(DISK_CHECK_INTERVAL, clocks, () -> {
            counting.metrics().diskFreeBytes.set(new FileSystemDisk().usableBytes(directory.path()));
            directory.measureVolumes();
            counting.metrics().lastBackupSeconds
                    .set(LastBackupTime.readSeconds(new FileSystemDisk(), directory.path()));
        }));
        counting.metrics().buildInfo.addLabelValues(Release.version(), wiring.role().label());
        startAudit(wiring);
        Startup startup = new Startup(wiring, memory, announcementSteps, shutdownSteps);
        isReady = startup::isReady;
        startup.run();
        followerLag = startup.followerLag();
        postgres = startup.postgres();
        LOG.log(Level.INFO, "node ready: node={0} role={1} directory={2} doors={3}", new Object[] {
            config.get(NodeSettings.NODE_ID_KEY), wiring.role().label(), directory.path(), ports.addresses()
        });
    }

    /// Waits until the embedded Postgres runs, which may be later than the ports open. Call this after [#start].
    ///
    /// @throws CommandException Postgres does not start; the message says why
    public void awaitEmbeddedPostgres() throws CommandException, InterruptedException {
        Optional<EmbeddedPostgresStarter> used = postgres.flatMap(PostgresComponent::embedded);
        if (used.isPresent()) {
            used.get().await();
        }
    }

    /// The time of the stop begins after the announcement, and so after `shutdown.delay_ms`.
    private ShutdownDeadline watchStop(SystemClocks clocks, StepperThreads loops) {
        ShutdownDeadline watch = new ShutdownDeadline(
                Duration.ofMillis(config.get(ProcessSettings.SHUTDOWN_MS)),
                Duration.ofMillis(config.get(ProcessSettings.SHUTDOWN_STALL_MS)),
                clocks);
        announcementSteps.add("stop watch", () -> {
            watch.begin();
            loops.start("stop-watch", watch);
        });
        return watch;
    }

    /// Stopped last, so that the file has the events of the other components.
    private void startAudit(Wiring wiring) {
        AuditLogWriter audit =
                new AuditLogWriter(wiring.directory().path(), wiring.telemetry(), AuditLogWriter.MAX_BYTES);
        StepperThreads.Group thread = wiring.threads();
        thread.start("audit", audit);
        shutdownSteps.add("audit", () -> {
            if (thread.stop()) {
                wiring.telemetry().audit().summarise();
                audit.step();
            }
        });
    }

    /// `ready grpc=HOST:PORT …`, with the ports that this role has.
    public String readyLine() {
        return ports.readyLine();
    }

    /// Maps the name of each open port to its HOST:PORT.
    public Map<String, String> ports() {
        return ports.addresses();
    }

    /// Rows of one signal that were acknowledged since the start.
    public long acceptedRows(Signal signal) {
        return rows(signal, metrics().rowsAccepted);
    }

    /// Rows of one signal that were counted as duplicates since the start.
    public long duplicateRows(Signal signal) {
        return rows(signal, metrics().rowsDuplicate);
    }

    /// Rows of one signal that the storage of this process has taken since the start. SQL finds them from then on.
    public long storedRows(Signal signal) {
        return rows(signal, metrics().storageRows);
    }

    public Config config() {
        return config;
    }

    /// The metrics of this node.
    ///
    /// @throws IllegalStateException the node has not been started
    public Metrics metrics() {
        Telemetry counted = telemetry;
        if (counted == null) {
            throw new IllegalStateException("the node has not been started");
        }
        return counted.metrics();
    }

    private static long rows(Signal signal, Counter counter) {
        double sum = 0;
        for (CounterDataPointSnapshot point : counter.collect().getDataPoints()) {
            if (signal.label().equals(point.getLabels().get("signal"))) {
                sum += point.getValue();
            }
        }
        return (long) sum;
    }

    /// Bytes of the WAL that the slowest follower of this process has not processed yet; 0 if there is no WAL.
    public long followerLagBytes() {
        return followerLag.getAsLong();
    }

    /// Stops all started components in reverse order. A component that fails to stop is logged, and the others are
    /// stopped all the same. Call this after [#start] has returned or thrown. A second call does nothing.
    public synchronized void stop() {
        announcementSteps.run();
        shutdownSteps.run();
    }
}
