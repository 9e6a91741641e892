package io.openwit.storage.sql;

import static io.openwit.storage.sql.WrittenPoints.CUMULATIVE;
import static io.openwit.storage.sql.WrittenPoints.DELTA;
import static io.openwit.storage.sql.WrittenPoints.MINUTE;
import static io.openwit.storage.sql.WrittenPoints.cells;
import static io.openwit.storage.sql.WrittenPoints.put;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.opentelemetry.proto.metrics.v1.Metric;
import io.opentelemetry.proto.metrics.v1.NumberDataPoint;
import io.opentelemetry.proto.metrics.v1.Sum;
import io.openwit.base.model.TenantId;
import io.openwit.guards.Effort;
import io.openwit.storage.RunningStorage;
import io.openwit.storage.StorageSetup;
import io.openwit.storage.sql.SqlExpressionType.Member;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The view `increases`, and `histogram_quantile`. Times are minutes after midnight.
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
                    select name, histogram_quantile(0.25, bucket_increases, explicit_bounds) from increases where type = 'histogram' group by all order by 1 | latency/5.25 latency_wide/257.5
                    select histogram_quantile(0.99, bucket_counts, explicit_bounds) from metrics where name = 'latency' and time = '2026-07-01 00:03' | 100
                    select histogram_quantile(0.5, bucket_increases, explicit_bounds) from increases where name = 'falls' | -
                    select histogram_quantile(0.5, [0, 0], [1]), histogram_quantile(0.5, [2, 0], [-1]) > -2 | -/true
                    """)
    void aQueryHasTheseValues(String sql, String rows) throws Exception {
        assertThat(cells(storage, sql)).isEqualTo(rows);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`',
            textBlock = """
                    histogram_quantile(99, [1, 1], [1])                                            | a share from 0 to 1
                    histogram_quantile(0.5, bucket_increases, explicit_bounds) from increases      | group them by explicit_bounds
                    histogram_quantile(0.5, c, [1]) from (select list(1) as c from range(65))      | at most 64 buckets
                    """)
    void aQuantileThatWouldBeWrongIsRefused(String sql, String message) {
        assertThatThrownBy(() -> storage.json("select " + sql)).hasMessageContaining(message);
    }

    @Test
    void theRewriterKnowsTheColumnsAndATenantSeesOnlyItsOwnRows() throws Exception {
        assertThat(cells(storage, "select column_name from (describe increases)"))
                .isEqualTo(IncreasesView.COLUMNS.members().stream().map(Member::name).collect(joining(" ")));
        assertThat(storage.number("select count(*) from increases", VisibleTenants.only(new TenantId("other"))))
                .isZero();
    }

    @Test
    @Tag(Effort.NIGHTLY)
    void aDayOfTenThousandSeriesIsAnsweredWithinTheDefaultLimits(@TempDir Path other) throws Exception {
        StorageSetup defaults = RunningStorage.config(other).withFlush(Duration.ofHours(1), 1_200_000)
                .withSql(512L << 20, 2, Duration.ofSeconds(60), 1_000_000);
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

            assertThat(cells(large, """
                    select distinct round(rate) from (
                        select resource['host.name'], attributes['route'], date_trunc('minute', time),
                               sum(increase / seconds) as rate
                        from increases where name = 'requests' and increase is not null group by all)"""))
                    .isEqualTo("200");
        }
    }
}
