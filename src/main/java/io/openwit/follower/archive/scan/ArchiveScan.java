package io.openwit.follower.archive.scan;

import io.openwit.base.model.MalformedBatchException;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.follower.archive.ArchiveCatalogueEntry.Archived;
import io.openwit.follower.archive.ArchiveGap;
import io.openwit.follower.archive.ArchiveSelection;
import io.openwit.follower.archive.ArchivedRows;
import io.openwit.follower.handoff.BatchIdSet;
import io.openwit.follower.handoff.FrameDuplicateRemover;
import io.openwit.wire.columnar.read.DecodedBatchRows;
import io.openwit.wire.columnar.read.SealedBatchDecoder;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.LocalDate;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Goes through the selected batches of an archive, each once, and reports what the archive lacks in the selected time.
/// It opens joined batches together, and only the columns that the caller names.
///
/// Owned by one thread.
public final class ArchiveScan implements Closeable {
    private final ArchiveSelection selection;
    private final Consumer<String> damages;
    private final ArchivedRows.Source source;
    private final SealedBatchDecoder decoder = new SealedBatchDecoder(FrameDuplicateRemover.MAX_BYTES);
    private final BatchIdSet seen = new BatchIdSet();
    private final List<ArchiveGap> gaps;

    /// The first day, if the selection begins before it.
    private Optional<LocalDate> firstDay;

    private long firstNanos = Long.MAX_VALUE;
    private @Nullable Archived last;

    /// A selected batch, whose rows begin at `from`.
    public record Part(Archived batch, int from) {
        public int end() {
            return from + batch.rows();
        }

        /// Its own rows in a set, as a new set with the same indexes.
        public BitSet among(BitSet rows) {
            BitSet own = rows.get(0, end());
            own.clear(0, from);
            return own;
        }

        /// Rows of the batch with the indexes that they have here.
        public IntStream shifted(BitSet ofBatch) {
            return ofBatch.stream().filter(row -> row < batch.rows()).map(row -> from + row);
        }
    }

    /// Batches that are opened together. It can be opened until the next call of [#next].
    public final class Joined {
        private final ArchivedRows archived;
        private final List<Part> parts;
        private @Nullable ByteBuffer sealed;

        private Joined(ArchivedRows archived, List<Part> parts) {
            this.archived = archived;
            this.parts = parts;
        }

        public TenantId tenant() {
            return archived.tenant();
        }

        public Signal signal() {
            return archived.signal();
        }

        /// At least one, in the order of their arrival.
        public List<Part> parts() {
            return parts;
        }

        /// The rows of all parts, as a new set.
        public BitSet rows() {
            BitSet rows = new BitSet();
            parts.forEach(part -> rows.set(part.from, part.end()));
            return rows;
        }

        /// @return valid until the next call; null if the rows are damaged, which is reported
        public @Nullable DecodedBatchRows open(Predicate<String> columns) throws IOException {
            try {
                sealed = sealed == null ? archived.sealed() : sealed;
                return decoder.open(signal(), sealed.duplicate(), columns);
            } catch (MalformedBatchException e) {
                damaged(e);
                return null;
            }
        }

        /// Reports that the rows cannot be used.
        public void damaged(MalformedBatchException cause) {
            damages.accept(archived.place() + ", " + rows().cardinality() + " rows lost: " + cause.getMessage());
        }
    }

    /// @param damages takes a line for each place that is damaged, and for each time that the archive has skipped
    public ArchiveScan(ScannedArchive archive, ArchiveSelection selection, Consumer<String> damages)
            throws IOException {
        this.selection = selection;
        this.damages = damages;
        gaps = new ArrayList<>(archive.gaps());
        firstDay = archive.days().stream().findFirst().filter(day -> selection.fromArrivalNanos() != Long.MIN_VALUE
                && ArchiveSelection.dayOf(selection.fromArrivalNanos()).isBefore(day));
        source = archive.rows(selection, damages);
    }

    /// @return null at the end
    public @Nullable Joined next() throws IOException {
        for (ArchivedRows rows = source.next(); rows != null; rows = source.next()) {
            List<Part> parts = new ArrayList<>();
            int from = 0;
            for (Archived batch : rows.batches()) {
                checkBefore(batch);
                if (selection.holds(batch) && selection.holds(rows.tenant(), rows.signal()) && seen.add(batch.id())) {
                    parts.add(new Part(batch, from));
                }
                from += batch.rows();
            }
            if (!parts.isEmpty()) {
                return new Joined(rows, parts);
            }
        }
        checkBefore(null);
        return null;
    }

    /// The archive's first day, if rows before it were selected and are gone. Valid at the end of the scan.
    public Optional<LocalDate> lacksTimeBefore() {
        return firstDay;
    }

    /// Reports the times that the archive lacks since the last batch.
    ///
    /// @param next null at the end
    private void checkBefore(@Nullable Archived next) {
        if (next != null) {
            firstNanos = Math.min(firstNanos, next.arrivalNanos());
            // The first batch of a start may be the first that the node has ever had. Others can stand before it.
            firstDay = next.id().sequence() <= 1 && next.arrivalNanos() == firstNanos ? Optional.empty() : firstDay;
        }
        Archived before = last;
        last = next == null || before == null || next.position() > before.position() ? next : before;
        if (before != null && gaps.removeIf(
                gap -> gap.first() > before.position() && (next == null || gap.end() <= next.position()))) {
            long toNanos = next == null ? Long.MAX_VALUE : next.arrivalNanos();
            if (before.arrivalNanos() < selection.toArrivalNanos() && toNanos >= selection.fromArrivalNanos()) {
                damages.accept("the archive has skipped rows that arrived after " + timeOf(before.arrivalNanos())
                        + (next == null ? "" : " and before " + timeOf(toNanos)));
            }
        }
    }

    /// A time of arrival as `--from` takes it, to the millisecond.
    public static String timeOf(long nanos) {
        return Instant.ofEpochSecond(0, nanos).truncatedTo(ChronoUnit.MILLIS).toString();
    }

    @Override
    public void close() throws IOException {
        source.close();
    }
}
