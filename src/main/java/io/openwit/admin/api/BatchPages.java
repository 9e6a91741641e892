package io.openwit.admin.api;

import io.openwit.admin.AdminApi;
import io.openwit.admin.AdminApi.BatchPage;
import io.openwit.base.model.BatchId;
import io.openwit.base.model.TenantId;
import io.openwit.follower.metastore.BatchFinder;
import io.openwit.follower.metastore.BatchInfo;
import io.openwit.follower.metastore.BatchSearch;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Finds and searches batches in Postgres, for the admin port. Thread-safe.
public final class BatchPages implements AdminApi.Batches {
    private static final long NANOS = 1_000_000_000L;

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.nnnnnnnnn'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    /// The fields by which batches can be searched.
    private static final List<String> SEARCHED = List.of("tenant", "from", "to", "state", "limit");

    private static final int DEFAULT_FOUND = 100;

    private static final int MAX_FOUND = 1_000;

    private final BatchFinder finder;

    /// Allows one search at a time, because searches share a few connections with the metastore's follower.
    private final Semaphore searching = new Semaphore(1);

    public BatchPages(BatchFinder finder) {
        this.finder = finder;
    }

    @Override
    public Optional<BatchPage> find(BatchId id) throws IOException {
        return finder.find(id).map(BatchPages::page);
    }

    @Override
    public List<Map<String, @Nullable Object>> search(Map<String, String> wanted) throws IOException {
        Set<String> unknown = new TreeSet<>(wanted.keySet());
        unknown.removeAll(SEARCHED);
        if (!unknown.isEmpty()) {
            throw new IllegalArgumentException("batches can be searched by " + SEARCHED + ", not by " + unknown);
        }
        BatchSearch search = new BatchSearch(
                value(wanted, "tenant", TenantId::new),
                value(wanted, "from", Instant::parse),
                value(wanted, "to", Instant::parse),
                value(wanted, "state", BatchInfo.State::valueOf),
                Math.clamp(value(wanted, "limit", Integer::valueOf).orElse(DEFAULT_FOUND), 1, MAX_FOUND));
        if (!searching.tryAcquire()) {
            throw new IOException("another search is running; try again when it has finished");
        }
        try {
            return shown(finder.search(search));
        } finally {
            searching.release();
        }
    }

    private static List<Map<String, @Nullable Object>> shown(List<BatchSearch.Found> found) {
        List<Map<String, @Nullable Object>> shown = new ArrayList<>();
        for (BatchSearch.Found batch : found) {
            Map<String, @Nullable Object> fields = new LinkedHashMap<>();
            fields.put("batch_id", batch.id());
            fields.put("tenant", batch.tenant().value());
            fields.put("signal", batch.signal().label());
            fields.put("rows", batch.rows());
            fields.put("duplicates", batch.duplicates());
            fields.put("arrival", batch.arrival().toString());
            fields.put("state", batch.state().name());
            shown.add(fields);
        }
        return shown;
    }

    private static <T> Optional<T> value(Map<String, String> wanted, String name, Function<String, T> parser) {
        String text = wanted.get(name);
        try {
            return Optional.ofNullable(text).map(parser);
        } catch (IllegalArgumentException | DateTimeException e) {
            throw new IllegalArgumentException(name + " is not valid: " + text
                    + " (times look like 2026-11-24T14:00:00Z; states are "
                    + List.of(BatchInfo.State.values()) + ")", e);
        }
    }

    private static BatchPage page(BatchInfo batch) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("batch_id", batch.id().toString());
        fields.put("tenant", batch.tenant().value());
        fields.put("signal", batch.signal().label());
        fields.put("rows", batch.rows());
        fields.put("duplicates", batch.duplicates());
        fields.put("source_bytes", batch.sourceBytes());
        fields.put("state", batch.state().name());
        Map<String, @Nullable Object> times = new LinkedHashMap<>();
        for (BatchInfo.State state : BatchInfo.State.values()) {
            Instant at = batch.times().get(state);
            if (at != null) {
                times.put(state.name(), seconds(at));
            }
        }
        fields.put("times", times);
        fields.put("archived_at", batch.archivedAt().map(BatchPages::seconds).orElse(null));
        fields.put("node", batch.id().node().value());
        fields.put("segment", batch.segment());
        fields.put("offset", batch.segmentOffset());
        fields.put("position", batch.position());
        fields.put("end_position", batch.endPosition());
        fields.put("min_time", batch.minTimeNanos().map(BatchPages::time).orElse(null));
        fields.put("max_time", batch.maxTimeNanos().map(BatchPages::time).orElse(null));
        List<Map<String, Object>> sources = batch.sources().stream()
                .map(source -> Map.<String, Object>of(
                        "topic", source.topic(),
                        "partition", source.partition(),
                        "first", source.first(),
                        "last", source.last()))
                .toList();
        fields.put("sources", sources);
        batch.failure().ifPresent(failure -> fields.put("failure", shown(failure)));
        Map<String, @Nullable Object> outputs = new LinkedHashMap<>();
        for (BatchInfo.AtOutput output : batch.outputs()) {
            Map<String, @Nullable Object> shown = new LinkedHashMap<>();
            shown.put("state", output.state().name());
            output.failure().ifPresent(failure -> shown.put("failure", shown(failure)));
            outputs.put(output.output(), shown);
        }
        if (!outputs.isEmpty()) {
            fields.put("outputs", outputs);
        }
        return new BatchPage(batch.tenant(), fields);
    }

    private static Map<String, @Nullable Object> shown(BatchInfo.Failure failure) {
        Map<String, @Nullable Object> shown = new LinkedHashMap<>();
        shown.put("stage", failure.stage());
        shown.put("message", failure.message());
        shown.put("at", seconds(failure.at()));
        return shown;
    }

    private static String seconds(Instant instant) {
        return instant.truncatedTo(ChronoUnit.SECONDS).toString();
    }

    /// Formats the time of a row with all its digits.
    private static String time(long nanos) {
        return TIME.format(Instant.ofEpochSecond(Math.floorDiv(nanos, NANOS), Math.floorMod(nanos, NANOS)));
    }
}
