package io.openwit.gateway.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.gateway.RequestEncoding;
import io.openwit.model.Signal;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// A line keeps its time, level and message. The JSON here has `'` for `"`, and `DAY` for the day before the clock's.
class LineMeaningTest extends ShapingFixture {
    private static final String DAY =
            Instant.EPOCH.plusNanos(TIME).minus(Duration.ofDays(1)).toString().substring(0, 10);

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {'@timestamp':'DAYT10:00:00Z','msg':'m','time':'2099-05-04T09:30:00Z'} | {time=2099-05-04T09:30:00Z}
            {'time':'1985-05-04T09:30:00Z','msg':'m','@timestamp':'DAYT10:00:00Z'} | {time=1985-05-04T09:30:00Z}
            {'ts':'DAYT10:00:00Z','log_processed':{'msg':'m','time':4000000000}}   | {time=4000000000}
            {'time':'DAYT10:00:00Z','msg':'m','ts':'DAYT11:00:00Z'}                | {ts=DAYT11:00:00Z}
            """)
    void aTimeThatWouldBeRejectedGivesWayToAnother(String line, String attributes) throws Exception {
        assertThat(asLineAndAsBody(line)).containsOnly("DAYT10:00:00Z 0 m " + attributes);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            DAY 18:00:00,000 | 10:00:00
            DAY 17:52:00     | 10:00:00
            DAY 15:44:20     | 10:00:00
            DAY 04:59:51     | 10:00:00
            DAY 09:59:58     | 09:59:58
            DAY 04:59:00     | 04:59:00
            DAY 07:45:00     | 07:45:00
            DAYT05:00:00Z    | 05:00:00
            """)
    void anInnerTimeThatDiffersByJustAZoneIsLocalTime(String inner, String stored) throws Exception {
        String line = "{'@timestamp':'DAYT10:00:00Z','message':'{\\'levelname\\':\\'ERROR\\',\\'asctime\\':\\'%s\\'}'}";

        assertThat(asLineAndAsBody(line.formatted(inner))).allMatch(row -> row.startsWith("DAYT" + stored + "Z 17"));
    }

    /// The logger writes Newfoundland's time, or New York's time through a buffer.
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`',
            textBlock = """
                    06:30:00 | {'stream':'stdout','time':'DAYT10:00:00Z','log':'{\\'level\\':\\'error\\',\\'msg\\':\\'m\\',\\'asctime\\':\\'DAY %s\\'}'}
                    04:57:00 | {'stream':'stdout','time':'DAYT10:00:00Z','log':'{\\'level\\':\\'error\\',\\'msg\\':\\'m\\',\\'asctime\\':\\'DAY %s\\'}'}
                    04:57:00 | {'stream':'stdout','time':'DAYT10:00:00Z','log_processed':{'level':'error','msg':'m','time':'DAY %s'}}
                    04:59:30 | {'stream':'stdout','@timestamp':'DAYT10:00:00Z','level':'error','msg':'m','time':'DAY %s'}
                    """)
    void theTimeOfARuntimeWinsOverAnyLocalTimeWhichStaysAnAttribute(String local, String line) throws Exception {
        assertThat(asLineAndAsBody(line.formatted(local)))
                .allSatisfy(row -> assertThat(row).startsWith("DAYT10:00:00Z 17 m").contains(local));
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "'level':'error','msg':'m','time':'DAY 05:00:00'",
        "'log_processed':{'level':'error','msg':'m','time':'DAY 05:00:00'}",
        "'json':{'level':'error','msg':'m','time':'DAY 05:00:00'}",
        "'message':'{\\'level\\':\\'error\\',\\'msg\\':\\'m\\',\\'time\\':\\'DAY 05:00:00\\'}'",
        "'message':'{\\'level\\':\\'error\\',\\'time\\':\\'DAY 05:00:00\\'}'",
        "'message':'{\\'status\\':200,\\'time\\':\\'DAY 05:00:00\\'}'"
    })
    void aTimeThatGivesWayToThatOfAShipperStaysInTheRow(String members) throws Exception {
        assertThat(asLineAndAsBody("{'@timestamp':'DAYT10:00:00Z'," + members + "}"))
                .allSatisfy(row -> assertThat(row).startsWith("DAYT10:00:00Z").contains("05:00:00"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"08:00:00", "09:00:00", "10:00:00"})
    void aLineThatIsShippedLaterThanAnyZoneExplainsKeepsItsTime(String time) throws Exception {
        String line = "{'@timestamp':'DAYT22:00:00Z','log_processed':{'level':'error','msg':'m','time':'DAY %s'}}";

        assertThat(asLineAndAsBody(line.formatted(time))).allMatch(row -> row.startsWith("DAYT" + time + "Z"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            'agent':{'type':'filebeat'},'json':{'level':'error','message':'declined'} | 17 declined
            'any':{'msg':'declined','level':50,'pid':1}                               | 17 declined
            'jsonPayload':{'level':'error','message':'declined'}                      | 17 declined
            'log':{'level':'error','message':'declined'}                              | 17 declined
            'msg':'sent','alert':{'level':'error','message':'declined'}               | 0 sent
            'level':'info','alert':{'level':'error','message':'declined'}             | 9
            'player':{'level':10,'message':'hi','time':'DAYT01:00:00Z'}               | 0
            'error':{'message':'boom'},'request':{'level':'debug','message':'hi'}     | 0 boom
            'json':{'level':'info','message':'west','asctime':'DAY 02:59:40,000'}     | 9 west
            'json':{'level':'info','message':'old','time':'1985-05-04T09:30:00Z'}     | 9 old
            """)
    void theObjectOfALoggerGivesLevelAndMessageAndStaysAnAttribute(String members, String row) throws Exception {
        assertThat(asLineAndAsBody("{'@timestamp':'DAYT10:00:00Z'," + members + "}")).allSatisfy(
                stored -> assertThat(stored).startsWith("DAYT10:00:00Z " + row + " ").containsPattern("=\\{.*level"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"drop: [json]", "hash: [json]", "drop: [json.message]"})
    void aHiddenMessageInAnObjectDoesNotBecomeTheBody(String rule) throws Exception {
        use(Signal.LOGS, rule + "\nnested: true");

        assertThat(lines("{'json':{'level':'error','message':'secret'}}")).singleElement().asString()
                .doesNotContain("secret");
    }

    @Test
    void theNumbersOfJsonHaveOneType() throws Exception {
        use(Signal.LOGS, "drop: []", "validation.type_conflicts: reject");

        assertThat(lines("{'a':12,'b':0.5}\n{'a':12.5,'b':1}\n{'a':'12'}")).extracting(row -> row.get("attributes"))
                .containsExactly(Map.of("a", "12", "b", "0.5"), Map.of("a", "12.5", "b", "1"));
    }

    private List<String> asLineAndAsBody(String line) throws Exception {
        List<Map<String, @Nullable Object>> rows = new ArrayList<>(lines(line));
        use(Signal.LOGS, "parse: [{}]");
        rows.addAll(stored(withoutService(json(line))));
        assertThat(rows).hasSize(2);
        return rows.stream().map(row -> "%s %s %s %s".formatted(
                row.get("time") instanceof Long time ? Instant.EPOCH.plusNanos(time) : "-", row.get("severity"),
                row.get("body"), row.get("attributes")).replace(DAY, "DAY")).toList();
    }

    private List<Map<String, @Nullable Object>> lines(String text) throws Exception {
        source.export(ACME, Signal.LOGS, RequestEncoding.NDJSON, json(text).getBytes(UTF_8));
        return rows();
    }

    private static String json(String line) {
        return line.replace('\'', '"').replace("DAY", DAY);
    }
}
