package io.openwit.follower.archive.bucket;

import io.openwit.base.model.MalformedBatchException;
import io.openwit.base.objects.ObjectUrl;
import io.openwit.follower.archive.ArchiveBatchSource;
import io.openwit.follower.archive.ArchiveSelection;
import io.openwit.follower.archive.bucket.ArchiveBucketReader.Damage;
import io.openwit.follower.archive.bucket.ArchiveBucketReader.Found;
import io.openwit.follower.resend.BatchSource;
import io.openwit.follower.resend.Resend;
import io.openwit.follower.resend.ResendTarget;
import java.io.IOException;
import java.util.function.Function;

/// The selected batches of an archive in a bucket, each once. The progress counts rows.
///
/// @param scopes decide for the batches below each directory `URL/NODE`
public record ArchiveBucketBatchSource(
        ArchiveBucketReader reader, ArchiveSelection selection, Function<ObjectUrl, ArchiveBatchSource.Scope> scopes,
        ResendTarget to)
        implements
            BatchSource {
    @Override
    public void read(Resend resend) throws IOException, InterruptedException {
        reader.visit(selection, (batch, isDuplicate) -> isDuplicate || offer(batch, resend),
                damage -> resend.damaged(lineOf(damage)));
    }

    /// @return false if this copy of the batch is damaged
    private boolean offer(Found found, Resend resend) throws IOException, InterruptedException {
        ArchivePackReader.Entry entry = found.entry();
        resend.passed(entry.batch().rows());
        ArchiveBatchSource.Scope scope = scopes.apply(found.name().folder());
        try {
            if (to.selection().takes(entry.tenant(), entry.signal())
                    && scope.takes(entry.tenant(), entry.batch())
                    && resend.wants(entry.batch().id())) {
                ArchiveBatchSource.send(resend, to, scope, entry.tenant(), entry.signal(), found.read());
            }
            return true;
        } catch (MalformedBatchException e) {
            resend.damaged(lineOf(found.damage(e.getMessage() + "; not sent")));
            return false;
        }
    }

    public static String lineOf(Damage damage) {
        return ArchiveBatchSource.lineOf(damage.object(), damage.offset(), damage.rows(), damage.what());
    }
}
