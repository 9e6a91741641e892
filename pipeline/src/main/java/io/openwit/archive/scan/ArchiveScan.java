package io.openwit.archive.scan;

import io.openwit.archive.ArchiveCatalogueEntry.Archived;
import io.openwit.archive.ArchiveDamage;
import io.openwit.archive.ArchiveSelection;
import io.openwit.archive.ArchivedRows;
import io.openwit.columnar.BatchSealer;
import io.openwit.columnar.read.DecodedBatchRows;
import io.openwit.columnar.read.SealedBatchDecoder;
import io.openwit.columnar.read.SelectedRowsBatchBuilder;
import io.openwit.handoff.BatchIdSet;
import io.openwit.handoff.BatchToResend;
import io.openwit.handoff.FrameDuplicateRemover;
import io.openwit.model.MalformedBatchException;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.eclipse.jetty.io.Content;
import org.jspecify.annotations.Nullable;

/// Goes through the selected batches of an archive, each once. It opens joined batches together, and only the columns
/// that the caller names. It keeps one bit for each batch. [MissingTimes] says what the archive lacks.
///
/// Owned by one thread.
///
/// Design note: a scan verifies a day's whole catalogue. Files begin, merge and are erased anywhere in the catalogue,
/// and the clock can go back, so bisection could miss rows.
public final class ArchiveScan implements Closeable {
    private final ArchiveSelection selection;
    private final Consumer<String> damages;
    private final ArchivedRows.Source source;
    private final Consumer<BitSet> thinner;
    private final SealedBatchDecoder decoder = new SealedBatchDecoder(FrameDuplicateRemover.MAX_BYTES);
    private final BatchIdSet seen = new BatchIdSet();
    private final BatchSealer sealer = new BatchSealer();
    private @Nullable Joined last;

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
        private final BitSet rows = new BitSet();
        private ArchivedRows.@Nullable Content content;
        private @Nullable DecodedBatchRows whole;
        private boolean isDamaged;

        private Joined(ArchivedRows archived, List<Part> parts) {
            this.archived = archived;
            parts.forEach(part -> rows.set(part.from, part.end()));
            thinner.accept(rows);
            this.parts = parts.stream()
                    .filter(part -> part.batch.rows() == 0 || rows.previousSetBit(part.end() - 1) >= part.from)
                    .toList();
        }

        public TenantId tenant() {
            return archived.tenant();
        }

        public Signal signal() {
            return archived.signal();
        }

        /// Names the file or the object.
        public String place() {
            return archived.place();
        }

        /// At least one, in the order of their arrival.
        public List<Part> parts() {
            return parts;
        }

        public long firstArrivalNanos() {
            return parts.getFirst().batch.arrivalNanos();
        }

        /// The rows of all parts, or those of them that are in an [ArchiveSample], as a new set.
        public BitSet rows() {
            return (BitSet) rows.clone();
        }

        /// These rows for a later scan. Call this before the next [#next].
        ArchivedRows detached() {
            return archived.readBy(source.detachedReader(archived));
        }

        /// @return valid until the next call; null if the rows are damaged, which is reported
        public @Nullable DecodedBatchRows open(Predicate<String> columns) throws IOException {
            ArchivedRows.Content read = read();
            whole = null;
            try {
                return read == null ? null : decoder.open(signal(), read.sealed().duplicate(), columns);
            } catch (MalformedBatchException e) {
                damaged(e);
                return null;
            }
        }

        /// A batch as if it had been archived alone. This ends the use of what [#open] has returned.
        ///
        /// @return null if the rows are damaged, which is reported
        public @Nullable BatchToResend alone(Part part) throws IOException {
            ArchivedRows.Content read = read();
            if (read == null) {
                return null;
            }
            ByteBuffer sealed = read.sealed();
            if (read.origins().size() > 1) {
                whole = whole == null ? open(_ -> true) : whole;
                if (whole == null) {
                    return null;
                }
                try {
                    SelectedRowsBatchBuilder copy = new SelectedRowsBatchBuilder();
                    copy.add(whole, part.from, part.end());
                    sealed = copy.seal(sealer);
                } catch (MalformedBatchException e) {
                    damaged(e);
                    return null;
                }
            }
            return new BatchToResend(part.batch.id(), read.origins().get(archived.batches().indexOf(part.batch)),
                    tenant(), signal(), part.batch.rows(), sealed);
        }

        private ArchivedRows.@Nullable Content read() throws IOException {
            try {
                content = content == null && !isDamaged ? archived.read() : content;
            } catch (ArchivedRows.LostFileException e) {
                isDamaged = true;
                damages.accept(String.valueOf(e.getMessage()));
            } catch (MalformedBatchException e) {
                damaged(e);
            }
            return isDamaged ? null : content;
        }

        /// Reports that the rows cannot be used.
        public void damaged(MalformedBatchException cause) {
            isDamaged = true;
            parts.forEach(part -> damages.accept(ArchiveDamage.lineOf(place(), archived.offset(), part.batch.rows(),
                    ArchiveDamage.wordsFor(part.batch, String.valueOf(cause.getMessage())))));
        }
    }

    public ArchiveScan(ScannedArchive archive, ArchiveSelection selection, Consumer<String> damages)
            throws IOException {
        this(archive, selection, ArchivedRows.Observer.NONE, damages);
    }

    /// @param damages takes a line for each place that is damaged, possibly more than once
    public ArchiveScan(
            ScannedArchive archive, ArchiveSelection selection, ArchivedRows.Observer observer,
            Consumer<String> damages) throws IOException {
        this(archive.rows(selection, observer, damages), selection, damages);
    }

    public ArchiveScan(ArchivedRows.Source source, ArchiveSelection selection, Consumer<String> damages) {
        this(source, selection, _ -> {}, damages);
    }

    /// @param thinner clears some of the selected rows that the source has given last
    ArchiveScan(
            ArchivedRows.Source source, ArchiveSelection selection, Consumer<BitSet> thinner,
            Consumer<String> damages) {
        this.source = source;
        this.selection = selection;
        this.thinner = thinner;
        this.damages = damages;
    }

    /// As [ArchivedRows.Source#skip].
    long skip(long rows) {
        return source.skip(rows);
    }

    /// @return null at the end
    public @Nullable Joined next() throws IOException {
        // An archive can have a batch twice. The second copy is given only if the first one was damaged.
        if (last != null && !last.isDamaged) {
            last.parts.forEach(part -> seen.add(part.batch.id()));
        }
        for (ArchivedRows rows = source.next(); rows != null; rows = source.next()) {
            List<Part> parts = new ArrayList<>();
            int from = 0;
            for (Archived batch : rows.batches()) {
                if (selection.holds(batch) && !seen.contains(batch.id())) {
                    parts.add(new Part(batch, from));
                }
                from += batch.rows();
            }
            Joined joined = new Joined(rows, parts);
            if (!joined.parts.isEmpty() && selection.holds(rows.tenant(), rows.signal())) {
                last = joined;
                return joined;
            }
        }
        return null;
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
