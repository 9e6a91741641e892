package io.openwit.backends;

import static io.openwit.transcode.Proto.message;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.opentelemetry.proto.collector.metrics.v1.ExportMetricsServiceRequest;
import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.metrics.v1.AggregationTemporality;
import io.opentelemetry.proto.metrics.v1.Histogram;
import io.opentelemetry.proto.metrics.v1.NumberDataPoint;
import io.opentelemetry.proto.metrics.v1.ResourceMetrics;
import io.opentelemetry.proto.metrics.v1.ScopeMetrics;
import io.opentelemetry.proto.metrics.v1.Sum;
import io.openwit.model.Clocks;
import io.openwit.model.Signal;
import io.openwit.otlp.decode.Reading;
import io.openwit.storage.RunningStorage;
import io.openwit.storage.StorageSetup;
import io.openwit.storage.StoredIncident;
import io.openwit.storage.parquet.MergeFileSelector;
import io.openwit.testing.Effort;
import io.openwit.testing.Needs;
import io.openwit.testing.ReservedPorts;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.xerial.snappy.Snappy;

/// The benchmark of the view `increases`: a real Prometheus and a storage node get the same samples and answer the same
/// questions. It prints their times for docs/performance.md, and asserts only that their answers agree.
///
/// Each of 100 services reports 100 counters every minute for a day, and 10 histograms for the last seven hours.
@Tag(Effort.NIGHTLY)
class GrowthBesidePrometheusTest {
    private static final Instant START = Instant.parse("2026-07-01T00:00:00Z");
    private static final int MINUTES = 24 * 60;
    private static final int FIRST_HISTOGRAM_MINUTE = MINUTES - 7 * 60;
    private static final int SERVICES = Integer.getInteger("openwit.services", 100);
    private static final int ROUTES = 10;
    private static final int STATUSES = 10;
    private static final List<Double> BOUNDS = List.of(0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5);
    private static final int BUCKETS = BOUNDS.size() + 1;

    /// Prometheus refuses samples that are an hour older than its newest one.
    private static final int MINUTES_PER_REQUEST = 30;

    /// A running node writes a file for each minute, and first merges this many. One conversion gives the same file.
    private static final int MINUTES_PER_FILE = MergeFileSelector.ENOUGH;

    /// One round compares the answers. The table of times needs more rounds, for its medians.
    private static final int ROUNDS = Integer.getInteger("openwit.rounds", 1);

    private static final List<KeyValue> ROUTE_ATTRIBUTES =
            IntStream.range(0, ROUTES).mapToObj(route -> attribute("route", "/r/" + route)).toList();
    private static final List<KeyValue> STATUS_ATTRIBUTES =
            IntStream.range(0, STATUSES).mapToObj(status -> attribute("status", "20" + status)).toList();

    @TempDir
    private Path directory;
    private int port;

    private final Random random = new Random(Effort.SEED);
    private final AtomicLong skippedNanos = new AtomicLong();

    /// The values of all series at one time.
    ///
    /// @param counters by service, route and status
    /// @param buckets by service, route and bucket
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Scrape(int minute, long[] counters, long[] buckets) {
        Instant time() {
            return START.plusSeconds(60L * minute);
        }

        boolean hasHistograms() {
            return minute >= FIRST_HISTOGRAM_MINUTE;
        }

        long counter(int service, int route, int status) {
            return counters[(service * ROUTES + route) * STATUSES + status];
        }

        /// The buckets of a histogram up to this one.
        long[] bucketsThrough(int service, int route, int last) {
            int first = (service * ROUTES + route) * BUCKETS;
            return Arrays.copyOfRange(buckets, first, first + last + 1);
        }
    }

    @Test
    @Timeout(3600)
    void bothGiveTheSameAnswers() throws Exception {
        Needs.tool("prometheus", "prometheus");
        port = ReservedPorts.next();
        Files.writeString(directory.resolve("prometheus.yml"), "");
        List<String> command = List.of("prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=tsdb",
                "--web.enable-remote-write-receiver", "--web.listen-address=127.0.0.1:" + port);
        // The memory and the threads are the defaults. A slow machine needs a longer timeout.
        StorageSetup setup = RunningStorage.config(Files.createDirectory(directory.resolve("storage")))
                .withFlush(Duration.ofHours(1), MINUTES_PER_FILE * SERVICES * ROUTES * STATUSES)
                .withSql(512L << 20, 2, Duration.ofMinutes(10), 1_000_000);
        try (BackendProcess prometheus = new BackendProcess(directory, command, "Server is ready to receive");
                RunningStorage storage = new RunningStorage(setup, Optional.empty(), skippingClocks())) {
            prometheus.start();
            load(storage);

            for (int hours : List.of(6, 24)) {
                compare(storage, "growth", hours, "sum(increase) as answer from increases where name = 'requests'",
                        "sum by (job) (increase(requests_total[%dh]))");
            }
            compare(storage, "95th percentile", 6,
                    "histogram_quantile(0.95, bucket_increases, explicit_bounds) as answer from increases"
                            + " where name = 'latency'",
                    "histogram_quantile(0.95, sum by (job, le) (rate(latency_bucket[%dh])))");
            compare(storage, "sum of the values", 6, "sum(value) as answer from metrics where name = 'requests'",
                    "sum by (job) (sum_over_time(requests_total[%dh]))");
            // The floor of the view: this query does no more than find the series of each point.
            compare(storage, "number of series", 6,
                    "count(distinct hash(attributes, resource, scope)) as answer from metrics where name = 'requests'",
                    "count by (job) (last_over_time(requests_total[%dh]))");
        }
    }

    private Clocks skippingClocks() {
        return new Clocks() {
            @Override
            public long wallNanos() {
                return RunningStorage.CLOCKS.wallNanos();
            }

            @Override
            public long monotonicNanos() {
                return System.nanoTime() + skippedNanos.get();
            }
        };
    }

    /// Returns when both have merged their files.
    private void load(RunningStorage storage) throws Exception {
        Scrape scrape = new Scrape(0, new long[SERVICES * ROUTES * STATUSES], new long[SERVICES * ROUTES * BUCKETS]);
        List<Scrape> unsent = new ArrayList<>();
        for (; scrape.minute() < MINUTES; scrape = after(scrape)) {
            store(storage, scrape);
            unsent.add(scrape);
            if (unsent.size() == MINUTES_PER_REQUEST) {
                writeToPrometheus(unsent);
                unsent.clear();
            }
        }
        await().atMost(Duration.ofMinutes(10)).until(() -> gauge("prometheus_tsdb_head_max_time_seconds")
                - gauge("prometheus_tsdb_head_min_time_seconds") <= Duration.ofHours(3).toSeconds());
    }

    private Scrape after(Scrape last) {
        long[] buckets = last.buckets().clone();
        Arrays.setAll(buckets, i -> buckets[i] + random.nextInt(1 + (256 >> i % BUCKETS)));
        return new Scrape(last.minute() + 1,
                Arrays.stream(last.counters()).map(value -> value + random.nextInt(240)).toArray(), buckets);
    }

    /// As on a running node, each minute is a batch, and the housekeeper merges the files as they come.
    private void store(RunningStorage storage, Scrape scrape) throws Exception {
        ExportMetricsServiceRequest.Builder request = ExportMetricsServiceRequest.newBuilder();
        for (int service = 0; service < SERVICES; service++) {
            addService(request.addResourceMetricsBuilder(), service, scrape);
        }
        Reading rows = new Reading(Signal.METRICS);
        rows.acceptAllTimes();
        StoredIncident.put(storage, Signal.METRICS, 1 + scrape.minute(), rows.read(request.build()).seal());
        if ((scrape.minute() + 1) % MINUTES_PER_FILE > 0) {
            return;
        }
        storage.convertAll();
        skippedNanos.addAndGet(Duration.ofMinutes(MINUTES_PER_FILE).toNanos());
        while (storage.node.housekeeper().step()) {
            // Each step is one merge.
        }
    }

    private static void addService(ResourceMetrics.Builder resource, int service, Scrape scrape) {
        long start = START.minus(Duration.ofDays(1)).toEpochMilli() * 1_000_000;
        long time = scrape.time().toEpochMilli() * 1_000_000;
        resource.getResourceBuilder().addAttributes(attribute("service.name", job(service)))
                .addAllAttributes(Stream.of("service.instance.id", "host.name", "k8s.pod.name", "k8s.namespace.name")
                        .map(key -> attribute(key, instance(service))).toList());
        ScopeMetrics.Builder metrics = resource.addScopeMetricsBuilder();
        Sum.Builder sum = metrics.addMetricsBuilder().setName("requests").getSumBuilder().setIsMonotonic(true)
                .setAggregationTemporality(AggregationTemporality.AGGREGATION_TEMPORALITY_CUMULATIVE);
        for (int route = 0; route < ROUTES; route++) {
            for (int status = 0; status < STATUSES; status++) {
                sum.addDataPoints(NumberDataPoint.newBuilder().setStartTimeUnixNano(start).setTimeUnixNano(time)
                        .setAsInt(scrape.counter(service, route, status))
                        .addAttributes(ROUTE_ATTRIBUTES.get(route)).addAttributes(STATUS_ATTRIBUTES.get(status)));
            }
        }
        if (!scrape.hasHistograms()) {
            return;
        }
        Histogram.Builder histogram = metrics.addMetricsBuilder().setName("latency").getHistogramBuilder()
                .setAggregationTemporality(AggregationTemporality.AGGREGATION_TEMPORALITY_CUMULATIVE);
        for (int route = 0; route < ROUTES; route++) {
            long[] counts = scrape.bucketsThrough(service, route, BUCKETS - 1);
            histogram.addDataPointsBuilder().setStartTimeUnixNano(start).setTimeUnixNano(time)
                    .setCount(Arrays.stream(counts).sum()).addAllExplicitBounds(BOUNDS)
                    .addAllBucketCounts(Arrays.stream(counts).boxed().toList())
                    .addAttributes(ROUTE_ATTRIBUTES.get(route));
        }
    }

    private static KeyValue attribute(String key, String value) {
        return KeyValue.newBuilder().setKey(key).setValue(AnyValue.newBuilder().setStringValue(value)).build();
    }

    private static String job(int service) {
        return "shop-%03d".formatted(service);
    }

    private static String instance(int service) {
        return job(service) + "-5c1e09ab-x7k2q";
    }

    /// One request of remote write 1.0.
    private void writeToPrometheus(List<Scrape> scrapes) throws Exception {
        List<byte[]> series = new ArrayList<>();
        for (int service = 0; service < SERVICES; service++) {
            for (int route = 0; route < ROUTES; route++) {
                series.addAll(seriesOfRoute(scrapes, service, route));
            }
        }
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/api/v1/write"))
                .POST(HttpRequest.BodyPublishers.ofByteArray(Snappy.compress(message(1, series)))).build();
        try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            HttpResponse<String> answer = http.send(request, HttpResponse.BodyHandlers.ofString());
            assertThat(answer.statusCode()).as(answer.body()).isEqualTo(204);
        }
    }

    private static List<byte[]> seriesOfRoute(List<Scrape> scrapes, int service, int route) throws IOException {
        List<byte[]> series = new ArrayList<>();
        for (int status = 0; status < STATUSES; status++) {
            List<byte[]> samples = new ArrayList<>();
            for (Scrape scrape : scrapes) {
                samples.add(sample(scrape, scrape.counter(service, route, status)));
            }
            series.add(message(1, labels("__name__", "requests_total", "instance", instance(service),
                    "job", job(service), "route", "/r/" + route, "status", "20" + status), 2, samples));
        }
        for (int bucket = 0; bucket < BUCKETS && scrapes.getFirst().hasHistograms(); bucket++) {
            List<byte[]> samples = new ArrayList<>();
            for (Scrape scrape : scrapes) {
                samples.add(sample(scrape, Arrays.stream(scrape.bucketsThrough(service, route, bucket)).sum()));
            }
            String bound = bucket < BOUNDS.size() ? BOUNDS.get(bucket).toString() : "+Inf";
            series.add(message(1, labels("__name__", "latency_bucket", "instance", instance(service),
                    "job", job(service), "le", bound, "route", "/r/" + route), 2, samples));
        }
        return series;
    }

    private static byte[] sample(Scrape scrape, double value) throws IOException {
        return message(1, value, 2, scrape.time().toEpochMilli());
    }

    /// @param pairs name, value, name, value …, in the order of the names
    private static List<byte[]> labels(String... pairs) throws IOException {
        List<byte[]> labels = new ArrayList<>();
        for (int i = 0; i < pairs.length; i += 2) {
            labels.add(message(1, pairs[i], 2, pairs[i + 1]));
        }
        return labels;
    }

    /// A value that Prometheus reports about itself.
    private double gauge(String name) throws Exception {
        return BackendProcess.get(port, "/metrics").lines().filter(line -> line.startsWith(name + " "))
                .mapToDouble(line -> Double.parseDouble(line.substring(name.length()))).findFirst().orElseThrow();
    }

    /// Asks both in turns for an answer by service over the last hours, and prints the medians of their times.
    private void compare(RunningStorage storage, String title, int hours, String select, String promQl)
            throws Exception {
        // Half a minute after the last sample, so that no sample lies on a border of the range.
        Instant end = START.plusSeconds(60L * MINUTES - 30);
        String sql = "select service_name, %s and time > '%s' group by all order by 1"
                .formatted(select, end.minus(Duration.ofHours(hours)));
        String path = "/api/v1/query?time=" + end + "&query=" + URLEncoder.encode(promQl.formatted(hours), UTF_8);
        Timings ours = new Timings(
                () -> ProcessHandle.current().info().totalCpuDuration().orElseThrow().toMillis() / 1e3);
        Timings theirs = new Timings(() -> gauge("process_cpu_seconds_total"));
        for (int round = 0; round < ROUNDS; round++) {
            JsonNode rows = ours.measure(() -> storage.json(sql));
            JsonNode results = theirs.measure(() -> BackendProcess.get(port, path)).at("/data/result");

            assertThat(rows).hasSize(SERVICES);
            assertThat(results).hasSize(SERVICES);
            for (JsonNode result : results) {
                int service = Integer.parseInt(result.at("/metric/job").asText().substring("shop-".length()));
                // Prometheus extrapolates to the borders of the range.
                assertThat(rows.get(service).get("answer").asDouble()).as("seed %d: %s", Effort.SEED, result)
                        .isCloseTo(result.at("/value/1").asDouble(), withinPercentage(1));
            }
        }
        System.out.printf("%s by service, %d hours: OpenWit %s; Prometheus %s%n", title, hours, ours, theirs);
    }

    /// The times of one process for one query.
    private static final class Timings {
        private final Callable<Double> cpuClock;
        private final List<Double> seconds = new ArrayList<>();
        private final List<Double> cpuSeconds = new ArrayList<>();

        Timings(Callable<Double> cpuClock) {
            this.cpuClock = cpuClock;
        }

        JsonNode measure(Callable<String> query) throws Exception {
            double cpuBefore = cpuClock.call();
            long before = System.nanoTime();
            String answer = query.call();
            seconds.add((System.nanoTime() - before) / 1e9);
            cpuSeconds.add(cpuClock.call() - cpuBefore);
            return new ObjectMapper().readTree(answer);
        }

        @Override
        public String toString() {
            return "%.2f s, CPU time %.2f s".formatted(median(seconds), median(cpuSeconds));
        }

        private static double median(List<Double> values) {
            return values.stream().sorted().toList().get(values.size() / 2);
        }
    }
}
