package io.openwit.storage.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.openwit.storage.RunningStorage;
import io.openwit.storage.StoredIncident;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag(Effort.WIDE)
class QueryTimesTest {
    @TempDir
    static Path dir;

    private static RunningStorage storage;

    /// Storage has a record of a winter night, one of a summer night, and one that is ten minutes old.
    @BeforeAll
    static void threeRecordsAreStored() throws Exception {
        storage = RunningStorage.start(RunningStorage.eager(dir));
        StoredIncident.storeLogs(
                storage,
                1,
                List.of(
                        Instant.parse("2026-01-15T23:30:00.123456789Z"),
                        Instant.parse("2026-07-01T22:30:00.123456789Z"),
                        Instant.now().minusSeconds(600)));
    }

    @AfterAll
    static void stop() throws IOException {
        storage.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "event_time::time > '12:30:00+02:00'",
                "event_time::time > '12:30:00+02:00'::time",
                "event_time::time > time '12:30:00.5 -05'",
                "event_time::time_ns > '12:30:00 Europe/Berlin'",
                "event_time::time between '10:00' and '12:30:00+0200'",
                "event_time::time in ('10:00', '12:30:00+02')",
                "event_time::time + interval 1 hour > '12:30:00+02:00'",
                "event_time::time > '2026-07-01T12:30:00+02:00'",
                "exists (from (select event_time::time as t from logs) where t > '12:30:00+02:00')"
            })
    void aTimeOfDayWithAnOffsetIsRefused(String condition) {
        assertThatThrownBy(() -> storage.number("select count(*) from logs where " + condition))
                .isInstanceOf(QueryFailedException.class)
                .hasMessageContaining("a time of day cannot have an offset or a zone");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "event_time::time > '23:00'",
                "event_time::time > '23:00:00Z'",
                "event_time::time > time '23:00:00+00:00'",
                "event_time::time - interval 1 hour > '22:00:00'",
                "event_time::date + event_time::time < '2026-02-01 00:00+02:00'",
                "event_time::time > '23:00' and try_cast('12:30:00+02:00' as time) is null",
                "event_time::time > '23:00' and '12:30:00+02:00'::timetz is not null and body != '12:30:00+02:00'"
            })
    void aTimeOfDayInUtcIsCompared(String condition) throws QueryFailedException {
        assertThat(storage.number("select count(*) from logs where event_time < '2026-07-02' and " + condition))
                .isEqualTo(1);
    }

    @Test
    void theOffsetOfATimeInJsonCounts() throws QueryFailedException {
        String member = "('{\"t\":\"1970-01-01T03:00:00+02:00\"}'::json -> 't')";

        assertThat(storage.number("select epoch(" + member + "::timestamp)::bigint")).isEqualTo(3600);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "event_time > now() - interval '1 hour'",
                "event_time > now() - interval 1 hour and event_time < now()",
                "event_time > NOW() - to_minutes(30)",
                "event_time > current_timestamp - interval '1 hour'",
                "event_time > get_current_timestamp() - interval '1 hour'",
                "event_time > transaction_timestamp() - interval '1 hour'",
                "event_time > localtimestamp - interval '1 hour'",
                "event_time > current_localtimestamp() - interval '1 hour'",
                "event_time >= current_date - 1",
                "event_time >= today() - interval '1 day'",
                "event_time > now()::timestamp - interval '1 hour'",
                "event_time::timestamptz > now() - interval '1 hour'",
                "event_time > (now() at time zone 'UTC') - interval '1 hour'",
                "event_time at time zone 'UTC' > now() - interval '1 hour'",
                "event_time at time zone 'Asia/Tokyo' > now() at time zone 'Asia/Tokyo' - interval '1 hour'",
                "event_time between now() - interval '1 hour' and now()",
                "now() - event_time < interval '1 hour'",
                "age(now(), event_time) < interval '1 hour'",
                "date_diff('minute', event_time, now()) < 60",
                "date_trunc('day', event_time) >= date_trunc('day', now()) - interval '1 day'",
                "time_bucket(interval '1 hour', event_time) >= time_bucket(interval '1 hour', now()) - interval '1 hour'",
                "event_time > (select max(event_time) - interval '1 hour' from logs) and event_time <= now()",
                "epoch_ms(event_time) > epoch_ms(now()) - 3600000",
                "event_time > to_timestamp(epoch(now()) - 3600)"
            })
    void rowsCanBeComparedWithTheCurrentTime(String condition) throws QueryFailedException {
        assertThat(storage.number("select count(*) from logs where " + condition)).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "event_time between '2026-07-01' and '2026-07-02'",
                "event_time > '2026-07-01 22:00' and event_time < '2026-07-01T23:00:00Z'",
                "event_time > timestamp '2026-07-01 22:00' and event_time < timestamptz '2026-07-01 23:00Z'",
                "event_time >= date '2026-07-01' and event_time < date '2026-07-02'",
                "event_time >= '2026-07-02T00:30+02:00'::timestamptz and event_time < '2026-07-02'",
                "event_time::date = '2026-07-01'",
                "date_trunc('hour', event_time) = '2026-07-01 22:00'",
                "time_bucket(interval '1 day', event_time) = timestamp '2026-07-01'",
                // With their offsets ignored, these ranges would not contain the record.
                "event_time > '2026-07-02T00:00:00+02:00' and event_time < '2026-07-02T01:00:00+02:00'",
                "event_time between '2026-07-02 00:00:00+0200' and '2026-07-02 01:00:00+02'",
                "event_time > timestamp '2026-07-02T00:00+02:00' and event_time < '2026-07-02T01:00+02:00'::timestamp",
                "event_time = '2026-07-02T00:30:00.123456789+02:00'",
                "event_time >= strptime('2026-07-02 00:00 +02:00', '%Y-%m-%d %H:%M %z') and event_time < '2026-07-03'",
                "event_time at time zone 'Europe/Berlin' between '2026-07-02' and '2026-07-03'",
                "event_time >= timestamp '2026-07-02' at time zone 'Europe/Berlin'"
                        + " and event_time < timestamp '2026-07-02 01:00' at time zone 'Europe/Berlin'",
                "event_time >= date '2026-07-02' at time zone 'Europe/Berlin' and event_time < '2026-07-03'"
            })
    void rowsCanBeComparedWithLiterals(String condition) throws QueryFailedException {
        assertThat(storage.number("select count(*) from logs where " + condition)).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "2026-07-02 00:30:00.123456789 +02:00",
                "2026-07-02 00:30:00.123456789 +0200",
                "2026-07-02 00:30:00.123456789 +0200 CEST",
                "2026/7/2 0:30:00.123456789+02",
                "2026-07-01T19:00:00.123456789-03:30",
                "2026-07-02 04:00:00.123456789 UTC+5:30",
                "2026-07-02 07:30:00.123456789 asia/tokyo",
                "2026-07-02 00:30:00.123456789 CET",
                "2026-07-02 00:30:00.123456789 CEST",
                "2026-07-01 14:30:00.123456789 PST",
                "2026-07-01 22:30:00.123456789 Z"
            })
    void everyFormOfAZoneCounts(String time) throws QueryFailedException {
        assertThat(storage.number("select count(*) from logs where event_time = '" + time + "'")).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "event_time in ('2000-01-01', TEXT)",
                "event_time in [TEXT]",
                "event_time = any([TEXT]::timestamp_ns[])",
                "event_time in (select TEXT)",
                "event_time = (select TEXT)",
                "event_time = coalesce(null, TEXT)",
                "event_time = (with p as (select TEXT as t) select t from p)",
                "event_time = case when severity = 99 then time else TEXT end",
                "event_time = timestamp_ns TEXT",
                "event_time = try_cast(TEXT as timestamp_ns)",
                "event_time::timestamp_ms = (timestamp TEXT)::timestamp_ms",
                "event_time::timestamp_ms = (timestamptz TEXT)::timestamp_ms",
                "event_time::timestamp_ms = (TEXT || '')::timestamp::timestamp_ms",
                "event_time::timestamp_ms = (TEXT || '')::timestamptz::timestamp_ms",
                "event_time::date = date TEXT",
                "timestamp_ns '2026-07-01 22:30:00.123456789' = TEXT and event_time = TEXT",
                "date_diff('minute', TEXT, event_time) = 0",
                "date_diff('minute', TEXT, '2026-07-01 22:30Z') = 0 and event_time = TEXT",
                "abs(epoch(age(event_time, TEXT))) < 1",
                "event_time - TEXT = interval 0 seconds",
                "least(event_time + interval 1 hour, TEXT) between event_time - interval 1 second and event_time",
                "greatest(time, TEXT) = time and least(time, TEXT) = time",
                "nullif(event_time, TEXT) is null",
                "epoch_ns(TEXT) = epoch_ns(event_time)",
                "event_time at time zone 'Asia/Tokyo' = TEXT",
                "TEXT at time zone 'Asia/Tokyo' = event_time at time zone 'Asia/Tokyo'",
                "event_time at time zone '+05:30' = '2026-07-02 04:00:00.123456789'",
                "event_time at time zone 'UTC-3:30' = '2026-07-01 19:00:00.123456789'"
            })
    void anOffsetCountsWhereverATextIsUsedAsATime(String condition) throws QueryFailedException {
        String sql =
                "select body from logs where " + condition.replace("TEXT", "'2026-07-02 00:30:00.123456789 +02:00'");

        assertThat(storage.json(sql)).isEqualTo("[\n{\"body\":\"2026-07-01T22:30:00.123456789Z\"}\n]\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"Europe/Nowhere", "BST", "PM", "+25:00"})
    void aZoneThatIsUnknownOrAmbiguousIsRefused(String zone) {
        assertThatThrownBy(() -> storage.json("select 1 from logs where time > '2026-07-01 10:00:00 " + zone + "'"))
                .isInstanceOf(QueryFailedException.class)
                .hasMessageContaining("'" + zone + "'");
    }

    @ParameterizedTest
    @ValueSource(strings = {"2026-02-30 10:00:00Z", "2026-07-01 10:00:00 Europe/Nowhere", "2026-07-01 10:00:00+25:00"})
    void aBadTimeIsNullWhereTheQueryOnlyTries(String time) throws QueryFailedException {
        for (String attempt : List.of(
                "try_cast(TEXT as timestamp)", "try_cast(TEXT as timestamptz)", "try_cast(TEXT as date)",
                "try_cast([TEXT] as timestamp[])[1]", "try(timestamp TEXT)", "try(event_time > TEXT)")) {
            String sql = "select count(" + attempt.replace("TEXT", "'" + time + "'") + ") from logs";

            assertThat(storage.number(sql)).as(attempt).isZero();
        }
    }

    @Test
    void localTimesFollowSummerTimeAndComeBack() throws QueryFailedException {
        String past = " from logs where event_time < '2026-08-01' order by event_time";
        String winter = "\"2026-01-16T00:30:00.123456789\"";
        String summer = "\"2026-07-02T00:30:00.123456789\"";

        assertThat(storage.json("select event_time at time zone 'Europe/Berlin' as t" + past))
                .isEqualTo("[\n{\"t\":" + winter + "},\n{\"t\":" + summer + "}\n]\n");
        assertThat(
                storage.json("select t from (select event_time, event_time at time zone 'Europe/Berlin' as t from logs)"
                        + " as logs where event_time < '2026-08-01' order by event_time"))
                .contains(winter, summer);
        assertThat(
                storage.json("with l(utc, t) as (select event_time, event_time at time zone 'Europe/Berlin' from logs)"
                        + " select t at time zone 'Europe/Berlin' = utc as same from l"))
                .doesNotContain("false");
        assertThat(storage.json("select hour(max(event_time) at time zone 'Europe/Berlin') as a,"
                + " date_trunc('hour', max(event_time)) at time zone 'Europe/Berlin' as b,"
                + " hour((max(event_time) - interval '1 hour') at time zone 'Europe/Berlin') as c"
                + " from logs where event_time < '2026-08-01'"))
                .isEqualTo("[\n{\"a\":0,\"b\":\"2026-07-02T00:00:00.000000000\",\"c\":23}\n]\n");
    }

    @Test
    void theColumnsKeepTheirTypeAndResultsTheirNames() throws QueryFailedException {
        assertThat(storage.json("select typeof(event_time) as t, typeof(event_time - time) as d from logs limit 1"))
                .isEqualTo("[\n{\"t\":\"TIMESTAMP_NS\",\"d\":\"INTERVAL\"}\n]\n");
        assertThat(storage.json("select column_name as c from (describe select now(), current_timestamp,"
                + " date_trunc('hour', now()), time at time zone 'UTC', count(*), now() as n from logs group by all)"))
                .isEqualTo(
                        "[\n{\"c\":\"now()\"},\n{\"c\":\"current_timestamp\"},\n{\"c\":\"date_trunc('hour', now())\"},\n"
                                + "{\"c\":\"timezone('UTC', \\\"time\\\")\"},\n{\"c\":\"count_star()\"},\n{\"c\":\"n\"}\n]\n");
    }

    @Test
    void textsCommentsAndNamesAreLeftAlone() throws QueryFailedException {
        assertThat(storage.json("select 'now() at time zone' as a, now, \"now()\", current_timestamp, -- now()\n"
                + " '2026-07-01T10:00:00+02:00' as text, '2026-07-01T10:00:00+02:00' = body as same"
                + " from (select 1 as now, 2 as \"now()\", 3 as current_timestamp, 'x' as body) /* now() */"
                + " where now = 1 and now() > '2026-01-01'"))
                .isEqualTo("[\n{\"a\":\"now() at time zone\",\"now\":1,\"now()\":2,\"current_timestamp\":3,"
                        + "\"text\":\"2026-07-01T10:00:00+02:00\",\"same\":false}\n]\n");
    }

    @Test
    void aMistakeBesideTheCurrentTimeIsStillNamed() {
        assertThatThrownBy(() -> storage.json("select nosuch from logs where event_time > now()"))
                .hasMessageContaining("\"nosuch\"");
        assertThatThrownBy(() -> storage.json("select 1 from logs where event_time > timestamp '2026-07-01' + 5"))
                .hasMessageContaining("'+(TIMESTAMP, INTEGER_LITERAL)'");
        assertThatThrownBy(() -> storage.json("select 1 from logs where event_time > 'noon'"))
                .hasMessageContaining("'noon'");
        assertThatThrownBy(() -> storage.json("select event_time at time zone 'Europe/Nowhere' from logs"))
                .hasMessageContaining("Unknown TimeZone 'Europe/Nowhere'");
    }
}
