package io.openwit.storage.sql.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import io.openwit.columnar.Column;
import io.openwit.model.TextTable;
import io.openwit.storage.RunningStorage;
import io.openwit.storage.sql.QueryResultSink;
import io.openwit.storage.sql.VisibleTenants;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag(Effort.WIDE)
class QueryFormatsTest {
    private static final String EVERY_TYPE =
            "select null as nothing, true as b, 1::tinyint as i8, 255::utinyint as u8, "
                    + "65535::usmallint as u16, 4294967295::uinteger as u32, 18446744073709551615::ubigint as u64, "
                    + "(-9223372036854775808)::bigint as i64, 170141183460469231731687303715884105727::hugeint as i128, "
                    + "1.50::decimal(5,2) as dec, 0.1::double as f64, 'nan'::double as nan, 0.5::float as f32, "
                    + "'a\"\\\n\u0001é' as text, '\\xAB\\x01'::blob as bytes, date '2026-01-02' as day, "
                    + "time '01:02:03.5' as t, timestamp '2026-01-02 03:04:05.678901' as us, "
                    + "make_timestamp_ns(1767225600000000001) as ns, 'infinity'::timestamp as ever, "
                    + "timestamptz '2026-01-02 03:04:05+01' as tz, timestamp_s '1969-12-31 23:59:59' as s, "
                    + "map {'b': 1, 'a': null} as m, [1, null] as l, {'x': 1, 'y': [{'z': 'q'}]} as st, [1, 2]::int[2] as arr, "
                    + "interval '1 day' as iv, '6f9619ff-8b86-d011-b42d-00c04fc964ff'::uuid as u, 'b'::enum('a', 'b') as e, "
                    + "sum(1) as total";

    @TempDir
    static Path dir;

    private static RunningStorage storage;

    @BeforeAll
    static void start() throws IOException {
        storage = RunningStorage.start(RunningStorage.config(dir));
    }

    @AfterAll
    static void stop() throws IOException {
        storage.close();
    }

    @Test
    void jsonHasEveryTypeInItsForm() throws Exception {
        String json = storage.json(EVERY_TYPE);

        assertThat(json)
                .isEqualTo("[\n{\"nothing\":null,\"b\":true,\"i8\":1,\"u8\":255,\"u16\":65535,\"u32\":4294967295,"
                        + "\"u64\":18446744073709551615,\"i64\":-9223372036854775808,"
                        + "\"i128\":170141183460469231731687303715884105727,\"dec\":1.50,\"f64\":0.1,\"nan\":\"NaN\","
                        + "\"f32\":0.5,\"text\":\"a\\\"\\\\\\n\\u0001é\",\"bytes\":\"ab01\",\"day\":\"2026-01-02\","
                        + "\"t\":\"01:02:03.500\",\"us\":\"2026-01-02T03:04:05.678901000Z\","
                        + "\"ns\":\"2026-01-01T00:00:00.000000001Z\",\"ever\":\"infinity\","
                        + "\"tz\":\"2026-01-02T02:04:05.000000000Z\",\"s\":\"1969-12-31T23:59:59.000000000Z\","
                        + "\"m\":{\"b\":1,\"a\":null},\"l\":[1,null],\"st\":{\"x\":1,\"y\":[{\"z\":\"q\"}]},"
                        + "\"arr\":[1,2],\"iv\":\"P1D PT0S\",\"u\":\"6f9619ff-8b86-d011-b42d-00c04fc964ff\","
                        + "\"e\":\"b\",\"total\":1}\n]\n");
        try (JsonParser parser = new JsonFactory().createParser(json)) {
            while (parser.nextToken() != null) {
                assertThat(parser.currentToken()).isNotNull();
            }
        }
    }

    @Test
    void csvQuotesWhatNeedsIt() throws Exception {
        StringBuilder out = new StringBuilder();
        storage.node.sql().query(
                "select 'a,b' as \"x,y\", 'say \"hi\"' as q, '' as empty, null as none, 7 as n, map {'k': 'v'} as m",
                VisibleTenants.ALL,
                new CsvResultWriter(out));

        assertThat(out).hasToString(
                "\"x,y\",q,empty,none,n,m\n\"a,b\",\"say \"\"hi\"\"\",\"\",,7,\"{\"\"k\"\":\"\"v\"\"}\"\n");
    }

    @Test
    void csvQuotesEachKindOfLineEnd() throws Exception {
        assertThat(written("select 'a' || chr(10) as n, 'b' || chr(13) as r", CsvResultWriter::new))
                .isEqualTo("n,r\n\"a\n\",\"b\r\"\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"2026-01-02T00:00:00.000000000", "2026-01-02T03:04:00.000000010",
        "1969-12-31T23:59:59.999999999", "1677-09-22T03:04:05.100000000", "2262-04-10T03:04:05.000123000"})
    void aTimeHasItsSecondsAndNineDigits(String written) {
        LocalDateTime local = LocalDateTime.parse(written);
        long nanos = Instant.EPOCH.until(local.toInstant(ZoneOffset.UTC), ChronoUnit.NANOS);

        assertThat(QueryValueFormatter.plain(local)).isEqualTo(written);
        assertThat(QueryValueFormatter.plain(new QueryResultSink.Timestamp(nanos))).isEqualTo(written + "Z");
    }

    @Test
    void theFormatsForPeopleShowControlCharactersOfAsciiAsDots() throws Exception {
        String sql = "select chr(0) || chr(9) || chr(31) || ' ~' || chr(127) || chr(128) as t";

        assertThat(written(sql, out -> new TextTableResultWriter(out, false))).contains("\n... ~.\u0080\n");
        assertThat(written(sql, VerticalResultWriter::new)).startsWith("t | .\t. ~.\u0080\n");
    }

    @Test
    void aTableAlignsItsColumnsAndCountsItsRows() throws Exception {
        StringBuilder out = new StringBuilder();
        TextTableResultWriter table = new TextTableResultWriter(out, true);
        storage.node.sql().query(
                "select * from (values ('a', 5), ('long\nname', 12345)) t(service_name, n)", VisibleTenants.ALL, table);
        table.finish();

        assertThat(out).hasToString("""
                service_name      n
                ------------  -----
                a                 5
                long.name     12345
                (2 rows)
                """);
    }

    @Test
    void aTableOfManyRowsIsWrittenAsItComes() throws Exception {
        StringBuilder out = new StringBuilder();
        TextTableResultWriter table = new TextTableResultWriter(out, true);
        storage.node.sql().query("select * from range(1000)", VisibleTenants.ALL, table);
        table.finish();

        assertThat(out.toString().lines()).hasSize(1003).endsWith("  999", "(1000 rows)");
    }

    @Test
    void aTableCutsLongValuesOnlyIfItIsAskedTo() throws Exception {
        String sql = "select '" + "x".repeat(70) + "' as body";

        assertThat(written(sql, out -> new TextTableResultWriter(out, true))).contains("\n" + "x".repeat(59) + "…\n");
        assertThat(written(sql, out -> new TextTableResultWriter(out, false))).contains("\n" + "x".repeat(70) + "\n");
        assertThat(written(sql.replace("x", "🙂"), out -> new TextTableResultWriter(out, true))).contains("🙂…\n");
    }

    @Test
    void aHugeValueIsNotHeldBackAndPadsNoOtherRow() throws Exception {
        StringBuilder out = new StringBuilder();
        TextTableResultWriter table = new TextTableResultWriter(out, false);
        table.columns(List.of(new QueryResultSink.Column("a", "VARCHAR"), new QueryResultSink.Column("b", "VARCHAR")));

        table.row(List.of("x".repeat(TextTableResultWriter.SAMPLE_CHARS), "1"));
        table.row(List.of("", "2"));

        assertThat(out.toString().lines().map(String::length))
                .endsWith(TextTableResultWriter.SAMPLE_CHARS + 3, TextTable.MAX_WIDTH + 3);
    }

    @Test
    void theVerticalFormatHasALineForEachColumnAndIndentsTheLinesOfAValue() throws Exception {
        String sql = "select * from (values (1, 'failed\nn    | 9' || chr(27)), (2, null)) t(n, body)";

        assertThat(written(sql, VerticalResultWriter::new)).isEqualTo("""
                n    | 1
                body | failed
                     | n    | 9.

                n    | 2
                body |

                (2 rows)
                """);
    }

    private String written(String sql, Function<Appendable, QueryResultSink> format) throws Exception {
        StringBuilder out = new StringBuilder();
        QueryResultSink rows = format.apply(out);
        storage.node.sql().query(sql, VisibleTenants.ALL, rows);
        rows.finish();
        return out.toString();
    }

    @Test
    void aReaderThatHasGoneStopsTheQuery() {
        assertThatThrownBy(() -> storage.node.sql().query(
                "select * from range(5000)", VisibleTenants.ALL, new QueryResultSink() {
                    @Override
                    public void columns(List<Column> columns) {}

                    @Override
                    public void row(List<Object> values) throws IOException {
                        throw new IOException("the browser was closed");
                    }
                }))
                .isInstanceOf(IOException.class)
                .hasMessage("the browser was closed");
    }
}
