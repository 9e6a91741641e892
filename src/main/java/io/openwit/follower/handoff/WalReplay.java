package io.openwit.follower.handoff;

import io.openwit.base.model.BatchHeader;
import io.openwit.base.model.BatchId;
import io.openwit.base.model.MalformedBatchException;
import io.openwit.base.model.Origin;
import io.openwit.wal.WalVerifier;
import io.openwit.wal.WalVerifier.Damage;
import io.openwit.wal.WalVerifier.StoredBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Sends the batches that a lost node still owes to storage or to an output, from its WAL or from a copy of it. The
/// files are only read.
///
/// Each batch keeps its id, so a Flight endpoint drops the batches that it has already. A replay to it may therefore be
/// interrupted and repeated, and the node may start again later and send the same batches. Besides the batches in
/// flight, one batch is in memory at a time.
///
/// Owned by one thread.
public final class WalReplay implements WalVerifier.BatchReader, AutoCloseable {
    private final WalVerifier wal;
    private final ReplayDebt debt;
    private final Optional<AnsweredBatches> before;
    private final Listener listener;
    private final List<Resender> connections;
    private final UniqueRows uniqueRows = new UniqueRows();

    /// The connections that get nothing more.
    private final Set<Resender> failed = new HashSet<>();

    /// Where the batch of the last call of [#wants] stands, and its way. The verifier asks twice for most batches.
    private long chosenAt = -1;

    private @Nullable Way chosen;

    /// Where the first batch stands.
    private long firstAt;

    private boolean interrupted;
    private long batches;
    private long answered;
    private long answeredBefore;
    private long refused;
    private long damaged;
    private long rows;
    private long bytes;

    /// The progress of a replay.
    ///
    /// @param batches batches that the node owes and whose headers can be read, up to the present place
    /// @param answered batches acknowledged in this run
    /// @param answeredBefore batches acknowledged in an earlier run, which are not sent again
    /// @param refused batches of which an endpoint has refused rows
    /// @param damaged places of the WAL that are damaged or missing
    /// @param rows number of rows sent in this run
    /// @param bytes size of the batches sent in this run
    public record Counts(
            long batches, long answered, long answeredBefore, long refused, long damaged, long rows, long bytes) {
        /// Whether the endpoints have everything that the node owed.
        public boolean complete() {
            return answered + answeredBefore == batches && damaged == 0;
        }
    }

    /// Is told what happens.
    public interface Listener {
        /// Called for each place that is damaged or missing.
        void damaged(Damage damage);

        /// Called with a line for each other reason why batches are not delivered.
        void undelivered(String why);

        /// Called after each batch that was sent.
        void sent(Counts counts);

        /// Called before each batch with the bytes of the WAL since the first, also if the batch is not owed.
        default void reached(long bytes) {}
    }

    /// Where a batch goes, and which of its rows.
    private record Way(Resender connection, BitSet rows) {}

    /// @param wal of a node that does not run
    /// @param debt its connections are owned by this from now on
    /// @param before the batches that an earlier run has delivered; takes those of this run
    public WalReplay(WalVerifier wal, ReplayDebt debt, Optional<AnsweredBatches> before, Listener listener) {
        this.wal = wal;
        this.debt = debt;
        this.before = before;
        this.listener = listener;
        connections = debt.connections();
        Resender.AnswerListener answers = new Resender.AnswerListener() {
            @Override
            public void answered(BatchId id) throws IOException {
                answered++;
                if (before.isPresent()) {
                    before.get().add(id);
                }
            }

            @Override
            public void answeredInPart(BatchId id) {
                refused++;
            }
        };
        for (Resender connection : connections) {
            connection.listen(answers, why -> {
                refused++;
                listener.undelivered(why);
            });
            before.ifPresent(connection::resume);
        }
    }

    /// Sends all batches and waits for the answers. If one of several endpoints fails, the others still get theirs.
    ///
    /// @throws IOException the WAL cannot be read
    public Counts run() throws IOException, InterruptedException {
        wal.readBacklog(debt.first(), this);
        for (Resender connection : connections) {
            if (!interrupted && !failed.contains(connection)) {
                deliver(connection, connection::awaitAnswers);
            }
        }
        if (interrupted) {
            throw new InterruptedException("interrupted while batches were sent");
        }
        return counts();
    }

    /// The bytes of the WAL that [#run] passes. This reads the heads of all batches.
    public long backlogBytes() throws IOException {
        long end = wal.list().segments().stream().mapToLong(WalVerifier.SegmentReport::end).max().orElse(0);
        return wal.firstBatch(debt.first()).map(first -> Math.max(0, end - first.bytes())).orElse(0L);
    }

    /// Whether an endpoint has failed, so that another run may deliver more.
    public boolean anyFailed() {
        return !failed.isEmpty();
    }

    private Counts counts() {
        return new Counts(batches, answered, answeredBefore, refused, damaged, rows, bytes);
    }

    // --- what the WAL has

    @Override
    public boolean wants(StoredBatch batch) {
        return wayOf(batch) != null;
    }

    /// Counts the batch when it is first seen.
    private @Nullable Way wayOf(StoredBatch batch) {
        if (batch.position() != chosenAt) {
            firstAt = chosenAt < 0 ? batch.position() : firstAt;
            listener.reached(batch.position() - firstAt);
            chosenAt = batch.position();
            chosen = choose(batch);
        }
        return chosen;
    }

    private @Nullable Way choose(StoredBatch batch) {
        BitSet owed = debt.rowsOf(batch);
        if (owed.isEmpty()) {
            return null;
        }
        batches++;
        if (before.isPresent() && before.get().contains(batch.id())) {
            answeredBefore++;
            return null;
        }
        return debt.connectionFor(batch)
                .filter(connection -> !failed.contains(connection))
                .map(connection -> new Way(connection, owed))
                .orElse(null);
    }

    @Override
    public void batch(StoredBatch batch, ByteBuffer sealed) {
        Way way = wayOf(batch);
        if (way == null) {
            return;
        }
        BatchHeader header = batch.header();
        int newRows = way.rows.cardinality();
        deliver(way.connection, () -> {
            try {
                ByteBuffer messages = uniqueRows.of(header, sealed, way.rows);
                Optional<Origin> origin = header.origin().map(name -> new Origin(name, batch.duplicates()));
                way.connection.send(batch.id(), origin, header.tenant(), header.signal(), newRows, messages);
                rows += newRows;
                bytes += messages.remaining();
            } catch (MalformedBatchException e) {
                damaged(new Damage(
                        batch.file(), batch.offset(), batch.position(), newRows, true,
                        "the checksums of batch " + batch.id() + " are right, but its rows cannot be opened: "
                                + e.getMessage()));
            }
        });
        listener.sent(counts());
    }

    @Override
    public boolean enough() {
        return interrupted || failed.containsAll(connections);
    }

    @Override
    public void damaged(Damage damage) {
        damaged++;
        listener.damaged(damage);
    }

    // --- what the endpoints do

    private interface Delivering {
        void run() throws IOException, InterruptedException;
    }

    private void deliver(Resender connection, Delivering delivering) {
        try {
            delivering.run();
        } catch (IOException e) {
            failed.add(connection);
            listener.undelivered(connection.giveUpAfter(e).getMessage() + "; the same command sends the rest");
        } catch (InterruptedException _) {
            interrupted = true; // ends the reading, and then the run
        }
    }

    @Override
    public void close() {
        connections.forEach(Resender::close);
        uniqueRows.close();
    }
}
