/// What the admin port serves: the pages about batches, schemas, Kafka and the cluster, SQL answers, and the
/// dead-letter services ([RefusedBatches], [RefusedInput]). [Credentials] checks the tokens at all doors, and
/// [AuditFile] writes the audit events.
@NullMarked
package io.openwit.admin.api;

import org.jspecify.annotations.NullMarked;
