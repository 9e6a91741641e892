package io.openwit.config.check;

import com.sun.management.HotSpotDiagnosticMXBean;
import io.openwit.archive.ArchiveSettings;
import io.openwit.derive.DeriveSettings;
import io.openwit.gateway.GatewayConfig;
import io.openwit.gateway.GatewaySettings;
import io.openwit.handoff.HandoffSettings;
import io.openwit.ingest.DedupWindow;
import io.openwit.ingest.IngestConfig;
import io.openwit.ingest.IngestSettings;
import io.openwit.keys.Config;
import io.openwit.keys.ConfigValues;
import io.openwit.keys.NodeSettings;
import io.openwit.keys.ProcessRole;
import io.openwit.postgres.PostgresSettings;
import io.openwit.process.CommandException;
import io.openwit.process.ProcessSettings;
import io.openwit.source.SourceSettings;
import io.openwit.source.grpc.GrpcSettings;
import io.openwit.source.grpc.OtlpGrpcServer;
import io.openwit.stepper.BacklogPool;
import io.openwit.storage.config.StorageSettings;
import java.lang.management.ManagementFactory;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// How the memory of a node is shared out. Each part has a limit, and their sum has to fit in `memory.max_memory_gb`.
/// Limits that the configuration does not set are chosen so that they fit.
///
/// The sizes are upper bounds: the heap starts at 64 MiB, and shrinks again after a burst. Each output needs heap for
/// its `max_in_flight_bytes` plus 12 MiB, and all outputs share another 32 MiB. A `max_request_bytes` above the default
/// adds twice the difference. Each processor beyond two needs 48 MiB of heap, and each backlog thread 24 MiB for the
/// outputs and as much for storage.
///
/// The parts `jvm`, `buffers`, `kafka`, `postgres` and `lake` are allowances that are not enforced. A node can also
/// exceed its plan in these cases:
///
/// - `-Xmx` in `OPENWIT_JAVA_OPTS` is larger than planned. The node then starts with a warning.
/// - A file that another engine wrote to the lake takes up to 256 MiB when a tenant's rows are deleted, and 128 MiB in
///   `lake repair`.
/// - Queries take up to 64 MiB more on a full disk, and decompression briefly takes memory outside the heap.
/// - A stalled connection holds up to 16 KiB over HTTP/2, and about 40 KiB over gRPC.
/// - A gateway holds up to 16 MiB for each ingest node that does not read its batches.
///
/// Processors get only the memory that all other parts leave, so a configuration fits on every machine or on none. On a
/// larger machine, the JVM gets their number as `-XX:ActiveProcessorCount`, because a setting for each pool would miss
/// the next library.
///
/// @param ceilingBytes most memory that the node may take
/// @param parts limit of each part in bytes, in the order in which the log shows them
/// @param dedupRows capacity of the dedup window for rows
/// @param dedupRequests capacity of the dedup window for requests
/// @param sqlBytes memory for SQL
/// @param maxProcessors most processors for which the node has threads and pools, on any machine
/// @param maxBacklogThreads most threads of the [BacklogPool], on any machine
public record MemoryPlan(
        long ceilingBytes, Map<String, Long> parts, int dedupRows, int dedupRequests, long sqlBytes,
        int maxProcessors, int maxBacklogThreads) {
    private static final long MIB = 1L << 20;
    private static final long GIB = 1L << 30;

    /// Code, classes, stacks and the tables of the garbage collector, measured at full load.
    private static final long JVM_BYTES = 150 * MIB;

    /// [#JVM_BYTES] covers the threads of this many processors.
    private static final int PROCESSORS_OF_JVM = 4;

    /// What a further processor takes outside the heap: threads of the collector and of the compiler, event loops with
    /// their buffers, and a decompressor.
    private static final long PROCESSOR_BYTES = 16 * MIB;

    /// The smallest heap covers the gateway's workers for this many processors.
    private static final int PROCESSORS_OF_HEAP = 2;

    /// The [BacklogPool] gets at least one thread for this many processors, because it does about half of the work.
    private static final int PROCESSORS_OF_THREAD = 2;

    static final int MAX_PROCESSORS = 64;

    /// The largest value of `memory.max_memory_gb`.
    private static final int MAX_GB = 1024;

    /// What a JVM with the AOT cache takes more: it reads all classes of the cache, and not only those that it uses.
    private static final long AOT_BYTES = 50 * MIB;

    private static final String AOT = "aot";
    private static final String TAIL = "tail_cache";

    /// Buffers for files and connections, besides the messages that gRPC collects. HTTP connections that stall take
    /// up to a third of this.
    private static final long BUFFER_BYTES = 48 * MIB;

    /// The fetches that librdkafka has unpacked: one from each broker.
    private static final long KAFKA_BYTES = 64 * MIB;

    /// The embedded Postgres is a process of its own, but shares the memory of a container.
    private static final long POSTGRES_BYTES = 64 * MIB;

    /// The classes and code of Iceberg and of the SDK of S3, which the archive and the WAL may use too: twice what was
    /// measured.
    private static final long LAKE_BYTES = 48 * MIB;

    /// The copy of the WAL: 32 MiB for its uploads, and as much for the objects that a recovery reads and sends.
    private static final long COPY_HEAP_BYTES = 64 * MIB;

    /// The heap that has no permits, in a node with [#PROCESSORS_OF_HEAP]: the node's own objects, the unused columns
    /// of its workers, the work on a line, and the copy of a body that grows.
    private static final long UNCOVERED_HEAP_BYTES = 112 * MIB;

    private static final long LEAST_HEAP_BYTES = 256 * MIB;
    private static final long LEAST_SQL_BYTES = 192 * MIB;
    private static final long USUAL_SQL_BYTES = 512 * MIB;
    private static final int LARGEST_WINDOW = 23;
    private static final int SMALLEST_WINDOW = 16;

    /// The plan for a process that has not been started yet.
    ///
    /// @param container the memory limit of the container or service; empty if there is none
    public static MemoryPlan of(Config config, OptionalLong container) {
        return of(config, container, plannedHeapBytes(config, container));
    }

    /// The plan for a heap of a given size.
    ///
    /// @param maxHeapBytes largest size of the heap
    public static MemoryPlan of(Config config, OptionalLong container, long maxHeapBytes) {
        long planned = plannedHeapBytes(config, container);
        // The JVM rounds its heap up to whole regions, which is no raise by the operator.
        boolean isRounded = maxHeapBytes > planned && maxHeapBytes - planned < Math.max(2 * MIB, planned / 1024);
        long heapBytes = isRounded ? planned : maxHeapBytes;
        long ceiling = ceilingBytes(config, container);
        ProcessRole role = config.get(NodeSettings.DEPLOYMENT_ROLE);
        boolean hasStorage = HandoffSettings.isStorageInside(config);
        Map<String, Long> parts = new LinkedHashMap<>();
        parts.put("heap", heapBytes);
        parts.put("jvm", JVM_BYTES);
        parts.put("buffers", BUFFER_BYTES);
        if (role.hasGateway() && config.get(SourceSettings.GRPC_ENABLED)) {
            parts.put("arriving", OtlpGrpcServer.maxArrivingBytes(config.get(GrpcSettings.GRPC_MAX_MESSAGE)));
        }
        if (role.hasGateway() && config.get(SourceSettings.KAFKA_ENABLED)) {
            parts.put("kafka", KAFKA_BYTES);
        }
        if (role == ProcessRole.STANDALONE && config.get(PostgresSettings.POSTGRES).isEmpty()) {
            parts.put("postgres", POSTGRES_BYTES);
        }
        long sql = config.get(StorageSettings.STORAGE_SQL_MEMORY)
                .orElse(Math.clamp(sharedBytes(config, container) / 4, LEAST_SQL_BYTES, USUAL_SQL_BYTES));
        if (hasStorage) {
            parts.put("sql", sql);
        }
        if (LakeConfigCheck.isOn(config) || role.hasIngest() && config.get(ArchiveSettings.ARCHIVE_URL).isPresent()
                || copyBytes(config) > 0) {
            parts.put("lake", LAKE_BYTES);
        }
        // A larger heap than planned was set with -Xmx. It must not take the memory of the dedup windows.
        long raised = Math.max(0, heapBytes - planned);
        long left = ceiling - sum(parts) + raised;
        int power = LARGEST_WINDOW;
        while (power > SMALLEST_WINDOW && windowBytes(1 << power, 1 << power - 1) > left) {
            power--;
        }
        int rows = config.get(IngestSettings.DEDUP_MAX_ENTRIES).orElse(1 << power);
        int requests = config.get(IngestSettings.DEDUP_MAX_REQUESTS).orElse(1 << power - 1);
        if (role.hasIngest() && config.get(IngestSettings.DEDUP_ENABLED)) {
            parts.put("dedup", windowBytes(rows, requests));
        }
        // The cache only saves time, so it takes nothing from the other parts.
        if (sum(parts) + AOT_BYTES <= ceiling + raised) {
            parts.put(AOT, AOT_BYTES);
        }
        // The tail cache of the WAL only saves time too, and gets what is left.
        long tail = Math.min(IngestConfig.MAX_TAIL_BYTES, ceiling + raised - sum(parts));
        if (role.hasIngest() && tail >= IngestConfig.TAIL_STEP_BYTES) {
            parts.put(TAIL, tail - tail % IngestConfig.TAIL_STEP_BYTES);
        }
        // More processors only add speed as well. With a raised heap, the operator has taken over the sum.
        long spareHeap = heapBytes - leastHeapBytes(config, followerBytes(config));
        long threadBytes = backlogThreadBytes(config);
        long byHeap = (spareHeap + PROCESSORS_OF_HEAP * GatewayConfig.WORKER_BYTES)
                / (GatewayConfig.WORKER_BYTES + threadBytes / PROCESSORS_OF_THREAD);
        long byRest = PROCESSORS_OF_JVM + Math.max(0, ceiling - sum(parts)) / PROCESSOR_BYTES;
        int processors = Math.clamp(raised > 0 ? byHeap : Math.min(byHeap, byRest), PROCESSORS_OF_HEAP, MAX_PROCESSORS);
        long heapOfPool = spareHeap - (processors - PROCESSORS_OF_HEAP) * GatewayConfig.WORKER_BYTES;
        int threads = Math.clamp(heapOfPool / Math.max(threadBytes, BacklogPool.THREAD_BYTES), 0, processors);
        parts.put("jvm", JVM_BYTES + Math.max(0, processors - PROCESSORS_OF_JVM) * PROCESSOR_BYTES);
        return new MemoryPlan(ceiling, parts, rows, requests, sql, processors, threads);
    }

    /// The smallest `memory.max_memory_gb` whose plan fits and passes a test; empty if there is none.
    static Optional<Integer> leastMemoryGb(Config config, Predicate<MemoryPlan> isEnough) {
        return IntStream.rangeClosed(1, MAX_GB).boxed().filter(gb -> {
            ConfigValues raised = config.with(ProcessSettings.MEMORY_GB, Optional.of(gb), "--set");
            MemoryPlan plan = of(config.withValuesOf(raised, _ -> true), OptionalLong.empty());
            return plan.fits() && isEnough.test(plan);
        }).findFirst();
    }

    /// The heap for a thread of the [BacklogPool].
    private static long backlogThreadBytes(Config config) {
        return (OutputMemoryEstimate.heapBytes(config) > 0 ? BacklogPool.THREAD_BYTES : 0)
                + (HandoffSettings.isStorageInside(config) ? BacklogPool.THREAD_BYTES : 0);
    }

    /// The plan of a node that the script `openwit` starts in the environment of this process.
    ///
    /// @throws CommandException as in [#ofProcess], if the operator has chosen the heap
    public static MemoryPlan ofStart(Config config) throws CommandException {
        return isHeapChosen() ? ofProcess(config) : of(config, ContainerMemoryLimit.limitBytes());
    }

    static boolean isHeapChosen() {
        return System.getenv().getOrDefault("OPENWIT_JAVA_OPTS", "").contains("-Xmx");
    }

    /// The plan for this process.
    ///
    /// @throws CommandException the heap is too small for the requests and the outputs that the configuration allows
    public static MemoryPlan ofProcess(Config config) throws CommandException {
        long heap = heapOfProcess();
        long requests = config.get(GatewaySettings.BUFFER_BYTES);
        if (config.get(NodeSettings.DEPLOYMENT_ROLE).hasGateway() && requests > heap / 2) {
            throw CommandException.usage("processing.buffer.max_size_bytes is " + requests
                    + " bytes, more than half of the heap of " + heap + " bytes: set at least -Xmx"
                    + requestHeap(requests) / MIB + "m in OPENWIT_JAVA_OPTS, or no -Xmx");
        }
        if (!holdsOutputs(config, heap)) {
            long outputs = OutputMemoryEstimate.heapBytes(config);
            throw CommandException.usage("the outputs need " + outputs / MIB + "MiB, too much for the heap of "
                    + heap / MIB + "MiB: set at least -Xmx" + Math.ceilDiv(leastHeapBytes(config, outputs), MIB)
                    + "m in OPENWIT_JAVA_OPTS, or no -Xmx");
        }
        return of(config, ContainerMemoryLimit.limitBytes(), heap);
    }

    /// The value of `-Xmx`. With some collectors, [Runtime#maxMemory] is less.
    public static long heapOfProcess() {
        return Long.parseLong(ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
                .getVMOption("MaxHeapSize").getValue());
    }

    /// What a scan for the console may hold of a sent record: half of the quarter of the heap that requests, outputs
    /// and derived series leave free.
    public static long consoleNotesBytes(long heapBytes) {
        return heapBytes / 8;
    }

    /// Whether a heap has room for the outputs beside the requests.
    static boolean holdsOutputs(Config config, long heapBytes) {
        return OutputMemoryEstimate.heapBytes(config) == 0 || heapBesideOutputs(config, heapBytes) >= 0;
    }

    /// What is left for derived series. They, the requests and the outputs may take three quarters of the heap, or else
    /// as much as a planned heap of that size has for them.
    static long heapBesideOutputs(Config config, long heapBytes) {
        // The flag for the heap is rounded down to whole MiB.
        long asPlanned = heapBytes + MIB - leastHeapBytes(config, 0);
        return Math.max(heapBytes / 4 * 3 - requestBytes(config), asPlanned) - OutputMemoryEstimate.heapBytes(config);
    }

    /// The smallest heap for this many bytes of unanswered requests.
    private static long requestHeap(long requestBytes) {
        return requestBytes * 5 / 2;
    }

    /// A default ceiling grows by what the outputs add to the heap, so that they take nothing from the other parts.
    private static long ceilingBytes(Config config, OptionalLong container) {
        long shared = sharedBytes(config, container);
        boolean isDefault = config.get(ProcessSettings.MEMORY_GB).isEmpty() && container.isEmpty();
        return shared + (isDefault ? plannedHeapBytes(config, container) - heapBytes(config, shared, 0) : 0);
    }

    /// The memory from which the shares of the parts are calculated.
    private static long sharedBytes(Config config, OptionalLong container) {
        Optional<Integer> written = config.get(ProcessSettings.MEMORY_GB);
        if (written.isPresent()) {
            return written.get() * GIB;
        }
        return container.orElse(HandoffSettings.isStorageInside(config) ? 2 * GIB : GIB);
    }

    private static long plannedHeapBytes(Config config, OptionalLong container) {
        return heapBytes(config, sharedBytes(config, container), followerBytes(config));
    }

    private static long followerBytes(Config config) {
        return OutputMemoryEstimate.heapBytes(config) + copyBytes(config) + DeriveSettings.read(config).heapBytes();
    }

    private static long copyBytes(Config config) {
        boolean isOn =
                config.get(NodeSettings.DEPLOYMENT_ROLE).hasIngest()
                        && config.get(IngestSettings.WAL_COPY_URL).isPresent();
        return isOn ? COPY_HEAP_BYTES : 0;
    }

    /// Somewhat less than half of the memory, or a quarter if storage needs its own share.
    private static long heapBytes(Config config, long sharedBytes, long outputBytes) {
        long share = sharedBytes * 7 / (HandoffSettings.isStorageInside(config) ? 32 : 16);
        return Math.max(share, leastHeapBytes(config, outputBytes));
    }

    /// Unanswered requests take at most two fifths of the heap that the outputs leave.
    private static long leastHeapBytes(Config config, long outputBytes) {
        return Math.max(requestHeap(requestBytes(config)), LEAST_HEAP_BYTES) + outputBytes;
    }

    private static long requestBytes(Config config) {
        return config.get(NodeSettings.DEPLOYMENT_ROLE).hasGateway() ? config.get(GatewaySettings.BUFFER_BYTES) : 0;
    }

    /// While the window for rows grows, it needs up to two ninths more for a moment.
    private static long windowBytes(int rows, int requests) {
        return DedupWindow.bytes(rows) * 11 / 9 + DedupWindow.bytes(requests);
    }

    private static long sum(Map<String, Long> parts) {
        return parts.values().stream().mapToLong(Long::longValue).sum();
    }

    long heapBytes() {
        return parts.getOrDefault("heap", 0L);
    }

    /// Memory for the latest groups of the WAL; 0 if none is left.
    public long tailBytes() {
        return parts.getOrDefault(TAIL, 0L);
    }

    /// How many processors the node uses on this machine.
    public int processors() {
        return Math.min(maxProcessors, Runtime.getRuntime().availableProcessors());
    }

    /// How many threads the [BacklogPool] has on this machine.
    public int backlogThreads() {
        return Math.min(maxBacklogThreads, processors());
    }

    /// The heap that the gateway's workers may take with permits, beside the buffer for requests. Half of each further
    /// worker's allowance is of this kind.
    long workBytes(Config config) {
        long ofThreads = Math.max(0, processors() - PROCESSORS_OF_HEAP) * GatewayConfig.WORKER_BYTES / 2
                + backlogThreads() * backlogThreadBytes(config);
        long taken = requestBytes(config) + followerBytes(config) + UNCOVERED_HEAP_BYTES + ofThreads;
        return Math.max(0, heapBytes() - taken);
    }

    /// The flags that make a JVM follow the plan: `-Xmx448m`, and on a large machine the number of processors. The
    /// collector, the compiler and the libraries size their threads and pools by that number.
    public List<String> jvmFlags(int availableProcessors) {
        String heap = "-Xmx" + heapBytes() / MIB + "m";
        return availableProcessors > maxProcessors
                ? List.of(heap, "-XX:ActiveProcessorCount=" + maxProcessors,
                        "-D" + UnusedCores.CORES_PROPERTY + "=" + availableProcessors)
                : List.of(heap);
    }

    /// Without room, the node starts without the AOT cache.
    public boolean hasRoomForAotCache() {
        return parts.containsKey(AOT);
    }

    public long sumBytes() {
        return sum(parts);
    }

    public boolean fits() {
        return sumBytes() <= ceilingBytes;
    }

    /// `sum=1010MiB ceiling=1024MiB heap=448MiB … max_backlog_threads=2 max_processors=4`.
    @Override
    public String toString() {
        return "sum=" + (sumBytes() + MIB - 1) / MIB + "MiB ceiling=" + ceilingBytes / MIB + "MiB "
                + parts.entrySet().stream()
                        .map(part -> part.getKey() + "=" + part.getValue() / MIB + "MiB")
                        .collect(Collectors.joining(" "))
                + " max_backlog_threads=" + maxBacklogThreads + " max_processors=" + maxProcessors;
    }
}
