package io.openwit.output.otlp;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.openwit.disk.Crc32cCombiner;
import io.openwit.disk.Disk;
import io.openwit.disk.DiskFile;
import io.openwit.handoff.BatchDelivery;
import io.openwit.handoff.WalRange;
import io.openwit.model.BatchId;
import io.openwit.model.FailureText;
import io.openwit.wal.WalPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Which rows behind an output's position the backend has taken, and which were sent without an answer. A backend knows
/// no batch ids, so after a kill only this file keeps answered rows from being sent again.
///
/// ```
/// sent 73728 n1-5e0f93aa-3-8192 0 1000 7d1c02aa       position and id of the batch, a range of its rows, CRC32C
/// taken 73728 n1-5e0f93aa-3-8192 0 1000 0b9e5f41
/// returned 81920 n1-5e0f93aa-3-8193 0 50 c2a90e17     answered, but not taken
/// done 73728 n1-5e0f93aa-3-8192 0 0 5e11d3f0          nothing is left to do for the batch
/// ```
///
/// Lines are appended and not forced. A line that is missing or damaged causes duplicates, and never a loss. So the
/// output also goes on if the file cannot be written.
///
/// Owned by the handoff's thread.
///
/// Design note: forcing this file would compete with the WAL. So it survives a kill, but not a power cut.
public final class OutputProgressFile implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(OutputProgressFile.class.getName());

    /// The file is written anew when it has grown by this much, and to twice its size.
    private static final int MIN_GROWTH_BYTES = 1 << 20;

    /// More is not read. A full window takes an eighth of this.
    private static final int MAX_BYTES = 64 << 20;

    private static final long RETRY_NANOS = 5_000_000_000L;

    private final Disk disk;
    private final Path path;

    /// By the position of the batch.
    private final TreeMap<Long, Progress> batches = new TreeMap<>();

    private final StringBuilder unwritten = new StringBuilder();

    /// Null before the first [#compact], and after a failure.
    private @Nullable DiskFile file;

    private long length;
    private long compactedLength;
    private OptionalLong failedAtNanos = OptionalLong.empty();

    private enum Event {
        SENT,
        TAKEN,
        RETURNED,
        DONE
    }

    private static final class Progress {
        private final String id;
        private BitSet taken = new BitSet();
        private BitSet unanswered = new BitSet();
        private boolean isDone;

        Progress(String id) {
            this.id = id;
        }
    }

    /// Reads what earlier starts have written.
    public OutputProgressFile(Disk disk, Path path) {
        this.disk = disk;
        this.path = path;
        if (disk.exists(path)) {
            try {
                new String(disk.readUpTo(path, MAX_BYTES), US_ASCII).lines().forEach(this::loadLine);
            } catch (IOException e) {
                LOG.warning(
                        "rows that the backend has taken may be sent again: file=" + path + ": " + FailureText.of(e));
            }
        }
    }

    private void loadLine(String line) {
        int end = line.lastIndexOf(' ');
        if (end > 0 && line.substring(end + 1).equals(checksum(line.substring(0, end)))) {
            String[] words = line.split(" ", -1);
            apply(
                    Event.valueOf(words[0].toUpperCase(Locale.ROOT)), Long.parseLong(words[1]), words[2],
                    Integer.parseInt(words[3]), Integer.parseInt(words[4]));
        }
    }

    private static String checksum(String text) {
        return HexFormat.of().toHexDigits(Crc32cCombiner.of(ByteBuffer.wrap(text.getBytes(US_ASCII))));
    }

    // --- what is known

    boolean isDone(BatchDelivery batch) {
        Progress known = find(batch);
        return known != null && known.isDone;
    }

    /// Clears the rows that the backend has taken.
    void removeTaken(BatchDelivery batch, BitSet rows) {
        Progress known = find(batch);
        if (known != null) {
            rows.andNot(known.taken);
        }
    }

    /// Clears the rows that the backend has taken, and all rows of a batch that is done.
    public void removeDelivered(long position, BatchId batch, BitSet rows) {
        Progress known = find(position, batch.toString());
        if (known != null) {
            rows.andNot(known.isDone ? rows : known.taken);
        }
    }

    /// The parts of a range of the WAL without the batches that are done.
    public List<WalRange> withoutDone(WalRange range) {
        List<WalRange> undelivered = new ArrayList<>();
        long first = range.first();
        for (Map.Entry<Long, Progress> batch : batches.subMap(first, range.end()).entrySet()) {
            if (batch.getValue().isDone) {
                if (batch.getKey() > first) {
                    undelivered.add(new WalRange(first, batch.getKey()));
                }
                first = batch.getKey() + 1; // a range holds the batches that begin in it
            }
        }
        if (range.end() > first) {
            undelivered.add(new WalRange(first, range.end()));
        }
        return undelivered;
    }

    private @Nullable Progress find(BatchDelivery batch) {
        return find(batch.position.bytes(), batch.idText);
    }

    private @Nullable Progress find(long position, String id) {
        // A WAL that was restored from a copy uses its positions again.
        Progress known = batches.get(position);
        return known != null && known.id.equals(id) ? known : null;
    }

    // --- what happens

    /// @param rows all that are wanted from the first of them to the last
    /// @return how many of them were sent before without an answer
    int sending(BatchDelivery batch, BitSet rows) {
        Progress known = find(batch);
        BitSet again = known == null ? new BitSet() : known.unanswered.get(0, rows.length());
        again.and(rows);
        note(Event.SENT, batch, rows.nextSetBit(0), rows.length());
        return again.cardinality();
    }

    void answered(BatchDelivery batch, BitSet rows, boolean isTaken) {
        note(isTaken ? Event.TAKEN : Event.RETURNED, batch, rows.nextSetBit(0), rows.length());
    }

    void done(BatchDelivery batch) {
        note(Event.DONE, batch, 0, 0);
    }

    private void note(Event event, BatchDelivery batch, int from, int end) {
        apply(event, batch.position.bytes(), batch.idText, from, end);
        append(event, batch.position.bytes(), batch.idText, from, end);
    }

    private void apply(Event event, long position, String id, int from, int end) {
        Progress known = batches.compute(
                position, (_, before) -> before != null && before.id.equals(id) ? before : new Progress(id));
        switch (event) {
            case SENT -> known.unanswered.set(from, end);
            case RETURNED -> known.unanswered.clear(from, end);
            case TAKEN -> {
                known.unanswered.clear(from, end);
                known.taken.set(from, end);
            }
            case DONE -> {
                known.isDone = true;
                known.taken = new BitSet(0);
                known.unanswered = new BitSet(0);
            }
        }
    }

    private void append(Event event, long position, String id, int from, int end) {
        String line = event.name().toLowerCase(Locale.ROOT) + " " + position + " " + id + " " + from + " " + end;
        unwritten.append(line).append(' ').append(checksum(line)).append('\n');
    }

    /// Forgets the batches that the output's durable position has passed.
    void forgetBefore(WalPosition position) {
        batches.headMap(position.bytes()).clear();
    }

    // --- the file

    /// Passes the new lines to the operating system.
    ///
    /// @param now the monotonic clock
    void write(long now) {
        if (unwritten.isEmpty()) {
            return;
        }
        try {
            DiskFile open = file;
            if (open != null && length < Math.max(2 * compactedLength, compactedLength + MIN_GROWTH_BYTES)) {
                open.write(new ByteBuffer[] {unwrittenBytes()}, 1, length);
                length += unwritten.length();
            } else if (failedAtNanos.isEmpty() || now - failedAtNanos.getAsLong() >= RETRY_NANOS) {
                compact();
                failedAtNanos = OptionalLong.empty();
            }
        } catch (IOException e) {
            if (failedAtNanos.isEmpty()) {
                LOG.warning(
                        "after a crash, rows that the backend has taken may be sent again: file=" + path + ": "
                                + FailureText.of(e));
            }
            failedAtNanos = OptionalLong.of(now);
            close();
        }
        unwritten.setLength(0);
    }

    /// Replaces the file by one that says the same of the batches that are not forgotten.
    private void compact() throws IOException {
        close();
        unwritten.setLength(0);
        batches.forEach((position, known) -> {
            appendRuns(Event.TAKEN, position, known.id, known.taken);
            appendRuns(Event.SENT, position, known.id, known.unanswered);
            if (known.isDone) {
                append(Event.DONE, position, known.id, 0, 0);
            }
        });
        disk.replace(path, unwrittenBytes());
        file = disk.open(path);
        length = unwritten.length();
        compactedLength = length;
        unwritten.setLength(0);
        unwritten.trimToSize();
    }

    private void appendRuns(Event event, long position, String id, BitSet rows) {
        for (int from = rows.nextSetBit(0); from >= 0; from = rows.nextSetBit(rows.nextClearBit(from))) {
            append(event, position, id, from, rows.nextClearBit(from));
        }
    }

    private ByteBuffer unwrittenBytes() {
        return ByteBuffer.wrap(unwritten.toString().getBytes(US_ASCII));
    }

    @Override
    public void close() {
        DiskFile open = file;
        file = null;
        if (open != null) {
            try {
                open.close();
            } catch (IOException e) {
                LOG.warning("file cannot be closed: file=" + path + ": " + FailureText.of(e));
            }
        }
    }
}
