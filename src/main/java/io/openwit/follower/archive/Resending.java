package io.openwit.follower.archive;

import io.openwit.base.model.BatchId;
import io.openwit.base.model.MalformedBatchException;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.follower.archive.CatalogueEntry.Archived;
import io.openwit.follower.handoff.AnsweredBatches;
import io.openwit.follower.handoff.Resender;
import java.io.IOException;
import java.nio.ByteBuffer;

/// Sends the batches of one restore to its endpoint, records the answers, and counts what becomes of each batch.
///
/// Owned by one thread.
public final class Resending {
    private final Resender endpoint;
    private final AnsweredBatches restored;
    private final ArchiveRestore.Listener listener;

    private long batches;
    private long answered;
    private long answeredBefore;
    private long refused;
    private long damaged;
    private long rows;
    private long bytes;

    /// Begins to listen to the endpoint.
    ///
    /// @param restored the batches that are not sent again; takes those that the endpoint has taken completely
    public Resending(Resender endpoint, AnsweredBatches restored, ArchiveRestore.Listener listener) {
        this.endpoint = endpoint;
        this.restored = restored;
        this.listener = listener;
        if (restored.size() > 0) {
            listener.resumed(restored.size());
        }
        Resender.AnswerListener answers = new Resender.AnswerListener() {
            @Override
            public void answered(BatchId id) throws IOException {
                restored.add(id);
                answered++;
            }

            @Override
            public void answeredInPart(BatchId id) {
                refused++;
            }
        };
        endpoint.listen(answers, why -> {
            refused++;
            listener.refused(why);
        });
        endpoint.resume(restored);
    }

    /// Counts the batch if an earlier run has delivered it.
    public boolean skipsAnswered(Archived batch) {
        boolean isAnswered = restored.contains(batch.id());
        if (isAnswered) {
            answeredBefore++;
            countBatch();
        }
        return isAnswered;
    }

    /// Checks a batch, and sends it.
    ///
    /// @param noted the notes and messages of the batch, from position to limit
    /// @throws MalformedBatchException the data differs from what was written; nothing was sent or counted
    public void send(TenantId tenant, Signal signal, Archived batch, ByteBuffer noted)
            throws IOException, MalformedBatchException, InterruptedException {
        ByteBuffer messages = ArchivedStream.messages(batch, noted);
        OriginNote split = OriginNote.split(messages);
        endpoint.send(batch.id(), split.origin(), tenant, signal, batch.rows(), split.sealed());
        rows += batch.rows();
        bytes += messages.remaining();
        countBatch();
    }

    public void countDamaged() {
        damaged++;
        countBatch();
    }

    private void countBatch() {
        batches++;
        listener.sent(counts());
    }

    public ArchiveRestore.Counts counts() {
        return new ArchiveRestore.Counts(batches, answered, answeredBefore, refused, damaged, rows, bytes);
    }
}
