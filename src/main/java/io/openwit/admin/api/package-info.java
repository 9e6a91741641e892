/// What the admin port serves: the pages about batches, schemas, Kafka and the cluster, SQL answers, and the
/// dead-letter services ([RejectedBatchService], [RejectedInputRecorder]). [TokenFileWatch] checks the tokens at all
/// sources, and [AuditFile] writes the audit events.
@NullMarked
package io.openwit.admin.api;

import org.jspecify.annotations.NullMarked;
