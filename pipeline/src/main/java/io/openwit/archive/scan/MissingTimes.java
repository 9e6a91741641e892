package io.openwit.archive.scan;

import io.openwit.archive.ArchiveCatalogueEntry;
import io.openwit.archive.ArchiveCatalogueEntry.Archived;
import io.openwit.archive.ArchiveCatalogueEntry.LeftOut;
import io.openwit.archive.ArchiveDayReader;
import io.openwit.archive.ArchiveReader;
import io.openwit.archive.ArchiveSelection;
import io.openwit.archive.ArchivedRows;
import io.openwit.archive.bucket.ArchiveBucketReader;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Finds the times in a selection that an archive has deleted, has skipped, or has not reached. Create it before an
/// [ArchiveScan], pass it to the scan, and ask it afterwards.
///
/// A selection without a beginning asks for all rows that have not expired. Owned by one thread, except for
/// [#ofLaterScans].
///
/// A bucket does not show that one node of several is behind. If its nodes were idle, a backfill with `--from` and
/// without `--to` reaches beyond the bucket's last row, and fails although it has sent all that there is.
public final class MissingTimes implements ArchivedRows.Observer {
    /// A day's first batch may arrive this long after midnight, although the archive has all rows of the day.
    private static final long QUIET_NANOS = Duration.ofMinutes(1).toNanos();
    private static final long MILLI_NANOS = 1_000_000;

    private final ScannedArchive archive;
    private final ArchiveSelection selection;
    private final long fromNanos;
    private final long toNanos;
    private final OptionalLong deletedAtStart;

    /// The archive must not have deleted rows that arrived at this time or later.
    private final long neededFromNanos;
    private final OptionalLong unarchivedNanos;

    /// The parts of the WAL that the archive has skipped, by their first position.
    private final TreeMap<Long, Skipped> skipped = new TreeMap<>();
    private long deletedBeforeNanos = Long.MIN_VALUE;
    private @Nullable Archived earliest;
    private @Nullable Archived latest;

    /// The batches that are nearest to a skipped part in the WAL.
    private static final class Skipped {
        private @Nullable Archived before;
        private @Nullable Archived after;
    }

    /// @param untilNanos the archive need not have the rows that arrived from this time on
    public MissingTimes(ScannedArchive archive, ArchiveSelection selection, long untilNanos) throws IOException {
        this.archive = archive;
        this.selection = selection;
        fromNanos = Math.max(selection.fromArrivalNanos(),
                selection.day().map(ArchiveSelection::startOf).orElse(Long.MIN_VALUE));
        toNanos = Math.min(Math.min(selection.toArrivalNanos(), untilNanos),
                selection.day().map(day -> ArchiveSelection.startOf(day.plusDays(1))).orElse(Long.MAX_VALUE));
        // This comes first, because the archive records a skipped part before it moves its position.
        unarchivedNanos = archive.firstUnarchived();
        deletedAtStart = archive.deletedBefore();
        boolean hasEvicted = archive instanceof ScannedArchive.OnDisk own && own.reader().hasEvicted();
        neededFromNanos = selection.hasBeginning() || hasEvicted ? fromNanos
                : Math.min(deletedAtStart.orElse(Long.MIN_VALUE), selection.toArrivalNanos() - 1);
        archive.gaps().forEach(gap -> skipped.put(gap.first(), new Skipped()));
        refreshed(Long.MIN_VALUE);
    }

    @Override
    public void listed(ArchiveCatalogueEntry entry) {
        if (entry instanceof Archived batch) {
            earliest = earliest == null || isBefore(batch, earliest) ? batch : earliest;
            latest = latest == null || isBefore(latest, batch) ? batch : latest;
            noteBesideSkipped(batch);
        } else if (entry instanceof LeftOut gap && selection.hasBeginning() && !skipped.containsKey(gap.first())) {
            // An operator has deleted the gap's file to accept the loss, which is enough only if no time is asked for.
            skipped.put(gap.first(), new Skipped());
            Optional.ofNullable(latest).ifPresent(this::noteBesideSkipped);
        }
    }

    private static boolean isBefore(Archived one, Archived other) {
        return one.arrivalNanos() == other.arrivalNanos()
                ? one.position() < other.position()
                : one.arrivalNanos() < other.arrivalNanos();
    }

    private void noteBesideSkipped(Archived batch) {
        Map.Entry<Long, Skipped> next = skipped.higherEntry(batch.position());
        if (next != null) {
            Archived known = next.getValue().before;
            next.getValue().before = known == null || batch.position() > known.position() ? batch : known;
        }
        Map.Entry<Long, Skipped> previous = skipped.floorEntry(batch.position());
        if (previous != null) {
            Archived known = previous.getValue().after;
            previous.getValue().after = known == null || batch.position() < known.position() ? batch : known;
        }
    }

    @Override
    public synchronized void refreshed(long arrivalNanos) throws IOException {
        long deleted = archive.deletedBefore().orElse(Long.MIN_VALUE);
        if (deleted > Math.max(arrivalNanos, neededFromNanos)) {
            deletedBeforeNanos = deleted;
        }
    }

    /// For further scans of the same selection, on any threads. It records only what is deleted meanwhile.
    public ArchivedRows.Observer ofLaterScans() {
        return new ArchivedRows.Observer() {
            @Override
            public void listed(ArchiveCatalogueEntry entry) {}

            @Override
            public void refreshed(long arrivalNanos) throws IOException {
                MissingTimes.this.refreshed(arrivalNanos);
            }
        };
    }

    /// A line about the beginning of the selection, if the archive lacks it. Call this after [#skipped].
    public Optional<String> deleted() throws IOException {
        List<LocalDate> days = archive.days();
        long begin = days.isEmpty() ? Long.MIN_VALUE : ArchiveSelection.startOf(days.getFirst());
        if (deletedBeforeNanos != Long.MIN_VALUE) {
            return Optional.of("the archive lacks the time before " + timeAfter(Math.max(begin, deletedBeforeNanos))
                    + ", because it has deleted rows of that time");
        }
        return days.isEmpty() || !beginsLater(begin) ? Optional.empty() : Optional.of(
                "the archive lacks the time before " + ArchiveScan.timeOf(firstRowNanos().orElse(begin))
                        + ", because it has deleted that time or was enabled later");
    }

    /// One line for each time that the archive has skipped. Call this after the scan.
    public List<String> skipped() throws IOException {
        readNeighbours(archive.days());
        List<String> lines = new ArrayList<>();
        Archived before = null;
        for (Map.Entry<Long, Skipped> part : skipped.entrySet()) {
            // Parts without a batch between them are one time.
            before = part.getValue().before == null ? before : part.getValue().before;
            if (part.getValue().after != null || part.getKey().equals(skipped.lastKey())) {
                Archived after = part.getValue().after;
                lineOf("the archive has skipped rows", before == null ? Long.MIN_VALUE : before.arrivalNanos(),
                        after == null ? unarchivedNanos.orElse(Long.MAX_VALUE) : after.arrivalNanos())
                        .ifPresent(lines::add);
            }
        }
        if (archive instanceof ScannedArchive.InBucket(ArchiveBucketReader bucket)) {
            for (ArchiveBucketReader.Gap gap : bucket.gaps()) {
                lineOf("the bucket lacks rows of " + gap.node(),
                        gap.after().map(MissingTimes::nanosOf).orElse(Long.MIN_VALUE), nanosOf(gap.before()) - 1)
                        .ifPresent(lines::add);
            }
        }
        return lines;
    }

    /// A skipped time at either end of the selection is recorded in the day before or after it.
    private void readNeighbours(List<LocalDate> days) throws IOException {
        if (archive instanceof ScannedArchive.OnDisk(_, ArchiveReader reader, _)) {
            boolean needsEarlier = earliest == null || fromNanos < earliest.arrivalNanos();
            boolean needsLater = latest == null || toNanos > latest.arrivalNanos();
            TreeSet<LocalDate> others = new TreeSet<>(days);
            others.removeIf(selection::touches);
            LocalDate first = ArchiveSelection.dayOf(fromNanos);
            for (LocalDate day : Arrays.asList(
                    needsEarlier ? others.lower(first) : null, needsLater ? others.higher(first) : null)) {
                if (day != null) {
                    new ArchiveDayReader(reader, day, ArchiveSelection.ALL, true, this, _ -> {}).close();
                }
            }
        }
    }

    /// For an archive that does not record what it has deleted: a bucket, or the disk of an earlier release.
    private boolean beginsLater(long firstDayNanos) {
        // The first batch of a start may be the first that the node has ever had.
        if (deletedAtStart.isPresent() || earliest != null && earliest.id().sequence() <= 1) {
            return false;
        }
        long askedNanos = selection.hasBeginning() ? fromNanos : selection.toArrivalNanos() - 1;
        return askedNanos < firstDayNanos
                || selection.day().isEmpty() && askedNanos < firstRowNanos().orElse(firstDayNanos) - QUIET_NANOS;
    }

    private Optional<Long> firstRowNanos() {
        return archive instanceof ScannedArchive.InBucket(ArchiveBucketReader bucket)
                ? bucket.beginning().map(MissingTimes::nanosOf)
                : Optional.ofNullable(earliest).map(Archived::arrivalNanos);
    }

    /// @param first `Long.MIN_VALUE` if no row is before the gap
    /// @param last `Long.MAX_VALUE` if no row is after it
    private Optional<String> lineOf(String what, long first, long last) {
        boolean isOpen = first == Long.MIN_VALUE;
        if (first >= toNanos || last < fromNanos || isOpen && !selection.hasBeginning()) {
            return Optional.empty();
        }
        return Optional.of(what + " that arrived" + (isOpen ? "" : " after " + ArchiveScan.timeOf(first))
                + (last == Long.MAX_VALUE ? "" : (isOpen ? "" : " and") + " before " + timeAfter(last)));
    }

    /// A line about the end of the selection, if the archive may lack it. Call this after [#skipped].
    public Optional<String> notReached() throws IOException {
        long knownNanos = latest == null ? fromNanos : latest.arrivalNanos() + 1;
        long lackedNanos = unarchivedNanos.orElse(Long.MAX_VALUE);
        lackedNanos = lackedNanos == Long.MIN_VALUE ? knownNanos : lackedNanos;
        if (Math.max(lackedNanos, fromNanos) < toNanos) {
            return Optional.of("the archive has not reached the rows that arrived from "
                    + ArchiveScan.timeOf(lackedNanos)
                    + " on, because it is full, stalled or disabled, or its node is stopped");
        }
        // A bucket does not know what is still on the disks, so only a later batch shows that it has reached a time.
        if (archive instanceof ScannedArchive.InBucket && roundedUp(knownNanos) < toNanos
                && archive.days().stream().noneMatch(ArchiveSelection.dayOf(toNanos - 1)::isBefore)) {
            return Optional.of("the bucket has no rows that arrived from " + timeAfter(knownNanos)
                    + " on; nothing is missing if its nodes have received none");
        }
        return Optional.empty();
    }

    private static long nanosOf(Instant second) {
        return TimeUnit.SECONDS.toNanos(second.getEpochSecond());
    }

    private static String timeAfter(long nanos) {
        return ArchiveScan.timeOf(roundedUp(nanos));
    }

    private static long roundedUp(long nanos) {
        return Math.ceilDiv(nanos, MILLI_NANOS) * MILLI_NANOS;
    }
}
