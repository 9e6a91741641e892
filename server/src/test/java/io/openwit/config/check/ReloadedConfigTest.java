package io.openwit.config.check;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import io.opentelemetry.api.OpenTelemetry;
import io.openwit.archive.ArchiveSettings;
import io.openwit.config.ConfigKeys;
import io.openwit.gateway.rules.RowRulesReader;
import io.openwit.keys.Config;
import io.openwit.model.Clocks;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.output.OutputConfigEntry;
import io.openwit.reload.ReloadRequests;
import io.openwit.reload.WatchedConfigFiles;
import io.openwit.rules.RowRules;
import io.openwit.stepper.Stepper;
import io.openwit.telemetry.Telemetry;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReloadedConfigTest {
    private static final TenantId ACME = new TenantId("acme");
    private static final String OUTPUT =
            "outputs: [{name: a, otlp: {endpoint: 'http://a.example', headers: {Key: one}}}]\n";

    @TempDir
    private Path directory;

    private final ManualClocks clocks = new ManualClocks();
    private final Telemetry telemetry = new Telemetry(clocks, OpenTelemetry.noop());
    private Path file;
    private ReloadedConfig reloaded;
    private Stepper watch;

    private static final class ManualClocks implements Clocks {
        private long nanos;

        @Override
        public long wallNanos() {
            return nanos;
        }

        @Override
        public long monotonicNanos() {
            return nanos;
        }
    }

    @BeforeEach
    void start() throws Exception {
        file = directory.resolve("openwit.yaml");
        startWith("normalisation.drop: [a]\nadmin.port: 1\n");
    }

    private void startWith(String yaml) throws Exception {
        startWith(yaml, List.of("normalisation.hash=h", "normalisation.hash_algorithm=plain_sha256"));
    }

    private void startWith(String yaml, List<String> sets) throws Exception {
        Files.writeString(file, yaml);
        Config config = CrossKeyChecks.read(Optional.of(file), sets, Optional.empty(), _ -> null);
        reloaded = new ReloadedConfig(config, telemetry);
        watch = reloaded.watch(clocks).orElseThrow();
    }

    private RowRules current() {
        return reloaded.of(ACME, Signal.LOGS);
    }

    /// Replaces the file by renaming.
    private void replace(String yaml) throws IOException {
        Files.move(Files.writeString(directory.resolve("next.yaml"), yaml), file, StandardCopyOption.ATOMIC_MOVE);
        checkTwice();
    }

    /// Writes the file in place, and lets the node look at it twice: it waits until the file stays the same.
    private void change(String yaml) throws IOException {
        Files.writeString(file, yaml);
        checkTwice();
    }

    private void checkTwice() {
        for (int look = 0; look < 2; look++) {
            clocks.nanos += WatchedConfigFiles.CHECK_NANOS;
            watch.step();
        }
    }

    @Test
    void aKeyForRowsIsReloadedExactlyIfTheReferenceSaysSo() {
        assertThat(ConfigKeys.all()).filteredOn(key -> key.name().matches("(validation|normalisation)\\..*"))
                .allSatisfy(key -> assertThat(RowRulesReader.isReloaded(key.name()))
                        .withFailMessage("%s: a key in RowRuleSettings.SECTION is reloaded, and its description must"
                                + " say \"read again when the file changes\"; a key that needs a restart belongs in"
                                + " RowRuleSettings.LIMITS", key.name())
                        .isEqualTo(key.doc().contains("read again when")));
    }

    @Test
    void aRequestFindsAChangeThatKeptTheSizeAndTimeOfTheFile() throws Exception {
        FileTime modified = Files.getLastModifiedTime(file);
        Files.setLastModifiedTime(Files.writeString(file, "normalisation.drop: [b]\nadmin.port: 1\n"), modified);

        ReloadRequests.add();
        checkTwice();

        assertThat(current().normalisation().drop()).containsExactly("b");
    }

    @Test
    void aShortKeyOrAFileThatIsCutOffBeforeRedactLeavesTheOldRulesInForce() throws Exception {
        startWith("normalisation.drop: [a]\n", List.of());
        change("normalisation:\n  drop: [a]\n  redact:\n    find: [ip]\n");

        change("normalisation:\n  drop: [a]\n  redact:\n");
        assertThat(telemetry.alarms().standing().get("config-file"))
                .contains("removes or alters normalisation.redact.find");
        change("normalisation.hash_key_file: " + Files.writeString(directory.resolve("key"), "short") + "\n");
        assertThat(telemetry.alarms().standing().get("config-file")).contains(":1: ", "fewer than 16 bytes");
        assertThat(current().normalisation().redaction().isOn()).isTrue();
    }

    @Test
    void aFileThatLosesTheKeyOfHashLeavesTheOldRulesInForce() throws Exception {
        Path key = Files.writeString(directory.resolve("key"), "5e".repeat(32));
        startWith("normalisation.hash: [a]\nnormalisation.hash_key_file: " + key + "\n", List.of());

        change("normalisation.hash: [a]\n");

        assertThat(telemetry.alarms().standing().get("config-file")).contains("normalisation.hash needs a key");
        assertThat(current().normalisation().hashKey()).isPresent();
    }

    @Test
    void changedRulesTakeEffectWithoutARestart() throws Exception {
        assertThat(current().normalisation().drop()).containsExactly("a");

        change("normalisation.drop: [a, b]\nadmin.port: 1\n");

        assertThat(current().normalisation().drop()).containsExactly("a", "b");
        assertThat(current().normalisation().hash()).as("set on the command line").containsExactly("h");
    }

    @Test
    void aFileWithAnyMistakeLeavesTheOldRulesInForceAndRaisesAnAlarm() throws Exception {
        RowRules before = current();

        change("normalisation.drop: [a, b]\nadmin.prot: 1\n");

        assertThat(current()).isSameAs(before);
        assertThat(telemetry.alarms().standing().get("config-file"))
                .startsWith(file + ":2: unknown key admin.prot")
                .endsWith("what was read before stays in force");

        change("normalisation.drop: [a, b, c]\nadmin.port: 1\n");

        assertThat(current().normalisation().drop()).hasSize(3);
        assertThat(telemetry.alarms().standing()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "\n \n", "# written by the deployment\n", "---\n", "{}", "normalisation:\n"})
    void aFileWithoutKeysLeavesTheOldRulesInForceAndRaisesAnAlarm(String emptied) throws Exception {
        RowRules before = current();

        replace(emptied);

        assertThat(current()).isSameAs(before);
        assertThat(telemetry.alarms().standing().get("config-file")).startsWith(file + ": the file has no keys");

        replace("normalisation.drop: []\n");

        assertThat(current().normalisation().drop()).isEmpty();
        assertThat(telemetry.alarms().standing()).doesNotContainKey("config-file");
    }

    @Test
    void aFileThatIsCutOffAtAnyByteLetsNoSecretThrough() throws Exception {
        String whole = """
                archive.enabled: false
                normalisation:
                  drop:
                    - a
                    - password # of the shop
                  nested: true
                admin.port: 9600 # the default
                """;
        change(whole);
        RowRules before = current();

        for (int length = 0; length < whole.length(); length++) {
            change(whole.substring(0, length));

            assertThat(current()).as(whole.substring(0, length)).isSameAs(before);
            change(whole);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"normalisation.drop:\n", "admin.port: 2\nnormalisation: # rules\n\n", "admin.port: 1"})
    void aFileThatSeemsCutOffRaisesAnAlarmUntilItHasTheEndOfADocument(String cut) throws Exception {
        change(cut);

        assertThat(current().normalisation().drop()).containsExactly("a");
        assertThat(telemetry.alarms().standing().get("config-file"))
                .startsWith(file + ": the file may be cut off");

        change(cut + "\n...\n");

        assertThat(current().normalisation().drop()).isEmpty();
        assertThat(telemetry.alarms().standing()).doesNotContainKey("config-file");
    }

    @Test
    void aFileThatIsCutOffAfterAnyLineKeepsAllRulesAndOutputs() throws Exception {
        String whole = """
                admin.port: 1
                validation.schemas: [{tenant: "*", signal: logs, attributes: {code: int}}]
                normalisation:
                  parse: [{where: "service_name = 'a'", format: json}, {pattern: '^(?P<level>[a-z]+)'}]
                  discard: [{signal: logs, where: "regexp_matches(body, 'a+')"}]
                  set: [{signal: logs, where: severity > 1, attributes: {team: a, size: {sql: lower(body)}}}]
                  rename: {a: b}
                  redact.patterns: {pin: 'pin[0-9]+'}
                  drop:
                  - token
                  - password
                derive: {spans: {}, counts: [{name: errors, signal: logs, where: severity >= 17}]}
                outputs:
                - {name: a, otlp.endpoint: 'http://a.example'}
                - {name: b, otlp.endpoint: 'http://b.example'}
                """;
        startWith(whole);
        Config before = reloaded.config();

        for (int end = whole.indexOf('\n'); end < whole.length() - 1; end = whole.indexOf('\n', end + 1)) {
            change(whole.substring(0, end + 1));

            assertThat(reloaded.config().differences(before)).as(whole.substring(0, end)).isEmpty();
            assertThat(telemetry.alarms().standing()).containsKey("config-file");
        }
        change("# moved\n" + whole);
        assertThat(telemetry.alarms().standing()).isEmpty();
    }

    @Test
    void aNewRuleForSecretsAppliesWhileTheRestOfTheEditWaits() throws Exception {
        String outputs = "outputs: [{name: a, otlp.endpoint: 'http://%s.example', select.exclude: {user: [ceo]}}]\n";
        startWith("normalisation.drop: [a]\n" + outputs.formatted("one"));
        Config before = reloaded.config();

        change("normalisation.drop: [a, cvv]\n" + outputs.formatted("other"));
        checkTwice();

        assertThat(current().normalisation().drop()).containsExactly("a", "cvv");
        assertThat(reloaded.config().differences(before)).containsExactly("normalisation.drop");
        assertThat(telemetry.alarms().standing().get("config-file"))
                .contains("removes or alters outputs", "in force already");
    }

    @Test
    void aNewRuleForSecretsWaitsWithAChangedSelectionThatMayNeedTheOldValues() throws Exception {
        String outputs = "outputs: [{name: a, otlp.endpoint: 'http://one.example', select.exclude: {%s: [ceo]}}]\n";
        startWith("normalisation.drop: [a]\n" + outputs.formatted("user"));

        change("normalisation.drop: [a, user]\n" + outputs.formatted("role"));

        assertThat(current().normalisation().drop()).containsExactly("a");
        assertThat(telemetry.alarms().standing().get("config-file")).contains("removes or alters outputs")
                .doesNotContain("in force already");
    }

    @Test
    void aRequestConfirmsOnlyTheContentThatTheFileHasThen() throws Exception {
        change("admin.port: 1\nnormalisation.drop:\n- a\n- b\n- c\n");
        change("admin.port: 1\nnormalisation.drop:\n- a\n- b\n");
        assertThat(current().normalisation().drop()).containsExactly("a", "b", "c");

        ReloadRequests.add();
        checkTwice();
        assertThat(telemetry.alarms().standing()).isEmpty();
        change("admin.port: 1\nnormalisation.drop:\n- a\n");

        assertThat(current().normalisation().drop()).containsExactly("a", "b");
    }

    @Test
    void aNewFileThatStillGrowsDoesNotCountAsRenamed() throws Exception {
        Files.move(Files.writeString(directory.resolve("next.yaml"), ""), file, StandardCopyOption.ATOMIC_MOVE);
        checkTwice();

        change("admin.port: 1\n");

        assertThat(current().normalisation().drop()).containsExactly("a");
    }

    @Test
    void aFileWithTheEndOfADocumentHasToKeepIt() throws Exception {
        change("normalisation.drop:\n- a\n- b\n...\n");

        replace("normalisation.drop:\n- a\n");

        assertThat(current().normalisation().drop()).containsExactly("a", "b");
    }

    @ParameterizedTest
    @ValueSource(strings = {"admin.port: 1\n", "admin.port: 1\nnormalisation.drop:\n- a\n", "normalisation.drop: [a]"})
    void anOperatorCanDeleteTheLastRules(String edited) throws Exception {
        change("admin.port: 1\nnormalisation.drop:\n- a\n- b\n");

        replace(edited);

        assertThat(current().normalisation().drop()).doesNotContain("b");
        assertThat(telemetry.alarms().standing()).doesNotContainKey("config-file");
    }

    @Test
    void aFileThatIsGoneLeavesTheOldRulesInForceAndRaisesAnAlarm() throws Exception {
        RowRules before = current();

        Files.delete(file);
        clocks.nanos += WatchedConfigFiles.CHECK_NANOS;
        watch.step();

        assertThat(current()).isSameAs(before);
        assertThat(telemetry.alarms().standing().get("config-file")).contains("does not exist");
    }

    @Test
    void anAlarmNamesTheKeysThatNeedARestartAndTheRulesStayTheSameObjects() throws Exception {
        RowRules before = current();

        change("normalisation.drop: [a]\nadmin.port: 2\narchive.enabled: false\n");

        assertThat(current()).isSameAs(before);
        assertThat(reloaded.config().get(ArchiveSettings.ARCHIVE_ENABLED)).isTrue();
        assertThat(telemetry.alarms().standing()).containsExactly(
                entry("restart-needed", "changed keys take effect after a restart: admin.port, archive.enabled"));

        change("normalisation.drop: [a]\nadmin.port: 1\n");

        assertThat(telemetry.alarms().standing()).isEmpty();
    }

    @Test
    void anOutputFollowsTheFileAndOneThatHasOnlyMovedIsTheSame() throws Exception {
        startWith(OUTPUT);
        List<OutputConfigEntry> before = outputs();

        change("# moved\n" + OUTPUT);
        assertThat(outputs()).hasSize(1).isEqualTo(before);
        replace(OUTPUT.replace("one", "other"));

        assertThat(outputs()).hasSize(1).isNotEqualTo(before);
        assertThat(telemetry.alarms().standing()).isEmpty();
    }

    @Test
    void outputsThatGiveWayToStorageGoOnUntilTheRestart() throws Exception {
        startWith("handoff.enabled: false\n" + OUTPUT);

        change("handoff.enabled: true\n");

        assertThat(outputs()).hasSize(1);
        assertThat(telemetry.alarms().standing().get("restart-needed")).endsWith("handoff.enabled, outputs");
    }

    @Test
    void aFileThatIsCutOffWithinAnOutputLeavesTheOutputAsItIs() throws Exception {
        String whole = "outputs:\n- name: a\n  otlp:\n    endpoint: http://a.example:4318\n";
        startWith(whole);
        List<OutputConfigEntry> before = outputs();

        change(whole.replace("18\n", ""));

        assertThat(outputs()).isEqualTo(before);
        assertThat(telemetry.alarms().standing().get("config-file")).contains("may be cut off");
    }

    @Test
    @Tag(Effort.WIDE)
    void aFileThatIsCutOffAtAnyByteOfSamplingOrCountingChangesNeither() throws Exception {
        String whole = """
                outputs:
                - name: a
                  otlp.endpoint: http://a.example:4318
                  select:
                    sample: 0.1
                    keep_traces:
                      spans: status_code = 2
                      logs: severity >= 17
                      wait: 60s
                derive:
                  spans: {}
                  counts:
                  - {name: errors, signal: logs}
                """;
        startWith(whole);
        Config before = reloaded.config();

        for (int length = 0; length < whole.length() - 1; length++) {
            change(whole.substring(0, length));

            assertThat(reloaded.config().differences(before)).as(whole.substring(0, length)).isEmpty();
            assertThat(telemetry.alarms().standing()).containsKey("config-file");
            change(whole);
        }
    }

    @Test
    void oneEditCannotRemoveBothAnOutputAndTheRuleThatKeepsSecretsFromIt() throws Exception {
        startWith("normalisation.drop: [password]\n" + OUTPUT);

        replace("normalisation.drop: []\n");
        assertThat(current().normalisation().drop()).containsExactly("password");
        assertThat(telemetry.alarms().standing().get("config-file")).contains("change the output first");

        replace("normalisation.drop: [password]\noutputs: []\n");
        replace("normalisation.drop: []\n");
        assertThat(current().normalisation().drop()).isEmpty();
        assertThat(outputs()).isEmpty();
    }

    private List<OutputConfigEntry> outputs() {
        return OutputConfigFactory.entries(reloaded.config());
    }
}
