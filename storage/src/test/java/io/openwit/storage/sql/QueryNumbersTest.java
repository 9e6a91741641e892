package io.openwit.storage.sql;

import static io.openwit.otlp.decode.OtlpRequests.entry;
import static io.openwit.otlp.decode.OtlpRequests.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.opentelemetry.proto.logs.v1.LogRecord;
import io.openwit.model.Signal;
import io.openwit.storage.RunningStorage;
import io.openwit.storage.StoredIncident;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Compares attributes with numbers.
@Tag(Effort.WIDE)
class QueryNumbersTest {
    /// The values of the attribute `n`. Each is also the body of its record. One more record has no attribute.
    private static final List<String> VALUES = List.of(
            "-4", "0", "0.4", "2.5", "29.6", "30", "30.0", "3.0E1", "9007199254740992", "9007199254740993", "NaN",
            "n/a");

    @TempDir
    static Path dir;

    private static RunningStorage storage;

    @BeforeAll
    static void eachValueHasARecord() throws Exception {
        storage = RunningStorage.start(RunningStorage.eager(dir));
        List<LogRecord.Builder> records = new ArrayList<>();
        for (String value : VALUES) {
            records.add(record(records.size(), value).addAttributes(entry("n", value)));
        }
        records.add(record(records.size(), "none"));
        StoredIncident.storeRecords(storage, 1, records);
    }

    private static LogRecord.Builder record(int position, String body) {
        return LogRecord.newBuilder().setTimeUnixNano(1_000_000 + position).setFlags(30).setBody(text(body));
    }

    @AfterAll
    static void stop() throws IOException {
        storage.close();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock = """
                    N = 0 | 0
                    N = 30 | 30 30.0 3.0E1
                    30 = N | 30 30.0 3.0E1
                    N = 2.50 | 2.5
                    N = -4 | -4
                    N = 3e1 | 30 30.0 3.0E1
                    N = 3_0 | 30 30.0 3.0E1
                    N != 30 and time < make_timestamp_ns(1000008) | -4 0 0.4 2.5 29.6
                    N <> 2.50 and len(body) = 3 | 0.4 NaN n/a
                    not (N = 2.50) and len(body) = 3 | 0.4 NaN n/a
                    N < 0.5 | -4 0 0.4
                    1e3 < N | 9007199254740992 9007199254740993
                    N in (0, 2.50, -4) | -4 0 2.5
                    N in (3e1, 'n/a', '0.40') | 30 30.0 3.0E1 n/a
                    N not in (30, 0.4, 'NaN') and N not in (9007199254740992) | -4 0 2.5 29.6 9007199254740993 n/a
                    N in (0, null) | 0
                    0 in (N, attributes['other']) | 0
                    N in [0, 2.5] | 0 2.5
                    N = any([0, 2.5]) | 0 2.5
                    N < all([1, 2.5]) and N > -9 | -4 0 0.4
                    N in (select 0 union select 2.5) | 0 2.5
                    N in (values (0), (3)) | 0
                    N > all(select range from range(31)) and N < 1e20 | 9007199254740992 9007199254740993
                    0 in (select N) | 0
                    list_contains(map_values(attributes), 0) | 0
                    N between 0 and 2.5 | 0 0.4 2.5
                    N between 1 and '29.9' | 2.5 29.6
                    N not between 0 and 1e16 | -4
                    N is not distinct from 0 | 0
                    N is distinct from 30 and len(body) = 4 | 29.6 none
                    case N when 0 then true when 3 then true end | 0
                    nullif(N, 0) is null | 0 none
                    (N, 1) = (0, 1) | 0
                    (N, flags) in ((0, 30), (3, 30)) | 0
                    (N, flags) in (select 0, 30) | 0
                    N = 9007199254740993 | 9007199254740993
                    N > 9007199254740992 | 9007199254740993
                    N between 31 and replace(N, '993', '992') | 9007199254740992
                    N between 31 and 9007199254740992 | 9007199254740992
                    N in (9007199254740993, 0.4) | 0.4 9007199254740993
                    N != 9007199254740993 and N > 31 | 9007199254740992
                    N = 9007199254740992 + 1 | 9007199254740993
                    N = 10 * 3 | 30 30.0 3.0E1
                    N = 5 / 2 | 2.5
                    N = -(2 + 2) | -4
                    N = 0::bigint | 0
                    N = 0.4::float | 0.4
                    N = abs(-30) | 30 30.0 3.0E1
                    N = (select 0) | 0
                    N = epoch_ms(time - time) | 0
                    N = flags | 30 30.0 3.0E1
                    N >= flags - 1 and N < flags | 29.6
                    (json_object('a', N)::json).a = 0 | 0
                    json(json_object('a', N))['a'] = 0 | 0
                    attributes.n = 0 | 0
                    logs.attributes.n = 0 | 0
                    logs.attributes['n'] = 0 | 0
                    element_at(attributes, 'n')[1] = 0 | 0
                    coalesce(resource['n'], scope.n, N, '7') = 0 | 0
                    map {'a': N}['a'] = 0 | 0
                    flatten([list_prepend(N, ['1'])])[1] = 0 | 0
                    list_has_any([N], [0, 2.5]) | 0 2.5
                    trim(N) = 0 | 0
                    body = 0 | 0
                    json_extract(try_cast(N as json), '$') = 0 | 0
                    (try_cast(N as json) -> '$') = 0 | 0
                    len(list_filter(map_entries(attributes), lambda e: e.value = 0)) > 0 | 0
                    N = '30' | 30
                    number(N) > 29.9 and number(N) < 31 | 30 30.0 3.0E1
                    number(N) is null | NaN n/a none
                    """)
    void aConditionComparesNumbers(String condition, String bodies) throws QueryFailedException {
        String sql = "select string_agg(body, ' ' order by time) as b from logs where " + condition;

        assertThat(storage.json(sql.replaceAll("\\bN\\b", "attributes['n']"))).contains("\"" + bodies + "\"");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "select attributes['n'] as v from logs where v = 0",
                "select v from (select attributes['n'] as v from logs) where v = 0",
                "select v from (select attributes['n'] from logs) t(v) where t.v = 0",
                "select a.n as v from (select attributes as a from logs) where a.n = 0",
                "with t(v) as (select attributes.n from logs), u as (select * from t) select v from u where v = 0",
                "with z as (select 0 as zero) select attributes.n as v from logs, z where attributes.n = zero",
                "select attributes.n as v from logs join range(2) r(i) on attributes.n = i",
                "select attributes.n as v from logs join range(2) r on attributes.n = r.range",
                "select attributes.n as v from logs asof join range(1) r on attributes.n >= r where v < 0.1",
                "select attributes.n as v from logs group by v having v = 0",
                "select max(attributes.n) as v from logs group by time having max(attributes.n) = 0",
                "select lag(attributes.n) over (order by time) as v from logs qualify v = 0",
                "select v from (select null as v union all select attributes.n from logs) where v = 0",
                "select v from (select unnest(map_values(attributes)) as v from logs) where v = 0",
                "select e.value as v from logs, unnest(map_entries(attributes)) t(e) where e.value = 0",
                "select v from (select * rename (flags as v) from (select * replace (body as flags) from logs)) where v = 0",
                "select v from (select attributes.n as v, body as w, time from logs) where columns('v|w') = 0",
                "select v from (select attributes.n as v, 0 as zero from logs) where columns(*) = 0",
                "select v from (select attributes.n as v from logs) where 0 in (*columns(*))",
                "select v from (select trim(columns(['v'])) from (select attributes.n as v from logs)) where v = 0",
                "select v from (select * like 'v%' from (select attributes.n as v from logs)) where v = 0",
                "select value as v from (unpivot (select attributes.n from logs) on n) where value = 0",
                "select v from logs unpivot (v for k in (columns('^body'))) where v = 0",
                "select v from logs unpivot ((w, v) for k in ((flags, body))) where v = 0",
                "select \"30_b\" as v from (pivot logs on flags in (30) using first(body) b group by time) where v = 0",
                "select list_aggregate([attributes.n], 'first') as v from logs where v = 0",
                "select a.body as v from logs a, (select 1 as body) b where a.body = 0 and b.body = 1",
                "select body as v from logs l where exists (from range(2) where l.attributes.n = range)"
            })
    void anAttributeIsStillANumberUnderAnotherName(String sql) throws QueryFailedException {
        assertThat(storage.json(sql)).isEqualTo("[\n{\"v\":\"0\"}\n]\n");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "path_join(body)", "json_pretty(body)", "json_normalize(body)", "parse_path(body)[1]", "to_json(body)",
                "invoke(lambda x: body, 1)", "switch(flags, map {30: '0.4'})", "cast_to_type(0.4, body)",
                "strftime(time + interval '400 milliseconds', '%S.%g')"
            })
    void theTextThatAFunctionReturnsIsNotRounded(String text) throws QueryFailedException {
        String sql = "select X = 0 as zero, X > 0 as positive from logs where body = '0.4'".replace("X", text);

        assertThat(storage.json(sql)).contains("{\"zero\":false,\"positive\":true}");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "list_zip([body], [body])[1][1]", "struct_insert({a: body}, b := 1).a", "map {1: body}[1]",
                "from_json(to_json({a: body}), '{\"a\": \"varchar\"}').a", "(select (body, 1)[1])"
            })
    void aTextWhoseTypeOnlyTheEngineKnowsIsNotRounded(String text) throws QueryFailedException {
        for (String condition : List.of("X = 30", "30 = X", "X in (30, -7)", "not X != 30", "X not in (30) is false")) {
            String sql = "select string_agg(body, ' ' order by time) as b from logs where " + condition;

            assertThat(storage.json(sql.replace("X", text))).as(condition).contains("\"30 30.0 3.0E1\"");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"true", "1::variant", "1::bit", "1", "'1.0'"})
    void aValueWhoseTypeOnlyTheEngineKnowsKeepsItsEquality(String value) throws QueryFailedException {
        String rows = " from (select struct_insert({a: 0}, b := " + value + ").b as v)";

        assertThat(storage.json("select v = 1, max(v) in (1, 2) as m" + rows + " group by v = 1 having min(v) != 2"))
                .contains("{\"(v = 1)\":true,\"m\":true}");
        assertThat(storage.json("select columns(*) = 1" + rows)).contains("{\"v\":true}");
    }

    @Test
    void aLiteralTextIsNotRoundedEither() throws QueryFailedException {
        assertThat(storage.json("select distinct flags = '29.6' as a, flags in ('30.4', '7') as b, flags > '29.6' as c,"
                + " flags = '3.0e1' as d, flags = '30' as e from logs"))
                .contains("{\"a\":false,\"b\":false,\"c\":true,\"d\":true,\"e\":true}");
    }

    @Test
    void aComparisonKeepsTheNameOfItsColumnAndCanBeGrouped() throws QueryFailedException {
        assertThat(storage.json("select attributes['n'] = 30, count(*) as n from logs"
                + " group by attributes['n'] = 30 having n = 3"))
                .isEqualTo("[\n{\"(attributes['n'] = 30)\":true,\"n\":3}\n]\n");
    }

    @Test
    void theRewriterKnowsTheColumnsOfTheViewsInTheirOrder() throws QueryFailedException {
        for (Signal signal : Signal.values()) {
            List<String> names =
                    SqlExpressionType.of(signal).members().stream().map(SqlExpressionType.Member::name).toList();

            assertThat(storage.json("select string_agg(column_name, ' ') from (describe " + signal.label() + ")"))
                    .contains("\"" + String.join(" ", names) + "\"");
        }
    }

    @Test
    void aCalculationWithATextNamesTheWayToItsNumber() {
        assertThatThrownBy(() -> storage.json("select avg(attributes['n']) from logs"))
                .hasMessageContaining("number(x)");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            from logs where severity = 'ERROR'                          | severity is a number: write 17 for 'ERROR'
            from logs l where 'warning' <= l.Severity                   | write 13 for 'warning'
            from logs where severity in ('9', 'FATAL')                  | write 21 for 'FATAL'
            from logs where severity = 'bad'                            | 9 for INFO, 13 for WARN, 17 for ERROR
            select max(severity) = 'INFO' from logs                     | write 9 for 'INFO'
            from traces where status_code = 'ERROR'                     | status_code is a number: write 2 for 'ERROR'
            from traces where status_code != 'STATUS_CODE_OK'           | write 1 for 'STATUS_CODE_OK'
            from traces where kind = 'SERVER'                           | kind is a number: write 2 for 'SERVER'
            select case kind when 'Client' then 1 end from traces       | write 3 for 'Client'
            from metrics where temporality = 'delta'                    | write 1 for 'delta'
            select status_code as s from traces where s = 'ERROR'       | status_code is a number: write 2 for 'ERROR'
            """)
    void aNameInPlaceOfANumberIsAnsweredWithTheNumber(String sql, String message) {
        assertThatThrownBy(() -> storage.json(sql)).hasMessageContaining(message);
    }

    @Test
    void aTextThatTheEngineReadsAsANumberIsNoName() throws QueryFailedException {
        assertThat(storage.json("select max(severity) = '0' as a, avg(severity) = 'NaN' as b from logs"))
                .contains("{\"a\":true,\"b\":false}");
    }

    @Test
    void copiesOfNestedComparisonsAreLimited() {
        String sql = "select " + "nullif(".repeat(12) + "body" + ", 1)".repeat(12) + " from logs";

        assertThatThrownBy(() -> storage.json(sql)).hasMessageContaining("too many nested comparisons");
    }

    @ParameterizedTest
    @ValueSource(strings = {"d", "p", "t", "near", "element"})
    void groupsAreComparedUnderAnyAlias(String alias) throws QueryFailedException {
        for (String condition : List.of(
                "A = 30", "A between 29.9 and 31", "A = max(flags)", "A between max(flags) and 30 + count(*)",
                "list_contains(list(body), 30)")) {
            String groups = "select attributes['n'] as A from logs group by A having " + condition;
            assertThat(storage.number("select count(*) from (" + groups.replace("A", alias) + ")"))
                    .as(condition)
                    .isEqualTo(3);
        }
    }
}
