package io.openwit.gateway.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.gateway.RequestEncoding;
import io.openwit.model.Signal;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The logger's level and message win over its transport's.
///
/// The JSON here has `'` for `"`, `^` for `'`, and `<…>` for a string with that content. `DAY` is the day before the
/// clock's. A row is its time on that day, its severity, its body and the keys of its attributes.
class TransportedLinesTest extends ShapingFixture {
    private static final LocalDate DAY =
            LocalDate.ofInstant(Instant.EPOCH.plusNanos(TIME), ZoneOffset.UTC).minusDays(1);

    private String lastRows = "";

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`',
            textBlock = """
                    {'severity':'notice','facility':'user','level':'ERROR','message':'m'}       | - 17 m [facility, level, severity]
                    {'level':50,'severity':'info','msg':'m','facility':3}                       | - 17 m [facility, level, severity]
                    {'severity_label':'Error','facility':1,'log':{'level':'info'},'msg':'m'}    | - 9 m [facility, log, severity_label]
                    {'severity':'info','facility':'user','message':<{'level':'warn','msg':'m'}>} | - 13 m [facility, severity]
                    {'level':'info','program':'p','msg':< @cee: {'level':'warn','msg':'m'}>}    | - 13 m [level, program]
                    {'PRIORITY':'6','MESSAGE':<{'level':'error','msg':'m','service':'s'}>}      | - 17 m [PRIORITY, service]
                    {'PRIORITY':'6','MESSAGE':<{'level':'error','a':1}>}                        | - 17 {'level':'error','a':1} [PRIORITY]
                    {'PRIORITY':'6','json':{'level':'error','msg':'m'}}                         | - 17 m [PRIORITY, json]
                    {'level':3,'short_message':<{'@t':'DAYT10:00:00Z','@mt':'m'}>}              | 10:00:00Z 9 m [level]
                    {'severity':'ERROR','jsonPayload':{'level':'info','msg':'m'}}               | - 9 m [jsonPayload, severity]
                    {'message':{'level':'error','message':'m','a':1}}                           | - 17 m [a]
                    {'message':<{'stream':'stdout','log':<{'level':'error','msg':'m'}>}>}       | - 17 m [stream]
                    {'log':<{'PRIORITY':'6','MESSAGE':<{'level':'error','msg':'m'}>}>}          | - 17 m [PRIORITY]
                    {'schema':{},'payload':'ERROR m'}                                           | - 0 ERROR m [payload, schema]
                    {'schema':{},'payload':<{'time':'DAY 10:00:00','level':'warn','msg':'m'}>}  | 10:00:00Z 13 m [payload, schema]
                    {'payload':{'message':'m'},'schema':null}                                   | - 0 m [payload, schema]
                    {'schema':{},'payload':{'PRIORITY':'6','MESSAGE':<{'level':50,'msg':'m'}>}} | - 17 m [payload, schema]
                    {'schema':{},'payload':<{'id':7}>}                                          | - 0 {'id':7} [payload, schema]
                    {'date':EPOCH.0,'time':'DAY 19:00:00','msg':'m'}                            | 10:00:00Z 0 m [date, time]
                    {'timestamp':'DAY 05:00:00','@timestamp':'DAYT10:00:00Z','msg':'m'}         | 10:00:00Z 0 m [@timestamp, timestamp]
                    DAYT10:00:00Z stderr F {'msg':'m','time':'2011-03-04T08:00:00Z'}            | 10:00:00Z 0 m [stream, time]
                    {'ts':EPOCH,'log':<{'level':'warn','msg':'m','time':'2001-03-04T08:00:00Z'}>} | 10:00:00Z 13 m [time]
                    {'PRIORITY':'6','MESSAGE':<{'level':'warn','msg':'m','time':4000000000}>}   | - 13 m [PRIORITY, time]
                    """)
    void theLoggerWins(String line, String row) throws Exception {
        assertThat(read(line)).containsExactly(row);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`',
            textBlock = """
                    {'severity':'notice','level':'ERROR','msg':'m'}                             | - 10 m [level]
                    {'severity':'err','facility':'user','level':'gold','msg':'m'}               | - 17 m [facility, level]
                    {'Severity':'ERROR','level':7,'short_message':'m'}                          | - 17 m [level]
                    {'PRIORITY':'3','MESSAGE':<{'level':2,'msg':'m'}>}                          | - 17 {'level':2,'msg':'m'} []
                    {'PRIORITY':'6','level':'error','msg':<{'level':'debug'}>}                  | - 17 {'level':'debug'} [PRIORITY]
                    {'PRIORITY':'3','MESSAGE':'m','job':{'level':'debug','msg':'x'}}            | - 17 m [job]
                    {'level':'info','schema':{},'payload':{'level':'debug','msg':'x'}}          | - 9  [payload, schema]
                    {'level':'error','program':'p','msg':<{'level':'debug','msg':'m'}>}         | - 17 m [level, program]
                    {'severity':'err','facility':'user','msg':<{'level':10}>}                   | - 17 {'level':10} [facility]
                    {'schema':{},'payload':{'level':20,'timestamp':'DAYT10:00:00Z'}}            | - 0  [payload, schema]
                    {'schema':'public','payload':'x'}                                           | - 0  [payload, schema]
                    {'schema':{},'payload':{'id':7,'created':EPOCH}}                            | - 0  [payload, schema]
                    {'level':'info','properties':{'message':'x'},'time':'SLASHES 10:00:00'}     | - 9  [properties, time]
                    {'time':'DAY 19:00:00','start_time':EPOCH,'msg':'m'}                        | 19:00:00Z 0 m [start_time]
                    {'time':'DAY 19:07:00','date':EPOCH,'msg':'m'}                              | 19:07:00Z 0 m [date]
                    {'time':'DAYT19:00:00+00:00','date':EPOCH,'msg':'m'}                        | 19:00:00Z 0 m [date]
                    """)
    void theDataOfAnApplicationDoesNotWin(String line, String row) throws Exception {
        assertThat(read(line)).containsExactly(row);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            'properties':{'message':'m','level':'Error'}                      | - 17 m
            'properties': {^message^:^m^, ^level^:^Warning^,^levelId^:3}      | - 13 m
            'properties':{^message^:^ran ^a^, can\\^t say 'b}' ^,^ids^:[^1^]} | - 9 ran ^a^, can^t say 'b}'
            'properties':'{^message^:^m^,^level^:^Error^}'                    | - 17 m
            'properties':{'log':<{'level':'warn','msg':'m'}>}                 | - 13 m
            'resultDescription':'m','properties':'{^cut','time':'SLASHES 10:00:00' | 10:00:00Z 9 m
            'resultDescription':<{'level':50,'msg':'m'}>,'time':'SLASHES 1:00:00 PM +01:00' | 12:00:00Z 17 m
            """)
    void anEventOfAzureIsReadAloneAndInItsEnvelope(String members, String row) throws Exception {
        String event = "{'resourceId':'/r','operationName':'o','level':'Informational'," + members + "}";

        assertThat(read(event + "\n{'records':[" + event + ",\n" + event + "]}")).hasSize(3)
                .allSatisfy(stored -> assertThat(stored).startsWith(row + " "));
    }

    @Test
    void otherFlawsWithSingleQuotesCostOnlyTheirLine() throws Exception {
        assertThat(read("{^msg^:^x^}\n{'properties':{^a^:^cut\n{'properties':{^a^:b}}\n{'msg':'m'}"))
                .containsExactly("- 0 m []");
    }

    @ParameterizedTest
    @CsvSource({"4, - 17 m", "5, - 0"})
    void nestingHasALimit(int depth, String row) throws Exception {
        String line = "{'schema':{},'payload':".repeat(depth) + "{'level':'error','msg':'m'}" + "}".repeat(depth);

        assertThat(read(line)).singleElement().asString().startsWith(row);
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "drop: [msg]", "hash: [MESSAGE, payload]", "drop: [MESSAGE.msg, payload.msg]\nnested: true",
        "drop: [body.msg, payload]\nnested: true", "redact: {patterns: {pin: '\"msg\":\"\\w+'}}"
    })
    void whatARuleHidesInTheTextStaysHidden(String rule) throws Exception {
        use(Signal.LOGS, rule);
        String line = "<{'level':'error','msg':'hunter22'}>";

        assertThat(read("{'PRIORITY':'6','MESSAGE':" + line + "}\n{'schema':{},'payload':" + line + "}")).hasSize(2);
        assertThat(lastRows).doesNotContain("hunter22");
    }

    @Test
    void aTextIsCutUpWithoutWhatRedactFindsInIt() throws Exception {
        use(Signal.LOGS, "redact: {find: [card, email], patterns: {pin: \"'message':'pin \\\\d+\"}}");

        assertThat(read("""
                {'PRIORITY':'6','MESSAGE':<{'level':'error','msg':'to ann@example.com'}>}
                {'PRIORITY':'6','MESSAGE':<{'level':'error','msg':'m','n':4111111111111111}>}
                {'resourceId':'r','category':'c','properties':'{^level^:^Error^,^message^:^pin 4711^}'}"""))
                .containsExactly("- 17 to <email> [PRIORITY]", "- 17 m [PRIORITY, n]",
                        "- 17 <pin> [category, properties, resourceId]");
        assertThat(lastRows).contains("n=<card>").doesNotContain("4111111111111111", "pin 4711");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`',
            textBlock = """
                    {'@timestamp':'DAYT08:45:00Z','message':<{'@timestamp':'DAYT08:15:00Z','status':200}>}  | 08:15:00Z
                    {'time':'DAYT08:45:00Z','stream':'stdout','log':<{'time':'DAYT09:15:00+01:00','n':1}>}  | 08:15:00Z
                    {'ts':EPOCH,'program':'p','level':'info','msg':< {'time':'DAYT08:15:00Z','n':1}>}       | 08:15:00Z
                    {'ts':EPOCH,'log':<{'@timestamp':'DAYT08:45:00Z','message':<{'t':'DAYT08:15:00Z'}>}>}   | 08:15:00Z
                    {'@timestamp':'DAYT08:45:00Z','message':<{'time':'2001-03-04T08:15:00Z','status':200}>} | 08:45:00Z
                    {'@timestamp':'DAYT08:45:00Z','message':<{'time':'DAY 09:45:00','status':200}>}         | 08:45:00Z
                    {'time':'DAYT08:45:00Z','level':'info','message':<{'time':'DAYT08:15:00Z','n':1}>}      | 08:45:00Z
                    {'time':'DAYT08:45:00Z','log':<{'start_time':'DAYT08:15:00Z','response_code':200}>}     | 08:15:00Z
                    {'time':'DAYT08:45:00Z','log':<{'order':7,'created':'2024-03-01T10:00:00Z'}>}           | 08:45:00Z
                    {'time':'DAYT08:45:00Z','log':<{'booking':7,'time':'DAYT09:22:00Z'}>}                   | 08:45:00Z
                    """)
    void aLineWithoutALevelKeepsItsOwnTimeIfTheNodeAcceptsIt(String line, String time) throws Exception {
        for (String rules : List.of("drop: []", "parse: [{}]")) {
            use(Signal.LOGS, rules);
            source.batches.clear();

            assertThat(read(line)).as(rules).singleElement().asString().startsWith(time);
        }
    }

    @Test
    void theTimeOfShippingBecomesTheObservedTime() throws Exception {
        read("{'ts':EPOCH.123456789,'message':<{'time':'DAYT08:15:00Z','status':200}>}");

        assertThat(rows()).extracting("observed_time")
                .containsExactly(DAY.atTime(10, 0).toEpochSecond(ZoneOffset.UTC) * 1_000_000_000 + 123_456_789);
    }

    @Test
    void parseStillGetsTheWholeText() throws Exception {
        use(Signal.LOGS, "parse: [{format: auto}]");

        assertThat(read("{'PRIORITY':'6','MESSAGE':<{'level':'error','msg':'a=1 msg=b'}>}"))
                .containsExactly("- 17 a=1 msg=b [level]");
    }

    @ParameterizedTest
    @ValueSource(strings = {"drop", "reject"})
    void aSchemaLosesNoFurtherFieldOrRow(String unknown) throws Exception {
        use(Signal.LOGS, "drop: []", "validation.schemas: [{tenant: acme, signal: logs, unknown: " + unknown
                + ", attributes: {facility: string, level: string}}]");

        assertThat(read("""
                {'PRIORITY':'6','MESSAGE':<{'level':'error','msg':'m','a':1}>}
                {'severity':'info','facility':'user','level':'error','msg':'m'}"""))
                .containsExactly("- 17 {'level':'error','msg':'m','a':1} []", "- 17 m [facility, level]");
    }

    private List<String> read(String lines) throws Exception {
        source.export(ACME, Signal.LOGS, RequestEncoding.NDJSON, json(lines).getBytes(UTF_8));
        var rows = rows();
        lastRows = rows.toString();
        return rows.stream().map(row -> "%s %s %s %s".formatted(
                row.get("time") instanceof Long time ? Instant.EPOCH.plusNanos(time) : "-", row.get("severity"),
                row.get("body") instanceof String body ? body : "",
                new TreeMap<>((Map<?, ?>) row.get("attributes")).keySet())
                .replace(DAY + "T", "").replace('\'', '^').replace('"', '\'')).toList();
    }

    private static String json(String lines) {
        String text = lines.replace('\'', '"').replace('^', '\'').replace("DAY", DAY.toString())
                .replace("SLASHES", DAY.format(DateTimeFormatter.ofPattern("M/d/yyyy")))
                .replace("EPOCH", Long.toString(DAY.atTime(10, 0).toEpochSecond(ZoneOffset.UTC)));
        for (int from = text.lastIndexOf('<'); from >= 0; from = text.lastIndexOf('<')) {
            int to = text.indexOf('>', from);
            String content = text.substring(from + 1, to).replace("\\", "\\\\").replace("\"", "\\\"");
            text = text.substring(0, from) + '"' + content + '"' + text.substring(to + 1);
        }
        return text;
    }
}
