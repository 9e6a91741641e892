package io.openwit.base.telemetry;

import io.openwit.base.telemetry.Metrics.Label;
import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.Gauge;

/// The metrics of object storage and of the tables on it; a part of [Metrics].
public final class LakeMetrics {
    private static final Label TABLE = new Label("signal", "`logs`, `traces` or `metrics`");

    public final Counter objectRequests;
    public final Counter objectBytesWritten;

    public final Counter batches;
    public final Counter filesPublished;
    public final Counter filesImported;
    public final Counter conflicts;
    public final Counter filesSearched;
    public final Counter filesRewritten;
    public final Gauge cacheBytes;
    public final Counter cacheReads;
    public final Counter peerCalls;
    public final Counter peerBytes;

    public final Gauge committer;
    public final Counter commits;
    public final Gauge tableFiles;
    public final Gauge tableBytes;
    public final Gauge tableSnapshots;
    public final Gauge tableManifests;
    public final Counter maintenanceRuns;
    public final Counter mergedFiles;
    public final Counter mergeConflicts;
    public final Gauge mergeDays;
    public final Gauge rememberedFiles;
    public final Counter expiredSnapshots;
    public final Counter deletedObjects;
    public final Counter droppedFiles;
    public final Counter droppedClaims;
    public final Gauge uncommittedFiles;

    LakeMetrics(Metrics all) {
        objectRequests = all.counter(
                "openwit_object_requests_total", "requests",
                "Calls to buckets and directories of objects; retries and further pages of a listing are not counted",
                new Label("operation", "`put`, `get`, `head`, `list` or `delete`"),
                new Label("result", "`ok`, `missing` or `failed`"));
        objectBytesWritten = all.counter(
                "openwit_object_written_bytes_total", "bytes", "Bytes of the objects that were put");

        batches = all.counter(
                "openwit_lake_batches_total", "batches", "Landed batches that have left this node for the lake",
                new Label("result", "`published`, or `claimed` if the lake had the batch already"));
        filesPublished = all.counter(
                "openwit_lake_published_files_total", "files", "Parquet files that this node has published");
        filesImported = all.counter(
                "openwit_lake_imported_files_total", "files", "Local Parquet files that `lake import` has moved");
        conflicts = all.counter(
                "openwit_lake_conflicts_total", "attempts",
                "Publishes that began again, because another node had claimed one of their batches");

        cacheBytes = all.gauge(
                "openwit_lake_cache_bytes", "bytes",
                "Files of the lake that this node keeps or downloads for queries, up to `lake.query_cache_bytes`");
        cacheReads = all.counter(
                "openwit_lake_cache_reads_total", "files", "Files of the lake that queries have needed",
                new Label("result", "`cached` or `downloaded`"));
        peerCalls = all.counter(
                "openwit_lake_peer_calls_total", "calls",
                "Calls of queries for the landed rows of another storage node",
                new Label("result", "`answered`, or `silent` if the query went on without the node"));
        peerBytes = all.counter(
                "openwit_lake_peer_bytes_total", "bytes", "Landed rows that queries have got from other storage nodes");
        filesSearched = all.counter(
                "openwit_lake_searched_files_total", "files",
                "Objects that this node has downloaded for an erasure, or for the retention of single tenants");
        filesRewritten = all.counter(
                "openwit_lake_rewritten_files_total", "files",
                "Files of the tables that this node has replaced, to remove the rows of single tenants");
        committer = all.gauge(
                "openwit_lake_committer", "0 or 1", "Whether this node holds the lease to commit to the tables");
        commits = all.counter("openwit_lake_commits_total", "commits", "Appends of published files to a table", TABLE);
        tableFiles = all.gauge(
                "openwit_lake_table_files", "files",
                "Data files of a table; only the node that commits reports it", TABLE);
        tableBytes = all.gauge(
                "openwit_lake_table_bytes", "bytes",
                "Size of the files of a table's current snapshot", TABLE);
        tableSnapshots = all.gauge(
                "openwit_lake_table_snapshots", "snapshots",
                "Snapshots of a table that have not expired", TABLE);
        tableManifests = all.gauge(
                "openwit_lake_table_manifests", "files",
                "Manifests of a table's current snapshot", TABLE);
        maintenanceRuns = all.counter(
                "openwit_lake_maintenance_runs_total", "runs",
                "Runs of the tasks that maintain the tables",
                new Label("task", "`merge`, `expire`, `retention`, `orphans` or `measure`"),
                new Label("result", "`ok`, `failed`, or `set_back` if the lake waits for its repair"));
        mergedFiles = all.counter(
                "openwit_lake_merged_files_total", "files",
                "Files that merged files have replaced", TABLE);
        mergeConflicts = all.counter(
                "openwit_lake_merge_conflicts_total", "rounds",
                "Rounds of merges that began again, because their files had changed or an hour had passed", TABLE);
        mergeDays = all.gauge(
                "openwit_lake_merge_days", "days",
                "Days of a table that may have files to merge", TABLE);
        rememberedFiles = all.gauge(
                "openwit_lake_merge_remembered_files", "files",
                "Files of which the merge remembers the size of the metadata, the damage or the other writer", TABLE);
        expiredSnapshots = all.counter(
                "openwit_lake_expired_snapshots_total", "snapshots",
                "Snapshots that this node has expired", TABLE);
        deletedObjects = all.counter(
                "openwit_lake_deleted_objects_total", "objects",
                "Objects that the maintenance has deleted", TABLE,
                new Label("task", "`expire` or `orphans`"));
        droppedFiles = all.counter(
                "openwit_lake_dropped_files_total", "files",
                "Files of dropped days that were removed from a table", TABLE);
        droppedClaims = all.counter(
                "openwit_lake_dropped_claims_total", "pages",
                "Pages of claims of dropped days that were deleted from the ledger");
        uncommittedFiles = all.gauge(
                "openwit_lake_uncommitted_files", "files",
                "Published files that the committer has found and has not committed yet, up to the limit of a commit",
                TABLE);
    }
}
