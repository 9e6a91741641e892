package io.openwit.telemetry;

import io.openwit.telemetry.Metrics.Label;
import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.Gauge;

/// The metrics of object storage and of the tables on it; a part of [Metrics].
public final class LakeMetrics {
    private static final Label TABLE = new Label("signal", "`logs`, `traces` or `metrics`");

    public final Counter objectRequests;
    public final Counter objectBytesWritten;

    public final Counter batches;
    public final Counter filesPublished;
    public final Counter conflicts;
    public final Gauge cacheBytes;
    public final Counter cacheReads;

    public final Gauge committer;
    public final Counter commits;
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
        conflicts = all.counter(
                "openwit_lake_conflicts_total", "attempts",
                "Publishes that began again, because another node had claimed one of their batches");

        cacheBytes = all.gauge(
                "openwit_lake_cache_bytes", "bytes",
                "Files of the lake that this node keeps or downloads for queries, up to `lake.query_cache_bytes`");
        cacheReads = all.counter(
                "openwit_lake_cache_reads_total", "files", "Files of the lake that queries have needed",
                new Label("result", "`cached` or `downloaded`"));
        committer = all.gauge(
                "openwit_lake_committer", "0 or 1", "Whether this node holds the lease to commit to the tables");
        commits = all.counter("openwit_lake_commits_total", "commits", "Appends of published files to a table", TABLE);
        uncommittedFiles = all.gauge(
                "openwit_lake_uncommitted_files", "files",
                "Published files that the committer has found and has not committed yet, up to the limit of a commit",
                TABLE);
    }
}
