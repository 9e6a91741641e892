package io.openwit.storage.lake.erase;

import io.openwit.model.RetentionDays;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.objects.ObjectUrl;
import io.openwit.stepper.Stepper;
import io.openwit.storage.files.DroppedDays;
import io.openwit.storage.lake.LakeTable;
import io.openwit.storage.lake.LakeTableSchema;
import io.openwit.storage.lake.LakeTables;
import io.openwit.storage.lake.erase.LakeDataFileRewriter.Live;
import io.openwit.storage.lake.erase.LakeDataFileRewriter.Result;
import io.openwit.storage.parquet.LakeFileRowRemover.Choice;
import io.openwit.storage.parquet.LakeTableColumns;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Alarms;
import java.io.IOException;
import java.time.Duration;
import java.time.LocalDate;
import java.util.ArrayDeque;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.logging.Logger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.iceberg.DataFile;
import org.apache.iceberg.FileScanTask;
import org.apache.iceberg.PartitionField;
import org.apache.iceberg.Schema;
import org.apache.iceberg.Snapshot;
import org.apache.iceberg.expressions.Expressions;
import org.apache.iceberg.expressions.InclusiveMetricsEvaluator;
import org.apache.iceberg.io.CloseableIterable;

/// Removes the days of tenants whose retention is shorter than the longest one of their table, while this node holds
/// the lease. Its steps run on the thread `lake-tenant-days`. The replaced files go with their snapshots, as the
/// sources of merges do.
///
/// A table gets a pass when the dropped days differ from those in its property [#PROGRESS]. The pass reads the files of
/// the newly dropped days, and the files that have joined earlier dropped days since the last pass.
///
/// A pass skips the files that another engine has not partitioned by `batch_day`.
public final class LakeTenantRetention implements Stepper {
    /// The last complete pass: the table's sequence number at its start, its day, the general days, and `TENANT=DAYS`.
    static final String PROGRESS = "openwit.tenant-days";

    /// The pause after a pass has failed, or has met a file that needs the operator.
    private static final Duration RETRY = Duration.ofMinutes(1);

    private static final Logger LOG = Logger.getLogger(LakeTenantRetention.class.getName());
    private static final String ALARM_KEY = "tenant days of ";

    private final LakeDataFileRewriter rewriter;
    private final BooleanSupplier holdsLease;
    private final Supplier<DroppedDays> dropped;
    private final int maxQueued;

    /// What each table is known to have applied.
    private final Map<Signal, DroppedDays> applied = new EnumMap<>(Signal.class);

    private final Map<Signal, Pass> passes = new EnumMap<>(Signal.class);
    private final Map<Signal, Long> retryNanos = new EnumMap<>(Signal.class);

    private record Progress(long sequence, DroppedDays dropped) {
        static Progress parse(String text) {
            String[] words = text.split(" ", -1);
            Map<TenantId, Integer> own = Stream.of(words).skip(3).map(word -> word.split("=", 2)).collect(
                    Collectors.toMap(pair -> new TenantId(pair[0]), pair -> Integer.parseInt(pair[1])));
            RetentionDays days = new RetentionDays(Integer.parseInt(words[2]), own);
            return new Progress(Long.parseLong(words[0]), new DroppedDays(LocalDate.parse(words[1]), days, Map.of()));
        }

        String text() {
            StringBuilder text = new StringBuilder(sequence + " " + dropped.today() + " " + dropped.days().general());
            new TreeMap<>(dropped.days().ofTenants()).forEach((tenant, days) -> text.append(" " + tenant + "=" + days));
            return text.toString();
        }
    }

    /// A pass takes at most [#maxQueued] files into memory, and is planned again when they have been read.
    private static final class Pass {
        final Progress last;
        final Progress goal;

        /// The files that the pass has read or written.
        final DiskUrlSet seen;

        final Queue<Live> queue = new ArrayDeque<>();

        long snapshot;
        boolean hasMore = true;

        /// For the first file that needs the operator.
        Optional<String> advice = Optional.empty();

        Pass(Progress last, Progress goal, DiskUrlSet seen) {
            this.last = last;
            this.goal = goal;
            this.seen = seen;
        }
    }

    /// @param dropped of the store's `RetentionDecider`, which waits until it trusts the clock
    public LakeTenantRetention(LakeDataFileRewriter rewriter, BooleanSupplier holdsLease,
            Supplier<DroppedDays> dropped) {
        this(rewriter, holdsLease, dropped, LakeErasure.MAX_QUEUED);
    }

    LakeTenantRetention(LakeDataFileRewriter rewriter, BooleanSupplier holdsLease, Supplier<DroppedDays> dropped,
            int maxQueued) {
        this.maxQueued = maxQueued;
        this.rewriter = rewriter;
        this.holdsLease = holdsLease;
        this.dropped = dropped;
    }

    @Override
    public boolean step() {
        Alarms alarms = rewriter.alarms;
        DroppedDays all = dropped.get();
        long now = rewriter.clocks.monotonicNanos();
        for (Signal signal : Signal.values()) {
            DroppedDays wanted = all.ofTable(signal);
            String key = ALARM_KEY + signal.label();
            if (!holdsLease.getAsBoolean() || !hasShorter(wanted.days()) || wanted.equals(applied.get(signal))) {
                passes.remove(signal);
                alarms.clear(Alarm.LAKE_TENANT_DAYS_FAILED, key);
            } else if (now - retryNanos.getOrDefault(signal, now) >= 0) {
                try {
                    return LakeTables.checked(() -> advance(signal, wanted));
                } catch (IOException e) {
                    passes.remove(signal);
                    retryNanos.put(signal, now + RETRY.toNanos());
                    alarms.raise(Alarm.LAKE_TENANT_DAYS_FAILED, key, "table " + signal.label() + ": " + e.getMessage());
                }
            }
        }
        return false;
    }

    private static boolean hasShorter(RetentionDays days) {
        return days.ofTenants().values().stream().anyMatch(own -> own != days.general());
    }

    private boolean advance(Signal signal, DroppedDays wanted) throws IOException {
        LakeTable table = rewriter.current(signal);
        Pass pass = passes.get(signal);
        if (pass == null || !pass.goal.dropped.equals(wanted)) {
            Progress last = Optional.ofNullable(table.iceberg().properties().get(PROGRESS))
                    .map(Progress::parse)
                    .orElse(new Progress(0, DroppedDays.NONE));
            if (last.dropped.equals(wanted)) {
                applied.put(signal, wanted);
            } else {
                Snapshot snapshot = table.iceberg().currentSnapshot();
                Progress goal = new Progress(snapshot == null ? 0 : snapshot.sequenceNumber(), wanted);
                passes.put(signal, new Pass(last, goal, rewriter.newSet(signal.label() + ".days")));
            }
        } else if (!pass.queue.isEmpty()) {
            rewrite(table, pass);
        } else if (pass.hasMore) {
            plan(table, pass);
        } else if (pass.advice.isPresent()) {
            throw new IOException(pass.advice.get());
        } else {
            pass.seen.clear();
            table.iceberg().updateProperties().set(PROGRESS, pass.goal.text()).commit();
            passes.remove(signal);
        }
        return true;
    }

    private void rewrite(LakeTable table, Pass pass) throws IOException {
        Map<Live, Result> results = rewriter.replaceSome(
                table, pass.snapshot, pass.queue, "tenant = 'TENANT' AND batch_day < DATE 'FIRST KEPT DAY'");
        long replaced = results.values().stream().filter(Result.Replaced.class::isInstance).count();
        if (replaced > 0) {
            LOG.info("retention has removed days of single tenants: table=" + table.signal().label() + " files="
                    + replaced);
        }
        try (DiskUrlSet seen = pass.seen) {
            for (Map.Entry<Live, Result> each : results.entrySet()) {
                seen.add(each.getKey().url());
                if (each.getValue() instanceof Result.Replaced(Optional<DataFile> by) && by.isPresent()) {
                    seen.add(ObjectUrl.parse(by.get().location()));
                } else if (each.getValue() instanceof Result.Blocked(String advice) && pass.advice.isEmpty()) {
                    pass.advice = Optional.of(advice);
                }
            }
        }
    }

    private static Choice choice(DroppedDays dropped, Signal signal, LocalDate day) {
        Map<String, Boolean> ofTenants = new HashMap<>();
        dropped.days().ofTenants().keySet()
                .forEach(tenant -> ofTenants.put(tenant.value(), day.isBefore(dropped.firstKept(tenant, signal))));
        boolean ofOthers = day.isBefore(firstKeptOfOthers(dropped));
        return (tenant, _) -> ofTenants.getOrDefault(tenant, ofOthers);
    }

    private static LocalDate firstKeptOfOthers(DroppedDays dropped) {
        return DroppedDays.firstKept(dropped.today(), dropped.days().general());
    }

    private void plan(LakeTable table, Pass pass) throws IOException {
        Progress last = pass.last;
        DroppedDays wanted = pass.goal.dropped;
        Snapshot snapshot = table.iceberg().currentSnapshot();
        pass.snapshot = snapshot == null ? 0 : snapshot.snapshotId();
        pass.hasMore = false;
        Schema schema = table.iceberg().schema();
        Map<TenantId, InclusiveMetricsEvaluator> bounds = new HashMap<>();
        Stream.concat(wanted.days().ofTenants().keySet().stream(), last.dropped.days().ofTenants().keySet().stream())
                .forEach(tenant -> bounds.put(tenant,
                        new InclusiveMetricsEvaluator(schema,
                                Expressions.equal(LakeTableColumns.TENANT, tenant.value()))));
        try (DiskUrlSet seen = pass.seen; CloseableIterable<FileScanTask> tasks =
                table.iceberg().newScan().includeColumnStats(List.of(LakeTableColumns.TENANT)).planFiles()) {
            for (FileScanTask task : tasks) {
                Optional<LocalDate> day = partitionValue(task, LakeTableColumns.BATCH_DAY, "identity")
                        .map(LocalDate::ofEpochDay)
                        // Rows without a time are kept, and a day that all tenants have dropped goes as a whole.
                        .filter(its -> !its.equals(LocalDate.EPOCH) && !its.isBefore(wanted.firstKeptOfAny()));
                if (day.isPresent() && isDue(task, table.signal(), day.get(), last, wanted, bounds)
                        && !seen.contains(ObjectUrl.parse(task.file().location()))) {
                    if (pass.queue.size() == maxQueued) {
                        pass.hasMore = true;
                        return;
                    }
                    pass.queue.add(Live.of(task, () -> choice(wanted, table.signal(), day.get())));
                }
            }
        }
    }

    /// Whether the file may have rows that are dropped, and that the last pass has not looked for.
    private static boolean isDue(FileScanTask task, Signal signal, LocalDate day, Progress last, DroppedDays wanted,
            Map<TenantId, InclusiveMetricsEvaluator> bounds) {
        Long sequence = task.file().fileSequenceNumber();
        DroppedDays before = sequence == null || sequence > last.sequence ? DroppedDays.NONE : last.dropped;
        if (day.isBefore(firstKeptOfOthers(wanted)) && !day.isBefore(firstKeptOfOthers(before))) {
            return true;
        }
        Optional<Integer> bucket =
                partitionValue(task, LakeTableColumns.TENANT, "bucket[" + LakeTableSchema.BUCKETS + "]");
        return bounds.entrySet().stream().anyMatch(tenant -> day.isBefore(wanted.firstKept(tenant.getKey(), signal))
                && !day.isBefore(before.firstKept(tenant.getKey(), signal))
                && bucket.map(its -> its == LakeTableSchema.bucketOf(tenant.getKey())).orElse(true)
                && tenant.getValue().eval(task.file()));
    }

    /// Empty if another engine has partitioned the file in another way.
    private static Optional<Integer> partitionValue(FileScanTask task, String column, String transform) {
        List<PartitionField> fields = task.spec().fields();
        int source = task.spec().schema().findField(column).fieldId();
        return IntStream.range(0, fields.size())
                .filter(i -> fields.get(i).sourceId() == source)
                .filter(i -> fields.get(i).transform().toString().equals(transform))
                .boxed()
                .findFirst()
                .map(i -> task.partition().get(i, Integer.class));
    }
}
