package io.openwit.gateway.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.openwit.base.keys.Config;
import io.openwit.config.rules.CrossKeyChecks;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The warnings for configurations that meant something else in 0.5.0.
class ChangedMeaningsTest extends ShapingFixture {
    private List<String> warnings(String entry, String key) throws Exception {
        Config config = config("normalisation.parse: [" + entry + "]\n" + (key.matches("select.*|signals.*")
                ? "outputs: [{name: o, otlp.endpoint: 'http://127.0.0.1:1', " + key + "}]"
                : key));
        return CrossKeyChecks.warnings(config, Instant.EPOCH).stream().filter(line -> line.contains("0.5.0")).toList();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`',
            textBlock = """
                    normalisation.discard: [{signal: logs, where: "body like '%a%'"}]              | discard entry 1
                    normalisation.set: [{signal: logs, where: "lower(body) = 'a'", resource: {a: b}}] | set entry 1
                    normalisation.set: [{signal: logs, attributes: {a: {sql: "left(body, 9)"}}}]   | set entry 1
                    select.where.logs: "contains(body, 'a')"                                       | select.where.logs of the output o
                    select.keep_traces.logs: "body = 'a'"                                          | select.keep_traces.logs
                    select.drop_traces.logs: "body = 'a'"                                          | select.drop_traces.logs
                    select.cap: [{signal: logs, by: [log_pattern(body)], per_minute: 1}]           | select.cap
                    select.cap: [{signal: logs, where: "body = 'a'", by: [a], per_minute: 1}]      | select.cap
                    derive.counts: [{name: n, signal: logs, where: "body = 'a'"}]                  | n of derive.counts
                    derive.counts: [{name: n, signal: logs, by: [body]}]                           | n of derive.counts
                    derive.counts: [{name: n, signal: logs, by: [log_pattern(body) as p]}]         | n of derive.counts
                    normalisation.discard: [{signal: logs, where: "service_name = 'db'"}]          | discard entry 1
                    normalisation.discard: [{signal: logs, where: "attributes['path'] = '/'"}]     | discard entry 1
                    validation.schemas: [{tenant: a, signal: logs, attributes: {n: int}}]          | validation.schemas
                    validation.type_conflicts: reject                                              | validation.type_conflicts
                    """)
    void autoGetsAWarningWhereLogfmtMatters(String key, String place) throws Exception {
        for (String entry : List.of("{}", "{format: auto}")) {
            assertThat(warnings(entry, key)).singleElement().asString()
                    .contains(".yaml:1: parse entry 1", place, "[json, text]", "[json, logfmt, text]");
        }
        for (String entry : List.of("{format: [json, text]}", "{format: [json, logfmt, text]}", "{format: logfmt}",
                "{pattern: '(?P<a>b)'}")) {
            assertThat(warnings(entry, key)).isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`',
            textBlock = """
                    {format: text}         | select.sample: 0.1                                            | keep_traces.logs
                    {}                     | select.keep_traces.spans: "status_code = 2"                   | keep_traces.logs
                    {format: [json, text]} | select.sample: 0.1                                            | keep_traces.logs
                    {format: text}         | select.sample: 0.1, select.keep_traces.logs: "severity >= 17" |
                    {format: text}         | select.sample: 0.1, select.sample_by: trace_id                |
                    {format: text}         | select.sample: 1                                              |
                    {format: text}         | signals: [traces], select.sample: 0.1                         |
                    {format: json}         | select.sample: 0.1                                            |
                    {pattern: '(?P<a>b)'}  | select.sample: 0.1                                            |
                    {format: text}         | select.where.logs: "trace_id is null"                         | format: [text]
                    {format: [text]}       | select.where.logs: "trace_id is null"                         |
                    {}                     | select.where.traces: "trace_id is null"                       |
                    {where: "body = 'a'"}  | select.where.logs: "attributes['body'] = 'body'"              |
                    """)
    void theTraceIdsOfTextsGetAWarningWhereTheyMatter(String entry, String key, String advice) throws Exception {
        assertThat(warnings(entry, key)).hasSize(advice == null ? 0 : 1).allMatch(line -> line.contains(advice));
    }

    @ParameterizedTest
    @ValueSource(strings = {"[]", "[auto, text]", "[json, xml]", "[[json]]"})
    void aListHasOnlySingleFormats(String list) {
        assertThatThrownBy(() -> config("normalisation.parse: [{format: " + list + "}]")).hasMessageContaining("json");
    }
}
