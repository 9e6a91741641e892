package io.openwit.follower.archive;

import io.openwit.base.model.MalformedBatchException;
import io.openwit.base.model.Signal;
import io.openwit.follower.archive.ArchiveCatalogueEntry.Archived;
import io.openwit.follower.archive.UnfinishedArchiveStream.Key;
import io.openwit.follower.handoff.FrameDuplicateRemover;
import io.openwit.wire.columnar.ArrowSchemas;
import io.openwit.wire.columnar.read.SealedArrowMessages;
import io.openwit.wire.columnar.read.SealedBatchArrowOpener;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.ipc.ArrowReader;

/// Verifies an archive. It reads every byte and checks lengths, checksums, batch ids and row counts, and it opens every
/// batch as Arrow data. It changes nothing, and a running node may be writing to the archive. Not thread-safe.
public final class ArchiveVerifier {
    /// A greater length of a batch with its note means damage.
    public static final long MAX_BATCH_BYTES = ArchiveStreamReader.MAX_BATCH_BYTES;

    private final ArchiveReader reader;
    private final ArchiveSelection selection;
    private final Consumer<ArchiveDamage> damages;
    private final JoinedBatchSplitter splitter = new JoinedBatchSplitter();

    /// @param selection its day, tenant and signal apply; its time range is ignored
    /// @param damages receives each damage, in the order of the files
    public ArchiveVerifier(ArchiveReader reader, ArchiveSelection selection, Consumer<ArchiveDamage> damages) {
        this.reader = reader;
        this.selection = selection;
        this.damages = ArchiveDamage.once(damages);
    }

    /// @param files receives each file after it has been read
    public void verify(Consumer<CataloguedArchiveFile> files) throws IOException {
        for (LocalDate date : reader.days()) {
            for (Set<Key> portion : reader.portions(date, selection)) {
                verify(date, portion, files);
            }
            if (selection.holds(date)) {
                for (Path path : reader.strangers(date)) {
                    damages.accept(new ArchiveDamage(path, 0, -1, "the file is missing from the catalogue"));
                }
            }
        }
    }

    private void verify(LocalDate date, Set<Key> portion, Consumer<CataloguedArchiveFile> files) throws IOException {
        Set<Path> read = new HashSet<>();
        ArchiveReader.Day day = reader.read(date, portion);
        day.damages().forEach(damages);
        for (int attempt = 1; !verify(day, read, attempt == ArchiveReader.MAX_ATTEMPTS, files); attempt++) {
            // A listed file has disappeared: the node has deleted the day, or merged the file.
            day = reader.read(date, portion);
        }
    }

    /// @param read files that are already verified; this method adds to it
    /// @param last whether a missing file is damage; otherwise the catalogue is read again
    /// @return whether all files were present
    private boolean verify(ArchiveReader.Day day, Set<Path> read, boolean last, Consumer<CataloguedArchiveFile> files)
            throws IOException {
        for (CataloguedArchiveFile file : day.files()) {
            if (read.contains(file.path())) {
                continue;
            }
            try (ArchiveStreamReader stream = ArchiveStreamReader.open(reader.disk(), file.path())) {
                verify(file, stream);
            } catch (NoSuchFileException _) {
                if (!last) {
                    return false;
                }
                damages.accept(new ArchiveDamage(file.path(), 0, file.rows(), "the file is missing"));
            }
            read.add(file.path());
            files.accept(file);
        }
        return true;
    }

    private void verify(CataloguedArchiveFile file, ArchiveStreamReader stream) throws IOException {
        long size = stream.file().size();
        byte[] schema = ArrowSchemas.schemaMessage(file.signal());
        if (file.schemaBytes() != schema.length
                || !stream.bytes(0, schema.length).equals(ByteBuffer.wrap(schema))) {
            damages.accept(new ArchiveDamage(
                    file.path(), 0, 0, "the file does not begin with the schema " + file.signal().schema()));
        }
        long at = file.schemaBytes();
        long rowsLeft = file.rows();
        for (Archived batch : file.batches()) {
            if (batch.offset() + batch.length() > size) {
                damages.accept(new ArchiveDamage(
                        file.path(),
                        size,
                        rowsLeft,
                        "the file ends here, but " + file.length() + " bytes were synced"));
                return;
            }
            verify(file, stream, batch, at);
            at = batch.offset() + batch.length();
            rowsLeft -= batch.rows();
        }
        if (file.ended()) {
            ByteBuffer end = stream.bytes(at, ArchiveDayWriter.END_MARK.length);
            if (!end.equals(ByteBuffer.wrap(ArchiveDayWriter.END_MARK))
                    || file.length() != at + ArchiveDayWriter.END_MARK.length) {
                damages.accept(new ArchiveDamage(file.path(), at, 0, "the stream's end mark is missing"));
            } else if (size > file.length()) {
                damages.accept(new ArchiveDamage(
                        file.path(), file.length(), 0, size - file.length() + " extra bytes after the end mark"));
            }
        } else if (size < at) {
            damages.accept(new ArchiveDamage(file.path(), size, 0, "the file ends before its first batch"));
        }
    }

    private void verify(CataloguedArchiveFile file, ArchiveStreamReader stream, Archived batch, long expectedOffset)
            throws IOException {
        try {
            if (batch.offset() != expectedOffset) {
                throw new MalformedBatchException("batch " + batch.id() + " begins at " + batch.offset()
                        + ", but the previous one ends at " + expectedOffset);
            }
            verify(file.signal(), splitter.read(file.signal(), file.batches(), batch, stream::noted));
        } catch (MalformedBatchException e) {
            damages.accept(ArchiveDamage.of(file, batch, words(e)));
        }
    }

    /// Checks every byte of one batch, and opens it as Arrow data.
    public static void verify(Signal signal, JoinedBatchSplitter.Single single) throws MalformedBatchException {
        Archived batch = single.entry();
        ByteBuffer noted = single.noted();
        ByteBuffer messages = ArchiveStreamReader.messages(batch, noted);
        ArchivedBatchHeader.at(noted).checkNote(signal, noted);
        int rows = rowsOf(signal, ArchivedBatchOrigin.split(messages).sealed());
        if (rows != batch.rows()) {
            throw new MalformedBatchException(
                    "batch " + batch.id() + " holds " + rows + " rows, but the catalogue says " + batch.rows());
        }
    }

    /// Opens the batch and reads every column.
    private static int rowsOf(Signal signal, ByteBuffer messages) throws MalformedBatchException {
        // This call checks the lengths in the messages first, because Arrow allocates whatever length a message
        // declares.
        SealedArrowMessages.of(messages);
        BufferAllocator allocator = new RootAllocator(FrameDuplicateRemover.MAX_BYTES);
        int rows;
        try (ArrowReader opened = SealedBatchArrowOpener.open(signal, messages, allocator)) {
            rows = opened.loadNextBatch() ? opened.getVectorSchemaRoot().getRowCount() : 0;
        } catch (IOException | RuntimeException e) {
            // Arrow throws many kinds of exceptions on malformed input.
            throw new MalformedBatchException("a batch of " + signal.label() + " cannot be opened", e);
        }
        // The allocator is closed only after a success. Arrow can leak buffers of a malformed batch, and closing the
        // allocator would then fail too.
        allocator.close();
        return rows;
    }

    private static String words(MalformedBatchException e) {
        return e.getMessage() + (e.getCause() == null ? "" : " (" + e.getCause().getMessage() + ")");
    }
}
