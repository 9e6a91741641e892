package io.openwit.storage.lake.repair;

import io.openwit.disk.DamagedFileException;
import io.openwit.model.BatchId;
import io.openwit.model.Clocks;
import io.openwit.model.Signal;
import io.openwit.objects.ObjectUrl;
import io.openwit.storage.lake.Lake;
import io.openwit.storage.lake.LakeTableRepair;
import io.openwit.storage.lake.LakeTables;
import io.openwit.storage.lake.OtherInstallationCheck;
import io.openwit.storage.lake.VersionHint;
import io.openwit.storage.lake.ledger.LedgerRepair;
import io.openwit.storage.lake.ledger.LedgerRepair.ListedFile;
import io.openwit.storage.lake.ledger.OutdatedLedgerException;
import io.openwit.storage.lake.ledger.PostgresLakeLedger;
import io.openwit.storage.sql.ForeignParquetBatchIdReader;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.ReentrantLock;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Makes the catalog and the ledger agree with the warehouse, after Postgres was restored or emptied. Thread-safe.
///
/// 1. It stops all nodes, raises the counter above every number that was ever given, and deletes all claims.
/// 2. It points the catalog to the hinted metadata of each table, and raises the mark, which fences commits in flight.
/// 3. It claims the batches of all files of the tables.
/// 4. It publishes those files of the ledger again whose batches are all unclaimed, and forgets the others.
/// 5. It lets the nodes go on, and looks in the warehouse for the publishes that are lost.
///
/// The ledger is marked as outdated until step 5, and each repair begins at step 1. So it may be killed at any point.
///
/// The repair reads every file's footer, downloads other engines' files, and fails for ORC and Avro. The time that it
/// gives for a restore is an hour before the oldest lost row; the operator must choose an earlier one if clients'
/// clocks are further ahead, or if rows without a time waited longer in a WAL. That restore also brings back rows that
/// another engine has removed. Without an archive, the lost rows stay in unlisted files until maintenance deletes them.
public final class LakeRepair {
    private static final Logger LOG = Logger.getLogger(LakeRepair.class.getName());

    /// The files of the ledger that are in memory at a time.
    private static final int MAX_LISTED = 1_000;

    private final Lake lake;
    private final PostgresLakeLedger ledger;
    private final ForeignParquetBatchIdReader column;
    private final Executor threads;
    private final Clocks clocks;
    private final ReentrantLock running = new ReentrantLock();

    /// What a call has done and found.
    ///
    /// @param changes empty if the lake was not restored from an older copy
    /// @param lostFiles uploads with rows that no table has or will get
    /// @param restoreFrom the time of arrival from which the archives have those rows; empty if there are none
    public record Result(Optional<Changes> changes, long lostFiles, Optional<Instant> restoreFrom) {}

    /// What a repair has changed.
    ///
    /// @param finding what showed that the lake was restored from an older copy
    /// @param registered the tables whose hinted metadata the catalog has got
    /// @param tableFiles the files of the tables, whose batches are claimed
    /// @param keptFiles the files of the ledger that the next commits append
    public record Changes(String finding, List<Signal> registered, long tableFiles, long keptFiles) {}

    /// @param threads download footers
    public LakeRepair(Lake lake, ForeignParquetBatchIdReader column, Executor threads, Clocks clocks) {
        this.lake = lake;
        this.column = column;
        this.threads = threads;
        this.clocks = clocks;
        ledger = lake.postgres();
    }

    /// Changes nothing in a lake that was not restored from an older copy, and then only tells what is still lost since
    /// the last repair. Refuses while another installation writes to the lake.
    public Result run() throws IOException {
        if (!running.tryLock()) {
            throw new IOException("a repair is running on this node; try again when it has finished");
        }
        try {
            Optional<String> finding = findWhyOutdated();
            Optional<Changes> changes = Optional.empty();
            if (finding.isPresent()) {
                OtherInstallationCheck.await(lake, clocks);
                changes = Optional.of(repair(finding.get(), new ArrayList<>()));
            }
            Optional<Instant> repaired = LedgerRepair.last(ledger);
            if (repaired.isEmpty()) {
                return new Result(changes, 0, Optional.empty());
            }
            UncommittedUploadFinder lost =
                    new UncommittedUploadFinder(lake, repaired.get(), UncommittedUploadFinder.MAX_KNOWN);
            for (Signal signal : Signal.values()) {
                lost.search(signal);
            }
            lost.restoreFrom().ifPresent(time -> LOG.warning(
                    "the lake lacks rows: restore the archives of all ingest nodes with --from " + time));
            return new Result(changes, lost.files(), lost.restoreFrom());
        } finally {
            running.unlock();
        }
    }

    private Optional<String> findWhyOutdated() throws IOException {
        try {
            for (Signal signal : Signal.values()) {
                new LakeTableRepair(lake, signal).check();
            }
            return Optional.empty();
        } catch (OutdatedLedgerException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /// @param registered gets the tables that are registered
    private Changes repair(String finding, List<Signal> registered) throws IOException {
        LedgerRepair repair = LedgerRepair.begin(ledger, finding);
        LOG.info("lake repair begun: number=" + repair.number() + " finding=" + finding);
        long tableFiles = 0;
        for (Signal signal : Signal.values()) {
            LakeTableRepair table = new LakeTableRepair(lake, signal);
            Optional<VersionHint> hint = table.hintAhead();
            repair.checkIsLatest();
            if (hint.isPresent()) {
                table.register(hint.get());
                registered.add(signal);
            }
            long mark = LakeTables.checked(lake.tables().load(signal)::mark);
            if (mark >= repair.number()) {
                repair.raiseCounterAbove(mark);
                return repair(finding, registered);
            }
            long files = new LedgerClaimRebuild(lake.objects(), repair, column, threads)
                    .rebuild(table.fence(repair.number()));
            LOG.info("list of batches rebuilt: table=" + signal.label() + " files=" + files);
            tableFiles += files;
        }
        long keptFiles = decideFiles(repair);
        repair.finish();
        LOG.info("lake repair finished: number=" + repair.number() + " kept_files=" + keptFiles);
        return new Changes(finding, registered, tableFiles, keptFiles);
    }

    /// The number of a file does not tell whether a table has it, because a restored ledger gives numbers a second
    /// time. Its name does not either, because files are merged.
    private long decideFiles(LedgerRepair repair) throws IOException {
        long kept = 0;
        List<ListedFile> files = repair.undecided(MAX_LISTED);
        while (!files.isEmpty()) {
            for (ListedFile file : files) {
                kept += repair.decide(file, file.wasCommitted() ? Set.of() : namesOf(file.url())) ? 1 : 0;
            }
            files = repair.undecided(MAX_LISTED);
        }
        return kept;
    }

    /// None if the file is gone or damaged.
    private Set<BatchId> namesOf(ObjectUrl url) throws IOException {
        OptionalLong size = lake.objects().size(url);
        Set<BatchId> names = new HashSet<>();
        try {
            if (size.isPresent()) {
                FooterBatches.read(lake.objects(), url, size.getAsLong())
                        .ifPresent(batches -> batches.names().ids().forEach(names::add));
            }
        } catch (DamagedFileException e) {
            LOG.log(Level.WARNING, "an uploaded file is left out: {0}", e.getMessage());
        }
        return names;
    }
}
