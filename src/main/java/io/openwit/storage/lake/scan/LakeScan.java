package io.openwit.storage.lake.scan;

import io.openwit.base.model.BatchId;
import io.openwit.base.model.Clocks;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.base.objects.ObjectUrl;
import io.openwit.base.telemetry.Alarm;
import io.openwit.storage.lake.Lake;
import io.openwit.storage.lake.LakeTable;
import io.openwit.storage.lake.LakeTables;
import io.openwit.storage.lake.TableShape;
import io.openwit.storage.lake.ledger.LakeFile;
import io.openwit.storage.lake.ledger.LakeSetBackException;
import io.openwit.storage.lake.ledger.PeerTable;
import io.openwit.storage.lake.ledger.QueryLedger.Above;
import io.openwit.storage.lake.ledger.QueryLedger.Moment;
import io.openwit.storage.lake.scan.ScanRefusedException.Cause;
import io.openwit.storage.parquet.ColumnBounds;
import io.openwit.storage.parquet.FileTimes;
import io.openwit.storage.parquet.TableColumn;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.iceberg.DataFile;
import org.apache.iceberg.FileFormat;
import org.apache.iceberg.FileScanTask;
import org.apache.iceberg.Table;
import org.apache.iceberg.exceptions.NotFoundException;
import org.apache.iceberg.expressions.Expression;
import org.apache.iceberg.expressions.Expressions;
import org.apache.iceberg.io.CloseableIterable;
import org.apache.iceberg.types.Types.NestedField;
import org.jspecify.annotations.Nullable;

/// Finds the published files that a query needs. Thread-safe.
///
/// It reads the snapshot and the mark of each table first, and then the ledger's files above the mark together with the
/// claims. In the other order, a file that is published and committed in between would have no claim, and the query
/// would also count the landed copies of its batches.
public final class LakeScan {
    /// Each file takes a request, and about 1 KiB of heap.
    public static final int MAX_FILES = 20_000;

    /// Limits the wait for the catalog and for the ledger. Iceberg alone would repeat a failed read for 90 seconds.
    static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(10);

    /// A further attempt is needed only if the ledger was pruned, or a snapshot has expired, during the one before.
    private static final int MAX_ATTEMPTS = 3;

    static final String ADVICE = "limit its time, or ask an engine for Iceberg, such as Trino or Spark";

    private final Lake lake;
    private final Executor threads;
    private final Clocks clocks;

    /// What a query needs of a table.
    ///
    /// @param firstDay no batch of an earlier day has needed rows
    /// @param times whether a file with these times may have needed rows
    public record Needs(Signal signal, LocalDate firstDay, Predicate<FileTimes> times) {}

    /// @param files have the needed rows of all batches that were published at one moment, and rows of other tenants
    /// @param claimed the names that were claimed at the same moment
    /// @param isSetBack whether the ledger is older than the lake, so that files or claims may be missing
    public record Plan(List<ScanFile> files, Set<BatchId> claimed, boolean isSetBack) {}

    /// @param threads run the calls to the catalog and the ledger, so that a query can stop waiting for them
    public LakeScan(Lake lake, Executor threads, Clocks clocks) {
        this.lake = lake;
        this.threads = threads;
        this.clocks = clocks;
    }

    /// The storage nodes that may have landed rows.
    public List<PeerTable.Peer> peers(long deadlineNanos) throws IOException {
        try {
            return call("Postgres", answerDeadline(deadlineNanos), lake.queries().peers()::all);
        } catch (ScanRefusedException e) {
            throw new IllegalStateException("only a plan is refused", e);
        }
    }

    /// @param tenants empty for all tenants
    /// @param landed the names of landed batches, which the caller has collected before this call
    /// @param deadlineNanos monotonic time at which the query has taken too long
    /// @throws IOException Postgres, the catalog or the bucket fails or is silent
    public Plan plan(List<Needs> needs, Optional<Set<TenantId>> tenants, Collection<BatchId> landed, long deadlineNanos)
            throws IOException, ScanRefusedException {
        for (int attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
            try {
                Optional<Plan> plan = attempt(needs, tenants, landed, deadlineNanos);
                if (plan.isPresent()) {
                    return plan.get();
                }
            } catch (IOException e) {
                if (attempt == MAX_ATTEMPTS || !lacksObject(e)) {
                    throw e;
                }
            }
        }
        throw new LakeSetBackException("a table lacks files that the ledger does not list any more; see alarm "
                + Alarm.LAKE_SET_BACK);
    }

    private static boolean lacksObject(IOException failure) {
        return Stream.<Throwable>iterate(failure, Objects::nonNull, Throwable::getCause).anyMatch(
                cause -> cause instanceof NoSuchFileException || cause instanceof NotFoundException);
    }

    /// @return empty if the ledger is pruned beyond a mark
    private Optional<Plan> attempt(
            List<Needs> needs, Optional<Set<TenantId>> tenants, Collection<BatchId> landed, long deadlineNanos)
            throws IOException, ScanRefusedException {
        Set<Integer> buckets = tenants.map(some -> some.stream().map(TableShape::bucketOf))
                .orElseGet(() -> IntStream.range(0, TableShape.BUCKETS).boxed())
                .collect(Collectors.toSet());
        List<ScanFile> files = new ArrayList<>();
        List<Above> above = new ArrayList<>();
        for (Needs each : needs) {
            LakeTable table = call("the catalog or the warehouse", answerDeadline(deadlineNanos),
                    () -> lake.tables().load(each.signal));
            above.add(new Above(each.signal, LakeTables.checked(table::mark), each.firstDay, buckets));
            files.addAll(call("the warehouse", deadlineNanos, () -> committed(table.iceberg(), each, tenants)));
        }
        Moment ledger = call("Postgres", answerDeadline(deadlineNanos),
                () -> lake.queries().read(above, landed, MAX_FILES + 1));
        if (ledger.isPruned()) {
            return Optional.empty();
        }
        checkCount(ledger.files());
        for (Needs each : needs) {
            ledger.files().stream()
                    .filter(file -> file.partition().signal() == each.signal && mayHave(file, tenants))
                    .map(file -> ScanFile.of(each.signal, file.url(), file.bytes(), file.rows(), file.bounds()))
                    .filter(file -> each.times.test(file.times()))
                    .forEach(files::add);
        }
        checkCount(files);
        return Optional.of(new Plan(files, ledger.claimed(), ledger.isSetBack()));
    }

    private static void checkCount(List<?> files) throws ScanRefusedException {
        if (files.size() > MAX_FILES) {
            throw new ScanRefusedException(
                    Cause.TOO_LARGE, "the query needs more than " + MAX_FILES + " files of the lake; " + ADVICE);
        }
    }

    private static boolean mayHave(LakeFile file, Optional<Set<TenantId>> tenants) {
        ColumnBounds bounds = file.bounds().get(TableColumn.TENANT);
        // The name of a tenant is ASCII, so signed bytes have the right order.
        return bounds == null || tenants.isEmpty() || tenants.get().stream()
                .map(tenant -> StandardCharsets.US_ASCII.encode(tenant.value()))
                .anyMatch(name -> bounds.least().map(least -> least.compareTo(name) <= 0).orElse(true)
                        && bounds.most().map(most -> most.compareTo(name) >= 0).orElse(true));
    }

    /// The needed files of the table's snapshot.
    private static List<ScanFile> committed(Table table, Needs needs, Optional<Set<TenantId>> tenants)
            throws IOException, ScanRefusedException {
        List<NestedField> times = table.schema().columns().stream()
                .filter(column -> column.name().endsWith(TableColumn.NANOS_SUFFIX))
                .toList();
        Expression filter = Expressions.and(
                Expressions.greaterThanOrEqual(TableColumn.BATCH_DAY, needs.firstDay.toString()),
                tenants.<Expression>map(some -> Expressions.in(
                        TableColumn.TENANT, some.stream().map(TenantId::value).toList()))
                        .orElseGet(Expressions::alwaysTrue));
        List<ScanFile> files = new ArrayList<>();
        try (CloseableIterable<FileScanTask> tasks = table.newScan()
                .filter(filter)
                .includeColumnStats(times.stream().map(NestedField::name).toList())
                .planFiles()) {
            for (FileScanTask task : tasks) {
                DataFile entry = task.file();
                ScanFile file = ScanFile.of(needs.signal, ObjectUrl.parse(entry.location()), entry.fileSizeInBytes(),
                        entry.recordCount(), boundsOf(entry, times));
                if (needs.times.test(file.times())) {
                    checkReadable(task, needs.signal);
                    files.add(file);
                    checkCount(files);
                }
            }
        }
        return files;
    }

    /// Leaves out the columns of which the writer has not said enough.
    private static Map<String, ColumnBounds> boundsOf(DataFile entry, List<NestedField> columns) {
        Map<String, ColumnBounds> bounds = new HashMap<>();
        for (NestedField column : columns) {
            Optional<Long> nulls = valueOf(entry.nullValueCounts(), column);
            Optional<ByteBuffer> least = valueOf(entry.lowerBounds(), column);
            Optional<ByteBuffer> most = valueOf(entry.upperBounds(), column);
            if (nulls.isPresent() && (nulls.get() == entry.recordCount() || least.isPresent() && most.isPresent())) {
                bounds.put(column.name(), new ColumnBounds(least, most, nulls.get()));
            }
        }
        return bounds;
    }

    private static <T> Optional<T> valueOf(@Nullable Map<Integer, T> values, NestedField column) {
        return Optional.ofNullable(values).map(all -> all.get(column.fieldId()));
    }

    private static void checkReadable(FileScanTask task, Signal signal) throws ScanRefusedException {
        boolean isParquet = task.file().format() == FileFormat.PARQUET;
        if (!isParquet || !task.deletes().isEmpty()) {
            throw new ScanRefusedException(Cause.UNSUPPORTED, "another engine has written "
                    + (isParquet ? "delete files" : "files that are not Parquet") + " to the table " + signal.label()
                    + ", which OpenWit cannot read; query with that engine, or let it compact the table");
        }
    }

    private long answerDeadline(long deadlineNanos) {
        long now = clocks.monotonicNanos();
        return now + Math.min(deadlineNanos - now, ANSWER_TIMEOUT.toNanos());
    }

    /// Runs a call on another thread, and interrupts it at the deadline.
    private <T> T call(String callee, long deadlineNanos, Callable<T> call) throws IOException, ScanRefusedException {
        FutureTask<T> task = new FutureTask<>(call);
        threads.execute(task);
        try {
            return task.get(deadlineNanos - clocks.monotonicNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            throw new IOException(callee + " does not answer in time", e);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while the query waits for " + callee);
        } catch (ExecutionException e) {
            return switch (e.getCause()) {
                case IOException failure -> throw failure;
                case ScanRefusedException refusal -> throw refusal;
                case RuntimeException ofIceberg -> LakeTables.checked(() -> {
                    throw ofIceberg;
                });
                case null, default -> throw new IllegalStateException("a scan has failed", e.getCause());
            };
        } finally {
            task.cancel(true);
        }
    }
}
