package io.openwit.storage.sql;

import static io.openwit.storage.sql.WrittenPoints.CUMULATIVE;
import static io.openwit.storage.sql.WrittenPoints.DELTA;
import static io.openwit.storage.sql.WrittenPoints.MINUTE;
import static io.openwit.storage.sql.WrittenPoints.cells;
import static io.openwit.storage.sql.WrittenPoints.put;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.base.Stopwatch;
import io.opentelemetry.proto.metrics.v1.Gauge;
import io.opentelemetry.proto.metrics.v1.Metric;
import io.opentelemetry.proto.metrics.v1.NumberDataPoint;
import io.opentelemetry.proto.metrics.v1.Sum;
import io.openwit.model.TenantId;
import io.openwit.storage.RunningStorage;
import io.openwit.storage.StorageSetup;
import io.openwit.storage.sql.SqlExpressionType.Member;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.IntUnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The view `increases`, and `histogram_quantile`. Times are minutes after midnight.
@Tag(Effort.WIDE)
class IncreasesTest {
    private static final long MIDNIGHT = Instant.parse("2026-07-01T00:00:00Z").toEpochMilli() * 1_000_000;
    private static final WrittenPoints POINTS = new WrittenPoints(MIDNIGHT);

    @TempDir
    static Path directory;

    private static RunningStorage storage;

    @BeforeAll
    static void store() throws Exception {
        storage = RunningStorage.start(RunningStorage.eager(directory));
        put(storage, "shop", POINTS.sum("late", CUMULATIVE, true, "1=10 3=40"),
                POINTS.sum("apart", CUMULATIVE, true, "0=5"));
        storage.convertAll();
        put(storage, "shop",
                POINTS.sum("late", CUMULATIVE, true, "2=15"),
                POINTS.sum("apart", CUMULATIVE, true, "60=7 200=9 201=10"),
                POINTS.sum("falls", CUMULATIVE, true, "1=10 2=20 3=4 4=6"),
                POINTS.sum("restarts", CUMULATIVE, true, "0:1=10 0:2=20 3:5=30 3:6=31"),
                POINTS.sum("two_processes", CUMULATIVE, true, "0:2=10 1:3=900 0:4=20 1:5=1200"),
                POINTS.sum("start_of_first", CUMULATIVE, true, "1:1=500 1:2=510"),
                POINTS.sum("old", CUMULATIVE, true, "-900:1=500 -900:2=510"),
                POINTS.sum("unknown_start", CUMULATIVE, true, "1:1=500 2:2=510"),
                POINTS.sum("stale", CUMULATIVE, true, "1=10 2=stale 3=16"),
                POINTS.sum("twice", CUMULATIVE, true, "1=10 2=16 2=16"),
                POINTS.sum("queue", CUMULATIVE, false, "1=10 2=4"),
                POINTS.sum("delta", DELTA, true, "0:1=10 1:3=4 4=1 5=2"),
                POINTS.gauge("jobs_total", "1=10 2=13 3=1"), POINTS.gauge("jobs", "1=10 2=13"),
                POINTS.sum("routes", CUMULATIVE, true, "a/1=1000 1=1 a/2=1060 2=7 b/2=50"),
                POINTS.histogram("latency", List.of(10.0, 100.0), "1=5,5,0 2=5,15,0 3=0,0,1 4=10,0,1"),
                POINTS.histogram("latency_wide", List.of(10.0, 1000.0), "1=0,0,0 2=0,4,0"));
        put(storage, "merged",
                POINTS.sum("dropped", CUMULATIVE, true, "0:1=10 0:1=1000 0:2=20 0:2=1010"),
                POINTS.sum("dropped_close", CUMULATIVE, true, "0:1=0 0:1=0 0:2=10 0:2=12 0:3=20 0:3=24"),
                POINTS.gauge("masked_total", "1=5000 2=10 3=5010 4=20 5=5020 6=30 7=5030 8=40"),
                POINTS.gauge("idle_total", "1=0 2=77 3=0 4=77 5=0 6=77 7=0 8=77"),
                POINTS.gauge("three_total", "1=10 2=20 3=30 4=11 5=21 6=31 7=12 8=22 9=32 10=13 11=23 12=33"),
                POINTS.gauge("crashes_total", "1=1 2=2 3=3 4=1 5=2 6=3 7=1 8=2 9=3 10=1 11=2 12=3 13=1"),
                POINTS.sum("deltas", DELTA, true, "0:1=10 0:1=3"));
        put(storage, "odd",
                POINTS.histogram("writers", List.of(1.0), "1=1,0 1=9,9 2=2,0 2=9,10"),
                POINTS.histogram("two_bounds", List.of(1.0, 2.0), "1=1,0,0 1=9,9,0 2=2,0,0 2=9,10,0"),
                POINTS.histogram("flushed", List.of(1.0), "1=0,0 2=2,0 3=3,0 3=4,0"),
                POINTS.histogram("rebound", List.of(1.0), "1=1,0"),
                POINTS.histogram("rebound", List.of(2.0), "2=1,9 3=2,9"),
                POINTS.histogram("no_buckets", List.of(), "1=1 2=5"),
                POINTS.histogram("mixed", List.of(1.0), "1=0,0 2=100,0 3=100,0"),
                POINTS.exponential("mixed", "1=0,0,0,0 2=0,0,0,9,100 3=0,0,0,9,102"),
                POINTS.exponential("rescaled", "1=1,0,0,1,1,2,3 2=0,0,0,0,1,9,0,4"),
                POINTS.exponential("zeros_first", "1=0,0,5,0 2=20,0,6,1048576,1"),
                POINTS.exponential("hidden_reset", "1=0,0,0,0,5,0 2=0,0,0,0,1,8"),
                POINTS.exponential("widened", "1=0,1,1,0,2,3 2=0,2,7,0,0,4"),
                POINTS.exponential("extreme", "1=-10,0,0,0 2=-10,0,0,-2,1,1,1"));
    }

    @AfterAll
    static void stop() throws IOException {
        storage.close();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            falls         | -/- 10/60 4/60 2/60
            restarts      | 10/60 10/60 30/120 1/60
            two_processes | 10/120 900/120 10/120 300/120
            start_of_first| -/- 10/60
            old           | -/- 10/60
            unknown_start | -/- 10/60
            late          | -/- 5/60 25/60
            apart         | -/- 2/3600 -/- 1/60
            stale         | -/- -/- 6/120
            twice         | -/- 0/- 6/60
            queue         | -/- -6/60
            delta         | 10/60 4/120 1/- 2/60
            jobs_total    | -/- 3/60 1/60
            jobs          | ''
            routes        | -/- -/- 6/60 60/60 -/-
            latency       | -/- 10/60 1/60 10/60
            deltas        | 3/60 10/60
            """)
    void eachPointHasItsIncreaseAndItsSeconds(String name, String rows) throws Exception {
        assertThat(
                cells(storage, "select increase, seconds from increases where name = '" + name + "' order by time, 1"))
                .isEqualTo(rows);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`',
            textBlock = """
                    select bucket_increases from increases where name = 'latency' order by time | - [0,10,0] [0,0,1] [10,0,0]
                    select increase from increases where name = 'apart' and time between '2026-07-01 00:59' and '2026-07-01 02:00' | 2
                    select sum(increase) from increases where attributes['route'] = 'a' and time > '2026-07-01 02:01+02:00' | 60
                    with metrics as (select 1) select sum(increase) from increases where name = 'falls' | 16
                    with increases as (select 7) from increases | 7
                    select histogram_quantile(0.5, bucket_increases, explicit_bounds) from increases where name = 'latency' | 14.5
                    select name, histogram_quantile(0.25, bucket_increases, explicit_bounds) from increases where name like 'latency%' group by all order by 1 | latency/5.25 latency_wide/257.5
                    select histogram_quantile(0.99, bucket_counts, explicit_bounds) from metrics where name = 'latency' and time = '2026-07-01 00:03' | 100
                    select histogram_quantile(0.5, bucket_increases, explicit_bounds) from increases where name = 'falls' | -
                    select histogram_quantile(0.5, [0, 0], [1]), histogram_quantile(0.5, [2, 0], [-1]) > -2 | -/true
                    select sum_increase from increases where name = 'latency' order by time | - 100 10 100
                    select name, sum(increase) from increases where service_name = 'merged' and not has_several_writers group by all order by 1 | crashes_total/12 deltas/13
                    select count(increase), count(seconds), count(sum_increase) from increases where name in ('dropped', 'dropped_close', 'masked_total', 'idle_total', 'three_total', 'writers') | 0/0/0
                    select bucket_increases, explicit_bounds from increases where name = 'rescaled' order by time | -/- [0,0,4,4]/[0,0,1,2,2,4,8,16]
                    select name, bucket_increases from increases where name in ('zeros_first', 'hidden_reset', 'widened') and increase > 0 order by 1 | hidden_reset/[0,1,8] widened/[4,1] zeros_first/[1,1]
                    select histogram_quantile(0.4, bucket_increases, explicit_bounds) from increases where name = 'widened' | 1
                    select isfinite(histogram_quantile(1, bucket_increases, explicit_bounds)) from increases where name = 'extreme' | true
                    select type, round(histogram_quantile(0.99, bucket_increases, explicit_bounds), 2) from increases where name = 'mixed' group by all order by 1 | exponential_histogram/1016.93 histogram/0.99
                    select histogram_quantile(1, bucket_increases, explicit_bounds) from increases where name = 'mixed' and time > '2026-07-01 00:02' having histogram_quantile(1, bucket_increases, explicit_bounds) > 0 | 1024
                    select histogram_quantile(0.5, bucket_increases, explicit_bounds) from increases where name = 'rebound' and bucket_increases[1] is not null | 1
                    select histogram_quantile(0.5, bucket_increases, explicit_bounds) from increases where name = 'no_buckets' | -
                    select sum(increase), histogram_quantile(0.5, bucket_increases, explicit_bounds) from increases where name = 'flushed' | 4/0.5
                    select distinct name from increases where service_name = 'odd' and bucket_increases = [null] order by 1 | rebound two_bounds writers
                    """)
    void aQueryHasTheseValues(String sql, String rows) throws Exception {
        assertThat(cells(storage, sql)).isEqualTo(rows);
    }

    /// The view has another plan for a condition on the name that only the engine can follow.
    @ParameterizedTest
    @ValueSource(strings = {"name like '%'", "name in ('dropped', 'three_total', 'rescaled', 'restarts')"})
    void aConditionInAnOuterQuerySelectsTheSameRows(String condition) throws Exception {
        String sql = "select name, time, increase, bucket_increases, seconds, has_several_writers from %s"
                + " where service_name in ('shop', 'merged', 'odd') and %s order by all";

        assertThat(cells(storage, sql.formatted("(from increases)", condition))).contains("true", "false")
                .isEqualTo(cells(storage, sql.formatted("increases", condition)));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`',
            textBlock = """
                    histogram_quantile(99, [1, 1], [1])                                            | a share from 0 to 1
                    histogram_quantile(0.5, bucket_increases, explicit_bounds) from increases where name like 'latency%' | group them by explicit_bounds
                    histogram_quantile(0.5, c, [1]) from (select list(1) as c from range(65))      | at most 64 buckets
                    histogram_quantile(0.5, bucket_increases, explicit_bounds) from increases where name = 'mixed' | group them by type
                    histogram_quantile(0.5, bucket_increases, explicit_bounds) from increases where name = 'rebound' | has changed its bounds
                    histogram_quantile(0.5, bucket_increases, explicit_bounds) from increases where name = 'writers' | several writers
                    histogram_quantile(0.5, bucket_increases, explicit_bounds) from increases where name = 'two_bounds' | where bucket_increases = [null]
                    histogram_quantile(0.5, bucket_increases, explicit_bounds) from increases where name in ('latency', 'no_buckets') | different bounds
                    histogram_quantile(0.5, m.bucket_counts, explicit_bounds) from metrics m where name = 'mixed' | has no bucket_counts
                    histogram_quantile(0.5, bucket_counts, explicit_bounds) from (select 1 as zero_count), metrics | has no bucket_counts
                    histogram_quantile(0.5, bucket_counts, explicit_bounds) from (from metrics where name = 'mixed') | has no bucket_counts
                    """)
    void aQuantileThatWouldBeWrongIsRefused(String sql, String message) {
        assertThatThrownBy(() -> storage.json("select " + sql)).hasMessageContaining(message);
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "metrics, (select 1 as zero_count) z",
        "(select 1 as zero_count) z, metrics m",
        "metrics join (select distinct name, zero_count from metrics) z using (name)",
        "(from metrics), (select 1 as zero_count)",
        "(select name, bucket_counts, explicit_bounds from metrics), (select 1 as zero_count)",
        "(select name, bucket_counts, explicit_bounds, 1 as zero_count from metrics)",
        "(select * replace (1 as zero_count) from metrics)",
        "(select columns('^(name|bucket_counts|explicit_bounds)$') from metrics)"
    })
    void anotherZeroCountDoesNotDisturbAQuantile(String tables) throws Exception {
        assertThat(cells(storage, "select histogram_quantile(0.5, bucket_counts, explicit_bounds) from " + tables
                + " where name = 'latency_wide'")).isEqualTo("505");
    }

    @Test
    void restartsAndDuplicatesOfOneWriterKeepTheirIncreases() throws Exception {
        Random random = new Random(1);
        put(storage, "alone",
                POINTS.gauge("classes_total", minutes(720, i -> i % 180 == 0 ? 9_000 : 15_000 + i / 20)),
                POINTS.gauge("loads_total", minutes(720, i -> Math.min(i % 180, 1))),
                POINTS.gauge("loop_total", minutes(90, i -> i % 3 * 50)),
                POINTS.gauge("loop_drawn_total", minutes(180, i -> i % 3 * 35 + random.nextInt(5, 30))),
                POINTS.sum("tied", CUMULATIVE, true, minutes(700, i -> i * 10) + " 100=1001 699=6991"),
                POINTS.sum("up_and_down", CUMULATIVE, false, minutes(61, i -> i % 2 * 9)));

        assertThat(cells(storage, """
                select name, count(*) - count(increase), if(name <> 'loop_drawn_total', sum(increase), null)
                from increases where service_name = 'alone' group by name order by name""")).isEqualTo(
                "classes_total/1/51086 loads_total/1/4 loop_drawn_total/1/- loop_total/1/3000"
                        + " tied/1/6991 up_and_down/1/0");
    }

    /// Two series that `drop` has merged can have equal points, and so has a request that was stored twice.
    @Test
    void equalPointsAreSeveralWritersInOneBatchAndDuplicatesInTwo() throws Exception {
        Metric merged = POINTS.sum("merged", CUMULATIVE, true, "0:1=1 0:2=2");
        Metric retried = POINTS.sum("retried", CUMULATIVE, true, "0:1=1 0:2=2");
        put(storage, "twins", merged, merged, retried);
        put(storage, "twins", retried);

        assertThat(cells(storage, """
                select name, count(*) filter (has_several_writers), sum(increase)
                from increases where service_name = 'twins' group by name order by name"""))
                .isEqualTo("merged/4/- retried/0/2");
    }

    /// Each value of one writer is far from those of the others. Every second series is idle.
    @ParameterizedTest
    @ValueSource(ints = {2, 3, 4, 8, 12, 20, 50})
    void interleavedWritersHaveNoIncrease(int writers) throws Exception {
        Random random = new Random(writers);
        List<Metric> metrics = new ArrayList<>();
        for (int series = 0; series < 20; series++) {
            Gauge.Builder gauge = Gauge.newBuilder();
            for (int writer = 0; writer < writers; writer++) {
                // The writers of the first series take even turns, in the order of their values.
                long offset = series == 0 ? writer * MINUTE / writers : random.nextLong(MINUTE);
                long base = series == 0 ? writer * 100_000L : random.nextLong(100_000, 1_000_000);
                for (long minute = 0; minute < 15; minute++) {
                    gauge.addDataPointsBuilder().setTimeUnixNano(MIDNIGHT + minute * MINUTE + offset)
                            .setAsInt(base + (series % 2 == 0 ? 5 * minute : 0));
                }
            }
            metrics.add(
                    Metric.newBuilder().setName("turns%d_%d_total".formatted(writers, series)).setGauge(gauge).build());
        }
        put(storage, "turns" + writers, metrics.toArray(Metric[]::new));

        assertThat(
                cells(storage, "select count(distinct name), count(increase) from increases where service_name = 'turns"
                        + writers + "'"))
                .isEqualTo("20/0");
    }

    @Test
    void severalWritersAffectOnlyThePointsNearThemWhateverTheRange() throws Exception {
        put(storage, "episode", POINTS.sum("episode", CUMULATIVE, true, minutes(200, i -> i)));
        storage.convertAll();
        put(storage, "episode", POINTS.sum("episode", CUMULATIVE, true, "200=200 200=900 201=201 201=901"));
        storage.convertAll();
        String sql = "select count(increase) from increases where name = 'episode'";

        assertThat(cells(storage, sql)).isEqualTo("185");
        assertThat(cells(storage, sql + " and time < '2026-07-01 03:15'")).isEqualTo("185");
    }

    @ParameterizedTest
    @ValueSource(strings = {"server/src/main/resources/console/sql.js", "docs/sql.md"})
    void theQueryOfRoutesAnswersBesideAMergedSeries(String file) throws Exception {
        String name = "http.server.duration";
        put(storage, file, POINTS.histogram(name, List.of(1.0), "1=0,0 2=4,0", "http.route=/good"),
                POINTS.histogram(name, List.of(1.0), "1=1,0 1=9,9 2=2,0 2=9,10", "http.route=/merged"));
        String routes = Pattern.compile("select service_name, coalesce[^`]+").matcher(Files.readString(Path.of(file)))
                .results().findFirst().orElseThrow().group().replace("now()", "timestamptz '2026-07-01 00:05Z'");

        assertThat(cells(storage,
                "select route, requests, p95, is_incomplete from (%s) where service_name = '%s' order by 1"
                        .formatted(routes, file)))
                .isEqualTo("/good/4/0.95/false /merged/-/-/true");
    }

    @Test
    void summariesAndTheGaugesOfAHistogramGrowButOtherGaugesStayOut() throws Exception {
        put(storage, "parts", POINTS.summary("call", "-600:1=900 -600:2=910 -600:3=920 4:5=8"),
                POINTS.summary("call_intervals", "0:1=4 1:2=4 2:3=8"),
                POINTS.gauge("call_count", "1=900 2=920 a/1=1 a/2=2"), POINTS.gauge("call_sum", "1=200 2=205"),
                POINTS.gauge("call_bucket", "1=720 2=736", "le=0.5"), POINTS.gauge("token_bucket", "1=1 2=2"),
                POINTS.gauge("thread_count", "1=1 2=2"), POINTS.gauge("check_sum", "1=1 2=2"));
        put(storage, "other_parts", POINTS.gauge("thread_sum", "1=1 2=2"));

        assertThat(cells(storage, """
                select name, sum(increase), sum(sum_increase), count(bucket_increases)
                from increases where service_name like '%parts' group by name order by name""")).isEqualTo(
                "call/28/7/0 call_bucket/16/-/0 call_count/20/-/0 call_intervals/16/4/0 call_sum/5/-/0");
        assertThat(cells(storage, "select sum(increase) from increases where name = 'call_count'")).isEqualTo("20");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            alternates      | -600:1=900 -599:2=910 -600:3=920 -599:4=930 -600:5=940 | - 10 10 10 10
            drifts          | -9:1=100 -8:2=110 -7:3=120 -6:4=130                    | 100 10 10 10
            drifts_back     | -6:1=100 -7:2=110 -8:3=120 -9:4=130                    | 100 10 10 10
            is_late         | 1=900 2=910 -9:3=920 -9:4=930                          | - 10 10 10
            jumps           | -600:1=900 -600:2=910 2:3=920 2:4=930                  | - 10 10 10
            then_restarts   | -600:1=9 -599:2=10 -600:3=11 5:7=50 4:8=60 5:9=70      | - 1 1 50 10 10
            restarts_early  | 0:1=50 0:2=60 1:3=5 1:4=7                              | 50 10 5 2
            workers_at_once | 0:2=10 1:2=10 0:3=20 1:3=20                            | 10 10 10 10
            workers_alike   | 0:2=10 1:3=10 0:4=20 1:5=20                            | 10 10 10 10
            workers_close   | -9:1=10 -3:2=10 -9:11=20 -3:12=20 -9:21=30 -3:22=30    | 10 10 10 10 10 10
            workers_in_turn | -9:1=10 -5:2=50 -1:3=90 -9:4=11 -5:5=52 -1:6=93        | 10 50 90 1 2 3
            jobs_overlap    | 0:3=1 1:4=1 2:5=1 3:6=1                                | 1 1 1 1
            jobs_grow       | 0:6=100 5:11=101 10:16=102                             | 100 101 102
            jobs_adjoin     | 0:1=100 1:2=100 2:3=100                                | 100 100 100
            restarts_higher | 0:1=10 0:2=20 2:3=30 2:4=40                            | 10 10 30 10
            jobs_differ     | 0:3=100 1:4=80 2:5=120 3:6=90 4:7=110 5:8=70 6:9=95    | 100 80 120 90 110 70 95
            deploy_overlaps | 0:10=10 0:20=20 15:21=90 15:31=100                     | 10 10 90 10
            worker_is_brief | 0:1=10 0:3=20 4:5=7 0:6=30                             | 10 10 7 10
            """)
    void aStartThatIsNotAfterThePreviousPointIsNoRestart(String name, String points, String rows) throws Exception {
        put(storage, "starts", POINTS.sum(name, CUMULATIVE, true, points));

        assertThat(cells(storage, "select increase from increases where name = '" + name + "' order by time"))
                .isEqualTo(rows);
    }

    /// The resources also share the name of their service.
    @ParameterizedTest
    @CsvSource(delimiter = '|',
            textBlock = """
                    omitted      | service.instance.id=a zone=x | 0:1=50 0:2=60 0:5=90 | service.instance.id=a | 0:3=70 0:4=80 | 50 10 10 10 10
                    added        | host=a                | 0:1=50 0:2=60 | host=a zone=x                | 0:3=70 0:4=80 | 50 10 10 10
                    flaps        | host=a                | 0:1=50 0:3=70 | host=a zone=x                | 0:2=60 0:4=80 | 50 10 10 10
                    gets_its_id  | host=a                | 0:1=50 0:2=60 | host=a service.instance.id=a | 0:3=70        | 50 10 10
                    has_no_start | service.instance.id=a | 1=50 3=70     | service.instance.id=a zone=x | 2=60 4=80     | - 10 10 10
                    starts_again | host=a zone=x         | 0:1=50 3:4=5  | host=a                       | 0:2=60        | 50 10 5
                    new_instance | service.instance.id=a | 0:1=50 0:2=60 | service.instance.id=b        | 0:3=70 0:4=80 | 50 10 70 10
                    new_host     | host=a                | 0:1=50 0:2=60 | host=b zone=x                | 0:3=70 0:4=80 | 50 10 70 10
                    new_process  | host=a                | 0:1=50 0:2=60 | host=a zone=x                | 3:4=70        | 50 10 70
                    part_of_host | host=a                | 0:1=50 0:2=60 | host=a disk=x                | 0:1=5 0:2=7   | 5 50 2 10
                    """)
    void aCounterRunsOnWhileItsResourceGainsOrLosesAnAttribute(String name, String resource, String points,
            String otherResource, String otherPoints, String rows) throws Exception {
        put(storage, List.of(("service.name=cart " + resource).split(" ", -1)),
                POINTS.sum(name, CUMULATIVE, true, points));
        put(storage, List.of(("service.name=cart " + otherResource).split(" ", -1)),
                POINTS.sum(name, CUMULATIVE, true, otherPoints));

        assertThat(cells(storage, "select increase from increases where name = '" + name + "' order by time, 1"))
                .isEqualTo(rows);
    }

    /// Each stage is a resource and its points.
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            swaps       | h=a z=x > 0:1=10 0:2=20; h=a r=y > 0:3=30 0:4=40                      | 10 10 10 10
            in_steps    | h=a z=x > 0:1=10 0:2=20; h=a > 0:3=30 0:4=40; h=a r=y > 0:5=50 0:6=60 | 10 10 10 10 10 10
            swaps_by_id | service.instance.id=a z=x > 1=10 2=20; service.instance.id=a r=y > 3=30 | - 10 10
            then_wider  | h=a z=x > 0:1=10; h=a > 0:2=20; h=a r=y > 0:3=30; h=a z=x n=1 > 4:5=7 | 10 10 10 7
            two_parts   | h=a disk=x > 0:1=10 0:2=20; h=a nic=y > 0:1=50 0:2=70                 | 10 50 10 20
            two_starts  | h=a > 0:2=10 0:3=20; pod=b > 1:4=50 1:5=70                            | 10 10 50 20
            """)
    void aCounterRunsOnWhileItsResourceLosesOneAttributeAndGainsAnother(String name, String stages, String rows)
            throws Exception {
        for (String stage : stages.split("; ", -1)) {
            String[] parts = stage.split(" > ", -1);
            put(storage, List.of(("service.name=cart " + parts[0]).split(" ", -1)),
                    POINTS.sum(name, CUMULATIVE, true, parts[1]));
        }

        assertThat(cells(storage, "select increase from increases where name = '" + name + "' order by time, 1"))
                .isEqualTo(rows);
    }

    /// A point for each minute.
    private static String minutes(int count, IntUnaryOperator value) {
        return IntStream.range(0, count).mapToObj(i -> i + "=" + value.applyAsInt(i)).collect(joining(" "));
    }

    @Test
    void quantilesOfExponentialHistogramsAreThoseOfTheirObservations() throws Exception {
        Random random = new Random(Effort.SEED);
        List<ObservedHistograms> groups = new ArrayList<>();
        for (int i = 0; i < Effort.repeats(40, 1_000); i++) {
            groups.add(new ObservedHistograms("drawn" + (1_000 + i), MIDNIGHT, random));
        }
        put(storage, "drawn", groups.stream().flatMap(group -> group.metrics.stream()).toArray(Metric[]::new));
        // These shares are exact as doubles, so no rounding decides a rank on the border of two buckets.
        List<Double> shares = List.of(0.0, 1 / 32.0, 0.25, 0.5, 63 / 64.0, 1.0);

        JsonNode rows = new ObjectMapper().readTree(storage.json("""
                select histogram_quantile(share, bucket_increases, explicit_bounds) as value
                from increases, unnest(%s::double[]) as shares(share)
                where service_name = 'drawn' and time > '2026-07-01 00:02' group by name, share order by name, share
                """.formatted(shares)));

        assertThat(rows).hasSize(groups.size() * shares.size());
        for (int i = 0; i < rows.size(); i++) {
            double expected = groups.get(i / shares.size()).quantile(shares.get(i % shares.size()));
            assertThat(rows.get(i).get("value").asDouble(Double.NaN)).as("seed %d, row %d", Effort.SEED, i)
                    .isCloseTo(expected, within(Math.abs(expected) * 1e-9 + 1e-15));
        }
    }

    @Test
    void theRewriterKnowsTheColumnsAndATenantSeesOnlyItsOwnRows() throws Exception {
        assertThat(cells(storage, "select column_name from (describe increases)"))
                .isEqualTo(IncreasesView.COLUMNS.members().stream().map(Member::name).collect(joining(" ")));
        assertThat(storage.number("select count(*) from increases", VisibleTenants.only(new TenantId("other"))))
                .isZero();
    }

    /// Also the benchmark of the view: it prints the CPU time of each query. On a slow machine the
    /// day exceeds the default timeout of a query, so the test raises that timeout.
    @Test
    @Tag(Effort.NIGHTLY)
    void aDayOfTenThousandSeriesIsAnsweredWithinTheDefaultMemory(@TempDir Path other) throws Exception {
        StorageSetup defaults = RunningStorage.config(other).withFlush(Duration.ofHours(1), 1_200_000)
                .withSql(512L << 20, 2, Duration.ofMinutes(10), 1_000_000);
        try (RunningStorage large = RunningStorage.start(defaults)) {
            for (long minute = 0; minute < 1_440; minute++) {
                Sum.Builder sum = Sum.newBuilder().setAggregationTemporalityValue(CUMULATIVE).setIsMonotonic(true);
                for (int series = 0; series < 10_000; series++) {
                    NumberDataPoint.Builder point = sum.addDataPointsBuilder().setAsInt(series + 120 * minute)
                            .setTimeUnixNano(MIDNIGHT + minute * MINUTE).setStartTimeUnixNano(1);
                    point.addAttributesBuilder().setKey("route").getValueBuilder().setStringValue("/r/" + series / 100);
                    point.addAttributesBuilder().setKey("status").getValueBuilder().setIntValue(series % 100);
                }
                put(large, "shop-5c1e09ab-x7k2q", Metric.newBuilder().setName("requests").setSum(sum).build());
                if (minute % 120 == 119) {
                    large.convertAll();
                }
            }

            assertThat(timed(large, 6, "select sum(value) > 0 from metrics where %s group by service_name"))
                    .isEqualTo("true");
            assertThat(timed(large, 6, "select sum(increase) / 1e6 from increases where %s group by service_name"))
                    .isEqualTo("430.8");
            for (int hours : List.of(6, 24)) {
                assertThat(timed(large, hours, """
                        select distinct round(rate) from (
                            select resource['host.name'], attributes['route'], date_trunc('minute', time),
                                   sum(increase / seconds) as rate
                            from increases where %s and increase is not null group by all)""")).isEqualTo("200");
            }
        }
    }

    /// @param sql has `%s` for the conditions on the name and the time
    private static String timed(RunningStorage large, int hours, String sql) throws Exception {
        Instant end = Instant.ofEpochSecond(0, MIDNIGHT + hours * 60 * MINUTE);
        Duration before = cpuTime();
        Stopwatch watch = Stopwatch.createStarted();
        String cells = cells(large, sql.formatted("name = 'requests' and time < '" + end + "'"));
        System.out.printf("%d hours: %s, CPU time %s: %s%n", hours, watch, cpuTime().minus(before),
                sql.lines().findFirst().orElseThrow());
        return cells;
    }

    private static Duration cpuTime() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow();
    }
}
