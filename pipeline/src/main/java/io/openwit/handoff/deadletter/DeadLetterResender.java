package io.openwit.handoff.deadletter;

import static java.util.Objects.requireNonNull;

import io.openwit.deadletter.BatchDeadLetter;
import io.openwit.deadletter.BatchDeadLetterStore;
import io.openwit.handoff.BatchDeadLetterCodec;
import io.openwit.handoff.BatchToResend;
import io.openwit.handoff.Resender;
import io.openwit.handoff.Resender.Answer;
import io.openwit.handoff.resend.Resend;
import io.openwit.handoff.resend.ResendTarget;
import io.openwit.handoff.select.OutputRowSelection;
import io.openwit.model.BatchId;
import io.openwit.model.CountText;
import io.openwit.model.MalformedBatchException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Sends dead letters to the endpoint again, each under its own batch id, so that the endpoint stores it once. A dead
/// letter that is taken is removed, and one that is rejected stays. An OTLP backend would store a duplicate, so a dead
/// letter of which it takes some rows shrinks to the others.
///
/// A redrive goes to the same server, or to the tenant's present server if the node has forgotten the old one.
///
/// The redrive of an output ends if its backend fails for 5 seconds, or throttles for more than 30 seconds without
/// taking a row. Its dead letters keep the rows that were not taken.
public final class DeadLetterResender implements Resend.Listener {
    private final BatchDeadLetterStore deadLetters;
    private final Map<BatchId, BatchDeadLetter> sent = new HashMap<>();
    private final Result result = new Result(new ArrayList<>(), new ArrayList<>());

    /// The result for each dead letter.
    ///
    /// @param refused a line for each that was not taken
    public record Result(List<BatchId> stored, List<String> refused) {}

    /// Sends dead letters and returns when all are answered. The connection cannot be used afterwards.
    ///
    /// @param selection the recipient's; only its `omit` applies, because a dead letter has only selected rows
    /// @throws IOException the endpoint failed or is silent, or a disk failed; dead letters without an answer stay
    public static Result of(Resender delivery, OutputRowSelection selection, BatchDeadLetterStore deadLetters,
            List<BatchDeadLetter> chosen) throws IOException, InterruptedException {
        DeadLetterResender redrive = new DeadLetterResender(deadLetters);
        ResendTarget to = new ResendTarget(selection.withAllRows(), () -> delivery);
        new Resend(Optional.empty(), redrive).run(resend -> {
            for (BatchDeadLetter deadLetter : chosen) {
                redrive.offer(deadLetter.batch(), to, resend);
            }
        });
        return redrive.result;
    }

    private DeadLetterResender(BatchDeadLetterStore deadLetters) {
        this.deadLetters = deadLetters;
    }

    private void offer(BatchId id, ResendTarget to, Resend resend) throws IOException, InterruptedException {
        // Another redrive may have removed or shrunk the dead letter since it was chosen.
        BatchDeadLetter deadLetter = deadLetters.find(id).orElse(null);
        if (deadLetter == null || !resend.wants(id)) {
            result.stored.add(id);
            return;
        }
        BatchToResend batch;
        try {
            batch = new BatchToResend(id, deadLetter.origin(), deadLetter.tenant(), deadLetter.signal(),
                    deadLetter.rows(), rows(deadLetter));
        } catch (IOException | MalformedBatchException e) {
            resend.damaged("batch " + id + " is not sent: " + e.getMessage());
            return;
        }
        sent.put(id, deadLetter);
        try {
            resend.send(to, batch, batch.sealed().remaining());
        } catch (MalformedBatchException e) {
            resend.damaged("batch " + id + " cannot be opened: " + e.getMessage());
        }
    }

    private ByteBuffer rows(BatchDeadLetter deadLetter) throws IOException, MalformedBatchException {
        if (deadLetter.stage().equals(BatchDeadLetter.READ)) {
            throw new MalformedBatchException(deadLetter.reason());
        }
        return BatchDeadLetterCodec.messages(deadLetters.rows(deadLetter));
    }

    @Override
    public void answered(Answer answer) throws IOException {
        BatchId id = answer.batch().id();
        switch (answer) {
            case Answer.Taken _ -> {
                deadLetters.remove(id);
                result.stored.add(id);
            }
            // The answer does not name the rejected rows, so a dead letter that stayed would repeat the others.
            case Answer.TakenInPart _ -> {
                deadLetters.remove(id);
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

    private void shrink(BatchToResend batch, BitSet taken) throws IOException {
        if (taken.isEmpty()) {
            return;
        }
        try {
            BatchToResend rest = batch.without(taken);
            deadLetters.shrink(
                    requireNonNull(sent.get(batch.id())), rest.rows(),
                    BatchDeadLetterCodec.of(rest.signal(), rest.sealed()));
        } catch (IOException e) {
            throw new IOException("the dead letter of batch " + batch.id() + " may still hold "
                    + CountText.count(taken.cardinality(), "row that was", "rows that were")
                    + " taken, and another redrive would duplicate them: " + e.getMessage(), e);
        }
    }
}
