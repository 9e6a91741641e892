package io.openwit.storage.lake.erase;

import io.openwit.disk.DamagedFileException;
import io.openwit.disk.Disk;
import io.openwit.model.BatchId;
import io.openwit.model.Signal;
import io.openwit.objects.ObjectStore.Listed;
import io.openwit.objects.ObjectUrl;
import io.openwit.storage.lake.LakeTable;
import io.openwit.storage.lake.LakeTableSchema;
import io.openwit.storage.lake.LakeTables;
import io.openwit.storage.lake.erase.LakeDataFileRewriter.Live;
import io.openwit.storage.lake.erase.LakeDataFileRewriter.Result;
import io.openwit.storage.parquet.LakeFileRowRemover;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.iceberg.DataFile;
import org.apache.iceberg.FileFormat;
import org.apache.iceberg.Snapshot;

/// One erasure in one table. It keeps nothing durable, so after a crash a new object finds what is left.
///
/// 1. It commits what is published, and replaces each file of the table that has erased rows.
/// 2. It lists the objects that may be of the tenant's bucket, and searches those that it has not seen yet: sources of
///    merges, files of dropped days, and uploads. It bars an upload with erased rows from being published.
/// 3. It repeats both steps until step 1 finds nothing. None of the objects with erased rows can then join the table:
///    an upload is barred, and the result of a merge lacks its sources.
/// 4. The [LakeErasurePurge] expires the snapshots and deletes these objects.
///
/// The names of the objects that it has seen are in temporary files. A plan or a listing takes at most
/// [LakeErasure.Parts#maxQueued] objects into memory, and is made again when they have been read. Owned by one thread.
final class LakeTableErasure {
    private static final Pattern BUCKET = Pattern.compile("/tenant_bucket=([0-9]{1,9})/");
    private static final Pattern DAY = Pattern.compile("/batch_day=([0-9]{4}-[0-9]{2}-[0-9]{2})/");

    /// An incomplete object may still be written until it is this old. The erasure waits meanwhile.
    private static final Duration MAX_WRITE = Duration.ofHours(1);

    private enum Step {
        PLAN,
        REWRITE,
        AWAIT,
        LIST,
        SEARCH,
        PURGE,
        DONE
    }

    private final LakeDataFileRewriter rewriter;
    private final List<ErasureBlockingStepper> copiers;
    private final Signal signal;
    private final LakeErasureRowSelector rows;
    private final int maxQueued;

    private final DiskUrlSet unaffected;
    private final DiskUrlSet affected;
    private final Queue<Live> planned = new ArrayDeque<>();
    private final Queue<Listed> listed = new ArrayDeque<>();

    /// The advice for each file that needs the operator, so that it is not read again while nothing has changed.
    /// These files take the places of [#planned] ones.
    private final Map<String, String> advice = new HashMap<>();

    private List<BooleanSupplier> copying = List.of();
    private Step step = Step.PLAN;
    private long plannedSnapshot;

    /// Whether the metadata has passed its check. The check precedes the first commit, which would copy the damage.
    private boolean isChecked;

    /// Whether the objects have been searched since the table last had erased rows.
    private boolean isSearched;

    /// Whether the last plan or listing has found more objects than its queue takes.
    private boolean hasMore;

    LakeTableErasure(LakeErasure.Parts parts, Signal signal, LakeErasureRowSelector rows) {
        rewriter = parts.rewriter();
        copiers = parts.copiers();
        this.signal = signal;
        this.rows = rows;
        maxQueued = parts.maxQueued();
        unaffected = rewriter.newSet(rows.tenant() + "-" + signal.label() + ".unaffected");
        affected = rewriter.newSet(rows.tenant() + "-" + signal.label() + ".affected");
    }

    boolean isDone() {
        return step == Step.DONE;
    }

    String progress() {
        return step == Step.AWAIT
                ? "a merge of this node, which may still have its rows, must end"
                : "the table " + signal.label() + " of the lake is being erased; files to read: "
                        + (hasMore ? "more than " : "") + (planned.size() + listed.size());
    }

    /// Does a bounded amount of work.
    ///
    /// @return whether more can be done at once
    /// @throws IOException also if the operator must act; the next call begins with step 1
    boolean step() throws IOException {
        Step present = step;
        step = Step.PLAN;
        if (unaffected.hasFailed() || affected.hasFailed()) {
            forget();
            present = Step.PLAN;
        }
        try (unaffected; affected) {
            step = take(present);
        }
        return step != Step.DONE && (step != Step.AWAIT || present != Step.AWAIT);
    }

    private void forget() throws IOException {
        isSearched = false;
        unaffected.clear();
        affected.clear();
    }

    private Step take(Step present) throws IOException {
        return LakeTables.checked(() -> switch (present) {
            case PLAN -> plan();
            case REWRITE -> rewrite();
            case AWAIT -> copying.stream().allMatch(BooleanSupplier::getAsBoolean) ? Step.LIST : Step.AWAIT;
            case LIST -> list();
            case SEARCH -> search();
            case PURGE -> purge();
            case DONE -> Step.DONE;
        });
    }

    private Step plan() throws IOException {
        LakeTable table = rewriter.current(signal);
        if (!isChecked) {
            rewriter.checkMetadata(table);
            isChecked = true;
        }
        planned.clear();
        listed.clear();
        hasMore = false;
        Snapshot snapshot = table.iceberg().currentSnapshot();
        plannedSnapshot = snapshot == null ? 0 : snapshot.snapshotId();
        Set<String> stillBlocked = new HashSet<>();
        LakeTenantFileFinder.visit(table, rows.tenant(), (task, isWithinBounds) -> {
            Live live = Live.of(task, () -> rows);
            if (!isWithinBounds) {
                unaffected.add(live.url());
            } else if (advice.containsKey(keyOf(live))) {
                stillBlocked.add(keyOf(live));
            } else if (!unaffected.contains(live.url())) {
                offer(planned, live);
            }
        });
        advice.keySet().retainAll(stillBlocked);
        return Step.REWRITE;
    }

    private <T> void offer(Queue<T> queue, T object) {
        if (queue.size() + advice.size() < maxQueued) {
            queue.add(object);
        } else {
            hasMore = true;
        }
    }

    private static String keyOf(Live live) {
        return live.hasDeletes() + " " + live.url();
    }

    private Step rewrite() throws IOException {
        if (planned.isEmpty()) {
            if (!advice.isEmpty()) {
                throw new IOException(advice.values().iterator().next());
            }
            if (hasMore) {
                return Step.PLAN;
            }
            copying = copiers.stream().map(ErasureBlockingStepper::endOfStep).toList();
            return isSearched ? Step.PURGE : Step.AWAIT;
        }
        boolean wasSearched = isSearched;
        // A commit that fails may have had its effect.
        isSearched = false;
        Map<Live, Result> results = rewriter.replaceSome(
                rewriter.current(signal), plannedSnapshot, planned, "tenant = '" + rows.tenant() + "'");
        for (Map.Entry<Live, Result> each : results.entrySet()) {
            note(each.getKey(), each.getValue());
        }
        isSearched = wasSearched && results.values().stream().allMatch(Result.Unaffected.class::isInstance);
        return Step.REWRITE;
    }

    private void note(Live live, Result result) throws IOException {
        switch (result) {
            case Result.Unaffected _ -> unaffected.add(live.url());
            case Result.Blocked(String action) -> {
                affected.add(live.url());
                advice.put(keyOf(live), action);
            }
            case Result.Replaced(Optional<DataFile> by) -> {
                affected.add(live.url());
                if (by.isPresent()) {
                    unaffected.add(ObjectUrl.parse(by.get().location()));
                }
            }
        }
    }

    private Step list() throws IOException {
        hasMore = false;
        ObjectUrl directory = rewriter.lake.tables().recent(signal).directory();
        ObjectUrl metadata = directory.resolve("metadata");
        int bucket = LakeTableSchema.bucketOf(rows.tenant());
        rewriter.lake.objects().list(directory, object -> {
            ObjectUrl url = object.url();
            Matcher ofBucket = BUCKET.matcher(url.key()).region(directory.key().length(), url.key().length());
            if (!metadata.contains(url) && (!ofBucket.find() || Integer.parseInt(ofBucket.group(1)) == bucket)
                    && !unaffected.contains(url) && !affected.contains(url)) {
                offer(listed, object);
            }
        });
        return Step.SEARCH;
    }

    private Step search() throws IOException {
        if (listed.isEmpty()) {
            isSearched = !hasMore;
            return hasMore ? Step.LIST : Step.PLAN;
        }
        isSearched = false;
        Listed object = listed.remove();
        try {
            (isAffected(object) ? affected : unaffected).add(object.url());
        } catch (NoSuchFileException e) {
            // The object has been deleted since the listing, unless the missing file is a local one.
            if (rewriter.lake.objects().size(object.url()).isPresent()) {
                throw e;
            }
        }
        return Step.SEARCH;
    }

    private boolean isAffected(Listed object) throws IOException {
        ObjectUrl url = object.url();
        if (url.name().startsWith(".")) {
            // A draft of a directory store. If its upload is still running, that fails and is repeated.
            return url.name().endsWith(Disk.DRAFT_SUFFIX);
        }
        Optional<String> batch;
        try {
            batch = rewriter.find(rewriter.lake.tables().recent(signal), url, rows);
        } catch (DamagedFileException e) {
            return isAffectedIfUnreadable(object, e);
        }
        Optional<BatchId> id = batch.flatMap(LakeFileRowRemover::batchOf);
        Matcher day = DAY.matcher(url.key());
        if (id.isPresent() && day.find()) {
            // Another node may be about to publish the file. It then begins again, and leaves this batch out.
            rewriter.lake.postgres().bar(id.get(), LocalDate.parse(day.group(1)));
        }
        return batch.isPresent();
    }

    /// Other engines leave markers and statistics, which are not data files.
    private boolean isAffectedIfUnreadable(Listed object, DamagedFileException finding) throws IOException {
        FileFormat format = FileFormat.fromFileName(object.url().name());
        if (object.bytes() == 0 || format == null || !format.isSplittable()) {
            return false;
        }
        Instant now = Instant.ofEpochSecond(0, rewriter.clocks.wallNanos());
        if (format != FileFormat.PARQUET || object.modified().isAfter(now.minus(MAX_WRITE))) {
            throw new IOException(finding.getMessage() + "; delete it if no engine needs it", finding);
        }
        return true;
    }

    private Step purge() throws IOException {
        if (!affected.isEmpty()) {
            new LakeErasurePurge(rewriter, signal, affected).run();
        }
        forget();
        return Step.DONE;
    }
}
