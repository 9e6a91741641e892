package io.openwit.telemetry;

import static io.openwit.telemetry.AlarmSeverity.CRITICAL;
import static io.openwit.telemetry.AlarmSeverity.INFO;
import static io.openwit.telemetry.AlarmSeverity.WARNING;

import java.util.Arrays;

/// Every alarm that a node can raise, with its severity, its meaning and its remedy. `docs/reference/alarms.md` and the
/// alert rules are generated from this list. The names are stable, because operators match them in their alerts.
public enum Alarm {
    ADMIN_TOKEN_FILE("admin-token-file", WARNING,
            "The file of `admin.token_file` cannot be read, or has just been emptied. The previous token is still"
                    + " valid.",
            "Put a token into the file, or leave it empty to revoke the token."),
    ARCHIVE_BUCKET_FAILING("archive-bucket-failing", WARNING,
            "The copy of the archive at `archive.url` cannot be written, is more than five minutes behind, or keeps"
                    + " expired days. Batches wait in the node's own archive, until that is full.",
            "Bring back the bucket, or correct the node's access rights. The node catches up by itself."),
    ARCHIVE_CANNOT_READ("archive-cannot-read", WARNING,
            "A batch of the WAL cannot be opened, so it is archived with its duplicate rows.",
            "Run `./openwit archive verify DIR`, and check the disk."),
    ARCHIVE_COMPACTION_FAILING("archive-compaction-failing", WARNING,
            "The small archive files of past days cannot be merged. They are kept, and the node tries again.",
            "Free space, or restore the damaged file that the alarm names."),
    ARCHIVE_DAMAGED("archive-damaged", WARNING,
            "A stream or a catalogue of the archive is damaged or missing. Storage has its own copy of the rows.",
            "`./openwit archive verify DIR` lists the damage. Replace a stream by its copy from a backup. For a"
                    + " catalogue, restart the node, which rebuilds it."),
    ARCHIVE_FAILING("archive-failing", WARNING,
            "The archive cannot write. Batches wait in the WAL, and `archive.on_lag` applies.",
            "Free space in `DATA_DIR/archive`, or correct its permissions."),
    ARCHIVE_FULL("archive-full", WARNING,
            "The archive has reached `archive.retention.max_bytes`, and its oldest files still wait for `archive.url`"
                    + " or cannot be deleted. It takes no more batches meanwhile, and `archive.on_lag` applies.",
            "Bring back the bucket, or raise the key and restart the node."),
    ARCHIVE_GAP("archive-gap", WARNING,
            "The archive has skipped a part of the WAL. Storage still gets these rows, but `archive restore` cannot"
                    + " send them.",
            "Find out why the archive fell behind. Then delete the files that record the skipped rows; the alarm names"
                    + " the last one, and ends within ten minutes."),
    ARCHIVE_INDEX_BEHIND("archive-index-behind", WARNING,
            "The list of archive files in Postgres is not up to date. The archive itself is complete.",
            "Repair Postgres. The node catches up by itself."),
    ARCHIVE_NOT_SHIPPED("archive-not-shipped", WARNING,
            "Rows have left the node's archive before they reached `archive.url`. Storage has its own copy, but"
                    + " `archive restore` cannot send them.",
            "Find out why the bucket was behind. Then delete the file that the alarm names."),
    ARCHIVE_REACH_SHORT("archive-reach-short", WARNING,
            "The archive has evicted rows of the last `archive.retention.days` to stay within"
                    + " `archive.retention.max_bytes`. A restore from this disk cannot send them.",
            "Raise `archive.retention.max_bytes`, or lower `archive.retention.days`, and restart the node. The alarm"
                    + " ends when the evicted rows would have expired."),
    ARCHIVE_RETENTION_FAILING("archive-retention-failing", WARNING,
            "Expired or evicted files of the archive cannot be deleted, so they fill the volume.",
            "Correct the permissions of the file that the alarm names."),
    AUDIT_FILE("audit-file", WARNING,
            "`DATA_DIR/audit.jsonl` cannot be written. Events wait, and those beyond 4,096 are dropped and counted.",
            "Free space, or correct the permissions of the file."),
    BATCH_REFUSED("batch-refused", WARNING,
            "Storage or an output does not take a batch, so the batch stays in the WAL. Other batches are sent until"
                    + " the WAL is full.",
            "Repair the cause that the alarm names. See docs/troubleshooting.md#storage-takes-no-rows."),
    CERTIFICATE_ENDING("certificate-ending", WARNING,
            "A certificate expires within 14 days, or has expired. A short-lived certificate gets shorter notice.",
            "Replace the certificate that the alarm names, which may be that of a CA in the chain or of its root. The"
                    + " node reads the file without a restart. See docs/security.md#tls."),
    CERTIFICATE_FILE("certificate-file", WARNING,
            "A changed file with a certificate, a key or CAs has a mistake. The previous content stays in use.",
            "Correct the file that the alarm names."),
    CERTIFICATE_USAGE("certificate-usage", WARNING,
            "This node presents a client certificate that is not valid for client authentication. Nodes that ask for a"
                    + " certificate reject it.",
            "Put a certificate with the usage `clientAuth` into the file that the alarm names."),
    CLIENTS_THROTTLED("clients-throttled", WARNING,
            "For 10 seconds or more, the gateway or the WAL's writer has had no room for more rows. New rows wait at"
                    + " their sources, and nothing is lost.",
            "Change the key that the node names, or relieve the limit that it names. See"
                    + " docs/tuning.md#read-the-verdict."),
    CLOCK_JUMPED("clock-jumped", WARNING,
            "The system clock has jumped by more than 5 minutes. Arrival times follow the monotonic clock instead,"
                    + " and a row's time is accepted if it fits either clock.",
            "Correct the clock. If it was wrong earlier and is right at present, run `touch"
                    + " DATA_DIR/wal/clock-is-right`. Then move directories of future days out of `DATA_DIR/archive`,"
                    + " because programs take the last day for the current one. Restart a node that has storage or no"
                    + " WAL."),
    CLOCK_SUSPECT("clock-suspect", WARNING,
            "At the start, the clock was more than a day from the last arrival in the WAL. Nothing is deleted or"
                    + " rejected for its age while the alarm is active.",
            "If the node was only stopped, wait. The alarm ends after ten minutes with a steady clock and no batch that"
                    + " seems over a day old. Otherwise act as for `clock-jumped`."),
    CONFIG_DIFFERS("config-differs", WARNING,
            "For a minute, nodes have had different tokens, gateways different rules or topics, ingest nodes"
                    + " different outputs, or gateways and storage nodes different days of retention. So what happens"
                    + " to a row or a query depends on the node that gets it.",
            "Give the named nodes the same files, and restart those that have `restart-needed`. If they differ on"
                    + " purpose, give them different values of `networking.gossip.config_group`, and restart them."),
    CONFIG_FILE("config-file", WARNING,
            "The configuration file has changed and has a mistake or may be cut off, or the node cannot change its"
                    + " outputs. The previous rules and outputs stay in use.",
            "Correct the line or the cause that the alarm names. Restore the file if it is empty, cut off or missing,"
                    + " and send SIGHUP to the node if the file is complete."),
    CONTROL_WITHOUT_POSTGRES("control-without-postgres", WARNING,
            "This control node cannot reach Postgres. Ingestion goes on, but no control node leads once the lease has"
                    + " ended, so overloaded nodes keep getting work.",
            "Start Postgres. Until then, drain each node at its own admin address."),
    DEAD_LETTERS("dead-letters", WARNING,
            "Storage or the output that the alarm names has rejected batches, or an operator has set them aside. They"
                    + " are kept as dead letters, and queries do not see their rows.",
            "Repair the cause that `./openwit deadletter ls` shows, then run `./openwit deadletter redrive`. In a"
                    + " cluster, add `--cluster` to both. See docs/rules.md#dead-letters."),
    DEAD_LETTERS_DAMAGED("dead-letters-damaged", WARNING,
            "The file of a dead letter is damaged, so its rows cannot be sent again.",
            "Send a batch again with `./openwit archive restore`, once for each storage node. Replace any other file by"
                    + " its copy from a backup."),
    DEAD_LETTERS_FILLING("dead-letters-filling", WARNING,
            "The dead letters for rejected rows, or those for Kafka records, take more than half of their share of"
                    + " `deadletter.max_bytes`. When it is full, rejected rows are only counted, and partitions wait.",
            "Correct the cause that `./openwit deadletter ls` names, and run `./openwit deadletter redrive`. Or move"
                    + " the files elsewhere. See docs/rules.md#dead-letters."),
    DEAD_LETTERS_FULL("dead-letters-full", WARNING,
            "The dead letters for rejected rows have reached their share of `deadletter.max_bytes`, or cannot be"
                    + " written. Further rejected rows are counted but not kept.",
            "Run `./openwit deadletter redrive`, move the files elsewhere, or raise the key. See"
                    + " docs/rules.md#dead-letters."),
    DEAD_RECORDS("dead-records", WARNING,
            "Kafka records, or rows in them, were rejected and are kept as dead letters.",
            "Repair the cause that `./openwit deadletter ls` shows, then run `./openwit deadletter redrive`. In a"
                    + " cluster, add `--cluster` to both. See docs/rules.md#dead-letters."),
    DEDUP_KEY_DAMAGED("dedup-key-damaged", WARNING,
            "The file with the key of the fingerprints was damaged and has been replaced. Duplicates of rows from"
                    + " before this start are stored again.",
            "Restart the gateways, and check the disk."),
    DEDUP_WINDOW_FULL("dedup-window-full", WARNING,
            "A dedup window evicts fingerprints before their time, so a late duplicate may be stored again.",
            "Raise `processing.dedup.max_entries` or `processing.dedup.max_requests`."
                    + " `openwit_dedup_evicted_early_total` shows which window is full. Through a gateway or in a"
                    + " cluster, a request takes up to one fingerprint for each resource."),
    EMBEDDED_POSTGRES("embedded-postgres", WARNING,
            "The embedded Postgres did not start, or has been starting for more than a minute. Rows are still accepted,"
                    + " but batches cannot be looked up.",
            "Read `server.log` and `command.log` in `DATA_DIR/postgres`. A slow start ends by itself; otherwise repair"
                    + " the cause, and restart the node."),
    ERASURE_UNFINISHED("erasure-unfinished", WARNING,
            "The erasure of a tenant has run for more than a minute, still has to reach a bucket that is turned off, or"
                    + " has a damaged file. Or the node has not yet confirmed that it has all erasures that its buckets"
                    + " record, so an output with rows from before the node's start sends nothing.",
            "Repair what the alarm names, and the node goes on by itself. If an output must not wait for `archive.url`,"
                    + " and the disk is no restored snapshot, restart the node without that key. See"
                    + " docs/recovery.md#erase-a-tenant."),
    FINGERPRINT_KEY_CHANGED("fingerprint-key-changed", WARNING,
            "An ingest node has a new key for fingerprints, so it does not recognise the duplicates that this gateway"
                    + " sends.",
            "Restart this gateway."),
    FOLLOWER_POSITION_DAMAGED("follower-position-damaged", WARNING,
            "The position file of a WAL reader (storage, an output, the archive or Postgres) cannot be read. That"
                    + " reader starts again at the oldest segment.",
            "Check the disk. No row is lost: their batches are sent again with the same ids."),
    GATEWAY_CUT_OFF("gateway-cut-off", WARNING,
            "No ingest node answers this gateway. If another gateway is healthy, this one is not ready and gives up"
                    + " its Kafka partitions.",
            "Check the network between this gateway and the ingest nodes."),
    GATEWAY_OF_ANOTHER_RELEASE("gateway-of-another-release", CRITICAL,
            "A gateway sends batches in a version that this ingest node does not know.",
            "The node does not accept them.",
            "Upgrade the older of the two nodes."),
    GOSSIP_CLOSED("gossip-closed", WARNING,
            "The gossip port did not open, so the node belongs to no cluster. Only a node that is not yet"
                    + " upgraded raises this alarm.",
            "Correct what the alarm names, and restart the node."),
    GOSSIP_SECRET_FILE("gossip-secret-file", WARNING,
            "The file of `networking.gossip.secret_file` has changed and holds no valid secret. The previous secret"
                    + " stays in use.",
            "Put a secret into the file."),
    GRPC_CONNECTIONS_FULL("grpc-connections-full", WARNING,
            "The OTLP/gRPC port has reached its limit of connections. Each new client evicts another one, which has to"
                    + " connect again.",
            "Raise the limit that the alarm names, put a Collector between the clients and the node, or start another"
                    + " gateway."),
    HANDOFF_CANNOT_READ("handoff-cannot-read", CRITICAL,
            "The node cannot read the WAL or save how far it has delivered, so batches do not reach storage or an"
                    + " output.",
            "Repair the disk of the WAL before the WAL is full."),
    HTTP_CONNECTIONS_FULL("http-connections-full", CRITICAL,
            "The OTLP/HTTP port has reached its limit of connections.",
            "Further clients wait without an answer.",
            "Raise `ulimit -n` if the alarm names it. Otherwise put a Collector between the clients and the node, or"
                    + " start another gateway."),
    INGEST_NODE_UNREACHABLE("ingest-node-unreachable:", "HOST:PORT", WARNING,
            "This gateway cannot reach the ingest node in the name, or gets no answer from it. In a cluster, other"
                    + " nodes take its share, and an orderly stop raises no alarm. With `gateway.ingest_nodes`, its"
                    + " share of the requests is throttled.",
            "Start that node, or find out why it does not answer."),
    KAFKA_CLUSTERS_DIFFER("kafka-clusters-differ", WARNING,
            "`ingestion.kafka.brokers` has addresses of more than one Kafka cluster, and the node reads at most one.",
            "Keep the addresses of one cluster, and restart the node. Read each further cluster with another gateway."),
    KAFKA_COMMITS_FAIL("kafka-commits-fail", WARNING,
            "Kafka has confirmed no offset for a minute. A restart reads the records again. In a cluster, a partition"
                    + " that needs another ingest node waits.",
            "Repair the cause that the alarm names."),
    KAFKA_DEAD_LETTERS_FULL("kafka-dead-letters-full", CRITICAL,
            "A rejected Kafka record could not be kept as a dead letter.",
            "Its partition waits, unless its token was refused: the node skips such records, and the alarm names their"
                    + " offsets for an hour.",
            "Run `./openwit deadletter redrive`, move the files elsewhere, or raise `deadletter.max_bytes`. Records"
                    + " that were refused for their token cannot be redriven, so give their producer a valid token."
                    + " See docs/rules.md#dead-letters."),
    KAFKA_PARTITION_STALLED("kafka-partition-stalled", CRITICAL,
            "A partition has not advanced for a minute, and may have unread records.",
            "The alarm names the partition and the cause.",
            "Check that the partition has a leader, and that the node can reach the address which this broker"
                    + " advertises. End a transaction that hangs, or raise a quota that pauses the partition. If no"
                    + " member has the partition, restart the nodes of the group."),
    KAFKA_DUPLICATES_POSSIBLE("kafka-duplicates-possible", WARNING,
            "This gateway has taken over Kafka records that an ingest node may have already, and has stored them"
                    + " without that node's answer. The alarm names the node, and lasts for an hour.",
            "`openwit_possible_duplicates_total` gives an upper limit for the rows. Start the node again."),
    KAFKA_PARTITION_STOPPED("kafka-partition-stopped", CRITICAL,
            "A record cannot be read, and `on_error` of its topic is `stop`.",
            "Restart the node when the record can be read, or set `on_error` to `dead_letter` to skip it."),
    KAFKA_PARTITION_UNPLACED("kafka-partition-unplaced", WARNING,
            "The node cannot find out at which offset to start a partition. It tries again, and reads the other"
                    + " partitions.",
            "Check that the partition has a leader, and that the node may read the topic."),
    KAFKA_PARTITION_UNREADABLE("kafka-partition-unreadable", CRITICAL,
            "A partition cannot be read at its current offset.",
            "The node tries again, and reads the other partitions.",
            "Repair the cause that the alarm names: no leader, no permission, or a batch that is damaged or cannot be"
                    + " decompressed."),
    KAFKA_RECORDS_LOST("kafka-records-lost", CRITICAL,
            "Kafka has deleted or damaged records before this node read them, or has lost the end of a partition, or"
                    + " the node has skipped records because the group's offsets were gone.",
            "The alarm names the offsets if they are known, and is active until the node restarts.",
            "Have the producers send the records again. Raise the retention of the topic if"
                    + " `openwit_kafka_lag_records` was high. If the topic was recreated on purpose, restart the node."
                    + " If the offsets were gone, move them back to the first one that the alarm names."),
    KAFKA_TOKEN_FAILING("kafka-token-failing", WARNING,
            "The node gets no new token for its login to Kafka. It tries again, and reads for as long as the brokers"
                    + " accept its last token.",
            "Repair the issuer, the file or the credentials that the alarm names. Reading resumes by itself."),
    KAFKA_TOPIC_MISSING("kafka-topic-missing", WARNING,
            "No topic matches one of the patterns, or the node may not see it. Any other topics are read.",
            "Create the topic, grant access to it, or correct `ingestion.kafka.topics`."),
    KAFKA_UNREACHABLE("kafka-unreachable", CRITICAL,
            "The brokers cannot be reached, reject the node, or have no topic that matches.",
            "Or for a minute the node has been outside its group, or a quota has let no record through. The OTLP ports"
                    + " stay open.",
            "Repair the cause that the alarm names."),
    LAKE_COMMIT_FAILED("lake-commit-failed", WARNING,
            "Uploaded files cannot be committed to a table of the lake, and the node tries again. No row is lost, but"
                    + " other engines do not see the newest ones.",
            "Bring back Postgres, the bucket or the catalog, as the alarm says. If it names a damaged or missing"
                    + " object, put that back from a version or a copy of the bucket."),
    LAKE_FILE_DAMAGED("lake-file-damaged", CRITICAL,
            "A query or a merge has found a file of the lake missing or damaged.",
            "Queries that need it fail.",
            "Put the object back from a version or a copy of the bucket. If a query raised the alarm, it ends once a"
                    + " query reads the file, or none has needed it for a day. If a merge raised it, it ends at a"
                    + " restart, or when the file leaves its table. See docs/recovery.md#the-lake."),
    LAKE_MAINTENANCE_FAILED("lake-maintenance-failed", WARNING,
            "A task that merges or deletes files of the lake has failed twice, and the node tries again. No row is"
                    + " lost, but queries get slower and the bucket grows.",
            "Bring back Postgres, the bucket or the catalog, or free space in `DATA_DIR/storage`, as the alarm says. If"
                    + " it names a damaged or missing object, put that back from a version or a copy of the bucket."),
    LAKE_IMPORT_NEEDED("lake-import-needed", WARNING,
            "This node stores new rows in the lake, but its disk still has Parquet files. Queries that may need their"
                    + " rows fail.",
            "Run `./openwit lake import` against this node. See docs/storage.md#import-existing-storage."),
    LAKE_PUBLISH_FAILED("lake-publish-failed", WARNING,
            "Storage cannot move rows from its staging files to the lake, and tries again. It accepts nothing more once"
                    + " a million rows wait, and the WAL keeps the rest.",
            "Bring back Postgres, the bucket or the catalog, or free space in `DATA_DIR/storage`, as the alarm says."),
    LAKE_SET_BACK("lake-set-back", CRITICAL,
            "Postgres or the catalog is older than the lake, because it was restored or because another installation"
                    + " writes to the same tables.",
            "No node changes the lake, and rows wait in the WAL.",
            "Run `./openwit lake repair`. If the alarm names another installation, stop one of the two, and give it"
                    + " another `lake.warehouse` or `lake.namespace`. See docs/recovery.md#the-lake."),
    LAKE_TENANT_DAYS_FAILED("lake-tenant-days-failed", WARNING,
            "The expired days of individual tenants cannot be removed from a lake table, and the node tries again each"
                    + " minute. Their rows stay meanwhile.",
            "Bring back Postgres, the bucket or the catalog, or run the statement that the alarm names."),
    LOG_SET_BACK("log-set-back", WARNING,
            "Postgres records batches beyond the end of this node's WAL: the data directory was restored from an old"
                    + " copy.",
            "If storage lacks later batches, `wal-rows-lost` or `storage-rows-lost` counts their rows. A restart"
                    + " ends this alarm."),
    LOOP("loop-", "THREAD", WARNING,
            "A step of the thread in the name has failed unexpectedly, which is a bug in OpenWit. The node tries the"
                    + " step again.",
            "Report the stack trace in the log."),
    METRICS_TOKEN_FILE("metrics-token-file", WARNING,
            "The file of `observability.prometheus.token_file` cannot be read, or has just been emptied. The previous"
                    + " token is still valid.",
            "Put a token into the file, or leave it empty to revoke the token."),
    NO_FREE_INGEST_NODE("no-free-ingest-node", CRITICAL,
            "Every ingest node is full, draining, failing or lost, as the alarm says.",
            "Clients may be throttled.",
            "Repair an ingest node, or start another."),
    NO_ROUTE_TO_MEMBER("no-route-to-member:", "NODE", WARNING,
            "This standalone node sends no rows to the ingest node in the name: its port is out of reach or rejects"
                    + " this node, or it has another fingerprint key. No row is lost, but a retry that reaches both is"
                    + " stored twice.",
            "Set the keys that the alarm names, and restart the node whose configuration has changed. See"
                    + " docs/cluster.md."),
    NODE_ALONE("node-alone", WARNING,
            "The node has seen no other node for 10 seconds, although `networking.gossip.seeds` names other nodes. It"
                    + " works as a cluster of one, and goes on asking.",
            "Check what the alarm says about each seed: its name, that it runs, the secret, and UDP in both directions."
                    + " See docs/cluster.md."),
    NODE_BUSY("node-busy", INFO,
            "A node has reached `control_plane.monitoring.thresholds.queue_depth_warning`. It still gets work.",
            "If it happens often, start another ingest node."),
    NODE_LOST("node-lost:", "NODE", WARNING,
            "The node in the name does not answer gossip, and was not stopped cleanly. The alarm ends when the node"
                    + " returns, or after an hour.",
            "Start the node on its data directory, or repair its network. If the node still runs, give it more CPU"
                    + " time. If its machine is gone, see docs/recovery.md#a-lost-node."),
    NODE_OVERLOADED("node-overloaded", WARNING,
            "An ingest node has reached the critical queue depth or the memory percentage of"
                    + " `control_plane.monitoring.thresholds`. It gets no new work, unless half of the nodes are left"
                    + " out already.",
            "If it happens often, start another ingest node."),
    NODE_REPLACED("node-replaced", CRITICAL,
            "Another process runs under the same `node.id`.",
            "This process accepts nothing more.",
            "Stop this process, and send the rows that only it has with `./openwit wal replay DIR`. The command names"
                    + " the outputs that need a replay of their own. See docs/recovery.md#a-lost-node."),
    OBJECT_STORE_CREDENTIALS_FILE("object-store-credentials-file", WARNING,
            "The file of `object_store.credentials_file` has changed and holds no keys. The previous keys stay in use.",
            "Put both keys into the profile `[default]` of the file."),
    OUTPUT_FAILING("output-failing", WARNING,
            "The backend of an output does not take rows. They stay in the WAL and are sent again, and the output's"
                    + " `on_lag` applies.",
            "Check the backend, and the output's address and credentials. If one batch is the cause, `./openwit"
                    + " deadletter set-aside ID --output NAME` moves it out of the way. See"
                    + " docs/troubleshooting.md#an-output-is-stuck."),
    DERIVE_OVERFLOW("derive-overflow", WARNING,
            "Derived metrics have reached a cardinality limit, or rows have values that are too long. Further rows"
                    + " count in a series with `otel.metric.overflow=true`, which keeps their service and status.",
            "Give the service that the alarm names fewer span names, remove the named attribute from `by`, or raise"
                    + " `derive.max_series`. If that attribute is `service.name`, clients send too many service"
                    + " names."),
    DERIVE_FAILING("derive-failing", WARNING,
            "The node cannot read the WAL for the derived metrics, or cannot save their counts. The WAL keeps the rows"
                    + " until they are counted.",
            "Free room on the disk, or repair it."),
    OUTPUT_KEEPS_ALL("output-keeps-all", WARNING,
            "An output with `select.keep_traces` or `drop_traces` cannot tell which traces are kept, and so sends all"
                    + " of them, or all of"
                    + " one tenant.",
            "The alarm names the cause: repair Postgres, the node or its clock, or narrow the conditions. The alarm"
                    + " ends by itself, about 10 minutes after its cause."),
    OUTPUT_WAIT_TOO_SHORT("output-wait-too-short", WARNING,
            "Kept traces have spans that last longer than `select.keep_traces.wait`, so an output may have left out"
                    + " their first spans.",
            "Raise `wait` above the duration that the alarm names, or leave these spans out of the condition. The alarm"
                    + " ends 10 minutes after the last such span."),
    OUTPUT_GAP("output-gap", WARNING,
            "An output has skipped batches, found them damaged in the WAL, or was removed before it had sent them; or"
                    + " its backend has rejected a whole request in a `partial_success`. The archive has these rows"
                    + " until it deletes them.",
            "Backfill them with the `./openwit archive restore` that the alarm shows, or delete the files that record"
                    + " them. With a WAL copy, the node resends damaged batches by itself. See"
                    + " docs/recovery.md#rows-that-an-output-skipped."),
    OUTPUT_HEADERS_FILE("output-headers-file", WARNING,
            "The `otlp.headers_file` of an output has changed and has a mistake. The previous headers stay in use.",
            "Correct what the alarm names. To add or remove `{tenant}`, restart the node."),
    OUTPUT_PARTIAL_SUCCESS("output-partial-success", WARNING,
            "The backend of an output has taken a request, but has rejected rows of it. They are not sent again; if"
                    + " it has rejected all, `output-gap` follows. The alarm ends ten minutes after the last such"
                    + " answer.",
            "Read the backend's reason in the alarm. The archive has the rows, unless they came from the copy of the"
                    + " WAL."),
    OUTPUT_REMOVED("output-removed", WARNING,
            "An output is not configured any more, and still has dead letters.",
            "Configure the output again and run `./openwit deadletter redrive`, or delete the directory that the alarm"
                    + " names."),
    OUTPUT_ROWS_LOST("output-rows-lost", CRITICAL,
            "Acknowledged rows never reached an output, because this ingest node started with an empty or older disk.",
            "The alarm gives an upper bound of their number, with tenants and times of arrival, and survives restarts.",
            "If the earlier disk can be read, run the `wal replay` command that the alarm names. Then, or to accept the"
                    + " loss, delete the file in `DATA_DIR/losses/outputs` that it names. See"
                    + " docs/recovery.md#a-lost-disk."),
    PARSE_ZONE("parse-zone", WARNING,
            "An entry of `normalisation.parse` reads timestamps without a zone as UTC, but they differ from the"
                    + " observed times by a time zone offset. These rows probably get a wrong time.",
            "Give the entry that the alarm names a `zone`, which may be `UTC`."),
    POSTGRES_DROPPED_EARLY("postgres-dropped-early", WARNING,
            "This node's size limit has dropped the batches of today or yesterday from Postgres, for all nodes. No row"
                    + " is lost, but lookups and the search for lost rows miss these batches. The alarm ends two days"
                    + " after the last such drop, or at a restart.",
            "Raise `metastore.retention.max_bytes` on all ingest nodes, and restart them."),
    POSTGRES_INCOMPLETE("postgres-incomplete", WARNING,
            "Postgres lacks batches that the WAL has already dropped, usually because Postgres was restored from an"
                    + " old copy. These batches cannot be looked up.",
            "No row is lost: storage and the archive do not depend on Postgres."),
    POSTGRES_REFUSES_NODE("postgres-refuses-node", CRITICAL,
            "Postgres knows a later start of this node, and rejects the writes of this process.",
            "Act as for `node-replaced`."),
    POSTGRES_UNREACHABLE("postgres-unreachable", WARNING,
            "Postgres cannot be reached, or rejects this node. Rows are still accepted, and their batches are added to"
                    + " Postgres later.",
            "Start Postgres, repair the network, or correct the password or the rights that the alarm names."),
    RESTART_NEEDED("restart-needed", WARNING,
            "Changed keys in the configuration file need a restart. A running node reloads only rules, outputs and"
                    + " `derive`.",
            "Restart the node, or undo the change of the keys that the alarm names."),
    RULE_SLOW("rule-slow", WARNING,
            "Within the last five minutes, a pattern or an expression has taken most of a worker's time for some"
                    + " seconds. Requests of all tenants wait behind it.",
            "Simplify the rule that the alarm names, or apply it to fewer rows. See"
                    + " docs/reference/rules.md#costly-patterns."),
    STALE_SENDER("stale-sender", CRITICAL,
            "Storage rejects this node's batches, because it knows a later start under the same `node.id`.",
            "Two processes run as the same node. Stop one of them. If this one also has `node-replaced`, act as that"
                    + " alarm says."),
    STORAGE_BATCH_DAMAGED("storage-batch-damaged", CRITICAL,
            "A batch in a staging file of storage is damaged.",
            "Queries that need its rows fail.",
            "Run the `archive restore` command that the alarm names, and check the disk. See"
                    + " docs/recovery.md#damaged-storage."),
    STORAGE_BATCH_QUARANTINED("storage-batch-quarantined", CRITICAL,
            "A batch cannot be converted to Parquet, and is kept in `DATA_DIR/storage/quarantine`.",
            "Queries that may need its rows fail.",
            "To try again, move the files that the alarm names elsewhere, and send the rows with `./openwit archive"
                    + " restore`. See docs/recovery.md#damaged-storage."),
    STORAGE_COMPACTION_FAILED("storage-compaction-failed", WARNING,
            "Parquet files cannot be merged, listed or deleted. Small files stay, and queries get slower.",
            "Free space, or restore the damaged file that the alarm names."),
    STORAGE_DISK_FAILED("storage-disk-failed", CRITICAL,
            "Storage could not sync a staging file to disk.",
            "The process ends with exit code 3.",
            "Repair the disk, and start the node again."),
    STORAGE_DISK_FILLING("storage-disk-filling", WARNING,
            "Storage uses 80 % of the space available to it, or will fill the volume within seven days.",
            "Enlarge the volume. Without a lake, you may instead set or lower `days` or `max_bytes` in"
                    + " `storage_node.retention`. See docs/storage.md#retention."),
    STORAGE_DROPPED_EARLY("storage-dropped-early", WARNING,
            "A size limit has dropped rows before their retention period ended. The alarm ends on the third day after"
                    + " the last such drop.",
            "Raise `max_bytes` or lower `days` in `storage_node.retention`, or give the tenant that has grown a quota."
                    + " See docs/storage.md#retention."),
    STORAGE_INDEX_DAMAGED("storage-index-damaged", WARNING,
            "The index of known batches in `DATA_DIR/storage/known` is damaged. Storage rebuilds it by itself.",
            "Check the disk. No row is lost."),
    STORAGE_LANDING_DAMAGED("storage-landing-damaged", CRITICAL,
            "A staging file of storage was found damaged at the start.",
            "If rows are missing, queries that need them fail.",
            "If the alarm names an `archive restore` command, run it. Check the disk. See"
                    + " docs/recovery.md#damaged-storage."),
    STORAGE_OVER_LIMIT("storage-over-limit", WARNING,
            "Storage or a tenant holds more than its `max_bytes`. Either the limit is new and the oldest days are"
                    + " about to be dropped, or the rest is too recent to be dropped.",
            "If the limit is mistyped, correct it and restart at once. If the alarm lasts for more than two hours,"
                    + " raise the limit, or give the largest tenants a quota. See docs/storage.md#retention."),
    STORAGE_PARQUET_DAMAGED("storage-parquet-damaged", CRITICAL,
            "A Parquet file is damaged or unreadable.",
            "Queries that need its rows fail.",
            "Run the `archive restore` command that the alarm names, and check the disk. See"
                    + " docs/recovery.md#damaged-storage."),
    STORAGE_PARQUET_FAILED("storage-parquet-failed", WARNING,
            "Storage cannot write Parquet files, and tries again. It accepts nothing more once a million rows wait.",
            "Free space in `DATA_DIR/storage`."),
    STORAGE_RETENTION_FAILED("storage-retention-failed", WARNING,
            "Storage drops no old days, because it cannot list them or save the first day to keep.",
            "Correct the permissions of `DATA_DIR/storage`, or repair its disk."),
    STORAGE_ROWS_LOST("storage-rows-lost", CRITICAL,
            "Storage has lost rows that it had acknowledged to this node.",
            "It has usually started with an empty or older disk, or without its `lake.warehouse`. The alarm gives"
                    + " their number, tenants and times of arrival, and survives restarts.",
            "Run the `archive restore` command that the alarm names. The alarm ends when the rows are back. To accept"
                    + " the loss, delete the file in `DATA_DIR/losses` that it names. See"
                    + " docs/recovery.md#a-lost-disk."),
    STORAGE_SET_BACK("storage-set-back", CRITICAL,
            "Storage lacks batches that it has acknowledged, because it was restored from an older copy or started"
                    + " empty.",
            "Follow the alarm `storage-rows-lost` on each ingest node. This alarm ends when the batches are back, or"
                    + " when storage restarts."),
    STORAGE_SLOW("storage-slow", WARNING,
            "With `per_stream`, storage has not ended a stream for 5 minutes, although the connection is alive.",
            "Restart storage if it hangs."),
    STORAGE_SQL_FAILED("storage-sql-failed", WARNING,
            "The SQL engine cannot be opened. Rows are stored, but queries fail.",
            "Repair the cause that the alarm names. Each query tries again, and a success ends the alarm."),
    STORAGE_STATE_DAMAGED("storage-state-damaged", WARNING,
            "A small file in which storage keeps its state is damaged. The alarm says whether rows are missing.",
            "If the alarm names an `archive restore` command, run it. Check the disk. See"
                    + " docs/recovery.md#damaged-storage."),
    STORAGE_UNREACHABLE("storage-unreachable", WARNING,
            "The node cannot deliver batches to storage. The WAL keeps them up to `processing.wal.max_bytes`. If"
                    + " several tenants send, the largest is throttled when the WAL is about half full.",
            "Start storage if it is down, or else repair the cause that the alarm names. See"
                    + " docs/troubleshooting.md#storage-takes-no-rows."),
    STORAGE_WORK_SET_ASIDE("storage-work-set-aside", WARNING,
            "The node has crashed during the conversion or merge that the alarm names. After two crashes the node tries"
                    + " once more; after three it skips that work.",
            "Give the node more memory, delete the file that the alarm names, and restart the node."),
    STORAGE_WRITE_FAILED("storage-write-failed", WARNING,
            "Storage cannot write, and accepts no batches until it can. They wait in the WAL.",
            "Free space in `DATA_DIR/storage`, or correct its permissions. See"
                    + " docs/troubleshooting.md#the-disk-is-full."),
    TOKEN_ENDING("token-ending", WARNING,
            "A token that a client has used within the last hour expires within 14 days, or has expired.",
            "Move the clients of the token that the alarm names to a new one, and remove its entry; or give the entry a"
                    + " later `expires`. See docs/security.md#tokens."),
    TOKEN_EXPIRED("token-expired", CRITICAL,
            "A client is refused because its token has expired.",
            "Most clients drop the rows of such a request.",
            "Give the entry that the alarm names a later `expires`, or give its clients a new token and remove the"
                    + " entry. Otherwise the alarm ends five minutes after the last refusal. See"
                    + " docs/security.md#tokens."),
    TOKENS_FILE("tokens-file", WARNING,
            "A tokens file has changed and has a mistake. The previous tokens and quotas stay valid.",
            "Correct the line that the alarm names. See docs/security.md#tokens."),
    TRACING_TOKEN_FILE("tracing-token-file", WARNING,
            "The file of `observability.tracing.token_file` has no usable token. Spans are sent with the previous one.",
            "Put a token into the file."),
    WAL_COPY_DAMAGED("wal-copy-damaged", CRITICAL,
            "An object in the copy of a lost WAL is damaged or missing.",
            "The node has sent all other batches, and keeps the objects of that start.",
            "The log names each place. If the earlier disk can still be read, send its batches with `./openwit wal"
                    + " replay DIR`. Then delete the directory that the alarm names. See docs/recovery.md."),
    WAL_COPY_FAILING("wal-copy-failing", CRITICAL,
            "The store at `processing.wal.copy.url` has not taken an object for 2 seconds.",
            "The node acknowledges nothing, and clients are throttled.",
            "Bring back the bucket, or correct the node's access rights. The node goes on by itself. To accept rows"
                    + " without the WAL copy meanwhile, restart without that key. See docs/recovery.md#the-wal-copy."),
    WAL_COPY_NOT_SWEPT("wal-copy-not-swept", WARNING,
            "Objects at `processing.wal.copy.url` cannot be listed or deleted. They pile up, and the batches of a"
                    + " lost WAL may wait among them.",
            "Bring back the bucket, or allow the node to list and delete objects."),
    WAL_COPY_RECOVERY_FAILING("wal-copy-recovery-failing", CRITICAL,
            "Acknowledged rows of an earlier start, or of a damaged part of the WAL, are only at"
                    + " `processing.wal.copy.url`, and cannot be read or sent.",
            "They stay there, and the node tries again.",
            "Bring back the bucket, the storage node or the output that the alarm names. To give the batches up, delete"
                    + " the directory or file that it names."),
    WAL_COPY_SHARED("wal-copy-shared", CRITICAL,
            "Another running node has the same `node.id` and `processing.wal.copy.url`, or objects with undelivered"
                    + " rows have vanished.",
            "A lost disk may then lose rows.",
            "Give each node its own `node.id`, and let no other program delete below the URL. If the other node is"
                    + " gone, send its rows with the command in the alarm."),
    WAL_DAMAGED("wal-damaged", CRITICAL,
            "A part of the WAL is damaged, and its batches are skipped.",
            "The rest is delivered.",
            "Read the files `damage-*.txt` that the alarm names, and run `./openwit wal verify DIR`. `./openwit archive"
                    + " restore`, once for each storage node, sends what the archive has. Then remove those files, and"
                    + " restart the node. With `processing.wal.copy.url`, the node sends the skipped batches from the"
                    + " copy by itself, and the alarm shows the result. See docs/recovery.md."),
    WAL_END_MISSING("wal-end-missing", CRITICAL,
            "The WAL ends before a position that one of its readers had reached: its last segment is missing or was"
                    + " never synced to disk.",
            "Run `./openwit wal verify DIR`. `./openwit archive restore`, once for each storage node, sends what the"
                    + " archive has. See docs/recovery.md."),
    WAL_FULL("wal-full", CRITICAL,
            "The WAL has no room for a batch, because of its limit, a full volume, or the share of one of several"
                    + " tenants.",
            "Clients are throttled; nothing is lost.",
            "Follow the node's verdict in `./openwit top`: usually storage or an output is unreachable or slow."
                    + " Meanwhile, free space on the volume or let it grow; the limit grows with it unless"
                    + " `processing.wal.max_bytes` is set. If the alarm says that the output is up to date, give the"
                    + " WAL more room or shorten `select.keep_traces.wait`. `openwit_rows_refused_total` names the"
                    + " tenants. See docs/troubleshooting.md#clients-are-throttled."),
    WAL_KEEPER_FAILING("wal-keeper-failing", CRITICAL,
            "Segments of the WAL cannot be prepared or recycled.",
            "Repair the disk of the WAL before the WAL is full."),
    WAL_POISONED("wal-poisoned", CRITICAL,
            "A write or an fsync of the WAL has failed.",
            "The node acknowledges nothing more, and ends with exit code 3.",
            "Repair the disk, and start the node again."),
    WAL_ROWS_LOST("wal-rows-lost", CRITICAL,
            "Acknowledged rows never reached storage, because this ingest node started with an empty or older disk.",
            "The alarm gives their number, tenants and times of arrival, and survives restarts. It says \"up to\" if"
                    + " storage has not confirmed the number.",
            "If the earlier disk can be read, run the `wal replay` command that the alarm names. The alarm ends when"
                    + " OpenWit's storage has the rows. To accept the loss, or with a third-party Flight server, delete"
                    + " `DATA_DIR/losses/wal.missing`. See docs/recovery.md#a-lost-disk."),
    WAL_STALLED("wal-stalled", WARNING,
            "A write or an fsync of the WAL has not returned for seconds. Gateways use other nodes until it does.",
            "Check the disk of the WAL."),
    WAL_SEGMENT_MISSING("wal-segment-missing", CRITICAL,
            "Another program has deleted a segment of the WAL.",
            "`./openwit wal verify DIR` shows which one. `./openwit archive restore`, once for each storage node, sends"
                    + " what the archive has. With `processing.wal.copy.url`, the node sends the skipped batches from"
                    + " the copy by itself. See docs/recovery.md.");

    private final String label;
    private final String placeholder;
    private final AlarmSeverity severity;
    private final String headline;
    private final String meaning;
    private final String remedy;

    Alarm(String label, AlarmSeverity severity, String meaning, String remedy) {
        this(label, "", severity, meaning, meaning, remedy);
    }

    /// An alarm whose meaning is too long for the verdict.
    ///
    /// @param rest what the meaning says after the headline
    Alarm(String label, AlarmSeverity severity, String headline, String rest, String remedy) {
        this(label, "", severity, headline, headline + " " + rest, remedy);
    }

    /// An alarm whose name ends with its subject.
    ///
    /// @param placeholder stands for the subject in documents
    Alarm(String prefix, String placeholder, AlarmSeverity severity, String meaning, String remedy) {
        this(prefix, placeholder, severity, meaning, meaning, remedy);
    }

    Alarm(String prefix, String placeholder, AlarmSeverity severity, String headline, String meaning, String remedy) {
        this.label = prefix;
        this.placeholder = placeholder;
        this.severity = severity;
        this.headline = headline;
        this.meaning = meaning;
        this.remedy = remedy;
    }

    /// @throws IllegalArgumentException no alarm has this name
    public static Alarm ofLabel(String label) {
        return Arrays.stream(values())
                .filter(alarm -> alarm.label().equals(label))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("no such alarm: " + label));
    }

    /// The alarm that stands under this name, which may end with a subject.
    ///
    /// @throws IllegalArgumentException no alarm has this name
    public static Alarm ofName(String name) {
        return Arrays.stream(values())
                .filter(alarm -> !alarm.hasFixedName() && name.startsWith(alarm.label))
                .findFirst()
                .orElseGet(() -> ofLabel(name));
    }

    /// The name that operators see, with a placeholder if the subject is a part of it.
    public String label() {
        return label + placeholder;
    }

    /// The name that operators see while the alarm stands for this subject.
    public String label(String subject) {
        return placeholder.isEmpty() ? label : label + subject;
    }

    /// Whether the name is the same for all subjects.
    boolean hasFixedName() {
        return placeholder.isEmpty();
    }

    public AlarmSeverity severity() {
        return severity;
    }

    /// The beginning of the [#meaning], which the verdict quotes. It is one sentence if the alarm is critical.
    public String headline() {
        return headline;
    }

    /// What has happened, and what follows from it.
    public String meaning() {
        return meaning;
    }

    /// What the operator should do.
    public String remedy() {
        return remedy;
    }

    @Override
    public String toString() {
        return label();
    }
}
