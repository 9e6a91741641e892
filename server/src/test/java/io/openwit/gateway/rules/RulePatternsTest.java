package io.openwit.gateway.rules;

import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.config.check.CrossKeyChecks;
import io.openwit.model.Signal;
import io.openwit.rules.redact.CustomRedactionPattern;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The regular expressions of rules, from the configuration to the batches of a gateway.
class RulePatternsTest extends CheckedShapingFixture {
    @ParameterizedTest
    @CsvSource(delimiter = ';', quoteCharacter = '~', textBlock = """
            not regexp_matches(body, 'ERROR|Error|[Ee]xception') ; unhandled exception in pay ; paid
            regexp_matches(body, '[Dd]ebug|D\\d{4}')             ; order 7fd4821a failed      ; code D4821
            regexp_matches(body, '(?:D|d)ebug|D\\d{4}')          ; order 7fd4821a failed      ; code D4821
            regexp_matches(body, '(?i:skip)|S\\d')               ; ſ3 and s3 failed           ; ſkip
            regexp_matches(body, '(?i)trace|debug(?-i)|D\\d')    ; d4 failed                  ; DEBUG
            regexp_matches(body, 'x[Kk]|xE')                     ; x\u212a                    ; xk
            regexp_matches(body, 'x[Aa]{2}b|xA{2}c')             ; xaac                       ; xAAc
            regexp_matches(body, '[Éé]tat|É\\d')                 ; é1                         ; état
            regexp_matches(body, '[+-[:alpha:]x|\\Q[|\\E')       ; (x                         ; [|
            """)
    void eachAlternativeHasItsOwnCase(String where, String kept, String discarded) throws Exception {
        use(Signal.LOGS, "discard: [{signal: logs, where: '" + where.replace("'", "''") + "'}]");

        assertThat(stored(request("shop", log(kept), log(discarded)))).extracting("body").containsExactly(kept);
    }

    @Test
    void redactMasksEachAlternativeInItsOwnCase() throws Exception {
        use(Signal.LOGS, "redact.patterns.id: '(PIN|PAN|[Pp]assport) \\w+'");

        assertThat(stored(request("shop", log("passport C01X00T47, pIN 1")))).extracting("body")
                .containsExactly("<id>, pIN 1");
    }

    @Test
    void parseFindsEachAlternativeInItsOwnCase() throws Exception {
        use(Signal.LOGS, "parse: [{pattern: '(?P<outcome>FAILED|[Ff]inished)'}]");

        assertThat(stored(request("shop", log("job finished")))).extracting("attributes")
                .containsExactly(Map.of("outcome", "finished"));
    }

    @Test
    void theLimitsApplyToAPatternAsItIsWritten() {
        assertThat(CustomRedactionPattern.of("[ab]|".repeat(199) + "c").pattern().matches("c")).isTrue();
        assertThat(CustomRedactionPattern.of("(?:[ab][cd]){100}|[ef]{900}[gh]{850}").isCostly()).isTrue();
        assertThat(CustomRedactionPattern.of("(?:[ab][cd]){60}|c").isCostly()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "normalisation.set: [{signal: traces, columns: {name: {sql: \"%s\"}}}]",
        "normalisation.set: [{signal: traces, where: \"%s = 'a'\", attributes: {a: b}}]",
        "normalisation.discard: [{signal: traces, where: \"lower(%s) = 'a'\"}]",
        "derive.spans: {by: [\"%s as route\"]}",
        "derive.counts: [{name: n, signal: traces, by: [\"%s as route\"]}]",
        "outputs: [{name: a, otlp.endpoint: 'http://127.0.0.1:1', select.where.traces: \"%s = 'a'\"}]",
        "outputs: [{name: a, otlp.endpoint: 'http://127.0.0.1:1', select.cap: [{signal: metrics, per_minute: 1,"
                + " by: [\"%s\"]}]}]",
        "outputs: [{name: a, otlp.endpoint: 'http://127.0.0.1:1', select.cap: [{signal: metrics, per_minute: 1,"
                + " by: [name], where: \"%s = 'a'\"}]}]"
    })
    void aDollarThatSeemsToNameAGroupGetsAWarning(String yaml) throws Exception {
        for (String replacement : List.of("$1/{id}", "$$1", "$${1}", "$${path}", "$path/", "$<path>", "$0", "$&")) {
            assertThat(warnings(yaml, replacement)).as(replacement).singleElement().asString().contains("write \\1");
        }
        for (String replacement : List.of("\\\\1/{id}", "$", "$5", "$other")) {
            assertThat(warnings(yaml, replacement)).as(replacement).isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', quoteCharacter = '~',
            textBlock = """
                    normalisation.discard: [{signal: logs, where: "not regexp_matches(body, '%s') or false"}]
                    normalisation.set: [{signal: logs, where: "regexp_matches(body, '%s')", attributes: {a: b}}]
                    normalisation.set: [{signal: logs, attributes: {a: {sql: "regexp_extract(body, '%s')"}}}]
                    derive.spans: {by: ["regexp_extract(name, '%s')"]}
                    outputs: [{name: a, otlp.endpoint: 'http://127.0.0.1:1', select.drop_traces.logs: "regexp_matches(body, '%s')"}]
                    normalisation.parse: [{pattern: '%s(?P<a>b)'}]
                    normalisation.redact.patterns.own: '%s'
                    derive.counts: [{name: n, signal: logs, where: "regexp_matches(body, '%s')"}]
                    outputs: [{name: a, otlp.endpoint: 'http://127.0.0.1:1', select.where.logs: "regexp_matches(body, '%s')"}]
                    """)
    void aCostlyPatternGetsAWarning(String yaml) throws Exception {
        for (String pattern : List.of("word.{1,500}7", "^.*a[^b]{300}", "^.{1,500}7", "[0-9a-f]{64}.*a+",
                "^[^|]{1,500}word", "^a,[*+].{1,500}7", "^.{1,500}7|[a]")) {
            assertThat(CrossKeyChecks.warnings(config(yaml.formatted(pattern)), Instant.EPOCH))
                    .filteredOn(warning -> warning.contains("costly") && warning.contains(pattern))
                    .hasSize(pattern.startsWith("word") || pattern.startsWith("^.*") || pattern.endsWith("]") ? 1 : 0);
        }
    }

    private List<String> warnings(String yaml, String replacement) throws Exception {
        String call = "regexp_replace(name, '(?P<path>/orders)/[0-9]+', '" + replacement + "')";
        return CrossKeyChecks.warnings(config(yaml.formatted(call)), Instant.EPOCH).stream()
                .filter(warning -> warning.contains("regexp_replace")).toList();
    }
}
