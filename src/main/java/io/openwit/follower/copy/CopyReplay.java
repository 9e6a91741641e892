package io.openwit.follower.copy;

import io.openwit.base.model.MalformedBatchException;
import io.openwit.follower.handoff.ChosenRows;
import io.openwit.follower.handoff.KeptBatch;
import io.openwit.follower.handoff.select.Selection;
import io.openwit.follower.resend.BatchSource;
import io.openwit.follower.resend.Resend;
import io.openwit.follower.resend.Target;
import java.io.IOException;
import java.util.function.Predicate;

/// The batches of one start for one recipient, without their duplicates. The objects are only read. Owned by one
/// thread.
final class CopyReplay implements BatchSource {
    /// After this many bytes, the replay waits for all answers. A failure repeats only the batches since then.
    private static final long ROUND_BYTES = 8 << 20;

    private final CopyReader reader;
    private final Part part;
    private final Selection selection;
    private final Target to;
    private final Rounds rounds;
    private long roundBytes;
    private long passed;

    /// Some batches of a start.
    ///
    /// @param first the first object that may have some
    /// @param end the number behind the last such object
    record Part(long first, long end, Predicate<CopiedBatch> isOwed) {}

    interface Rounds {
        /// Every batch that was sent has its answer, and the objects before this number have no others.
        void ended(long number) throws IOException, InterruptedException;
    }

    CopyReplay(CopyReader reader, Part part, Target target, Rounds rounds) {
        this.reader = reader;
        this.part = part;
        this.rounds = rounds;
        // Rows are selected here, together with the removal of duplicates. State files index the selected rows.
        selection = target.selection();
        to = new Target(Selection.ALL, target.connector());
    }

    /// The recipient, as the loop knows it.
    Target to() {
        return to;
    }

    @Override
    public void read(Resend resend) throws IOException, InterruptedException {
        reader.read(part.first, part.end, new CopyReader.Visitor() {
            @Override
            public void batch(CopiedBatch batch) throws IOException, InterruptedException {
                if (part.isOwed.test(batch) && selection.takes(batch.tenant(), batch.signal())) {
                    offer(batch, resend);
                }
            }

            @Override
            public void damaged(String line) {
                resend.damaged(line);
            }

            @Override
            public void passed(long number) throws IOException, InterruptedException {
                passed = number;
                if (roundBytes == 0 || roundBytes >= ROUND_BYTES) {
                    resend.awaitAnswers();
                    roundBytes = 0;
                    rounds.ended(number);
                }
            }
        });
        resend.finish(to);
        rounds.ended(passed);
    }

    private void offer(CopiedBatch batch, Resend resend) throws IOException, InterruptedException {
        try {
            ChosenRows rows = resend.filter().of(batch.signal(), batch.sealed(), batch.keep(), selection);
            if (rows.count() > 0 && resend.wants(batch.id())) {
                KeptBatch kept = new KeptBatch(
                        batch.id(), batch.origin(), batch.tenant(), batch.signal(), rows.count(), rows.sealed());
                resend.send(to, kept, batch.sealed().remaining());
                roundBytes += batch.sealed().remaining();
                resend.passed(rows.count());
            }
        } catch (MalformedBatchException e) {
            resend.damaged("the checksum of batch " + batch.id() + " is right, but its rows cannot be opened: "
                    + e.getMessage());
        }
    }
}
