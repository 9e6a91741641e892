package io.openwit.follower.letters;

import static java.util.Objects.requireNonNull;

import io.openwit.base.deadletter.BatchLetter;
import io.openwit.base.deadletter.BatchLetters;
import io.openwit.base.model.BatchId;
import io.openwit.base.model.MalformedBatchException;
import io.openwit.follower.handoff.KeptBatch;
import io.openwit.follower.handoff.LetterStream;
import io.openwit.follower.handoff.Resender;
import io.openwit.follower.handoff.Resender.Answer;
import io.openwit.follower.handoff.select.Selection;
import io.openwit.follower.resend.Resend;
import io.openwit.follower.resend.Target;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Sends dead letters to the endpoint again, each under its own batch id, so that the endpoint stores it once. A letter
/// that is taken is removed, and one that is refused stays. An OTLP backend would store a repeat, so a letter of which
/// it takes some rows shrinks to the others.
public final class LetterResend implements Resend.Listener {
    private final BatchLetters letters;
    private final Map<BatchId, BatchLetter> sent = new HashMap<>();
    private final Result result = new Result(new ArrayList<>(), new ArrayList<>());

    /// The result for each letter.
    ///
    /// @param refused a line for each that was not taken
    public record Result(List<BatchId> stored, List<String> refused) {}

    /// Sends letters and returns when all are answered. The connection cannot be used afterwards.
    ///
    /// @throws IOException the endpoint failed or is silent, or a disk failed; letters without an answer stay
    public static Result of(Resender delivery, BatchLetters letters, List<BatchLetter> chosen)
            throws IOException, InterruptedException {
        LetterResend redrive = new LetterResend(letters);
        // A letter has only selected rows, so none is left out when it is sent again.
        Target to = new Target(Selection.ALL, () -> delivery);
        new Resend(Optional.empty(), redrive).run(resend -> {
            for (BatchLetter letter : chosen) {
                redrive.offer(letter.batch(), to, resend);
            }
        });
        return redrive.result;
    }

    private LetterResend(BatchLetters letters) {
        this.letters = letters;
    }

    private void offer(BatchId id, Target to, Resend resend) throws IOException, InterruptedException {
        // Another redrive may have removed or shrunk the letter since it was chosen.
        BatchLetter letter = letters.find(id).orElse(null);
        if (letter == null || !resend.wants(id)) {
            result.stored.add(id);
            return;
        }
        KeptBatch batch;
        try {
            batch = new KeptBatch(id, letter.origin(), letter.tenant(), letter.signal(), letter.rows(), rows(letter));
        } catch (IOException | MalformedBatchException e) {
            resend.damaged("batch " + id + " is not sent: " + e.getMessage());
            return;
        }
        sent.put(id, letter);
        try {
            resend.send(to, batch, batch.sealed().remaining());
        } catch (MalformedBatchException e) {
            resend.damaged("batch " + id + " cannot be opened: " + e.getMessage());
        }
    }

    private ByteBuffer rows(BatchLetter letter) throws IOException, MalformedBatchException {
        if (letter.stage().equals(BatchLetter.READ)) {
            throw new MalformedBatchException(letter.reason());
        }
        return LetterStream.messages(letters.rows(letter));
    }

    @Override
    public void answered(Answer answer) throws IOException {
        BatchId id = answer.batch().id();
        switch (answer) {
            case Answer.Taken _ -> {
                letters.remove(id);
                result.stored.add(id);
            }
            // The answer does not name the rejected rows, so a letter that stayed would repeat the others.
            case Answer.TakenInPart _ -> {
                letters.remove(id);
                undelivered("batch " + id + " was taken only in part, and its dead letter is removed");
            }
            case Answer.Refused refusal -> {
                undelivered(refusal.why());
                shrink(refusal.batch(), refusal.taken());
            }
            case Answer.Unfinished rest -> shrink(rest.batch(), rest.taken());
        }
    }

    @Override
    public void damaged(String line) {
        undelivered(line);
    }

    @Override
    public void undelivered(String why) {
        result.refused.add(why);
    }

    private void shrink(KeptBatch batch, BitSet taken) throws IOException {
        if (taken.isEmpty()) {
            return;
        }
        try {
            KeptBatch rest = batch.without(taken);
            letters.shrink(
                    requireNonNull(sent.get(batch.id())), rest.rows(), LetterStream.of(rest.signal(), rest.sealed()));
        } catch (IOException e) {
            throw new IOException("the dead letter of batch " + batch.id() + " may still hold " + taken.cardinality()
                    + " rows that were taken, and another redrive would duplicate them: " + e.getMessage(), e);
        }
    }
}
