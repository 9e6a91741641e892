package io.openwit.telemetry;

import static java.util.Objects.requireNonNull;

import com.sun.management.UnixOperatingSystemMXBean;
import io.openwit.model.TenantId;
import io.prometheus.metrics.config.ExemplarsProperties;
import io.prometheus.metrics.config.MetricsProperties;
import io.prometheus.metrics.config.PrometheusProperties;
import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.Gauge;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.core.metrics.Info;
import io.prometheus.metrics.core.metrics.SummaryWithCallback;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.prometheus.metrics.model.snapshots.Unit;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.lang.management.MemoryUsage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.DoubleSupplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// All metrics of the system. The names are stable, and each name contains its unit. Thread-safe.
/// `docs/reference/metrics.md` is generated from them.
///
/// Each process has one instance. Each test creates its own, so tests share nothing.
public final class Metrics {
    /// A busy series with exemplars wakes a thread of the Prometheus client once in this interval, by default 90 ms.
    private static final PrometheusProperties RARE_EXEMPLARS = PrometheusProperties.builder()
            .defaultMetricsProperties(MetricsProperties.builder().build())
            .exemplarProperties(ExemplarsProperties.builder().sampleIntervalMilliseconds(5_000).build())
            .build();

    private static final double[] SECONDS = {
        0.00005, 0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5,
        1, 2.5, 5, 10, 30, 60, 300
    };

    /// Most tenants with their own series. A series stays in memory until the process ends, and clients without
    /// authentication can name any tenant.
    static final int MAX_TENANTS = 1_000;

    /// The value of the label `tenant` for all further tenants.
    public static final String OTHER_TENANTS = "(others)";

    private static final Label TENANT =
            new Label("tenant", "the name of the tenant; `(others)` for all tenants after the first 1,000; `(all)` for"
                    + " [their sum](../monitoring.md#metrics-of-each-tenant)");
    private static final Label SIGNAL = new Label("signal", "`logs`, `traces` or `metrics`");
    private static final Label SOURCE =
            new Label("source", "`grpc`, `http`, `bulk` (the Arrow API), `kafka`, or `import` for its dead letters");
    private static final Label ENDPOINT =
            new Label("endpoint", "the address of storage, such as `grpc://127.0.0.1:9401`");
    private static final Label FOLLOWER =
            new Label("follower",
                    "the WAL reader: `archive`, `copy` (the WAL copy), `metastore` (Postgres), `handoff` (delivery to"
                            + " storage), `handoff.NAME` for one of several storage nodes, `output:NAME`, `derive`, or"
                            + " `traces:NAME` for the tail sampling of an output");
    private static final Label OUTPUT = new Label("output", "the name of the output");
    private static final Label WINDOW = new Label("window",
            "`rows`, `requests`, or `kafka`, which counts ranges of offsets and evicts partitions");
    private static final Label NODE = new Label("node", "HOST:PORT of the ingest node");
    private static final Label DROP_REASON =
            new Label("reason", "`days`, `size` (the limit for all tenants) or `tenant-size`");
    private static final Label TOPIC = new Label("topic", "the Kafka topic");

    /// A label of a metric.
    ///
    /// @param values the values that the label takes, in Markdown
    public record Label(String name, String values) {}

    /// What the reference says about a metric.
    ///
    /// @param type `counter`, `gauge`, `histogram` or `summary`
    public record Definition(String name, String type, String unit, String help, List<Label> labels) {}

    /// Metrics that have a class of their own.
    abstract static class Part {
        final Metrics all;

        Part(Metrics all) {
            this.all = all;
        }
    }

    public final PrometheusRegistry registry = new PrometheusRegistry();

    private final List<Definition> definitions = new ArrayList<>();

    /// Tenants with their own series. Changed under its monitor.
    private final Set<String> tenants = ConcurrentHashMap.newKeySet();

    /// Set after the last change of [#tenants].
    private volatile boolean hasAllTenants;

    /// Guarded by itself.
    private final List<Runnable> samplers = new ArrayList<>();

    /// Counts and reads the figures of the rows in the gateway.
    public final TenantRowCounters balances = new TenantRowCounters(this);

    public final LimitEvidence evidence = new LimitEvidence();

    public final AnonymousMetrics anonymous = new AnonymousMetrics();

    public final Counter rowsReceived = counter(
            "openwit_rows_received_total", "rows",
            "Rows that the gateway has decoded, again with each retry or redrive. Each also counts as exactly one of"
                    + " accepted, duplicate, discarded, rejected, refused or in flight; a scrape is not atomic, so"
                    + " under load the sum can be slightly off",
            TENANT, SIGNAL, SOURCE);
    public final Counter rowsAccepted = counter(
            "openwit_rows_accepted_total", "rows",
            "New rows that an ingest node has written to the WAL, as the gateway counts them",
            TENANT, SIGNAL, SOURCE);
    public final Counter rowsDuplicate = counter(
            "openwit_rows_duplicate_total", "rows",
            "Rows that were acknowledged but are not stored, because they are duplicates of a row in the WAL",
            TENANT, SIGNAL, SOURCE);
    public final Counter rowsDiscarded = counter(
            "openwit_rows_discarded_total", "rows",
            "Rows that were acknowledged but are not stored, because a rule of normalisation.discard matches them",
            TENANT, SIGNAL, new Label("rule", "the name of the rule"));
    public final Counter rowsRefused = counter(
            "openwit_rows_refused_total", "rows",
            "Rows that were decoded but throttled, because the WAL was full, busy or unreachable; the client may retry",
            TENANT, SIGNAL, SOURCE);
    public final Counter rowsRejected = counter(
            "openwit_rows_rejected_total", "rows",
            "Rows rejected for their content; they count as throttled if the client is told to retry the request",
            TENANT,
            SIGNAL,
            new Label("reason",
                    "a reason for rejected rows; `ingest_node`, `malformed`, `too_large`, `unauthenticated` or"
                            + " `forbidden` if the ingest node has rejected them"));
    public final Gauge rowsInFlight = gauge(
            "openwit_rows_in_flight", "rows",
            "Rows that the gateway has received and that are not yet accepted, duplicate, rejected or throttled",
            TENANT);
    public final Counter rowsCorrected = counter(
            "openwit_rows_mended_total", "rows",
            "Rows that were kept although their content had a flaw; a row counts once for each reason",
            TENANT,
            SIGNAL,
            new Label("reason", "a reason for repaired rows"));
    public final Counter bodiesParsed = counter(
            "openwit_parse_rows_total", "rows",
            "Log records to which an entry of normalisation.parse has applied, including retries",
            TENANT, new Label("result", "`parsed`, or `unchanged` if the body did not fit"));
    public final Counter ruleMatches = counter(
            "openwit_rule_matches_total", "rows",
            "Rows that an entry of normalisation.parse, discard or set has matched, including retries",
            new Label("rule", "such as `parse entry 1`, `discard NAME` or `set entry 2`"));
    public final Counter redactions = counter(
            "openwit_redactions_total", "values",
            "Values that normalisation.redact has replaced in requests, including retries",
            TENANT,
            new Label("kind", "a built-in kind, or the name of a pattern"));
    public final Counter requestsRefused = counter(
            "openwit_requests_refused_total", "requests",
            "Requests rejected or throttled as a whole, without those of GET and HEAD",
            SOURCE,
            new Label("reason",
                    "`malformed`, `unauthenticated`, `forbidden`, `too_large`, `overload`, `quota`, `stopping`,"
                            + " `failure` or `internal`; over HTTP also `not_found`, `method`, `origin`,"
                            + " `unsupported`, `timeout` or `dry_run`"));
    public final Counter tenantRequestsRefused = counter(
            "openwit_tenant_requests_refused_total", "requests",
            "Requests rejected or throttled as a whole after their tenant was known",
            TENANT,
            new Label("reason", "as for `openwit_requests_refused_total`"));
    public final Counter quotaRefused = counter(
            "openwit_quota_refused_total", "requests",
            "Requests throttled because their tenant has reached a quota of the tokens file",
            TENANT,
            new Label("quota", "`bytes_per_second`, `rows_per_second` or `connections`"));
    public final Gauge connections = gauge(
            "openwit_connections", "connections", "Open connections of an OTLP port",
            new Label("source", "`grpc` or `http`"));
    public final Counter connectionsEvicted = counter(
            "openwit_connections_evicted_total", "connections",
            "Connections that the OTLP/gRPC port has closed at its limit, to admit new ones");
    public final Counter requestsNotUnderstood = counter(
            "openwit_requests_not_understood_total", "requests",
            "Accepted requests in whose content no row was found",
            TENANT, SIGNAL, SOURCE);
    public final Counter bytesReceived = counter(
            "openwit_bytes_received_total", "bytes",
            "Bytes of requests after decompression",
            SOURCE);
    public final Counter tenantBytesReceived = counter(
            "openwit_tenant_bytes_received_total", "bytes",
            "Bytes of a tenant's requests after decompression",
            TENANT);
    public final Histogram requestSeconds = seconds(
            "openwit_request_seconds",
            "Time from the start of a request's body until its answer; without requests answered before their body"
                    + " ends",
            SOURCE);

    public final Counter batches = counter(
            "openwit_ingest_batches_total", "batches",
            "Batches appended to the WAL",
            TENANT, SIGNAL);
    public final Counter walRows = counter(
            "openwit_wal_rows_total", "rows",
            "Rows appended to the WAL, without duplicates");
    public final Gauge walBytes = gauge(
            "openwit_wal_bytes", "bytes",
            "WAL bytes that a reader still needs (`used`), and the WAL's largest size (`limit`); clients are"
                    + " throttled about a segment before the limit",
            new Label("state", "`used` or `limit`"));
    public final Counter walBytesWritten = counter(
            "openwit_wal_bytes_written_total", "bytes",
            "Bytes appended to the WAL");
    public final Counter walBytesPrewritten = counter(
            "openwit_wal_bytes_prewritten_total", "bytes",
            "Zero bytes written to prepare new segments");
    public final Counter walHeadsBytesWritten = counter(
            "openwit_wal_heads_bytes_written_total", "bytes",
            "Bytes of the files that keep the fingerprints and headers of the WAL without its rows");
    public final Counter walRowsReadBytes = counter(
            "openwit_wal_rows_read_bytes_total", "bytes",
            "Bytes of rows that storage, outputs and other readers have read from the WAL",
            new Label("from", "`tail_cache` for the latest batches, which are in memory, or `file`"));
    public final Counter archiveBytesWritten = counter(
            "openwit_archive_bytes_written_total", "bytes",
            "Bytes written to the archive");
    public final Gauge archiveReachSeconds = gauge(
            "openwit_archive_reach_seconds", "seconds",
            "How far back the archive on the node's disk reaches, by time of arrival; 0 while it is empty");
    public final Counter archiveBytesScrubbed = counter(
            "openwit_archive_bytes_scrubbed_total", "bytes",
            "Bytes of the archive that were checked in the background");
    public final Counter archiveShippedBytes = counter(
            "openwit_archive_shipped_bytes_total", "bytes", "Bytes of the packs that were put to `archive.url`");
    public final Gauge archiveUnshippedBytes = gauge(
            "openwit_archive_unshipped_bytes", "bytes",
            "Bytes of archived batches that were not at `archive.url` after the last attempt to ship them");
    public final Gauge archiveUnshippedSeconds = gauge(
            "openwit_archive_unshipped_seconds", "seconds",
            "Age of the oldest archived batch that was not at `archive.url` after the last attempt to ship it");
    public final Counter deadLetterBytesScrubbed = counter(
            "openwit_dead_letters_bytes_scrubbed_total", "bytes",
            "Bytes of dead letters that were checked in the background");
    public final Counter archiveBytesCompacted = counter(
            "openwit_archive_bytes_compacted_total", "bytes",
            "Bytes written to merge small archive files into large ones");
    public final Counter handoffBytesSent = counter(
            "openwit_handoff_bytes_sent_total", "bytes",
            "Bytes of batches sent to storage",
            ENDPOINT);
    public final Counter handoffBatches = counter(
            "openwit_handoff_batches_total", "batches",
            "Events in the delivery of batches to storage",
            ENDPOINT,
            new Label("result",
                    "`answered`, `resent`, `refused`, `failed` (became a dead letter), `lost` (damaged in the WAL) or"
                            + " `unknown_answer`"));
    public final Counter outputRows = counter(
            "openwit_output_rows_total", "rows",
            "Rows that an output has finished with",
            OUTPUT,
            SIGNAL,
            new Label("result",
                    "`sent` (the backend has taken them), `left_out` (by `signals`, `tenants` or `select`) or `refused`"
                            + " (dead letters, and rows that a `partial_success` rejects)"));
    public final Counter outputBytes = counter(
            "openwit_output_bytes_total", "bytes",
            "Size of the requests that a backend has taken, without redrives and backfills. For OTLP it is the size"
                    + " before compression, which `cost` counts too; for Flight it is the size of the Arrow messages,"
                    + " after `flight.compression`",
            OUTPUT, SIGNAL);
    public final Counter outputResentRows = counter(
            "openwit_output_resent_rows_total", "rows",
            "Rows that were sent again because their request got no answer; the backend may have them twice",
            OUTPUT);
    public final Counter outputRejectedRows = counter(
            "openwit_output_rejected_rows_total", "rows",
            "Rows that a backend has rejected in a `partial_success`",
            OUTPUT);
    public final Counter outputRequests = counter(
            "openwit_output_requests_total", "requests",
            "OTLP requests of an output that have ended",
            OUTPUT,
            new Label("result", "`taken`, `invalid`, `too_large`, `failed` or `unanswered`"));
    public final Counter outputRateLimitedSeconds = counter(
            "openwit_output_rate_limited_seconds_total", "seconds",
            "Time in which rows of the WAL have waited for an output's `max_rows_per_second`; a rate near 1 means that"
                    + " the output is at its limit",
            OUTPUT);
    public final Gauge outputInFlightBytes = gauge(
            "openwit_output_in_flight_bytes", "bytes",
            "Size of the OTLP requests that wait for their answer, before compression",
            OUTPUT);
    public final Counter outputLeftOutRows = counter(
            "openwit_output_left_out_rows_total", "rows", "Rows that an output has left out, by the cause", OUTPUT,
            new Label("key", "the first key that leaves a row out: `signals`, `tenants`, or one below `select`"));
    public final Gauge outputCapGroups = gauge(
            "openwit_output_cap_groups", "groups",
            "Groups that the rate limit select.cap tracks; the limit is 65,536, and one tenant gets about"
                    + " half",
            OUTPUT);
    public final Gauge keptTraces = gauge(
            "openwit_output_kept_traces", "traces",
            "Kept and dropped traces that an output has in memory; the limit is 1,572,864", OUTPUT);
    public final Counter keptLongSpans = counter(
            "openwit_output_kept_long_spans_total", "spans",
            "Spans of kept traces that last longer than select.keep_traces.wait; their traces may lack spans", OUTPUT);
    public final Gauge derivedSeries = gauge(
            "openwit_derived_series", "series", "Series of derived metrics, which derive.max_series limits");
    public final Counter derivedPoints = counter(
            "openwit_derived_points_total", "rows", "Points of derived metrics",
            new Label("result", "`accepted`, or `skipped` if the WAL was full or the node was draining"));
    public final Counter outputGapBytes = counter(
            "openwit_output_gap_bytes_total", "bytes",
            "WAL bytes that an output has skipped",
            OUTPUT);
    public final Gauge outputGapRows = gauge(
            "openwit_output_gap_rows", "rows",
            "Rows in the gaps that an output still has, including those that its `select` would leave out",
            OUTPUT);
    public final Counter deadLetters = counter(
            "openwit_dead_letters_total", "dead letters",
            "Batches, records and requests kept as dead letters because content was rejected",
            new Label("source", "as for the rows, or `handoff` or `output:NAME` for a batch"),
            new Label("reason", "`unreadable` or `rejected` for input; `transfer`, `read` or `set-aside` for a batch"));
    public final Gauge deadLetterRequests = gauge(
            "openwit_dead_letter_requests", "requests",
            "Requests with rejected rows that the gateway remembers, so that a retry adds no second dead letter");
    public final Counter deadLettersDropped = counter(
            "openwit_dead_letters_dropped_total", "requests",
            "Requests whose rejected rows were dropped because the dead letters were full",
            SOURCE);
    public final Histogram walWriteMillis = histogram(
            "wal_write_latency_ms", "milliseconds",
            "Milliseconds from the arrival of a batch at the WAL until it is durable")
            .classicUpperBounds(0.1, 0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 10000)
            .register(registry);
    public final WalCopyMetrics walCopy = new WalCopyMetrics(this);
    public final Histogram walForceSeconds = seconds(
            "openwit_wal_force_seconds",
            "Duration of one fsync of the WAL");
    public final Histogram stageSeconds = seconds(
            "openwit_stage_seconds",
            "Time that a request or a batch spends in a stage",
            new Label("stage", "the name of a span"));
    public final Counter spansSent = counter(
            "openwit_spans_sent_total", "spans",
            "Spans of this node that the tracing endpoint has taken");
    public final Counter spansDropped = counter(
            "openwit_spans_dropped_total", "spans",
            "Spans of this node that have not reached the tracing endpoint",
            new Label("reason", "`queue_full` or `export_failed`"));

    public final Gauge followerLagBytes = gauge(
            "openwit_follower_lag_bytes", "bytes",
            "WAL bytes that a reader has not processed",
            FOLLOWER);
    public final Gauge followerLagRows = gauge(
            "openwit_follower_lag_rows", "rows",
            "Rows in the WAL that a reader has not processed, without duplicates, but with the rows that it does not"
                    + " select and those of other storage endpoints; can be inexact after a restart and beyond 4,096 batches",
            FOLLOWER);
    public final Gauge followerOldestSeconds = gauge(
            "openwit_follower_oldest_seconds", "seconds",
            "Time since the oldest row of a WAL reader's backlog arrived in the WAL; 0 without a backlog. It grows"
                    + " while a reader is stuck, even without traffic. The wait of tail sampling does not count",
            FOLLOWER);
    public final Counter followerRows = counter(
            "openwit_follower_rows_total", "rows",
            "Rows of the WAL that a reader has passed, including those that it does not select or has skipped",
            FOLLOWER);
    public final Histogram followerLagSeconds = histogram(
            "openwit_follower_lag_seconds", "seconds",
            "Time from the arrival of a batch until a WAL reader has processed it. In the OpenMetrics format, its"
                    + " exemplars have the label batch_id",
            FOLLOWER)
            .unit(Unit.SECONDS)
            .classicUpperBounds(SECONDS)
            .withExemplars()
            .register(registry);
    public final Counter walCorruptGroups = counter(
            "openwit_wal_corrupt_groups_total", "groups",
            "Corrupt groups found below the durable position of the WAL");
    public final Counter walTailBytesDiscarded = counter(
            "openwit_wal_tail_bytes_discarded_total", "bytes",
            "Bytes of an incomplete last group that were discarded at start");
    public final Gauge dedupEntries = gauge(
            "openwit_dedup_entries", "fingerprints",
            "Fingerprints in the dedup window",
            WINDOW);
    public final Counter dedupEvictedEarly = counter(
            "openwit_dedup_evicted_early_total", "fingerprints",
            "Fingerprints evicted before their time because the dedup window was full",
            WINDOW);
    public final Gauge dedupWindowSeconds = gauge(
            "openwit_dedup_window_effective_seconds", "seconds",
            "Age of the oldest fingerprint in the dedup window",
            WINDOW);
    public final Gauge unacknowledgedRequests = gauge(
            "openwit_untold_requests", "requests",
            "Requests that the gateway remembers because their rows may be stored although the client got no success");
    public final Counter archiveGapBytes = counter(
            "openwit_archive_gap_bytes_total", "bytes",
            "WAL bytes that the archive had to skip");
    public final Gauge memoryPermitsBytes = gauge(
            "openwit_memory_permits_bytes", "bytes",
            "Memory for requests that have no answer yet; requests are throttled at the limit",
            new Label("state", "`used` or `limit`"));
    public final Gauge memoryPermitsPeak = gauge(
            "openwit_memory_permits_peak_ratio", "0 to 1",
            "Highest share of the request buffer that was in use during the last minute",
            new Label("limit", "`bytes` for `processing.buffer.max_size_bytes`, or `requests` for"
                    + " `processing.buffer.max_size_messages`"));
    public final Gauge diskReserveBytes = gauge(
            "openwit_disk_reserve_bytes", "bytes",
            "Space on the volume of the WAL",
            new Label("state", "`usable` (free), `reserved` (must stay free) or `wal` (used by the WAL)"));
    public final Gauge diskFreeBytes = gauge(
            "openwit_disk_free_bytes", "bytes",
            "Free space on the volume of the data directory");
    public final AtomicReference<OptionalLong> lastBackupSeconds = optionalGauge(
            "openwit_backup_last_success_timestamp_seconds", "seconds",
            "Start of the last complete backup, since 1970; absent if the node has had none");
    public final Gauge walSyncOnWrite = gauge(
            "openwit_wal_sync_on_write", "0 or 1",
            "1 if rows are synced to disk before they are acknowledged, otherwise 0");
    public final Gauge walQueueBytes = gauge(
            "openwit_wal_queue_bytes", "bytes",
            "Bytes of batches that wait for the WAL writer");
    public final Gauge openBatches = gauge(
            "openwit_open_batches", "batches",
            "Batches that the gateway is filling");
    public final Counter batchesClosed = counter(
            "openwit_batches_closed_total", "batches",
            "Batches that the gateway has closed, by reason",
            new Label("reason", "`rows` (`batch_size`), `bytes` (`batch_bytes`), `timeout` (`batch_timeout_ms`), `idle`"
                    + " (no further request came), `alone` (a request needs its own batch) or `memory` (too many"
                    + " batches are open)"));
    public final Counter bulkConnects = counter(
            "openwit_bulk_connects_total", "attempts",
            "Attempts to open a stream to an ingest node, by result",
            NODE,
            new Label("result", "`connected` or `failed`"));
    public final Gauge bulkBytesInFlight = gauge(
            "openwit_bulk_in_flight_bytes", "bytes",
            "Bytes of batches sent to an ingest node and not answered yet",
            NODE);
    public final Counter reroutes = counter(
            "openwit_reroutes_total", "batches",
            "Batches rerouted away from the ingest node that would recognise their duplicates, by reason",
            new Label("reason", "`node_out` (that node takes no work), `no_answer` or `no_room`"));
    public final Counter questions = counter(
            "openwit_former_owner_questions_total", "requests",
            "Requests that ask other ingest nodes whether they have rows of a batch, after resources may have moved",
            new Label("result", "`answered`, or `unanswered`: retries of that node's rows are then stored again"));
    public final Counter rowsFoundElsewhere = counter(
            "openwit_former_owner_rows_total", "rows",
            "Duplicate rows that a former owner of their resource has recognised");
    public final Counter possibleDuplicates = counter(
            "openwit_possible_duplicates_total", "rows",
            "Rows for which this gateway could not rule out a second copy, by reason",
            new Label("reason", "`node_not_asked` (rows from Kafka that a silent ingest node may have),"
                    + " `answer_lost` (other rows that an ingest node may have stored without answering), or"
                    + " `retry_not_checked` (all rows for which a node was asked in vain; only retries can double)"));
    public final Gauge routedNodes = gauge(
            "openwit_routed_nodes", "nodes",
            "Ingest nodes to which this gateway sends new rows");
    public final Counter routingChanges = counter(
            "openwit_routing_changes_total", "changes",
            "Changes of the ingest nodes that take new rows. Duplicates of rows from before a change may be stored"
                    + " again");
    public final Gauge bulkQueuedBytes = gauge(
            "openwit_bulk_queued_bytes", "bytes",
            "Bytes of batches received from gateways and not answered yet");
    public final Gauge alarms = gauge(
            "openwit_alarm", "0 or 1",
            "1 while the alarm is active, otherwise 0; an alarm with a thread or a node in its name is absent until it"
                    + " is first raised",
            new Label("alarm", "the name of an alarm"));

    public final Gauge memoryLimitBytes = gauge(
            "openwit_memory_limit_bytes", "bytes",
            "Memory budget of each part of the process",
            new Label(
                    "part",
                    "`heap`, `jvm`, `buffers`, `arriving`, `kafka`, `postgres`, `sql`, `lake`, `dedup`, `aot`"
                            + " or `tail_cache`"));

    public final Counter loopSeconds = counter(
            "openwit_loop_seconds_total", "seconds",
            "Time of a loop's thread, by state; the states add up to the time for which the loop has run",
            new Label("loop", "the name of the thread, such as `gateway-1`, `wal-writer`, `handoff` or `output:NAME`"),
            new Label("state",
                    "`busy`, `idle` (has no work) or `blocked` (has work, but waits for the next stage, for room or"
                            + " for a retry)"));

    public final Gauge backlogPoolThreads = gauge(
            "openwit_backlog_pool_threads", "threads",
            "Most threads on which the outputs and storage encode and compress rows");
    public final Gauge backlogPoolTasks = gauge(
            "openwit_backlog_pool_tasks", "tasks", "Tasks that run on these threads, or wait for one");
    public final Counter backlogPoolSeconds = counter(
            "openwit_backlog_pool_seconds_total", "seconds", "Time for which these threads have run tasks");

    public final Counter auditEvents = counter(
            "openwit_audit_events_total", "events",
            "Events of the audit file",
            new Label("event",
                    "`access_refused`, `handshake_refused`, `quota_reached`, `file_reloaded`, `file_refused`,"
                            + " `drain_ordered`, `undrain_ordered`, `lake_import_ordered`, `lake_repair_ordered`,"
                            + " `lake_node_forgotten`, `erasure_ordered` or `erasure_finished`"));
    public final Counter auditDropped = counter(
            "openwit_audit_dropped_total", "events",
            "Events left out of the audit file because of a flood");

    public final Gauge nodesHealthy = gauge(
            "openwit_nodes_healthy_total", "nodes",
            "Nodes of the cluster that are alive, as this node sees it; a standalone node counts for several roles",
            new Label("role", "`gateway`, `ingest`, `storage` or `control`"));
    public final Counter gossipRefused = counter(
            "openwit_gossip_refused_total", "packets",
            "Packets to the gossip port that came from no node of the cluster",
            new Label("reason", "`malformed`, `flood`, `secret`, `clock`, `repeated` or `misdirected`"));

    public final Gauge controlLeading = gauge(
            "openwit_control_leading", "0 or 1",
            "1 while this node leads the control plane, otherwise 0");
    public final Gauge nodesLeftOut = gauge(
            "openwit_nodes_left_out", "nodes",
            "Nodes to which the control plane gives no new work; only its leader has this metric",
            new Label("reason", "`draining` or `overloaded`"));

    public final Counter storageBatches = counter(
            "openwit_storage_batches_total", "batches",
            "Batches answered by storage, by result",
            SIGNAL,
            new Label("result",
                    "`stored`, `again` (had it already), `other-node` (had it from another node), `stale-sender`,"
                            + " `dropped` (of a dropped day), `erased` (accepted before an erasure of its tenant),"
                            + " `unavailable` or `refused`"));
    public final Counter storageRows = counter(
            "openwit_storage_rows_total", "rows",
            "Rows stored",
            SIGNAL);
    public final Counter storageBytesWritten = counter(
            "openwit_storage_bytes_written_total", "bytes",
            "Bytes written by storage",
            new Label("kind", "`landing` (staging files), `parquet` or `compacted`"));
    public final Counter storageForces = counter(
            "openwit_storage_forces_total", "fsyncs",
            "Syncs of received batches to disk; one can cover several batches");
    public final Gauge storagePendingRows = gauge(
            "openwit_storage_pending_rows", "rows",
            "Rows on the disk that are not yet in Parquet files");
    public final Gauge storagePendingBatches = gauge(
            "openwit_storage_pending_batches", "batches",
            "Batches on the disk that are not yet in Parquet files; each adds 4 rows towards the limit for pending"
                    + " rows");
    public final Gauge storagePendingSeconds = gauge(
            "openwit_storage_pending_seconds", "seconds",
            "Age of the oldest staging file that is not yet in Parquet files");
    public final LakeMetrics lake = new LakeMetrics(this);
    public final Gauge storageCopiesInMemory = gauge(
            "openwit_storage_copies_in_memory_bytes", "bytes",
            "Staged rows copied to memory for queries, because the disk is full");
    public final Gauge storageParquetFiles = gauge(
            "openwit_storage_parquet_files", "files",
            "Parquet files on the disk of storage that queries read; those of a lake are not counted");
    public final Gauge storageBytes = gauge(
            "openwit_storage_bytes", "bytes",
            "Size of the files on the disk that queries read; the size limits apply to those of the kind `parquet`",
            new Label("kind", "`landing` (staging files) or `parquet`"));
    public final Gauge storageTenantBytes = gauge(
            "openwit_storage_tenant_bytes", "bytes",
            "Size of a tenant's Parquet files on the disk of storage",
            new Label("tenant", "the name of one of the 1,000 largest tenants"));
    public final Gauge storageFreeBytes = gauge(
            "openwit_storage_free_bytes", "bytes",
            "Free space on the volume of storage");
    public final Gauge storageFullInSeconds = gauge(
            "openwit_storage_full_in_seconds", "seconds",
            "Forecast of the time until storage fills its volume; infinite for three hours after a start, and if"
                    + " retention stops the growth first");
    public final Counter storageDroppedFiles = counter(
            "openwit_storage_dropped_files_total", "files",
            "Parquet files that retention has dropped",
            DROP_REASON);
    public final Counter storageDroppedBytes = counter(
            "openwit_storage_dropped_bytes_total", "bytes",
            "Bytes of the Parquet files that retention has dropped",
            DROP_REASON);
    public final Gauge storageLeavingFiles = gauge(
            "openwit_storage_leaving_files", "files",
            "Replaced or dropped Parquet files that wait for the end of a query");
    public final Gauge storageCachedFiles = gauge(
            "openwit_storage_cached_files", "files",
            "Parquet files whose metadata is in memory");
    public final Gauge storageCachedDays = gauge(
            "openwit_storage_cached_days", "days",
            "Days whose first and last times are in memory",
            new Label("place", "`disk` counts a day for each tenant and signal, and `lake` for each manifest"));
    public final Gauge storageGaps = gauge(
            "openwit_storage_gaps", "files",
            "Damaged files of storage whose rows are neither restored nor given up");
    public final Counter storageScrubBytes = counter(
            "openwit_storage_scrub_bytes_total", "bytes",
            "Bytes of Parquet files that the scrub has found intact");
    public final Counter storageScrubPasses = counter(
            "openwit_storage_scrub_passes_total", "passes",
            "Passes of the scrub over all files of storage");

    public final Counter queries = counter(
            "openwit_queries_total", "queries",
            "SQL queries that have ended",
            new Label("result",
                    "`ok`, `invalid`, `forbidden`, `too_large` (time, memory or rows), `busy` (too many queries),"
                            + " `failed` (in storage) or `aborted` (the answer could not be written)"));
    public final Histogram querySeconds = seconds(
            "openwit_query_seconds",
            "Duration of an SQL query, with its wait for other queries and the writing of its answer");
    public final Gauge queriesRunning = gauge(
            "openwit_queries_running", "queries",
            "SQL queries that run, without those that wait for their turn");

    public final Gauge kafkaPartitions = gauge(
            "openwit_kafka_partitions", "partitions",
            "Kafka partitions that are assigned to this node");
    public final Gauge kafkaLag = gauge(
            "openwit_kafka_lag_records", "records",
            "Records of a partition that are neither in the WAL nor in the dead letters yet; absent while the"
                    + " partition's leader does not answer",
            TOPIC,
            new Label("partition", "its number"));
    public final Counter kafkaRecords = counter(
            "openwit_kafka_records_total", "records",
            "Kafka records, by result",
            TOPIC,
            new Label("result", "`accepted`, `empty`, `dead_letter`, or `refused` without room for a dead letter"));
    public final Counter kafkaRecordsLost = counter(
            "openwit_kafka_records_lost_total", "records",
            "Records that Kafka deleted or damaged before they were read",
            TOPIC);
    public final Gauge kafkaHeldBytes = gauge(
            "openwit_kafka_held_bytes", "bytes",
            "Bytes of fetched Kafka records that are not in the WAL yet; fetching stops at a third of"
                    + " `processing.buffer.max_size_bytes`, or at 8 MiB for each processor");
    public final Counter kafkaPauses = counter(
            "openwit_kafka_pauses_total", "pauses",
            "Pauses of a partition, after a refusal or before it is read from another offset",
            TOPIC);
    public final Counter kafkaRebalances = counter(
            "openwit_kafka_rebalances_total", "rebalances",
            "Rebalances that assigned partitions to this node or revoked them");
    public final Histogram kafkaCommitSeconds = seconds(
            "openwit_kafka_commit_seconds",
            "Duration of a commit of offsets");
    public final Counter kafkaCommitWaitSeconds = counter(
            "openwit_kafka_commit_wait_seconds_total", "seconds",
            "Time that batches of Kafka records wait in a cluster for a commit that lists their ingest node; its rate"
                    + " is the mean number of waiting batches");

    public final Info buildInfo = info(
            "openwit_build_info",
            "The release and the role of the node",
            new Label("version", "as `openwit --version` prints it"),
            new Label("role", "`deployment.role`"));

    /// Declares the metrics of the JVM and the process, under the names that Prometheus's clients give them.
    public Metrics() {
        memory("jvm_memory_used_bytes", "Memory of the JVM in use", MemoryUsage::getUsed);
        memory("jvm_memory_committed_bytes", "Memory that the JVM has taken from the system",
                MemoryUsage::getCommitted);
        memory("jvm_memory_max_bytes", "Maximum memory of the JVM; -1 without a limit", MemoryUsage::getMax);
        collections("jvm_gc_collection_seconds", "Time in garbage collections");
        figure("jvm_threads_current", "threads", "Threads of the JVM, without virtual ones",
                () -> ManagementFactory.getThreadMXBean().getThreadCount());
        cpu("process_cpu_seconds_total", "CPU time of the process, without that of the embedded Postgres");
        figure("process_resident_memory_bytes", "bytes", "Resident memory of the process", JvmMetrics::residentBytes);
        figure("process_open_fds", "files", "Open files and sockets", JvmMetrics::openFiles);
        figure("process_max_fds", "files", "Limit for open files and sockets",
                () -> JvmMetrics.ofSystem(UnixOperatingSystemMXBean::getMaxFileDescriptorCount));
        figure("process_start_time_seconds", "seconds", "Start of the JVM, since 1970",
                () -> ManagementFactory.getRuntimeMXBean().getStartTime() / 1e3);
    }

    /// The value of the label `tenant`: the tenant's name, or a common value after the first [#MAX_TENANTS] tenants.
    public String tenant(TenantId tenant) {
        // Read first, so that a tenant never gets both values: its rows would then begin and end in different series.
        boolean isFull = hasAllTenants;
        String name = tenant.value();
        if (tenants.contains(name)) {
            return name;
        }
        return !isFull && admit(name) ? name : OTHER_TENANTS;
    }

    private boolean admit(String name) {
        synchronized (tenants) {
            if (!hasAllTenants) {
                tenants.add(name);
                hasAllTenants = tenants.size() == MAX_TENANTS;
            }
            return tenants.contains(name);
        }
    }

    /// Counts a request that is rejected or throttled as a whole.
    ///
    /// @param tenant null if the request is rejected or throttled before its tenant is known
    public void requestRefused(String source, @Nullable TenantId tenant, String reason) {
        requestsRefused.labelValues(source, reason).inc();
        if (tenant != null) {
            tenantRequestsRefused.labelValues(tenant(tenant), reason).inc();
        }
    }

    /// Registers code that sets metrics from the present state of a component. It must not wait for a disk or a peer.
    public void sample(Runnable sampler) {
        synchronized (samplers) {
            samplers.add(sampler);
        }
    }

    /// Brings the sampled metrics up to date: backlogs, loops and rows in flight. Call it before reading them.
    public void refresh() {
        synchronized (samplers) {
            balances.sample();
            samplers.forEach(Runnable::run);
        }
    }

    /// The present values of all metrics.
    public MetricSnapshots scrape() {
        refresh();
        return registry.scrape();
    }

    /// All metrics, in the order in which this class declares them.
    public List<Definition> definitions() {
        return List.copyOf(definitions);
    }

    /// Creates a counter. The library removes `_total` from the name and adds it again in the output.
    Counter counter(String name, String unit, String help, Label... labels) {
        String[] labelNames = define(name, "counter", unit, help, labels);
        return Counter.builder().name(name).help(help).labelNames(labelNames).withoutExemplars().register(registry);
    }

    Gauge gauge(String name, String unit, String help, Label... labels) {
        String[] labelNames = define(name, "gauge", unit, help, labels);
        return Gauge.builder().name(name).help(help).labelNames(labelNames).withoutExemplars().register(registry);
    }

    /// A gauge that has a series only while it has a value.
    private AtomicReference<OptionalLong> optionalGauge(String name, String unit, String help) {
        define(name, "gauge", unit, help);
        AtomicReference<OptionalLong> value = new AtomicReference<>(OptionalLong.empty());
        GaugeWithCallback.builder().name(name).help(help)
                .callback(series -> requireNonNull(value.get()).ifPresent(series::call))
                .register(registry);
        return value;
    }

    Histogram seconds(String name, String help, Label... labels) {
        return histogram(name, "seconds", help, labels)
                .unit(Unit.SECONDS)
                .classicUpperBounds(SECONDS)
                .register(registry);
    }

    private Histogram.Builder histogram(String name, String unit, String help, Label... labels) {
        String[] labelNames = define(name, "histogram", unit, help, labels);
        return Histogram.builder(RARE_EXEMPLARS).name(name).help(help).labelNames(labelNames).classicOnly()
                .withoutExemplars();
    }

    private Info info(String name, String help, Label... labels) {
        String[] labelNames = define(name, "gauge", "always 1", help, labels);
        return Info.builder().name(name).help(help).labelNames(labelNames).register(registry);
    }

    private void figure(String name, String unit, String help, DoubleSupplier figure) {
        define(name, "gauge", unit, help);
        GaugeWithCallback.builder().name(name).help(help)
                .callback(series -> series.call(figure.getAsDouble()))
                .register(registry);
    }

    private void memory(String name, String help, ToLongFunction<MemoryUsage> figure) {
        String[] labelNames = define(name, "gauge", "bytes", help, new Label("area", "`heap` or `nonheap`"));
        GaugeWithCallback.builder().name(name).help(help).labelNames(labelNames)
                .callback(series -> {
                    MemoryMXBean memory = ManagementFactory.getMemoryMXBean();
                    series.call((double) figure.applyAsLong(memory.getHeapMemoryUsage()), "heap");
                    series.call((double) figure.applyAsLong(memory.getNonHeapMemoryUsage()), "nonheap");
                })
                .register(registry);
    }

    private void cpu(String name, String help) {
        define(name, "counter", "seconds", help);
        CounterWithCallback.builder().name(name).help(help)
                .callback(series -> series.call(JvmMetrics.cpuNanos() / 1e9))
                .register(registry);
    }

    private void collections(String name, String help) {
        String[] labelNames = define(name, "summary", "seconds", help, new Label("gc", "the name of the collector"));
        SummaryWithCallback.builder().name(name).help(help).labelNames(labelNames)
                .callback(JvmMetrics::collections)
                .register(registry);
    }

    /// Notes the definition of a metric, and returns the names of its labels.
    private String[] define(String name, String type, String unit, String help, Label... labels) {
        definitions.add(new Definition(name, type, unit, help, List.of(labels)));
        return Arrays.stream(labels).map(Label::name).toArray(String[]::new);
    }
}
