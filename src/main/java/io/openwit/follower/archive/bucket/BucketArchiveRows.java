package io.openwit.follower.archive.bucket;

import static java.util.Objects.requireNonNull;

import io.openwit.base.model.MalformedBatchException;
import io.openwit.base.objects.ObjectStore.Listed;
import io.openwit.follower.archive.ArchiveSelection;
import io.openwit.follower.archive.ArchivedRows;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The rows of an archive in a bucket. The packs of all nodes take turns, by the arrival of their first batch.
public final class BucketArchiveRows implements ArchivedRows.Source {
    /// A pack that was put this long before the selected time is not read. The store's clock may be behind.
    private static final Duration CLOCK_MARGIN = Duration.ofHours(1);

    private final ArchiveBucketReader reader;
    private final ArchiveSelection selection;
    private final Consumer<String> damages;
    private final Iterator<LocalDate> days;

    private Iterator<Listed> packs = Collections.emptyIterator();
    private @Nullable ArchivePackReader pack;
    private String place = "";
    private List<ArchivePackReader.Entry> entries = List.of();
    private int next;

    public BucketArchiveRows(ArchiveBucketReader reader, ArchiveSelection selection, Consumer<String> damages) {
        this.reader = reader;
        this.selection = selection;
        this.damages = damages;
        days = reader.days().stream().filter(selection::touches).iterator();
    }

    @Override
    public @Nullable ArchivedRows next() throws IOException {
        while (next == entries.size()) {
            if (packs.hasNext()) {
                open(packs.next());
            } else if (days.hasNext()) {
                Instant earliest = Instant.ofEpochSecond(0, selection.fromArrivalNanos()).minus(CLOCK_MARGIN);
                packs = reader.packs(days.next(), damage -> damages.accept(ArchiveBucketBatchSource.lineOf(damage)))
                        .stream().filter(object -> object.modified().isAfter(earliest)).iterator();
            } else {
                return null;
            }
        }
        List<ArchivePackReader.Entry> joined = ArchivedRows.joinedFrom(entries, next, ArchivePackReader.Entry::batch);
        next += joined.size();
        ArchivePackReader.Entry first = joined.getFirst();
        ArchivePackReader own = requireNonNull(pack);
        return new ArchivedRows(
                first.tenant(), first.signal(), joined.stream().map(ArchivePackReader.Entry::batch).toList(),
                place + " at " + first.batch().offset(), () -> own.bytesOf(first.batch()));
    }

    private void open(Listed object) throws IOException {
        close();
        pack = new ArchivePackReader(reader.store(), object);
        place = object.url().toString();
        entries = List.of();
        next = 0;
        try {
            entries = pack.readIndex();
        } catch (NoSuchFileException _) {
            damages.accept(place + ": the object is missing");
        } catch (MalformedBatchException e) {
            damages.accept(place + ": " + e.getMessage());
        }
    }

    @Override
    public void close() throws IOException {
        if (pack != null) {
            pack.close();
        }
    }
}
