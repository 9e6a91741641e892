package io.openwit.follower.archive.scan;

import static java.util.Objects.requireNonNull;

import io.openwit.follower.archive.ArchiveCatalogueTailReader;
import io.openwit.follower.archive.ArchiveCatalogueTailReader.Located;
import io.openwit.follower.archive.ArchiveCatalogueTailReader.Mark;
import io.openwit.follower.archive.ArchiveReader;
import io.openwit.follower.archive.ArchiveSelection;
import io.openwit.follower.archive.ArchivedRows;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.time.LocalDate;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The rows of an archive on a disk, in the order of its catalogues. It passes over most batches before the selected
/// time.
final class DiskArchiveRows implements ArchivedRows.Source {
    private final ArchiveReader archive;
    private final ArchiveSelection selection;
    private final Consumer<String> damages;
    private final Iterator<LocalDate> days;

    private @Nullable ArchiveCatalogueTailReader day;
    private List<Located> slice = List.of();
    private int next;

    DiskArchiveRows(ArchiveReader archive, ArchiveSelection selection, Consumer<String> damages) throws IOException {
        this.archive = archive;
        this.selection = selection;
        this.damages = damages;
        days = archive.days().stream().filter(selection::touches).iterator();
    }

    @Override
    public @Nullable ArchivedRows next() throws IOException {
        while (next == slice.size()) {
            if (day != null && day.hasMore()) {
                readSlice(day);
            } else if (days.hasNext()) {
                day = open(days.next());
            } else {
                return null;
            }
        }
        List<Located> joined = ArchivedRows.joinedFrom(slice, next, Located::entry);
        next += joined.size();
        Located first = joined.getFirst();
        ArchiveCatalogueTailReader catalogue = requireNonNull(day);
        return new ArchivedRows(first.tenant(), first.signal(), joined.stream().map(Located::entry).toList(),
                first.file() + " at " + first.offset(), () -> {
                    try (InputStream in = catalogue.open(joined)) {
                        byte[] bytes = new byte[Math.toIntExact(first.entry().length())];
                        return ByteBuffer.wrap(bytes, 0, in.readNBytes(bytes, 0, bytes.length));
                    }
                });
    }

    private ArchiveCatalogueTailReader open(LocalDate date) throws IOException {
        ArchiveCatalogueTailReader opened = new ArchiveCatalogueTailReader(archive, date, Mark.START);
        opened.refreshFrom(selection.fromArrivalNanos());
        if (opened.isDamaged() || !opened.isOpen() && opened.catalogueBytes() == 0) {
            damages.accept(opened.catalogue() + " is damaged or missing: restart the node, which rebuilds it");
        }
        return opened;
    }

    private void readSlice(ArchiveCatalogueTailReader catalogue) throws IOException {
        ArchiveCatalogueTailReader.Slice found = catalogue.next(Long.MAX_VALUE);
        catalogue.pass(found);
        if (found.missingRows() > 0) {
            damages.accept("files with " + found.missingRows() + " rows of " + catalogue.catalogue()
                    + " are missing or too short");
        }
        slice = found.batches();
        next = 0;
    }

    @Override
    public void close() {}
}
