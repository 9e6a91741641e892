package io.openwit.storage.lake.erase;

import io.openwit.model.Clocks;
import io.openwit.model.ErasedTenants;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.storage.files.StorageOnDisk;
import io.openwit.storage.lake.LakeTables;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.stream.Stream;

/// One erasure of a tenant in the three tables. After a crash a new object begins again.
///
/// The lake's files mix tenants, so the node downloads all files that may hold the tenant's rows, which can be most of
/// the lake. It expires the earlier snapshots even with `lake.maintenance: external`, so a running query of another
/// engine may fail. The storage directory `tmp` needs about 150 bytes for each object.
///
/// Owned by one thread.
public final class LakeErasure {
    /// [#advance] begins no further step after this time, so that the other places and tenants get their turns.
    private static final Duration MAX_TURN = Duration.ofSeconds(2);

    /// The objects of one table that wait in memory to be read. The next plan or listing finds the others.
    static final int MAX_QUEUED = 2_000;

    private final Parts parts;
    private final List<LakeTableErasure> tables;

    /// What all erasures of a node share. Thread-safe.
    ///
    /// @param copiers all steppers of this node that upload rows of the tables again
    /// @param maxQueued see [#MAX_QUEUED]
    public record Parts(LakeDataFileRewriter rewriter, StorageOnDisk store, List<ErasureBlockingStepper> copiers,
            int maxQueued) {
        public Parts(LakeDataFileRewriter rewriter, StorageOnDisk store, List<ErasureBlockingStepper> copiers) {
            this(rewriter, store, copiers, MAX_QUEUED);
        }

        /// The files that may have rows of the tenant, in words; empty if there are none. Reads no data file.
        public Optional<String> describe(TenantId tenant) throws IOException {
            LongSummaryStatistics files = new LongSummaryStatistics();
            for (Signal signal : Signal.values()) {
                var _ = LakeTables.checked(() -> {
                    LakeTenantFileFinder.visit(rewriter.current(signal), tenant, (task, isWithinBounds) -> {
                        if (isWithinBounds) {
                            files.accept(task.file().fileSizeInBytes());
                        }
                    });
                    return true;
                });
            }
            return files.getCount() == 0
                    ? Optional.empty()
                    : Optional.of("files of the lake that may have its rows: " + files.getCount()
                            + ", their bytes with those of other tenants: " + files.getSum());
        }
    }

    /// Fixes which rows go. Call this when the staging writer takes no more batches of the tenant, and without delay.
    public LakeErasure(Parts parts, LakeErasureRowSelector.Cuts order, ErasedTenants erased) throws IOException {
        // The WAL of this process has no later batch while the tenant is paused, but a lost one may have had higher
        // epochs than the cut.
        this(parts, LakeErasureRowSelector.open(
                order.without(parts.rewriter.lake.node()), erased, parts.store, parts.rewriter.lake.postgres()));
    }

    public LakeErasure(Parts parts, LakeErasureRowSelector rows) {
        this.parts = parts;
        tables = Stream.of(Signal.values()).map(signal -> new LakeTableErasure(parts, signal, rows)).toList();
    }

    /// Does what can be done at the moment. Call this when this node has published its staged rows of the tenant.
    ///
    /// @return what the erasure waits for; empty when it is complete
    /// @throws IOException also if the operator must act. The other tables have had their turns
    public Optional<String> advance() throws IOException {
        Clocks clocks = parts.rewriter.clocks;
        List<IOException> failures = new ArrayList<>();
        for (LakeTableErasure table : tables) {
            long end = clocks.monotonicNanos() + MAX_TURN.toNanos();
            try {
                boolean goesOn = true;
                while (goesOn && clocks.monotonicNanos() - end < 0) {
                    goesOn = table.step();
                }
            } catch (IOException e) {
                failures.add(e);
            }
        }
        if (!failures.isEmpty()) {
            throw failures.getFirst();
        }
        return tables.stream().filter(table -> !table.isDone()).findFirst().map(LakeTableErasure::progress);
    }
}
