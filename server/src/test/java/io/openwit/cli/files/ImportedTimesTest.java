package io.openwit.cli.files;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.logs.v1.LogRecord;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Each line of a file gets its own time, or `import` warns. The JSON here has `'` for `"`.
final class ImportedTimesTest {
    private static final String EARLIER = "2026-01-01T00:00:00Z INFO earlier\n";
    private static final Instant TEN = Instant.parse("2026-01-31T10:00:00Z");

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            +03:00           | 2026-01-31 13:00:00 334 [ERROR] x
            -10:00           | 2026-01-31  0:00:00 332 [Warning] x
            -01:00           | 2026/1/31 9:00:00 x
            UTC              | 2026-01-31 17:00:00.000 +07,'shop','orders'
            UTC              | 2026-01-31 17:00:00 +07 shop orders LOG:  x
            UTC              | 2026-01-31 21:00:00 +11:192.0.2.7(5112):shop
            UTC              | 2026-01-31 15:45:00 +0545 [7] LOG:  x
            UTC              | 2026-01-31 17:00:00 WIB [818] LOG:  x
            UTC              | 2026-01-31 20:30:00 ACDT [818] LOG:  x
            +03:00           | 2026-01-31 10:00:00 UTC:192.0.2.7(5112):shop
            +03:00           | 2026-01-31 10:00:00 Z x
            UTC              | 2026-01-31 11:00:00 UTC+1 x
            UTC              | 2026-01-31 15:30:00 GMT+5:30 x
            UTC              | 2026-01-31 07:00:00UTC-03:00 x
            UTC              | 2026-01-31 11:00:00 Europe/Berlin INFO x
            UTC              | 2026-01-31T07:00:00[America/Argentina/Buenos_Aires] x
            UTC              | 2026-01-31 11:00:00 (CET) x
            UTC              | 2026-01-31 11:00:00,CET,x
            UTC              | 2026-01-31 11:00:00 (UTC+01:00) x
            UTC              | 2026-01-31 11:00:00 UTC +1 x
            UTC              | 2026-01-31 21:00:00 +11 shop@orders LOG:  x
            UTC              | 2026-01-31 05:00:00 EST5EDT x
            UTC              | Jan 31 10:00:00 pm-01 cron[1]: x
            +04:00           | 2026-01-31 02:00:00 p. m. x
            UTC              | 2026-01-31 11:00:00:000 +0100 x
            UTC              | 2026-01-31 18:00:00 +0800 CST m=+0.01 x
            Asia/Shanghai    | 2026-01-31 18:00:00 CST [817] LOG:  x
            America/Chicago  | 2026-01-31 04:00:00 CST [817] LOG:  x
            Asia/Kolkata     | 2026-01-31 15:30:00 IST [817] LOG:  x
            Asia/Jerusalem   | 2026-01-31 12:00:00 IST x
            America/Havana   | 2026-01-31 05:00:00 CST x
            America/Halifax  | 2026-01-31 06:00:00 AST x
            UTC              | 2026-01-31 11:00:00 BST x
            UTC              | `2026-01-31 11:00:00 | CET | x`
            UTC              | '2026-01-31 11:00:00','Europe/Berlin','x'
            UTC              | 2026-01-31 11:00:00 - CET - INFO x
            UTC              | 2026-01-31 10:00:00,-1234,x
            UTC              | `2026-01-31 10:00:00 | INFO | x`
            Asia/Manila      | 2026-01-31 18:00:00 PST [817] LOG:  x
            Asia/Shanghai    | 2026-01-31 02:00:00 PST [817] LOG:  x
            +04:00           | 2026-01-31 02:00:00.000 PM INFO x
            +02:00           | 2026-01-31 12:00:00 pm x
            -10:00           | 2026-01-31 12:00:00 a.m. x
            +04:00           | Jan 31, 2026 2:00:00\u202fPM shop.Cart total
            UTC              | Sat Jan 31 07:00:00 PM JST 2026
            UTC              | Sat Jan 31 17:00:00 +07 2026
            UTC              | Sat Jan 31 18:00:00 SGT 2026 x
            UTC              | Sat Jan 31 11:00:00 2026 +0100
            UTC              | Sat Jan 31 2026 11:00:00 GMT+0100 (Central European Standard Time) x
            UTC              | <189>Jan 31 11:00:00.000 CET: %SYS-5-CONFIG_I: x
            UTC              | Jan 31 10:00:00 WEST-01 cron[1]: x
            UTC              | Jan 31 10:00:00 SWIFT cron[1]: x
            UTC              | [31-Jan-2026 11:00:00 Europe/Berlin] PHP Warning:  x
            Europe/Berlin    | 31.01.2026 11:00:00 x
            UTC              | I, [2026-01-31T10:00:00 #1]  INFO -- : x
            UTC              | 2026-01-31 10:00:00 GET /cart
            UTC              | 2026-01-31 10:00:00 CRIT x
            UTC              | 2026-01-31 10:00:00 [main/INFO] x
            UTC              | level=info time='2026-01-31 17:00:00 WIB'
            UTC              | {'time':'2026-01-31 11:00:00 UTC+1'}
            Asia/Shanghai    | {'time':'2026-01-31 18:00:00 CST'}
            Asia/Shanghai    | {'t':{'$date':'2026-01-31T18:00:00'},'msg':'x'}
            Asia/Shanghai    | {'t':{'$date':'2026-01-31T10:00:00Z'}}
            Asia/Shanghai    | {'datetime':{'date':'2026-01-31 18:00:00'}}
            Asia/Shanghai    | {'log_processed':{'time':'2026-01-31 18:00:00'}}
            Asia/Shanghai    | 2026-01-31T10:00:01Z stdout F {'time':'2026-01-31 18:00:00'}
            UTC              | 2026-01-31T10:00:00Z stdout F 2026-01-31 18:00:00 CST x
            UTC              | 1:M 31 Jan 2026 10:00:00.000 * x
            UTC              | {'start_time':'2026-01-31T10:00:00Z','response_code':200}
            UTC              | {'time':'12ms','ts':1769853600}
            UTC              | {'instant':{'epochSecond':1769853600}}
            UTC              | {'Records':[{'eventTime':'2026-01-31T10:00:00Z'}]}
            UTC              | {'log':'{\\'level\\':\\'info\\',\\'ts\\':1769853600}'}
            """)
    void aLineIsReadWithoutAWarning(String zone, String line) throws Exception {
        ImportTarget read = read(zone, EARLIER + line);

        assertThat(times(read)).hasSize(2).endsWith(TEN);
        assertThat(read.doubts).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            UTC           | CST          | 2026-01-31 18:00:00.107 CST [817] LOG:  x
            Asia/Shanghai | IST          | 2026-01-31 15:30:00 IST,,,4237
            UTC           | CST          | Sat Jan 31 18:00:00 CST 2026
            Europe/Berlin | IST          | 2026-01-31 15:30:00 IST x
            +01:00        | IST          | 2026-01-31 15:30:00 IST x
            +06:00        | BST          | 2026-01-31 16:00:00 BST x
            America/New_York | CST       | 2026-01-31 04:00:00 CST x
            UTC           | +01:00       | `2026-01-31 11:00:00 | +01:00 | x`
            UTC           | +0100        | 2026-01-31 11:00:00;+0100;x
            UTC           | -05:00       | 2026-01-31 05:00:00,-05:00,x
            UTC           | +0100        | 2026-01-31 11:00:00,+0100,x
            UTC           | +0100        | '2026-01-31 11:00:00','+0100','x'
            UTC           | CAT          | `2026-01-31 10:00:00 | CAT | x`
            UTC           | YEKT         | 2026-01-31 15:00:00 YEKT x
            UTC           | Europe/Bonn  | 2026-01-31 11:00:00 Europe/Bonn x
            UTC           | ET           | 2026-01-31 05:00:00 ET x
            UTC           | -1234        | 2026-01-31 10:00:00,123-1234-INFO x
            UTC           | +7           | 2026-01-31 17:00:00 +7 x
            UTC           | -12          | 2026-01-31 10:00:00 -12 degrees outside
            UTC           | China Standard Time | 2026-01-31 18:00:00 China Standard Time x
            UTC           | CST          | ts='2026-01-31 18:00:00 CST' msg=x
            UTC           | CST          | {'time':'2026-01-31 18:00:00 CST'}
            UTC           | CST          | {'date':1769853600,'time':'2026-01-31 18:00:00 CST'}
            """)
    void aZoneThatIsNotCertainIsNamedWithTheOption(String zone, String name, String line) throws Exception {
        assertThat(read(zone, EARLIER + line).doubts).singleElement().asString()
                .startsWith("2: ").contains(name, "--zone");
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "1/31/2026 2:05:06 PM x", " 1/31/2026 2:05:06 PM x", "03/04/2026 14:05 x", "260131 14:05:06 [Note] x",
        "26/01/31 14:05:06 INFO x", "01-31 14:05:06.123 7 7 I x", "14:05:06.123 [main] WARN x", "20260131T140506Z x",
        "2026-01-31-14.05.06.123456+060 x", "31-JAN-26 02.05.06 PM x", "2026-02-31 14:05:06 x", "1769868306.123 x",
        "1:M 31 Jan 14:05:06.123 * x", "2026年1月31日 14:05:06 x", "2026年12月28日 10時00分00秒",
        "2026년 12월 28일 10시 00분 x",
        "web-1  | 2026-01-31 14:05:06 x", "<189>12: Jan 31 14:05:06: x", "type=SYSCALL msg=audit(1769868306.123:4):",
        "a=b c=dddddddddddddddddddddddddddddddddddddddddddddddddddddddddddddddddddddddddddddddddddd time=14:05:06",
        "{'time':'1/31/2026 2:05:06 PM'}", "{'time':{'date':'2026-01-31 18:00:00','timezone':'CST'}}",
        "{'when':'2026-01-31T14:05:06Z'}", "{'created':'2021-01-31T14:05:06Z'}"
    })
    void anUnknownFormAfterAKnownOneGetsARowAndAWarning(String line) throws Exception {
        ImportTarget read = read("UTC", EARLIER + "\tat a.B.c(B.java:1)\n\n" + line);

        assertThat(read.logs()).hasSize(2);
        assertThat(read.doubts).singleElement().asString().startsWith("4: ");
    }

    @Test
    void aTranslatedLevelIsSentAsItIsWrittenWithTheTimeOfItsFirstLine() throws Exception {
        ImportTarget read = read("UTC", "1月 31, 2026 10:00:00 上午 shop.Cart add\n严重: x");

        assertThat(times(read)).containsExactly(TEN, TEN);
        assertThat(read.logs().getLast().getSeverityText()).isEqualTo("严重");
        assertThat(read.logs().getLast().getSeverityNumberValue()).isEqualTo(17);
        assertThat(read.doubts).isEmpty();
    }

    @Test
    void linesWithoutATimeAndTimesWithinATraceCauseNoWarning() throws Exception {
        ImportTarget read = read("UTC", EARLIER + "a.ParseException: 1/31/2026 2:05:06\n\tat 14:05:06\n" + EARLIER
                + "listening on 10.20.30.40:8080, version 1.12.3");

        assertThat(read.logs()).hasSize(3);
        assertThat(read.doubts).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "2025-10-26 02:30:00 x", "{'time':'2025-10-26 02:30:00'}", "2025-03-30 02:30:00 x",
        "{'log':'{\\'level\\':\\'info\\',\\'time\\':\\'2026-01-31 11:00:00\\'}'}"
    })
    void aTimeThatTheZoneDoesNotSettleCausesAWarning(String line) throws Exception {
        assertThat(read("Europe/Berlin", line).doubts).singleElement().asString().startsWith("1: ");
    }

    @ParameterizedTest
    @CsvSource({
        "Asia/Dhaka, 2026-01-31 16:00:00 BST, 2026-01-31T10:00:00Z",
        "Europe/London, 2025-10-26 01:30:00 BST, 2025-10-26T00:30:00Z",
        "America/Chicago, 2025-11-02 01:30:00 CST, 2025-11-02T07:30:00Z",
        "America/Havana, 2025-07-01 06:00:00 CDT, 2025-07-01T10:00:00Z"
    })
    void theZoneDecidesWhatAnAbbreviationMeans(String zone, String line, Instant time) throws Exception {
        assertThat(times(read(zone, line))).containsExactly(time);
    }

    /// The fourth line is written a moment too late.
    @ParameterizedTest
    @ValueSource(strings = {"%s x", "{'time':'%s'}", "{'t':{'$date':'%s'}}", "ts='%s' msg=x", "%s Europe/Berlin x"})
    void theOrderOfTheLinesSettlesTheHourThatRepeats(String form) throws Exception {
        String lines = Stream.of("02:10:00", "02:59:58", "02:00:01", "02:59:59", "02:00:02", "02:40:00", "03:00:00")
                .map(clock -> form.formatted("2025-10-26 " + clock) + '\n').collect(Collectors.joining());

        assertThat(times(read("Europe/Berlin", lines))).map(time -> time.toString().substring(11, 19))
                .containsExactly("00:10:00", "00:59:58", "01:00:01", "00:59:59", "01:00:02", "01:40:00", "02:00:00");
    }

    @Test
    void anHourThatIsPaddedWithABlankKeepsItsLevel() throws Exception {
        ImportTarget read = read("UTC", "2026-01-30 23:59:58 331 [Note] a\n2026-01-31  0:48:22 332 [Warning] b");

        assertThat(times(read)).endsWith(Instant.parse("2026-01-31T00:48:22Z"));
        assertThat(read.logs()).extracting(LogRecord::getSeverityText).containsExactly("Note", "Warning");
    }

    @ParameterizedTest
    @ValueSource(strings = {"%s %s F %s", "{'log':'%3$s\\n','stream':'%2$s','time':'%1$s'}"})
    void theLinesOfAContainerGetLevelsAndEachStreamKeepsItsTraces(String form) throws Exception {
        String lines = String.join("\n",
                form.formatted("2026-01-31T10:00:00Z", "stderr", "2026-01-31 18:00:00,000   ERROR  shop failed"),
                form.formatted("2026-01-31T10:00:00.1Z", "stderr", "Traceback (most recent call last):"),
                form.formatted("2026-01-31T10:00:00.2Z", "stdout", "WARNING:root:slöw"),
                form.formatted("2026-01-31T10:00:00.3Z", "stderr", ""),
                form.formatted("2026-01-31T10:00:00.4Z", "stderr", "    ^^^"),
                form.formatted("2026-01-31T10:00:00.5Z", "stderr", "KeyError: sum"),
                form.formatted("2026-01-31T11:00:00Z", "stderr", "  an hour later"));

        ImportTarget read = read("UTC", lines);

        assertThat(read.logs()).extracting(row -> Instant.EPOCH.plusNanos(row.getTimeUnixNano()) + " "
                + row.getAttributes(0).getValue().getStringValue() + " " + row.getSeverityNumberValue() + " "
                + row.getBody().getStringValue())
                .containsExactlyInAnyOrder(
                        "2026-01-31T10:00:00Z stderr 17 2026-01-31 18:00:00,000   ERROR  shop failed\n"
                                + "Traceback (most recent call last):\n\n    ^^^\nKeyError: sum",
                        "2026-01-31T10:00:00.200Z stdout 13 WARNING:root:slöw",
                        "2026-01-31T11:00:00Z stderr 0   an hour later");
        assertThat(read.doubts).isEmpty();
    }

    @Test
    void thePiecesOfAContainersLineAreJoinedBeforeItIsRead() throws Exception {
        ImportTarget read = read("UTC", """
                @ stdout P [ER
                @ stderr P {'level':'warn',
                @ stdout F ROR] one
                @ stdout F \tat a.B.c(B.java:1)
                @ stderr F 'msg':'two'}
                @ stdout F {no JSON}
                @ stderr P open""".replace("@", TEN.toString()));

        assertThat(read.logs()).extracting(row -> row.getSeverityNumberValue() + " " + row.getBody().getStringValue())
                .containsExactlyInAnyOrder("17 [ERROR] one\n\tat a.B.c(B.java:1)", "13 two", "0 {no JSON}", "0 open");
        assertThat(read.logs().getLast().getAttributes(1).getKey()).isEqualTo("logtag");
    }

    private static ImportTarget read(String zone, String text) throws Exception {
        var options =
                new ImportFileReader.Options(Optional.empty(), Optional.empty(), ZoneId.of(zone).normalized(), false);
        return ImportTarget.of(text.replace('\'', '"').getBytes(UTF_8), "a", options, Integer.MAX_VALUE);
    }

    private static List<Instant> times(ImportTarget read) throws Exception {
        return read.logs().stream().map(row -> Instant.EPOCH.plusNanos(row.getTimeUnixNano())).toList();
    }
}
