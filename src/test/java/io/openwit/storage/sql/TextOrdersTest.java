package io.openwit.storage.sql;

import static io.openwit.wire.otlp.OtlpRequests.entry;
import static io.openwit.wire.otlp.OtlpRequests.text;
import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.logs.v1.LogRecord;
import io.openwit.base.model.TenantId;
import io.openwit.storage.RunningStorage;
import io.openwit.storage.StoredIncident;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.util.ArrayList;
import java.util.List;
import org.duckdb.DuckDBConnection;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the warning about numbers that are ordered as texts. The attribute `ms` has only numbers. The attribute
/// `mixed` has the same numbers, except in the record with the body `odd`.
class TextOrdersTest {
    @TempDir
    static Path dir;

    private static RunningStorage storage;

    @BeforeAll
    static void fiveRecordsAreStored() throws Exception {
        storage = RunningStorage.start(RunningStorage.eager(dir));
        List<LogRecord.Builder> records = new ArrayList<>();
        for (String ms : List.of("7", "64", "300", "2500", "64.5")) {
            boolean odd = ms.equals("300");
            records.add(LogRecord.newBuilder()
                    .setTimeUnixNano(1_000_000 + records.size())
                    .setBody(text(odd ? "odd" : "usual"))
                    .addAttributes(entry("ms", ms))
                    .addAttributes(entry("limit", "90"))
                    .addAttributes(entry("mixed", odd ? "3 s" : ms)));
        }
        StoredIncident.storeRecords(storage, 1, records);
    }

    @AfterAll
    static void stop() throws IOException {
        storage.close();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', value = {
        "join (select 0 as n) b using (N) | true",
        "natural join (select 0 as n) b | true",
        "join (select '0' as n) b using (n) | false",
        "join (select 0 as n) b on a.n = b.n | false"
    })
    void aJoinThatCouldRoundATextComesWithAWarning(String join, boolean isWarned) throws Exception {
        Answer answer = answer("select 1 from (select '0.3' as n) a " + join);

        assertThat(answer.warnings).hasSize(isWarned ? 1 : 0).allMatch(text -> text.contains("on a.n = b.n"));
    }

    /// Queries that order the attribute `KEY`.
    static List<String> orders() {
        return List.of(
                "select max(attributes['KEY']) from logs",
                "select service_name, min(attributes.KEY) as least from logs group by 1 having count(*) > 1",
                "select median(attributes['KEY']), quantile_disc(attributes['KEY'], 0.99) from logs",
                "select percentile_disc(0.5) within group (order by attributes['KEY']) from logs",
                "select arg_max(body, attributes['KEY']) from logs",
                "select list(body order by attributes['KEY']) from logs",
                "select list_sort(list(attributes['KEY'])) from logs",
                "select list_aggregate(list(attributes['KEY']), 'MAX') from logs",
                "select list_min([attributes['KEY'], '50']) from logs",
                "select body from logs order by [attributes['KEY']]",
                "select max((attributes['KEY'], 1)) from logs",
                "select max({'v': attributes['KEY']}) from logs",
                "select list_filter(list(attributes['KEY']), lambda x: x > '50') from logs",
                "select [[least(x, y) for y in ['5']] for x in [attributes['KEY']]] from logs",
                "select max(columns('v')) from (select attributes['KEY'] as v, body from logs)",
                "select max(value) from (unpivot (select attributes['KEY'] as v from logs) on v)",
                "select body from logs order by attributes['KEY'] desc limit 1",
                "select * from logs order by time::date, attributes['KEY']",
                "select attributes['KEY'] as body from logs order by body",
                "select distinct attributes['KEY'] from logs order by 1",
                "select attributes['KEY'] as v, count(*) from logs group by all order by all",
                "select attributes['KEY'] as v, count(*) as n from logs group by 1 having n > 0 order by v",
                "select any_value(attributes['KEY']) as v from logs group by time order by v",
                "select * from (select attributes['KEY'] from logs) order by 1",
                "select attributes['KEY'] as v from logs union all select '5' order by v",
                "with t as (select attributes['KEY'] as v from logs) from t union from t order by 1",
                "select rank() over (order by attributes['KEY']) as r from logs qualify r = 1",
                "select max(attributes['KEY']) over w from logs window w as (partition by body)",
                "select greatest(attributes['KEY'], attributes['limit']) from logs",
                "select least(attributes['KEY'], '50') from logs",
                "select count(*) from logs where attributes['KEY'] > attributes['limit']",
                "select count(*) from logs where attributes['KEY'] > '99'",
                "select count(*) from logs where attributes['KEY'] > '5' and attributes['KEY'] < '70'",
                "select attributes['KEY'] as v from logs where v not between '1' and '5'",
                "select count(*) filter (attributes['KEY'] >= '50') from logs",
                "select count(*) from logs a join logs b on a.attributes.KEY < b.attributes.KEY",
                "select count(*) from logs where attributes.KEY >= all(select attributes.KEY from logs)",
                "select max(v) from (select attributes['KEY'] as v from logs)",
                "with t(v) as (select attributes['KEY'] from logs), u as (select max(v) from t) from u",
                "select body from logs where attributes['KEY'] = (select max(attributes['KEY']) from logs)",
                "select (select max(b.attributes.KEY) from logs b where b.body = a.body) from logs a",
                "select m from logs a, lateral (select max(attributes.KEY) as m from logs b where b.body = a.body)",
                "summarize select attributes['KEY'] from logs",
                "pivot (select body, attributes.KEY as v from logs) on body in ('usual') using max(v)");
    }

    @ParameterizedTest
    @MethodSource("orders")
    void onlyTextsThatAreAllNumbersGiveAWarning(String sql) throws Exception {
        assertThat(answer(sql.replace("KEY", "ms")).warnings).singleElement().asString().contains("are numbers");
        assertThat(answer(sql.replace("KEY", "mixed")).warnings).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "select max(attributes['mixed']) from logs where body = 'usual'",
                "select max(attributes['mixed']) filter (body = 'usual') from logs",
                "select attributes['mixed'] from logs where attributes['mixed'] > 5 order by 1",
                "select body from logs order by body, attributes['ms']"
            })
    void theRowsThatAreOrderedDecide(String sql) throws Exception {
        assertThat(answer(sql).warnings).singleElement().asString().contains("write number(attributes['m");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "select max(number(attributes['ms'])), min(attributes['ms']::double) from logs",
                "select attributes['ms'] from logs order by number(attributes['ms'])",
                "select arg_max(attributes['ms'], time), count(distinct attributes['ms']) from logs",
                "select count(*) from logs where attributes['ms'] > 50 or attributes['ms'] = '7'",
                "select count(*) from logs where attributes['ms'] < 'a'",
                "select strftime(time, '%H') from logs order by 1",
                "explain select max(attributes['ms']) from logs",
                "describe select max(attributes['ms']) from logs"
            })
    void aQueryThatOrdersNoTextsNeedsNoCheck(String sql) throws Exception {
        try (DuckDBConnection engine = (DuckDBConnection) DriverManager.getConnection("jdbc:duckdb:")) {
            assertThat(SqlStatement.read(engine, sql).orders().count()).isZero();
        }
        assertThat(answer(sql).warnings).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', value = {
        "max(if(attributes.ms > 5, '1', '0')) | number(\"if\"((attributes.ms > 5), '1', '0'))",
        "list_max(list(attributes.ms)) | [number(x) for x in list(attributes.ms)]"
    })
    void theAdviceUsesTheWordsOfTheQuery(String item, String advice) throws Exception {
        assertThat(answer("select " + item + " from logs").warnings)
                .singleElement()
                .asString()
                .contains("write " + advice)
                .doesNotContain("openwit");
    }

    @Test
    void aComparisonOfColumnsOfSeveralTypesComesWithAWarning() throws Exception {
        assertThat(answer("select 1 from logs where columns('trace_id|body') = 'abc'").warnings)
                .containsExactly(SqlComparisons.MIXED_COLUMNS);
        assertThat(answer("select 1 from logs where columns(['trace_id']) = 'abc'").warnings).isEmpty();
    }

    @Test
    void anIntersectionOfTextsAndNumbersComesWithAWarning() throws Exception {
        assertThat(answer("select '200.0' intersect select 200").warnings).containsExactly(SqlRewriter.MIXED_SETS);
        assertThat(answer("select 'all' union select 200").warnings).isEmpty();
    }

    @Test
    void withoutTextsThereIsNoWarning() throws Exception {
        assertThat(answer("select max(attributes['absent']) from logs").warnings).isEmpty();
        assertThat(answer("select max(attributes['ms']) from logs", Visible.only(new TenantId("other"))).warnings)
                .isEmpty();
    }

    @Test
    void numberGivesTheRightOrder() throws QueryFailedException {
        assertThat(storage.json("select max(n) as a, min(n) as b, median(n) as c, quantile_cont(n, 0.75) as d"
                + " from (select number(attributes['ms']) as n from logs)"))
                .contains("{\"a\":2500.0,\"b\":7.0,\"c\":64.5,\"d\":300.0}");
    }

    @Test
    void aCheckThatFailsIsReportedAndLeavesTheAnswer() throws Exception {
        // The check leaves out the condition that keeps the value 2500 from the cast.
        Answer answer = answer(
                "select max(attributes['ms']::tinyint::varchar) from logs where attributes['ms'] > '65'");

        assertThat(answer.rows).containsExactly(List.of("7"));
        assertThat(answer.warnings).singleElement().asString().contains("did not finish");
    }

    private static Answer answer(String sql) throws Exception {
        return answer(sql, Visible.ALL);
    }

    private static Answer answer(String sql, Visible visible) throws Exception {
        Answer answer = new Answer();
        storage.node.sql().query(sql, visible, answer);
        return answer;
    }

    private static final class Answer implements RowSink {
        final List<String> warnings = new ArrayList<>();
        final List<List<@Nullable Object>> rows = new ArrayList<>();

        @Override
        public void warning(String text) {
            warnings.add(text);
        }

        @Override
        public void columns(List<Column> columns) {}

        @Override
        public void row(List<@Nullable Object> values) {
            rows.add(new ArrayList<>(values));
        }
    }
}
