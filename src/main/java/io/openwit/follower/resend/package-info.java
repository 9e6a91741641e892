/// The one loop that sends batches again. Read [Resend] first.
///
/// Each [BatchSource] stands beside the files that it reads: `WalReplay` and `ArchivedRowFetcher` in `output`,
/// `ArchiveBatchSource` and `ArchiveBucketBatchSource` in `archive`, `WalCopyReplay` in `copy`, and
/// `DeadLetterResender` in `deadletter`.
@NullMarked
package io.openwit.follower.resend;

import org.jspecify.annotations.NullMarked;
