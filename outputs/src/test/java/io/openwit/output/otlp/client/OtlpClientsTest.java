package io.openwit.output.otlp.client;

import static io.openwit.output.otlp.client.ClientFixture.failed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Status.Code;
import io.netty.pkitesting.CertificateBuilder;
import io.openwit.model.Signal;
import io.openwit.output.otlp.BackendRequestOutcome;
import io.openwit.output.otlp.FakeBackend;
import io.openwit.output.otlp.FakeBackend.Answer;
import io.openwit.output.otlp.FakeBackend.Request;
import io.openwit.output.otlp.OtlpBackendConfig.Encoding;
import io.openwit.output.otlp.OtlpBackendConfig.Protocol;
import io.openwit.process.Release;
import io.openwit.reload.InvalidConfigFileException;
import io.openwit.testing.Effort;
import io.openwit.tls.Authority;
import io.openwit.tls.ClientTls;
import io.openwit.tls.TlsFiles;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/// What the clients of both protocols do alike, against a real server.
@ParameterizedClass
@EnumSource(Protocol.class)
@Tag(Effort.WIDE)
class OtlpClientsTest {

    private static final BackendRequestOutcome TAKEN = new BackendRequestOutcome.Taken(0, "");

    private final Protocol protocol;
    private final FakeBackend backend;
    private final ClientFixture client;

    @TempDir
    private Path directory;

    OtlpClientsTest(Protocol protocol) {
        this.protocol = protocol;
        backend = FakeBackend.of(protocol);
        client = new ClientFixture(backend);
    }

    @AfterEach
    void close() {
        client.close();
        backend.close();
    }

    @ParameterizedTest
    @EnumSource(Encoding.class)
    void requestsArriveUnchangedInEachCompression(Encoding compression) {
        client.compression = compression;
        backend.answerWith(_ -> Answer.partial(2, "too\nold"));
        byte[] random = new byte[800_000];
        new Random(1).nextBytes(random);
        List<String> bodies = List.of("while connecting", Base64.getEncoder().encodeToString(random), "after");

        assertThat(bodies.stream().map(client::send)).containsOnly(new BackendRequestOutcome.Taken(2, "too old"));

        assertThat(backend.takenBodies()).isEqualTo(bodies);
        assertThat(backend.requests()).allSatisfy(request -> {
            assertThat(request.connection()).isZero();
            assertThat(request.headers().get(protocol == Protocol.HTTP ? "content-encoding" : "grpc-encoding"))
                    .isEqualTo(compression == Encoding.NONE ? null : compression.name().toLowerCase(Locale.ROOT));
        });
    }

    @Test
    void eachSignalHasItsOwnTarget() {
        for (Signal signal : Signal.values()) {
            assertThat(client.start(signal, new byte[] {0x0a, 0}).join()).isEqualTo(TAKEN);
        }

        assertThat(backend.requests()).extracting(Request::signal).containsExactly(Signal.values());
    }

    @Test
    void aMessageWithoutACountIsAWarningUnlessItIsAnErrorOfMimirForPoints() {
        backend.answerWith(request -> Answer.partial(0, request.bodies().getFirst()));

        for (String warning : List.of("a value was truncated", "no labels (err-mimir-exemplar-labels-missing)")) {
            assertThat(client.start(warning).join()).isEqualTo(new BackendRequestOutcome.Taken(0, warning));
        }
        for (String id : List.of("sample-out-of-order", "sample-timestamp-too-old", "max-series-per-user")) {
            String error = "failed pushing to ingester (err-mimir-" + id + ")";
            assertThat(client.start(error).join()).isEqualTo(
                    new BackendRequestOutcome.Taken(1, error + " (no count was given, so 1 row is counted)"));
        }
    }

    @Test
    void requestsInFlightGetTheirOwnReplies() {
        CompletableFuture<Void> allHaveArrived = new CompletableFuture<>();
        backend.answerWith(
                request -> Answer.later(allHaveArrived.thenApply(_ -> Answer.partial(0, request.bodies().getFirst()))));

        var replies = IntStream.range(0, 32).mapToObj(i -> client.start("row " + i)).toList();
        soon().until(() -> backend.requests().size() == 32);
        allHaveArrived.complete(null);

        for (int i = 0; i < 32; i++) {
            assertThat(replies.get(i).join()).isEqualTo(new BackendRequestOutcome.Taken(0, "row " + i));
        }
    }

    @Test
    void refusalsSayWhetherContentSizeOrBackendIsAtFault() {
        assertThat(replyTo(Answer.invalid("no name"))).isInstanceOfSatisfying(
                BackendRequestOutcome.Invalid.class, invalid -> assertThat(invalid.why()).endsWith(": no name"));
        assertThat(replyTo(Answer.invalid("long ".repeat(15_000)))).isInstanceOfSatisfying(
                BackendRequestOutcome.Invalid.class,
                invalid -> assertThat(invalid.why()).contains(": long").hasSizeLessThan(300));
        assertThat(replyTo(Answer.tooLarge())).isInstanceOf(BackendRequestOutcome.TooLarge.class);
        assertThat(failed(replyTo(Answer.throttled(Duration.ofSeconds(7)))).delay()).contains(Duration.ofSeconds(7));
        assertThat(failed(replyTo(Answer.throttled(Duration.ofDays(900)))).delay()).contains(Duration.ofHours(1));
        assertThat(failed(replyTo(Answer.throttled(Duration.ofSeconds(-5)))).delay()).contains(Duration.ZERO);
        assertThat(failed(replyTo(Answer.unauthenticated())).why()).contains("unknown token", "token_file");
        assertThat(failed(replyTo(Answer.notFound())).why()).contains("signals");
        assertThat(failed(replyTo(Answer.unavailable())).isUnanswered()).isFalse();
        assertThat(failed(replyTo(Answer.refusal(504, Code.DEADLINE_EXCEEDED, ""))).isUnanswered()).isTrue();
        assertThat(backend.requests()).hasSize(10);
    }

    @Test
    void resetLeavesTheRequestUnansweredAndIsNotRetried() {
        assertThat(client.send()).isEqualTo(TAKEN);

        assertThat(failed(replyTo(Answer.reset())).isUnanswered()).isTrue();

        assertThat(replyTo(Answer.ok())).isEqualTo(TAKEN);
        assertThat(backend.requests()).hasSize(3);
    }

    @Test
    void firstRequestAfterAnOutageReachesTheBackend() {
        backend.stop();
        for (int i = 0; i < 3; i++) {
            BackendRequestOutcome.Failed refused = client.failure();
            assertThat(refused.why()).startsWith("cannot connect").contains("endpoint");
            assertThat(refused.isUnanswered()).isFalse();
        }

        backend.start();

        assertThat(client.send()).isEqualTo(TAKEN);
    }

    @Test
    void silentConnectionIsClosedAndReplaced() {
        client.timeout = Duration.ofMillis(300);
        backend.answerWith(_ -> Answer.hang());

        // A slow machine may need the whole timeout to connect.
        soon().until(() -> client.failure().isUnanswered() && !backend.requests().isEmpty());
        int silent = backend.requests().getLast().connection();
        backend.answerWith(request -> request.connection() <= silent ? Answer.hang() : Answer.ok());

        soon().until(() -> client.send().equals(TAKEN));
        assertThat(backend.requests()).extracting(Request::connection).doesNotHaveDuplicates();
        soon().until(() -> backend.openConnections() == 1);
    }

    @Test
    void idleConnectionIsNotUsedAfterAMinute() {
        client.send();
        client.clocks.advanceMillis(40_000);
        client.send();
        client.clocks.advanceMillis(40_000);
        client.send();
        client.clocks.advanceMillis(60_000);
        client.send();

        assertThat(backend.requests()).extracting(Request::connection).containsExactly(0, 0, 0, 1);
        soon().until(() -> backend.openConnections() == 1);
    }

    @Test
    void closeEndsRequestsAndConnections() {
        backend.answerWith(_ -> Answer.hang());
        CompletableFuture<BackendRequestOutcome> inFlight = client.start("a row");
        soon().until(() -> backend.requests().size() == 1);

        client.closeClient();

        assertThat(inFlight.join())
                .isEqualTo(new BackendRequestOutcome.Failed("the output is closed", Optional.empty(), true));
        assertThat(client.failure().isUnanswered()).isFalse();
        soon().until(() -> backend.openConnections() == 0);
    }

    @Test
    void headersNameTheTenantAndTheLatestToken() throws IOException {
        Path file = Files.writeString(directory.resolve("token"), "\uFEFFfirst\r\n");
        client.tokenFile = Optional.of(file);
        client.headers.put("X-Scope-OrgID", "eu-{tenant}");

        client.send();
        Files.writeString(file, "other");
        client.send();

        assertThat(backend.requests().getFirst().headers())
                .containsEntry("x-scope-orgid", "eu-shop")
                .containsEntry("authorization", "Bearer first")
                .doesNotContainKey("upgrade")
                .hasEntrySatisfying("user-agent",
                        agent -> assertThat(agent).startsWith("openwit/" + Release.version()));
        assertThat(backend.requests().getLast().headers()).containsEntry("authorization", "Bearer other");
    }

    @Test
    void unusableTokenFileSendsNothing() throws IOException {
        Path file = directory.resolve("token");
        client.tokenFile = Optional.of(file);

        assertThat(client.failure().why()).isEqualTo(file + " does not exist; check token_file");
        Files.writeString(file, " \n");
        assertThat(client.failure().why()).contains("is empty");
        Files.writeString(file, "hunter2\nX-Other: 1");
        assertThat(client.failure().why()).contains("not one line").doesNotContain("hunter2");
        assertThat(backend.requests()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"X-Key,'hunter2\r\nX-Other: 1'", "X-Key,hunter2é", "'X-Key: hunter2',1", "Content-Length,hunter2"})
    void unusableHeaderSendsNothing(String name, String value) {
        client.headers.put(name, value);

        assertThat(client.failure().why()).endsWith("check headers").doesNotContain("hunter2");
        assertThat(backend.requests()).isEmpty();
    }

    @Test
    void secretsThatTheBackendEchoesAreHidden() throws IOException {
        client.tokenFile = Optional.of(Files.writeString(directory.resolve("token"), "glc_0123456789abcdef"));
        client.headers.putAll(Map.of("X-Key", "k3y", "X-Scope-OrgID", "{tenant}"));
        String echo = "k3y and glc_01234567... are not for shop";

        assertThat(failed(replyTo(Answer.refusal(401, Code.UNAUTHENTICATED, echo))).why())
                .contains(": *** and ***... are not for shop;");
        assertThat(replyTo(Answer.partial(1, echo)))
                .isEqualTo(new BackendRequestOutcome.Taken(1, "*** and ***... are not for shop"));
    }

    @Test
    void tlsChecksTheCertificatesOfBothSides() throws Exception {
        Authority ca = new Authority(directory, "ca");
        TlsFiles own = ca.sign("client").trusting(ca);
        TlsFiles anonymous = new TlsFiles(Optional.empty(), Optional.empty(), Optional.of(ca.file()));
        try (FakeBackend secure = FakeBackend.withTls(protocol, ca.sign("backend").trusting(ca));
                FakeBackend misnamed = FakeBackend.withTls(protocol, misnamed(ca))) {
            assertThat(sendWithTls(secure.url(), Optional.of(own))).isEqualTo(TAKEN);

            assertThat(failed(sendWithTls(secure.url(), Optional.empty())))
                    .returns(false, BackendRequestOutcome.Failed::isUnanswered)
                    .satisfies(untrusted -> assertThat(untrusted.why()).contains("trusted CA", "ca_path"));
            assertThat(failed(sendWithTls(secure.url(), Optional.of(anonymous))).why()).contains("cert_path");
            assertThat(failed(sendWithTls(misnamed.url(), Optional.of(own))).why()).contains("other names");
            assertThat(secure.requests()).hasSize(1);
            assertThat(misnamed.requests()).isEmpty();
        }
        assertThat(sendWithTls(backend.url(), Optional.of(own))).as("the scheme decides").isEqualTo(TAKEN);
    }

    @Test
    void backendOfTheOtherProtocolIsNoSuccess() {
        try (FakeBackend other = FakeBackend.of(protocol == Protocol.HTTP ? Protocol.GRPC : Protocol.HTTP)) {
            client.url = other.url();

            assertThat(client.failure().why()).contains("protocol");
        }
    }

    private static TlsFiles misnamed(Authority ca) throws Exception {
        Instant now = Instant.now();
        CertificateBuilder certificate = new CertificateBuilder()
                .ecp256()
                .subject("CN=other")
                .addSanDnsName("other.example")
                .notBefore(now.minus(Duration.ofDays(1)))
                .notAfter(now.plus(Duration.ofDays(1)));
        return ca.write("other", ca.sign(certificate)).trusting(ca);
    }

    private BackendRequestOutcome sendWithTls(URI url, Optional<TlsFiles> files) throws InvalidConfigFileException {
        try (ClientFixture secure = new ClientFixture(protocol, url)) {
            secure.tls = files.isPresent() ? Optional.of(ClientTls.of(files.get())) : Optional.empty();
            return secure.send();
        }
    }

    private BackendRequestOutcome replyTo(Answer answer) {
        backend.answerWith(_ -> answer);
        return client.send();
    }

    private static ConditionFactory soon() {
        return await().pollInSameThread().pollInterval(Duration.ofMillis(5)).atMost(Duration.ofMinutes(1));
    }
}
