package io.openwit.admin.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hashing;
import io.openwit.config.check.CrossKeyChecks;
import io.openwit.deadletter.InputDeadLetter.Payload;
import io.openwit.gateway.rules.RowRulesReader;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.rules.RedactionRules;
import io.openwit.rules.RowRules;
import java.io.ByteArrayOutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The rules apply to the key and the headers of a rejected record.
class KafkaRecordSecretsTest extends KafkaRecordFixture {
    private static final String KEY = "0123456789abcdef0123";

    /// A line is no protobuf, so a topic with the default format rejects its whole record.
    private static final String WRONG_FORMAT = "signal: logs";

    private static final byte[] LINE = "{\"msg\":\"m\"}".getBytes(UTF_8);

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "redact: {find: [email]}             | ann@example.com             | <email>",
        "redact: {find: [email]}             | order-7                     | order-7",
        "drop: [password]                    | {\"id\":1,\"password\":\"x\"} | {\"id\":1}",
        "drop: [messaging.kafka.message.key] | ann                         |",
        "drop: [\"messaging.*\"]             | ann                         |",
    })
    void theKeyLosesItsSecrets(String rules, String sent, String kept) throws Exception {
        use(rules);
        topic.key = sent.getBytes(UTF_8);
        topic.add(LINE);

        read(WRONG_FORMAT);

        assertThat(payload().key()).isEqualTo(kept == null ? null : kept.getBytes(UTF_8));
    }

    @Test
    void aHeaderIsFoundByItsNameAndByThatOfItsAttribute() throws Exception {
        use("drop: [session, messaging.header.pin]\n  hash: [user]\n  redact: {find: [secret, ip]}");
        topic.add(LINE, "authorization=Bearer abc123def456", "x-api-key=plain", "session=s", "pin=1", "user=ann",
                "via=10.0.0.1", "color=red");

        read(WRONG_FORMAT);

        assertThat(headers()).containsOnlyKeys("authorization", "x-api-key", "user", "via", "color")
                .containsEntry("x-api-key", "<secret>").containsEntry("user", hashOf("ann"))
                .containsEntry("via", "<ip>").containsEntry("color", "red");
        assertThat(headers().get("authorization")).contains("<secret>").doesNotContain("abc123");
    }

    @Test
    void whatTheRulesCannotSearchIsLeftOut() throws Exception {
        use("redact: {find: [email]}");
        topic.key = "\0\0\0\0\1\36ann@example.com".getBytes(UTF_8);
        topic.add(LINE, "long=" + "x".repeat(3_000) + " ann@example.com");

        read(WRONG_FORMAT);

        assertThat(payload().key()).isNull();
        assertThat(headers()).isEmpty();
        assertThat(payload().value()).isEqualTo(LINE);
    }

    @Test
    void withoutRulesTheKeyAndTheHeadersStay() throws Exception {
        topic.key = new byte[] {0, 1};
        topic.add(LINE, "via=10.0.0.1");

        read(WRONG_FORMAT);

        assertThat(payload().key()).containsExactly(0, 1);
        assertThat(headers()).containsEntry("via", "10.0.0.1");
    }

    @Test
    void aRedriveGivesTheHashOfALiveRecordAndKeepsTheTenant() throws Exception {
        use("hash: [messaging.kafka.message.key, messaging.header.user, tenant]");
        topic.key = "ann".getBytes(UTF_8);
        topic.add(LINE, "user=bob", "tenant=shop");
        read(WRONG_FORMAT + ", from_header: true, require_token: false");
        ByteArrayOutputStream shown = new ByteArrayOutputStream();
        new InputDeadLetterService(store, new InputDeadLetterRedriver(List.of()))
                .show(store.id(store.newest(_ -> true, 1).getFirst()), shown);

        redrive("format: ndjson, from_header: true, require_token: false, attributes: [key], headers: [user]");

        assertThat(shown.toString(UTF_8)).contains(hashOf("ann"), hashOf("bob")).doesNotContain("\"ann\"", "\"bob\"");
        assertThat(stored("tenant")).containsExactly("shop");
        assertThat(stored("attributes").getFirst()).contains("messaging.kafka.message.key=" + hashOf("ann"),
                "messaging.header.user=" + hashOf("bob"));
    }

    @Test
    void theRowsOfAnAcceptedRecordLoseTheSameHeaders() throws Exception {
        use("drop: [session]\n  hash: [user]");
        topic.add(LINE, "User=bob", "session=s");

        read("format: ndjson, headers: [User, session]");

        assertThat(stored("attributes")).containsExactly("{messaging.header.User=" + hashOf("bob") + "}");
    }

    @Test
    void aRecordThatHitsAnInternalErrorLosesItsSecretsAndCanBeRedriven() throws Exception {
        use("drop: [password, session]");
        topic.add("{\"msg\":\"m\",\"password\":\"tulip\"}".getBytes(UTF_8), "session=s");
        server.reading = () -> {
            throw new IllegalStateException("a mistake of ours");
        };

        read("format: ndjson");

        assertThat(letters().getFirst().reason()).contains("internal error");
        assertThat(payload().value()).isEqualTo(LINE);
        assertThat(headers()).isEmpty();
        server.reading = () -> {};
        redrive("format: ndjson");
        assertThat(stored("body")).containsExactly("m");
    }

    /// @param isError whether the failure is that of a missing native library
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRecordOnWhichTheRulesThemselvesFailIsLeftToTheBroker(boolean isError) throws Exception {
        SecretKey unusable = new SecretKeySpec(KEY.getBytes(UTF_8), "HmacSHA256") {
            @Override
            public byte[] getEncoded() {
                if (isError) {
                    throw new UnsatisfiedLinkError("made by the test");
                }
                throw new IllegalStateException("a mistake of ours");
            }
        };
        use("hash: [user]");
        server.rules = new RowRules(Optional.empty(), false,
                server.rules.normalisation().with(Optional.of(unusable), RedactionRules.NONE));
        topic.key = "{\"user\":\"ann\"}".getBytes(UTF_8);
        topic.add(topic.key, "user=ann");

        read(WRONG_FORMAT);

        assertThat(topic.committedOffset()).isOne();
        assertThat(payload().bytes()).isZero();
        assertThat(letters().getFirst().reason()).contains("the broker has it");
    }

    private void use(String normalisation) throws Exception {
        Path key = Files.writeString(directory.resolve("hash.key"), KEY);
        Path file = Files.writeString(directory.resolve("openwit.yaml"),
                "normalisation:\n  hash_key_file: " + key + "\n  " + normalisation + "\n");
        server.rules = RowRulesReader
                .book(CrossKeyChecks.read(Optional.of(file), List.of(), Optional.empty(), _ -> null))
                .of(TenantId.DEFAULT, Signal.LOGS);
    }

    private Payload payload() throws Exception {
        return letters().getFirst().payload();
    }

    private Map<String, String> headers() throws Exception {
        return payload().headers().stream()
                .collect(toMap(Map.Entry::getKey, header -> new String(header.getValue(), UTF_8)));
    }

    private static String hashOf(String text) {
        return Hashing.hmacSha256(KEY.getBytes(UTF_8)).hashString(text, UTF_8).toString();
    }
}
