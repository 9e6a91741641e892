package io.openwit.admin.api;

import static io.openwit.source.SourceFixture.BROKEN_TOKEN;
import static io.openwit.source.SourceFixture.LOGS_TOKEN;
import static io.openwit.source.SourceFixture.TOKEN;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.deadletter.InputDeadLetter;
import io.openwit.deadletter.InputDeadLetterStore;
import io.openwit.disk.FileSystemDisk;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.nodes.ReleasedData;
import io.openwit.rules.AttributeNormalisation;
import io.openwit.rules.RedactionRules;
import io.openwit.rules.RowRules;
import io.openwit.rules.redact.SensitiveKind;
import io.openwit.source.SourceFixture;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Topics with `require_token`.
class KafkaRecordTokenTest extends KafkaRecordFixture {
    private static final String LINES = "format: ndjson, require_token: true";
    private static final String BEARER = "authorization=Bearer " + TOKEN;
    private static final byte[] LINE = "{\"msg\":\"m\"}".getBytes(UTF_8);
    private static final byte[] TEXT = "login password=leak".getBytes(UTF_8);

    @Test
    void eachFormOfATokenGivesTheRowToItsTenant() throws Exception {
        String basic = Base64.getEncoder().encodeToString(("user:" + TOKEN).getBytes(UTF_8));
        Stream.of(BEARER, "Authorization=bearer%20" + TOKEN, "AUTHORIZATION=Basic " + basic, "X-Auth-Token=" + TOKEN,
                "authorization=ApiKey " + TOKEN).forEach(header -> topic.add(LINE, header));

        read(LINES);

        assertThat(stored("tenant")).hasSize(5).containsOnly("acme");
    }

    @Test
    void refusedRecordsAmongAcceptedOnesAreCountedAndAudited() throws Exception {
        topic.add(LINE, BEARER).add(LINE).add(LINE, BEARER).add(LINE, "authorization=Bearer wrong").add(LINE, BEARER)
                .add(LINE, BEARER, "X-OpenWit-Tenant=shop").add(LINE, BEARER).add(LINE, BEARER, "x-scope-orgid=shop");

        read(LINES);

        assertThat(stored("tenant")).hasSize(4).containsOnly("acme");
        assertThat(letters()).extracting(InputDeadLetter::reason).satisfiesExactly(
                reason -> assertThat(reason).startsWith("no token"),
                reason -> assertThat(reason).startsWith("the token is unknown or has expired"),
                reason -> assertThat(reason).contains("different tenant than X-OpenWit-Tenant"),
                reason -> assertThat(reason).contains("different tenant than x-scope-orgid"));
        assertThat(server.refused("kafka", "unauthenticated")).isEqualTo(2);
        assertThat(server.refused("kafka", "forbidden")).isEqualTo(2);
        assertThat(server.telemetry.audit().take()).hasSize(4).first().asString()
                .contains("access_refused", "\"door\":\"kafka\"", "\"client\":\"app/0:1\"");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {"tenant: shop | a=b | 0", "tenant: acme | a=b | 1",
        "pattern: \"{tenant}\" | a=b | 0", "from_header: true | tenant=shop | 0", "from_header: true | tenant=a/b | 0",
        "from_header: true | tenant=acme | 1", "from_header: true | a=b | 1", "from_header: false | tenant=shop | 1"})
    void aRecordIsRefusedIfItsEntryTopicOrHeaderNamesAnotherTenant(String fields, String header, int rows)
            throws Exception {
        topic.add(LINE, BEARER, header);

        read(LINES + ", " + fields);

        assertThat(stored("tenant")).hasSize(rows).allMatch("acme"::equals);
        assertThat(letters()).hasSize(1 - rows).allMatch(letter -> letter.tenant() == null);
        assertThat(server.refused("kafka", "forbidden")).isEqualTo(1 - rows);
    }

    @Test
    void aTokenSendsOnlyItsSignals() throws Exception {
        topic.add(SourceFixture.request(Signal.LOGS, 1), "signal=logs", "authorization=Bearer " + LOGS_TOKEN);
        topic.add(SourceFixture.request(Signal.TRACES, 2), "signal=traces", "authorization=Bearer " + LOGS_TOKEN);

        read("from_header: true, require_token: true");

        assertThat(server.rows()).isOne();
        assertThat(letters().getFirst().reason()).startsWith("the token is not allowed to send traces");
    }

    @Test
    void aRefusedRecordStopsItsPartitionWhereThatIsWanted() throws Exception {
        topic.add(LINE, BEARER).add(LINE, "authorization=Bearer wrong-token");

        Map<String, String> alarms = read(LINES + ", on_error: stop");

        assertThat(topic.committedOffset()).isOne();
        assertThat(alarms.get("kafka-partition-stopped"))
                .contains("offset 1: the token is unknown").doesNotContain("wrong-token");
    }

    @Test
    void refusedRecordsWithoutRoomAreCountedAndHoldUpNoValidOne() throws Exception {
        store = new InputDeadLetterStore(new FileSystemDisk(), directory.resolve("full"),
                InputDeadLetterStore.Kind.RECORDS, 0, server.telemetry);
        topic.add(LINE, BEARER).add(LINE).add(LINE, BEARER).add(LINE, "authorization=Bearer old")
                .add(LINE, BEARER, "x-scope-orgid=shop").add(LINE, BEARER);
        topic.perPoll = 2;
        topic.afterPoll = () -> assertThat(server.telemetry.metrics().kafkaPauses.labelValues("app").get()).isZero();

        Map<String, String> alarms = read(LINES);

        assertThat(server.rows()).isEqualTo(3);
        assertThat(letters()).isEmpty();
        assertThat(server.telemetry.metrics().kafkaRecords.labelValues("app", "refused").get()).isEqualTo(3);
        assertThat(alarms.get("kafka-dead-letters-full")).contains("app/0", "offsets 1 to 4").hasLineCount(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {TOKEN, BROKEN_TOKEN})
    void aRecordThatIsNotRefusedStillWaitsForRoom(String token) throws Exception {
        store = new InputDeadLetterStore(new FileSystemDisk(), directory.resolve("full"),
                InputDeadLetterStore.Kind.RECORDS, 0, server.telemetry);
        topic.add(LINE, BEARER).add(TEXT, "authorization=Bearer " + token);
        topic.lastAlarm = "kafka-dead-letters-full";

        Map<String, String> alarms = read(LINES);

        assertThat(topic.committedOffset()).isOne();
        assertThat(alarms.get("kafka-dead-letters-full")).contains("partitions wait", "offset 1");
    }

    /// Without a value, no release can redrive a dead letter.
    @ParameterizedTest
    @ValueSource(strings = {LINES, "format: ndjson", "format: text, from_header: true, require_token: false",
        "format: text, tenant: shop"})
    void noRedriveStoresARefusedRecord(String laterEntry) throws Exception {
        topic.add(LINE, "tenant=shop", "authorisation=Bearer " + TOKEN).add(LINE, "tenant=shop", BEARER);

        read(LINES + ", from_header: true");
        redrive(laterEntry);

        assertThat(server.rows()).isZero();
        assertThat(letters()).hasSize(2).allSatisfy(letter -> {
            assertThat(letter.tenant()).isNull();
            assertThat(letter.payload().value()).isNull();
            assertThat(letter.payload().headers()).isEmpty();
        });
    }

    @Test
    void aRecordWhoseCheckFailsInternallyKeepsNoToken() throws Exception {
        topic.add(LINE, "authorization=Bearer " + BROKEN_TOKEN);

        read(LINES);

        assertThat(letters().getFirst().reason()).contains("internal error");
        assertThat(letters().getFirst().payload().bytes()).isZero();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {"require_token: true | false", "require_token: false | true",
        "from_header: true, require_token: false | false", "tenant: shop | true"})
    void anUndecodableRecordKeepsNoTokenAndIsRedrivenIntoItsTenant(String laterFields, boolean redacts)
            throws Exception {
        if (redacts) {
            RedactionRules all = RedactionRules.of(Set.of(SensitiveKind.values()));
            server.rules =
                    new RowRules(Optional.empty(), false, AttributeNormalisation.NONE.with(Optional.empty(), all));
        }
        topic.add(TEXT, "AuthoriZation=Bearer old", "tenant=shop", BEARER, "X-AUTH-TOKEN=" + TOKEN);

        read(LINES);

        assertThat(letters().getFirst().tenant()).isEqualTo(new TenantId("acme"));
        assertThat(letters().getFirst().payload().headers()).extracting(Map.Entry::getKey).containsExactly("tenant");
        server.revoked = true;
        redrive("format: text, " + laterFields);
        assertThat(stored("tenant")).containsExactly("acme");
    }

    /// Version 0.9.0 would take the tenant from the topic's entry, but refuses an encoding that it does not know.
    @Test
    void anEarlierReleaseDoesNotKnowTheEncodingOfSuchADeadLetter() throws Exception {
        topic.add(TEXT, BEARER);

        read(LINES);

        try (Stream<Path> files = Files.list(directory.resolve("letters"))) {
            assertThat(files.filter(file -> file.toString().endsWith(".jsonl"))).singleElement().satisfies(
                    file -> assertThat(file).content().contains("\"encoding\":\"token:logs,traces,metrics:\""));
        }
    }

    /// Release 0.10.0 has kept a line of plain text, whose token belongs to `acme` and may send only logs.
    @Test
    void aDeadLetterOfAnEarlierReleaseKeepsTheTenantAndSignalsOfItsToken() throws Exception {
        ReleasedData.unpack("ba544b2-kafka", directory);
        store = new InputDeadLetterStore(new FileSystemDisk(), directory.resolve("data/deadletter"),
                InputDeadLetterStore.Kind.RECORDS, 1 << 20, server.telemetry);
        assertThat(letters().getFirst().payload().tokenSignals()).containsExactly(Signal.LOGS);

        redrive("format: text, tenant: shop");

        assertThat(stored("tenant")).containsExactly("acme");
        assertThat(stored("body")).containsExactly("not JSON");
    }

    @Test
    void aRedriveStoresOnlyTheSignalsOfEachRecordsToken() throws Exception {
        topic.add(SourceFixture.request(Signal.TRACES, 1), "authorization=Bearer " + LOGS_TOKEN);
        topic.add(SourceFixture.request(Signal.TRACES, 2), BEARER);
        read("signal: logs, require_token: true");

        List<String> reasons = redrive("signal: traces, require_token: true").reasons();

        assertThat(server.rows()).isEqualTo(2);
        assertThat(reasons).singleElement().asString().contains("not allowed to send traces");
    }

    @Test
    void aRecordWithoutASignalIsRedrivenWhenItsEntryHasOne() throws Exception {
        topic.add(SourceFixture.request(Signal.LOGS, 1), BEARER);
        read("from_header: true, require_token: true");

        redrive("signal: logs, require_token: true");

        assertThat(stored("tenant")).containsExactly("acme");
    }

    @Test
    void aDeadLetterFromBeforeRequireTokenIsNotRedriven() throws Exception {
        topic.add(TEXT, "tenant=shop");
        read("format: ndjson, from_header: true, require_token: false");

        List<String> reasons = redrive("format: text, from_header: true, require_token: true").reasons();

        assertThat(reasons).singleElement().asString().contains("require_token");
        assertThat(server.rows()).isZero();
    }

    @Test
    void aRevokedTokenIsRefusedFromTheNextPollOn() throws Exception {
        topic.add(LINE, BEARER).add(LINE, BEARER).add(LINE, BEARER);
        topic.perPoll = 2;
        topic.afterPoll = () -> server.revoked = true;

        read(LINES);

        assertThat(server.rows()).isEqualTo(2);
        assertThat(letters()).hasSize(1);
    }

    @Test
    void aRecordThatIsReadBeforeDuringAndAfterTheLifeOfItsTokenIsStoredOnce() throws Exception {
        topic.add(LINE, BEARER);

        for (boolean isUnknown : List.of(true, false, true)) {
            server.revoked = isUnknown;
            read(LINES);
        }
        server.revoked = false;
        redrive(LINES);

        assertThat(letters()).hasSize(2);
        assertThat(server.rows()).isOne();
    }
}
