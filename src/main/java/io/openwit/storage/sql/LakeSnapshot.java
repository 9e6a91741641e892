package io.openwit.storage.sql;

import static io.openwit.storage.sql.QueryFailedException.Reason.BUSY;
import static io.openwit.storage.sql.QueryFailedException.Reason.FAILED;
import static io.openwit.storage.sql.QueryFailedException.Reason.TOO_LARGE;

import io.openwit.base.model.BatchId;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.base.objects.ObjectUrl;
import io.openwit.base.telemetry.Alarm;
import io.openwit.storage.files.OneLine;
import io.openwit.storage.lake.scan.BrokenFileException;
import io.openwit.storage.lake.scan.LakeCache;
import io.openwit.storage.lake.scan.LakeScan;
import io.openwit.storage.lake.scan.ScanRefusedException;
import io.openwit.storage.parquet.FileTimes;
import io.openwit.storage.parquet.ParquetSchema;
import io.openwit.storage.parquet.TableColumn;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Collectors;

/// The files that one query reads on a node with a lake.
///
/// A batch moves from a landing file to the ledger, and from there to the table. The landed batches are collected
/// first, so a batch that has left its landing file by then is in the plan that follows. A batch that is in both has a
/// claim in that plan, and its landed copies are left out.
final class LakeSnapshot implements QuerySources {
    static final String SET_BACK = "the answer may lack rows or have some twice, because Postgres is older than the"
            + " lake; alarm " + Alarm.LAKE_SET_BACK + " tells the operator what to do";

    /// A further plan is needed only if a file has been replaced and deleted since the one before.
    private static final int MAX_PLANS = 4;

    private static final Logger LOG = Logger.getLogger(LakeSnapshot.class.getName());

    private final LakeReader reader;
    private final Map<Signal, NeededTimes> needed;
    private final Visible visible;
    private final long deadlineNanos;
    private final Deque<Runnable> releases = new ArrayDeque<>();
    private final List<LandedPart> landed = new ArrayList<>();
    private final Set<String> warnings = new LinkedHashSet<>();
    private Map<Path, Set<BatchId>> chosen = Map.of();
    private Optional<LakeCache.Held> published = Optional.empty();

    /// Has no rows until [#fill].
    ///
    /// @param deadlineNanos monotonic time at which the query has taken too long
    LakeSnapshot(LakeReader reader, Map<Signal, NeededTimes> needed, Visible visible, long deadlineNanos) {
        this.reader = reader;
        this.needed = needed;
        this.visible = visible;
        this.deadlineNanos = deadlineNanos;
    }

    /// @throws QueryFailedException needed rows cannot be read; this snapshot is then closed
    void fill() throws QueryFailedException {
        boolean isFilled = false;
        try {
            collectLanded();
            collectPublished();
            isFilled = true;
        } catch (ScanRefusedException e) {
            throw new QueryFailedException(
                    switch (e.kind()) {
                        case TOO_LARGE -> TOO_LARGE;
                        case UNSUPPORTED -> FAILED;
                        case BUSY -> BUSY;
                    },
                    String.valueOf(e.getMessage()), e);
        } catch (IOException e) {
            LOG.log(Level.WARNING, "a query cannot read the lake: {0}", e.getMessage());
            // The reason can name hosts, and files of other tenants.
            throw new QueryFailedException(FAILED, "the lake cannot be read: " + (visible instanceof Visible.All
                    ? OneLine.of(e)
                    : "Postgres, the catalog or the warehouse fails; the log of the node says why"), e);
        } finally {
            if (!isFilled) {
                close();
            }
        }
    }

    private void collectLanded() throws QueryFailedException, IOException {
        OtherLandings.Asked others = reader.others.ask(needed, visible, deadlineNanos);
        releases.push(others::close);
        Snapshot own = Snapshot.takeLanded(reader.store, reader.copies, needed, visible, deadlineNanos);
        releases.push(own::close);
        landed.addAll(own.landedParts());
        own.warning().ifPresent(warnings::add);
        landed.addAll(others.await());
        warnings.addAll(others.warnings());
    }

    private void collectPublished() throws IOException, ScanRefusedException, QueryFailedException {
        List<LakeScan.Needs> needs = needed.entrySet().stream()
                .map(view -> new LakeScan.Needs(view.getKey(), view.getValue().firstDay(view.getKey()),
                        times -> ParquetRows.isNeeded(times, view.getValue())))
                .toList();
        Optional<Set<TenantId>> tenants =
                visible instanceof Visible.Only only ? Optional.of(only.tenants()) : Optional.empty();
        Set<BatchId> names = landed.stream()
                .flatMap(part -> part.batches().stream())
                .flatMap(LandedPart.Named::rivals)
                .collect(Collectors.toSet());
        Set<ObjectUrl> failed = new HashSet<>();
        while (published.isEmpty()) {
            LakeScan.Plan plan = reader.scan.plan(needs, tenants, names, deadlineNanos);
            try {
                LakeCache.Held held = reader.cache().hold(plan.files(), deadlineNanos);
                releases.push(held::close);
                published = Optional.of(held);
            } catch (BrokenFileException e) {
                // The file may have been merged and deleted since the plan, or damaged on its way.
                if (!failed.add(e.url())) {
                    throw reader.broken(e.url(), String.valueOf(e.getMessage()));
                } else if (failed.size() == MAX_PLANS) {
                    throw brokenOrBusy(e, reader.scan.plan(needs, tenants, names, deadlineNanos));
                }
                continue;
            }
            reader.noteIntact(plan.files());
            chosen = LandedPart.choose(landed, plan.claimed());
            if (plan.isSetBack()) {
                warnings.add(SET_BACK);
            }
        }
    }

    private QueryFailedException brokenOrBusy(BrokenFileException failure, LakeScan.Plan later) {
        return later.files().stream().anyMatch(file -> file.url().equals(failure.url()))
                ? reader.broken(failure.url(), String.valueOf(failure.getMessage()))
                : new QueryFailedException(BUSY, "the files of the lake change too fast; try again", failure);
    }

    @Override
    public String viewStatement(Engine engine, Signal signal, NeededTimes times) {
        ParquetRows rows = engine.rows(signal);
        Map<Path, FileTimes> files = published.map(held -> held.files(signal)).orElse(Map.of());
        List<String> queries = new ArrayList<>();
        // A file of the lake has the rows of several tenants.
        rows.ofLake().queries(files, times).forEach(query -> queries.add(query + tenantCondition()));
        Map<Path, FileTimes> complete = new LinkedHashMap<>();
        for (LandedPart part : landed) {
            Set<BatchId> batches = part.signal() == signal ? chosen.getOrDefault(part.file(), Set.of()) : Set.of();
            if (!batches.isEmpty() && batches.size() == part.batches().size()) {
                complete.put(part.file(), part.times());
            } else if (!batches.isEmpty()) {
                rows.queries(Map.of(part.file(), part.times()), times)
                        .forEach(query -> queries.add(query + batchCondition(batches)));
            }
        }
        queries.addAll(rows.queries(complete, times));
        return engine.viewStatement(signal, queries);
    }

    private String tenantCondition() {
        return switch (visible) {
            case Visible.All _ -> "";
            case Visible.Only only when only.tenants().isEmpty() -> " and false";
            case Visible.Only only -> only.tenants().stream()
                    .map(tenant -> Engine.text(tenant.value()))
                    .collect(Collectors.joining(", ", " and " + TableColumn.TENANT + " in (", ")"));
        };
    }

    /// One text, because the engine plans a long list of literals slowly.
    private static String batchCondition(Set<BatchId> batches) {
        String ids = batches.stream().map(BatchId::toString).collect(Collectors.joining(" "));
        return " and " + ParquetSchema.BATCH_ID + " in (select unnest(string_split(" + Engine.text(ids) + ", ' ')))";
    }

    @Override
    public Optional<String> warning() {
        return warnings.isEmpty() ? Optional.empty() : Optional.of(String.join("; and ", warnings));
    }

    /// Only the engine finds damage in the file of another writer.
    @Override
    public void findDamage(String message) throws QueryFailedException {
        Optional<ObjectUrl> named = published.flatMap(held -> held.distrust(message));
        if (named.isPresent()) {
            throw reader.broken(named.get(), named.get() + " cannot be read: " + OneLine.of(message));
        }
    }

    @Override
    public void close() {
        while (!releases.isEmpty()) {
            releases.pop().run();
        }
    }
}
