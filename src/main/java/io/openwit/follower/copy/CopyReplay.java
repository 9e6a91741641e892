package io.openwit.follower.copy;

import io.openwit.base.deadletter.BatchLetter;
import io.openwit.base.model.BatchId;
import io.openwit.base.model.Clocks;
import io.openwit.base.model.MalformedBatchException;
import io.openwit.follower.handoff.ChosenRows;
import io.openwit.follower.handoff.OutputResender;
import io.openwit.follower.handoff.OutputResender.RowResults;
import io.openwit.follower.handoff.Resender;
import io.openwit.follower.handoff.UniqueRows;
import io.openwit.follower.handoff.select.Selection;
import io.openwit.follower.output.CopyTarget;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Sends the batches of one start to one recipient, with their own ids and without their duplicates. It only reads the
/// objects, so it may be repeated at any time. Owned by one thread.
final class CopyReplay implements CopyReader.Visitor, AutoCloseable {
    /// After this many bytes, the replay waits for all answers. A failure repeats only the batches since then.
    static final long ROUND_BYTES = 8 << 20;

    private final CopyTarget target;
    private final Predicate<CopiedBatch> isOwed;
    private final Listener listener;
    private final Clocks clocks;
    private final UniqueRows uniqueRows = new UniqueRows();

    private @Nullable Resender connection;

    /// The batches of this round that are not answered, and the words of the recipient about those that it refuses.
    private final Map<BatchId, Sent> unanswered = new LinkedHashMap<>();
    private final List<String> refusals = new ArrayList<>();
    private long roundBytes;
    private long passed;
    private long toldRejectedRows;

    /// Is told what happens.
    interface Listener {
        /// The recipient has taken a batch, or had it already.
        void answered(int rows);

        /// A batch is left out, because the recipient has taken it in an earlier replay.
        default void answeredBefore() {}

        /// A `partial_success` has rejected rows that may belong to a batch.
        ///
        /// @return whether the rejected rows are given up, so that no later replay owes the batch
        boolean answeredInPart(int sentRows);

        /// Called with the rows that `partial_success` answers have counted since the last call.
        void rejected(long rows, String why);

        void refused(String why);

        void damaged(String line);

        /// Nothing is owed of the objects before this number.
        default void reached(long number) throws InterruptedException {}
    }

    /// @param rows those that the recipient lacks
    private record Sent(CopiedBatch batch, ChosenRows rows) {}

    CopyReplay(CopyTarget target, Predicate<CopiedBatch> isOwed, Listener listener, Clocks clocks) {
        this.target = target;
        this.isOwed = isOwed;
        this.listener = listener;
        this.clocks = clocks;
    }

    /// Sends the objects from `first` to before `end`, and waits for the answers.
    ///
    /// @throws IOException the store or the recipient has failed
    void run(CopyReader reader, long first, long end) throws IOException, InterruptedException {
        try {
            reader.read(first, end, this);
            endRound();
        } catch (IOException e) {
            throw connection == null ? e : connection.giveUpAfter(e);
        } finally {
            tellRejected();
        }
    }

    @Override
    public void batch(CopiedBatch batch) throws IOException, InterruptedException {
        Selection selection = target.selection();
        if (!isOwed.test(batch) || !selection.takes(batch.tenant(), batch.signal())) {
            return;
        }
        if (target.answered().filter(before -> before.contains(batch.id())).isPresent()) {
            listener.answeredBefore();
            return;
        }
        try {
            ChosenRows rows = uniqueRows.of(batch.signal(), batch.sealed(), batch.keep(), selection);
            if (rows.count() > 0) {
                // The answer can come before the call returns.
                unanswered.put(batch.id(), new Sent(batch, rows));
                connection().send(
                        batch.id(), batch.origin(), batch.tenant(), batch.signal(), rows.count(),
                        rows.sealed().duplicate());
                roundBytes += batch.sealed().remaining();
            }
        } catch (MalformedBatchException e) {
            unanswered.remove(batch.id());
            listener.damaged("the checksum of batch " + batch.id() + " is right, but its rows cannot be opened: "
                    + e.getMessage());
        }
    }

    @Override
    public void damaged(String line) {
        listener.damaged(line);
    }

    @Override
    public void passed(long number) throws IOException, InterruptedException {
        passed = number;
        if (roundBytes == 0 || roundBytes >= ROUND_BYTES) {
            endRound();
        }
    }

    private Resender connection() throws IOException {
        if (connection == null) {
            connection = target.connector().connect();
            connection.listen(new Answers(), refusals::add);
            connection.listenToParts(this::takenInPart);
            target.answered().ifPresent(connection::resume);
        }
        return connection;
    }

    private final class Answers implements Resender.AnswerListener {
        @Override
        public void answered(BatchId id) throws IOException {
            Sent sent = unanswered.remove(id);
            listener.answered(sent == null ? 0 : sent.rows.count());
            noteAnswered(id);
        }

        @Override
        public void answeredInPart(BatchId id) throws IOException {
            Sent sent = unanswered.remove(id);
            if (listener.answeredInPart(sent == null ? 0 : sent.rows.count())) {
                noteAnswered(id);
            }
        }
    }

    private void tellRejected() {
        RowResults rows = connection instanceof OutputResender output ? output.results() : RowResults.NONE;
        if (rows.rejected() > toldRejectedRows) {
            listener.rejected(rows.rejected() - toldRejectedRows, rows.rejection());
            toldRejectedRows = rows.rejected();
        }
    }

    private void noteAnswered(BatchId id) throws IOException {
        if (target.answered().isPresent()) {
            target.answered().get().add(id);
        }
    }

    private void takenInPart(BatchId id, ByteBuffer messages, BitSet taken) throws IOException {
        Sent sent = Objects.requireNonNull(unanswered.get(id));
        BitSet rest = (BitSet) taken.clone();
        rest.flip(0, sent.rows.count());
        try {
            unanswered.put(id, new Sent(sent.batch, uniqueRows.of(sent.batch.signal(), messages, rest, Selection.ALL)));
        } catch (MalformedBatchException e) {
            throw new IOException("the rows of batch " + id + " cannot be opened again", e);
        }
    }

    private void endRound() throws IOException, InterruptedException {
        if (connection != null) {
            connection.awaitAnswers();
            tellRejected();
            for (Sent refused : unanswered.values()) {
                BatchLetter letter = letterOf(refused, connection.endpoint());
                if (target.refusals().take(letter, refused.rows.sealed())) {
                    noteAnswered(refused.batch.id());
                }
                listener.refused(letter.reason());
            }
        }
        unanswered.clear();
        refusals.clear();
        roundBytes = 0;
        listener.reached(passed);
    }

    private BatchLetter letterOf(Sent refused, String endpoint) {
        CopiedBatch batch = refused.batch;
        String reason = refusals.stream()
                .filter(line -> line.contains(batch.id() + ":"))
                .findFirst()
                .orElse(endpoint + " refuses batch " + batch.id());
        return new BatchLetter(
                batch.id(), batch.origin(), batch.tenant(), batch.signal(), refused.rows.count(),
                Instant.ofEpochSecond(0, clocks.wallNanos()), BatchLetter.TRANSFER, endpoint, reason, 0, 0);
    }

    @Override
    public void close() {
        if (connection != null) {
            connection.close();
        }
        uniqueRows.close();
    }
}
