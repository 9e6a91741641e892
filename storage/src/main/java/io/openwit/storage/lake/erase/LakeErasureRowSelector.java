package io.openwit.storage.lake.erase;

import io.openwit.model.BatchId;
import io.openwit.model.ErasedTenants;
import io.openwit.model.NodeId;
import io.openwit.model.TenantId;
import io.openwit.storage.files.BatchIdRanges.Run;
import io.openwit.storage.files.FileVisibilityTracker;
import io.openwit.storage.files.StagedBatchLocation;
import io.openwit.storage.files.StorageLayout;
import io.openwit.storage.files.StorageOnDisk;
import io.openwit.storage.files.StorageStateFile;
import io.openwit.storage.lake.ledger.PostgresLakeLedger;
import io.openwit.storage.parquet.LakeFileRowRemover;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// Which rows of the lake an erasure takes. Other storage nodes may have finished the same erasure, and have published
/// later rows of the tenant, so the tenant alone does not decide.
///
/// A cut decides for the batches of its ingest node. A sender that has made no cut for this order, such as a node that
/// is gone, loses the batches that the lake or this node had when the erasure began. The file `erasing/TENANT` keeps
/// these limits, so that an erasure that is resumed much later takes the same rows.
///
/// Rows that another engine has inserted are erased too, unless their `batch_id` is that of a later batch.
public final class LakeErasureRowSelector implements LakeFileRowRemover.Choice {
    private static final String KIND = "erasing";

    private final TenantId tenant;
    private final ErasedTenants erased;
    private final Map<NodeId, BatchId> freshCuts = new HashMap<>();

    /// Whether a batch goes that no cut decides.
    private final Predicate<BatchId> isEarlier;

    /// An order as this node has it.
    ///
    /// @param cuts of the ingest nodes that take part. One that gets the order after this node may have the cut of an
    ///     earlier erasure here
    public record Cuts(TenantId tenant, Instant ordered, List<BatchId> cuts) {
        Cuts without(NodeId node) {
            return new Cuts(tenant, ordered, cuts.stream().filter(cut -> !cut.node().equals(node)).toList());
        }
    }

    /// The content of the file.
    ///
    /// @param fresh those of the cuts that an earlier erasure did not have
    /// @param had the last batch of each run
    private record Limits(Instant ordered, List<BatchId> cuts, List<BatchId> fresh, List<BatchId> had) {
        static Limits parse(List<String> lines) {
            return new Limits(
                    Instant.parse(lines.get(0)), ids(lines, "cut "), ids(lines, "fresh "), ids(lines, "had "));
        }

        private static List<BatchId> ids(List<String> lines, String prefix) {
            return lines.stream()
                    .filter(line -> line.startsWith(prefix))
                    .map(line -> BatchId.parse(line.substring(prefix.length())))
                    .toList();
        }

        List<String> lines() {
            List<String> lines = new ArrayList<>(List.of(ordered.toString()));
            cuts.forEach(id -> lines.add("cut " + id));
            fresh.forEach(id -> lines.add("fresh " + id));
            had.forEach(id -> lines.add("had " + id));
            return lines;
        }
    }

    private LakeErasureRowSelector(TenantId tenant, ErasedTenants erased, List<BatchId> cuts,
            Predicate<BatchId> isEarlier) {
        this.tenant = tenant;
        this.erased = erased;
        this.isEarlier = isEarlier;
        cuts.forEach(cut -> freshCuts.put(cut.node(), cut));
    }

    private static LakeErasureRowSelector within(Limits limits, TenantId tenant, ErasedTenants erased) {
        Map<Run, Long> lastHad = new HashMap<>();
        limits.had.forEach(last -> lastHad.merge(Run.of(last), last.sequence(), Math::max));
        return new LakeErasureRowSelector(
                tenant, erased, limits.fresh, id -> id.sequence() <= lastHad.getOrDefault(Run.of(id), -1L));
    }

    /// For an erasure that reaches the lake long after its order. A sender that was unknown then has only later rows.
    ///
    /// @param absent the senders that were known and have made no cut
    public static LakeErasureRowSelector late(Cuts order, ErasedTenants erased, Set<NodeId> absent) {
        return new LakeErasureRowSelector(order.tenant, erased, order.cuts, id -> absent.contains(id.node())
                || order.cuts.stream().anyMatch(cut -> cut.node().equals(id.node())));
    }

    /// Call this when the staging writer takes no more batches of the tenant.
    static LakeErasureRowSelector open(Cuts order, ErasedTenants erased, StorageOnDisk store, PostgresLakeLedger ledger)
            throws IOException {
        StorageStateFile file = new StorageStateFile(store, KIND + "/" + order.tenant.value(), KIND);
        Optional<Limits> saved = file.read(Limits::parse, "the erasure takes all rows of senders without a cut");
        if (saved.isPresent() && saved.get().ordered.equals(order.ordered)) {
            return within(saved.get(), order.tenant, erased);
        }
        List<BatchId> earlier = saved.map(Limits::cuts).orElse(List.of());
        // In the order in which batches move, so that none is missed.
        List<BatchId> had = new ArrayList<>(lastStaged(store, order.tenant));
        had.addAll(ledger.lastClaims());
        Limits limits = new Limits(
                order.ordered, order.cuts, order.cuts.stream().filter(cut -> !earlier.contains(cut)).toList(), had);
        store.layout.disk().createDirectories(StorageLayout.directoryOf(file.path()));
        file.write(limits.lines());
        return within(limits, order.tenant, erased);
    }

    private static Collection<BatchId> lastStaged(StorageOnDisk store, TenantId tenant) throws IOException {
        FileVisibilityTracker.ViewWithStagingFiles moment = store.catalogue.viewWithStagingFiles(_ -> false);
        try (FileVisibilityTracker.View _ = moment.view()) {
            return moment.pending().stream()
                    .flatMap(staging -> staging.batches().stream())
                    .filter(batch -> batch.tenant().equals(tenant))
                    .map(StagedBatchLocation::id)
                    .collect(Collectors.toMap(Run::of, id -> id, BinaryOperator.maxBy(BatchId::compareTo)))
                    .values();
        }
    }

    TenantId tenant() {
        return tenant;
    }

    /// A row without a batch id comes from another engine, and goes too.
    @Override
    public boolean removes(String rowTenant, String batch) {
        return rowTenant.equals(tenant.value()) && LakeFileRowRemover.batchOf(batch).map(this::removes).orElse(true);
    }

    private boolean removes(BatchId id) {
        BatchId cut = freshCuts.get(id.node());
        boolean isDecidedByCut = cut != null && (id.epoch() > cut.epoch() || Run.of(id).equals(Run.of(cut)));
        return erased.covers(tenant, id) || (!isDecidedByCut && isEarlier.test(id));
    }
}
