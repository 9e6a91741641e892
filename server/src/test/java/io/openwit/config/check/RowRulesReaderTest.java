package io.openwit.config.check;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.openwit.gateway.rules.RowRuleSet;
import io.openwit.gateway.rules.RowRuleSettings;
import io.openwit.gateway.rules.RowRulesReader;
import io.openwit.keys.Config;
import io.openwit.keys.ConfigException;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.rules.AttributeNormalisation;
import io.openwit.rules.AttributeNormalisation.KeyCase;
import io.openwit.rules.DeclaredAttributeSchema;
import io.openwit.rules.DeclaredAttributeSchema.Declared;
import io.openwit.rules.DeclaredAttributeSchema.Type;
import io.openwit.rules.DeclaredAttributeSchema.Unknown;
import io.openwit.rules.RowRules;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RowRulesReaderTest {
    private static final TenantId ACME = new TenantId("acme");
    private static final TenantId OTHER = new TenantId("other");

    private static final String MANUAL = """
            validation:
              schemas:                                  # the first entry that matches tenant and signal counts
                - tenant: acme
                  signal: logs
                  attributes:
                    http.status_code: int               # string, int, double or bool
                    user.id: {type: string, required: true}
                    plan: {type: string, values: [free, pro]}
                  unknown: keep                         # attributes that are not listed: keep, drop or reject
              type_conflicts: count
            normalisation:
              drop: [password, "internal.*"]
              hash: [user.email]
              hash_algorithm: plain_sha256
              rename: {http.status_code: http.response.status_code}
              semantic_conventions: false
              keys: keep
            """;

    @TempDir
    private Path directory;

    private Path file;

    @Test
    void theExampleOfTheManualIsRead() throws Exception {
        RowRules rules = book(MANUAL).of(ACME, Signal.LOGS);

        assertThat(rules.schema()).contains(new DeclaredAttributeSchema(
                Map.of(
                        "http.status_code", new Declared(Type.INT, false, List.of()),
                        "user.id", new Declared(Type.STRING, true, List.of()),
                        "plan", new Declared(Type.STRING, false, List.of("free", "pro"))),
                Unknown.KEEP));
        assertThat(rules.rejectConflicts()).isFalse();
        assertThat(rules.normalisation()).isEqualTo(new AttributeNormalisation(
                List.of("password", "internal.*"),
                List.of("user.email"),
                Map.of("http.status_code", "http.response.status_code"),
                KeyCase.KEEP, true));
    }

    @Test
    void theFirstSchemaThatMatchesTenantAndSignalApplies() throws Exception {
        RowRuleSet book = book("""
                validation.schemas:
                  - {tenant: acme, signal: logs, attributes: {a: int}}
                  - {tenant: "*", signal: logs, attributes: {a: bool}}
                  - {tenant: "*", signal: traces, attributes: {a: double}}
                """);

        assertThat(typeOfA(book.of(ACME, Signal.LOGS))).contains(Type.INT);
        assertThat(typeOfA(book.of(OTHER, Signal.LOGS))).contains(Type.BOOL);
        assertThat(typeOfA(book.of(ACME, Signal.TRACES))).contains(Type.DOUBLE);
        assertThat(typeOfA(book.of(ACME, Signal.METRICS))).isEmpty();
    }

    @Test
    void theRulesOfATenantAreOneObject() throws Exception {
        RowRuleSet book = book(MANUAL);

        assertThat(book.of(ACME, Signal.LOGS)).isSameAs(book.of(new TenantId("acme"), Signal.LOGS));
        assertThat(book.of(OTHER, Signal.LOGS)).isSameAs(book.of(new TenantId("third"), Signal.LOGS));
        assertThat(book("{}").of(ACME, Signal.LOGS)).isSameAs(RowRules.NONE);
    }

    @Test
    void everyMistakeIsFoundInOneRunWithItsLine() throws IOException {
        assertThat(errors("""
                validation:
                  schemas:
                    - tenant: acme
                      signal: logs
                      attributes:
                        http.status_code: integer
                        user.id: {type: string, requird: true}
                        plan: {type: string, required: true, values: []}
                        size: {type: int, values: [1, x]}
                        name: {required: yes}
                        list: [int]
                      unknown: refuse
                    - {tenant: "*", signal: traces}
                    - {tenant: acme, signal: traces}
                    - {tenant: acme, signal: events}
                    - {tenant: a/b, signal: logs}
                    - {signal: logs}
                  type_conflicts: ignore
                normalisation:
                  drop: [password, "a*b", "internal.*"]
                  rename:
                    same: same
                    a: b
                    b: c
                    c: a
                    internal.id: id
                    empty: ""
                  keys: upper
                  dorp: [x]
                """))
                .containsExactlyInAnyOrder(
                        file + ":6: validation.schemas: the type of http.status_code must be string, int, double or bool,"
                                + " not \"integer\"",
                        file + ":7: validation.schemas: unknown key requird; the nearest known one is required",
                        file + ":8: validation.schemas: plan: values allows no value: list the allowed ones, or remove it",
                        file + ":9: validation.schemas: size: each of its values must be an int, not \"x\"",
                        file + ":10: validation.schemas: name needs type: string, int, double or bool",
                        file + ":11: validation.schemas: the type of list must be string, int, double or bool, not a list",
                        file + ":12: validation.schemas: unknown must be keep, drop or reject, not \"refuse\"",
                        file + ":14: validation.schemas: no row can match this schema, because the one in line 13 comes"
                                + " first and matches all tenants and traces: remove one, or put the one for a single tenant"
                                + " first",
                        file + ":15: validation.schemas: no such signal: events (logs, traces or metrics)",
                        file + ":16: validation.schemas: a tenant name has 1 to 64 characters of A-Z a-z 0-9 _ -",
                        file + ":17: validation.schemas: a schema needs tenant",
                        file + ":18: validation.type_conflicts must be count or reject, not \"ignore\"",
                        file + ":20: normalisation.drop: each entry must be a key, or the beginning of keys with one * at"
                                + " its end, such as internal.*, not \"a*b\"",
                        file + ":22: normalisation.rename.same renames the key to itself: remove it",
                        file + ":23: normalisation.rename.a renames in a circle: a → b → c → a: remove one of these renames",
                        file + ":26: normalisation.rename.internal.id has no effect, because normalisation.drop has"
                                + " internal.*: remove one of the two",
                        file + ":27: normalisation.rename.empty must be the new name of the key, not \"\"",
                        file + ":28: normalisation.keys must be keep or lowercase or snake_case, not \"upper\"",
                        file + ":29: unknown key normalisation.dorp; the nearest known one is normalisation.drop");
    }

    @Test
    void aKeyThatIsBothDroppedAndRenamedIsAMistake() throws IOException {
        assertThat(errors("""
                normalisation:
                  drop: [password, "internal.*"]
                  rename: {internal.id: id, password: secret, pass: word}
                """))
                .containsExactly(
                        file + ":3: normalisation.rename.internal.id has no effect, because normalisation.drop has"
                                + " internal.*: remove one of the two",
                        file + ":3: normalisation.rename.password has no effect, because normalisation.drop has password:"
                                + " remove one of the two");
    }

    @Test
    void theCommandLineSetsSimpleRules() throws Exception {
        Config config = CrossKeyChecks.read(
                Optional.empty(),
                List.of(
                        "normalisation.drop=password,internal.*",
                        "normalisation.rename.http.status_code=status",
                        "normalisation.keys=snake_case",
                        "validation.type_conflicts=reject",
                        "validation.schemas=[{tenant: acme, signal: logs, attributes: {a: int}}]"),
                Optional.empty(),
                _ -> null);

        RowRules rules = RowRulesReader.book(config).of(ACME, Signal.LOGS);
        assertThat(rules.rejectConflicts()).isTrue();
        assertThat(typeOfA(rules)).contains(Type.INT);
        assertThat(rules.normalisation()).isEqualTo(new AttributeNormalisation(
                List.of("password", "internal.*"), List.of(), Map.of("http.status_code", "status"),
                KeyCase.SNAKE_CASE, true));
    }

    @Test
    void learnedTypesGetAWarningOnlyInACluster() throws Exception {
        String rule = "validation.type_conflicts: reject\n";

        assertThat(CrossKeyChecks.warnings(read(rule), Instant.now())).isEmpty();
        assertThat(CrossKeyChecks.warnings(read(rule + "networking.gossip.seeds: [127.0.0.1:7946]"), Instant.now()))
                .anySatisfy(text -> assertThat(text).contains("each gateway learns the types", "validation.schemas"));
    }

    @Test
    void redactGetsAWarningIfTheNodeSharesItsStorageButNoKey() throws Exception {
        String rule = "normalisation.redact.find: [ip]\n";

        assertThat(CrossKeyChecks.warnings(read(rule), Instant.now())).isEmpty();
        assertThat(CrossKeyChecks.warnings(read(rule + "handoff.flight.endpoint: grpc://127.0.0.1:9401"),
                Instant.now())).anySatisfy(text -> assertThat(text).contains("counts twice", "hash_key_file"));
    }

    @Test
    void aLimitOfValuesAboveThatOfARowGetsAWarning() throws Exception {
        assertThat(CrossKeyChecks.warnings(read("validation.max_value_bytes: 3MiB"), Instant.now())).isEmpty();
        assertThat(CrossKeyChecks.warnings(read("validation.max_value_bytes: 16MiB"), Instant.now())).singleElement()
                .asString().contains("validation.max_value_bytes is above the limit of a row, which is 3MiB");
    }

    @Test
    void trueAndFalseMayHaveCapitalsAsInYaml() throws Exception {
        String rules =
                """
                        normalisation.nested: %s
                        validation.schemas: [{tenant: a, signal: logs, attributes: {a: {type: bool, required: %1$s, values: [%2$s]}}}]
                        """;
        Config usual = read(rules.formatted("true", "false"));

        for (Config other : List.of(read(rules.formatted("TRUE", "FALSE")), read(rules.formatted("True", "False")))) {
            assertThat(other.get(RowRuleSettings.NESTED)).isTrue();
            assertThat(other.get(RowRuleSettings.SCHEMAS)).isEqualTo(usual.get(RowRuleSettings.SCHEMAS));
        }
    }

    @Test
    void theRulesAreShownAsTheyCanBeWritten() throws Exception {
        Config config = read(MANUAL);

        assertThat(shown(config, "validation.schemas")).isEqualTo("[{tenant: acme, signal: logs, attributes:"
                + " {http.status_code: int, plan: {type: string, values: [free, pro]}, user.id: {type: string, required:"
                + " true}}, unknown: keep}]");
        assertThat(shown(config, "normalisation.rename.http.status_code")).isEqualTo("http.response.status_code");
        assertThat(read("validation.schemas: " + shown(config, "validation.schemas")).get(RowRuleSettings.SCHEMAS))
                .isEqualTo(config.get(RowRuleSettings.SCHEMAS));
    }

    private static String shown(Config config, String name) {
        return config.settings().stream()
                .filter(setting -> setting.name().equals(name))
                .findFirst()
                .orElseThrow()
                .shown();
    }

    @Test
    void oldNamesOfTheSemanticConventionsBecomeStableUnlessTheOperatorRenamesThem() throws Exception {
        Map<String, String> rename = book("""
                normalisation:
                  semantic_conventions: true
                  rename: {http.method: verb, url.full: link}
                """).of(ACME, Signal.TRACES).normalisation().rename();

        assertThat(rename)
                .containsEntry("http.status_code", "http.response.status_code")
                .containsEntry("http.method", "verb")
                .containsEntry("url.full", "link")
                .containsEntry("http.url", "link");
    }

    @Test
    void dropAndHashRulesAlsoApplyToTheOldNamesOfAnAttribute() throws Exception {
        AttributeNormalisation normalisation = book("""
                normalisation: {semantic_conventions: true, drop: ["url.*"], hash: [client.address]}
                normalisation.hash_algorithm: plain_sha256
                """).of(ACME, Signal.TRACES).normalisation();

        assertThat(normalisation.drop()).contains("url.*", "http.url", "http.scheme").doesNotContain("http.method");
        assertThat(normalisation.hash()).containsExactly("client.address", "http.client_ip");
    }

    @Test
    void withoutDropAndHashTheDefaultOfNestedAddsNoRules() throws Exception {
        assertThat(book("admin.port: 1").of(ACME, Signal.LOGS)).isSameAs(RowRules.NONE);
    }

    @Test
    void hashWithoutAKeyIsAnErrorThatShowsHowToMakeOne() throws Exception {
        for (String rules : List.of("{hash: [pin]}", "{hash: [pin], hash_key_file: ''}", "{redact.with: hash}",
                "{redact.with: hash, hash_algorithm: plain_sha256}")) {
            assertThat(errors("normalisation: " + rules)).singleElement().asString().startsWith(file + ":1: ")
                    .contains("`openssl rand -hex 32 > hash.key`", "`normalisation.hash_key_file: hash.key`");
        }
        assertThat(errors("normalisation.hash: [pin]\ndeployment.role: ingest").getFirst())
                .contains("normalisation.hash needs a key", "`normalisation.hash_algorithm: plain_sha256`");
    }

    @Test
    void thePlainHashIsChosenByNameAndTakesNoKey() throws Exception {
        String plain = "normalisation: {hash: [pin], hash_algorithm: plain_sha256}\n";

        assertThat(book(plain).of(ACME, Signal.LOGS).normalisation().hashKey()).isEmpty();
        assertThat(CrossKeyChecks.warnings(read(plain), Instant.now())).isEmpty();
        assertThat(errors(plain + "normalisation.hash_key_file: hash.key")).singleElement().asString()
                .contains("plain_sha256, which uses no key", "remove one of the two");
    }

    private static Optional<Type> typeOfA(RowRules rules) {
        return rules.schema().map(schema -> schema.attributes().get("a")).map(Declared::type);
    }

    private RowRuleSet book(String yaml) throws Exception {
        return RowRulesReader.book(read(yaml));
    }

    private Config read(String yaml) throws IOException, ConfigException {
        file = Files.writeString(directory.resolve("openwit.yaml"), yaml);
        return CrossKeyChecks.read(Optional.of(file), List.of(), Optional.empty(), _ -> null);
    }

    private List<String> errors(String yaml) throws IOException {
        return catchThrowableOfType(ConfigException.class, () -> read(yaml)).errors();
    }
}
