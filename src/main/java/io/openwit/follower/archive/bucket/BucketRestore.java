package io.openwit.follower.archive.bucket;

import io.openwit.base.model.MalformedBatchException;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.base.objects.ObjectUrl;
import io.openwit.follower.archive.ArchiveRestore;
import io.openwit.follower.archive.ArchiveSelection;
import io.openwit.follower.archive.CatalogueEntry.Archived;
import io.openwit.follower.archive.Resending;
import io.openwit.follower.archive.bucket.BucketReader.Damage;
import io.openwit.follower.archive.bucket.BucketReader.Found;
import io.openwit.follower.handoff.AnsweredBatches;
import io.openwit.follower.handoff.Resender;
import java.io.IOException;
import java.util.function.Consumer;

/// Sends the batches in a bucket to storage or to an output, each once and with its original id, as [ArchiveRestore]
/// does with those on a disk. Owned by one thread.
public final class BucketRestore {
    private final BucketReader reader;
    private final ArchiveSelection selection;
    private final Scope scope;
    private final ArchiveRestore.Listener listener;
    private final Consumer<Damage> damages;

    /// Says which of the selected batches belong to the endpoint.
    public interface Scope {
        /// Decides for a batch below the directory `URL/NODE`.
        boolean takes(ObjectUrl folder, TenantId tenant, Signal signal, Archived batch);
    }

    public BucketRestore(
            BucketReader reader,
            ArchiveSelection selection,
            Scope scope,
            ArchiveRestore.Listener listener,
            Consumer<Damage> damages) {
        this.reader = reader;
        this.selection = selection;
        this.scope = scope;
        this.listener = listener;
        this.damages = damages;
    }

    /// Sends all selected batches and waits for the acknowledgements.
    ///
    /// @param restored the batches that are not sent again; takes those that the endpoint has taken completely
    /// @throws IOException the endpoint or the bucket failed; call this again to resume
    public ArchiveRestore.Counts run(Resender endpoint, AnsweredBatches restored)
            throws IOException, InterruptedException {
        Resending resending = new Resending(endpoint, restored, listener);
        try {
            reader.visit(selection, (batch, isRepeat) -> isRepeat || restore(batch, resending), damages);
            endpoint.awaitAnswers();
        } catch (IOException e) {
            throw endpoint.giveUpAfter(e);
        }
        return resending.counts();
    }

    /// @return false if this copy of the batch is damaged
    private boolean restore(Found found, Resending resending) throws IOException, InterruptedException {
        Pack.Entry entry = found.entry();
        listener.passed(entry.batch());
        if (!scope.takes(found.name().folder(), entry.tenant(), entry.signal(), entry.batch())
                || resending.skipsAnswered(entry.batch())) {
            return true;
        }
        try {
            resending.send(entry.tenant(), entry.signal(), entry.batch(), found.bytes());
            return true;
        } catch (MalformedBatchException e) {
            damages.accept(found.damage(e.getMessage() + "; not sent"));
            resending.countDamaged();
            return false;
        }
    }
}
