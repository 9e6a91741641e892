package io.openwit.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.netty.pkitesting.CertificateBuilder.KeyUsage;
import io.netty.pkitesting.X509Bundle;
import io.opentelemetry.api.OpenTelemetry;
import io.openwit.process.SystemClocks;
import io.openwit.source.SourceFixture;
import io.openwit.source.http.OtlpHttpServer;
import io.openwit.telemetry.Telemetry;
import io.openwit.testing.Effort;
import io.openwit.testing.ManualClocks;
import io.openwit.tls.Authority.Signed;
import io.openwit.tls.ServerTls.ClientCertificates;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLSocket;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.ServerConnector;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// A gRPC server, the HTTP port and the Jetty of the admin port, which demand a certificate, and clients that fail at
/// the handshake.
class RefusedHandshakesTest {
    private static final int LIMIT_MILLIS = 30_000;

    @TempDir
    private Path directory;

    private final Telemetry telemetry = new Telemetry(new ManualClocks(), OpenTelemetry.noop());
    private final org.eclipse.jetty.server.Server jetty = new org.eclipse.jetty.server.Server();
    private final SourceFixture behind = new SourceFixture();
    private OtlpHttpServer httpSource;
    private Authority authority;
    private Server grpc;
    private Map<String, Integer> ports;

    @BeforeEach
    void open() throws Exception {
        authority = new Authority(directory, "root");
        ServerTls tls = new NodeCertificates(new SystemClocks(), telemetry)
                .server(authority.sign("door").trusting(authority), ClientCertificates.DEMANDED);
        InetSocketAddress any = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        grpc = NettyServerBuilder.forAddress(any, tls.forGrpc("grpc", telemetry.audit())).build().start();
        HttpConnectionFactory http = new HttpConnectionFactory();
        ServerConnector connector =
                new ServerConnector(jetty, tls.forJetty(http.getProtocol(), "admin", telemetry.audit()), http);
        connector.setHost("127.0.0.1");
        jetty.addConnector(connector);
        jetty.start();
        httpSource = behind.httpSource(tls, telemetry);
        ports = Map.of("grpc", grpc.getPort(), "http", httpSource.port(), "admin", connector.getLocalPort());
    }

    @AfterEach
    void close() throws Exception {
        grpc.shutdownNow().awaitTermination();
        jetty.stop();
        httpSource.close();
        behind.close();
    }

    @ParameterizedTest
    @CsvSource({"grpc, TLSv1.3", "grpc, TLSv1.2", "http, TLSv1.3", "http, TLSv1.2", "admin, TLSv1.3", "admin, TLSv1.2"})
    void theAuditFileSaysWhatIsWrongWithACertificate(String listener, String protocol) throws Exception {
        Authority unknown = new Authority(directory, "unknown");
        Signed stranger = unknown.sign("stranger");
        Optional<Path> ca = Optional.of(authority.file());
        Signed ended = authority.sign("ended", Instant.now().minus(Duration.ofHours(1)));

        assertThat(refusal(listener, protocol, new TlsFiles(Optional.empty(), Optional.empty(), ca)))
                .isEqualTo("the client shows no certificate");
        assertThat(refusal(
                listener, protocol,
                new TlsFiles(Optional.of(stranger.certificate()), Optional.of(stranger.key()), ca)))
                .isEqualTo("the client's certificate is not signed by a trusted CA");
        assertThat(refusal(listener, protocol, ended.trusting(authority)))
                .startsWith("the client's certificate has ended (NotAfter: ");
        assertThat(refusal(listener, protocol, stranger.trusting(unknown)))
                .startsWith("the client does not accept the certificate or the TLS of this port (")
                .endsWith("certificate_unknown)");
    }

    @ParameterizedTest
    @CsvSource({"grpc, TLSv1.3", "grpc, TLSv1.2", "http, TLSv1.3", "http, TLSv1.2", "admin, TLSv1.3", "admin, TLSv1.2"})
    @Tag(Effort.WIDE)
    void eachOtherFaultOfACertificateIsAuditedToo(String listener, String protocol) throws Exception {
        X509Bundle forServers = authority.sign(Authority.leaf("a").addExtendedKeyUsageServerAuth());
        X509Bundle notForSigning = authority.sign(Authority.leaf("b").setKeyUsage(true, KeyUsage.keyAgreement));
        X509Bundle ofNamesake = Authority.leaf("c").buildIssuedBy(Authority.ca("root").buildSelfSigned());
        X509Bundle critical = authority.sign(Authority.leaf("d").addExtensionUtf8String("1.2.3.4", true, "x"));

        assertThat(refusal(listener, protocol, forServers))
                .startsWith("the client's certificate has the wrong key usage (Extended key usage");
        assertThat(refusal(listener, protocol, notForSigning))
                .startsWith("the client's certificate has the wrong key usage (KeyUsage");
        assertThat(refusal(listener, protocol, ofNamesake))
                .isEqualTo("the client's certificate is not signed by a trusted CA");
        assertThat(refusal(listener, protocol, critical)).startsWith("the client's certificate is refused (");
    }

    @Test
    void aClientThatDoesNotOfferHttp2ToGrpcIsAudited() throws Exception {
        assertThat(refusal("grpc", "TLSv1.3", authority.sign("acme").trusting(authority)))
                .startsWith("the client does not offer HTTP/2");
    }

    private String refusal(String listener, String protocol, X509Bundle shown) throws Exception {
        return refusal(listener, protocol, authority.write("shown", shown).trusting(authority));
    }

    /// The reason in the only event after a handshake.
    private String refusal(String listener, String protocol, TlsFiles files) throws Exception {
        try (SSLSocket socket = (SSLSocket) ClientTls.of(files)
                .context()
                .getSocketFactory()
                .createSocket(InetAddress.getLoopbackAddress(), ports.get(listener))) {
            socket.setSoTimeout(LIMIT_MILLIS);
            socket.setEnabledProtocols(new String[] {protocol});
            assertThatThrownBy(() -> {
                socket.startHandshake();
                // With TLS 1.3, the client learns only here that it was refused.
                if (socket.getInputStream().read() < 0) {
                    throw new EOFException();
                }
            })
                    .isInstanceOf(IOException.class)
                    .isNotInstanceOf(SocketTimeoutException.class);
            return reason(listener, socket);
        }
    }

    private String reason(String listener, Socket client) {
        List<String> events = new ArrayList<>();
        await().until(() -> {
            events.addAll(telemetry.audit().take());
            return !events.isEmpty();
        });
        assertThat(events).hasSize(1);
        String before = "\"event\":\"handshake_refused\",\"door\":\"" + listener + "\",\"client\":\"127.0.0.1:"
                + client.getLocalPort() + "\",\"reason\":\"";
        String event = events.getFirst();
        assertThat(event).contains(before).endsWith("\"}");
        return event.substring(event.indexOf(before) + before.length(), event.length() - 2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"grpc", "http", "admin"})
    void aClientWithoutTlsIsAuditedWithoutWhatItHasSent(String listener) throws Exception {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), ports.get(listener))) {
            socket.getOutputStream().write("POST /v1/logs HTTP/1.1\r\n\r\nsecret".getBytes(US_ASCII));

            assertThat(reason(listener, socket)).isEqualTo("the client does not use TLS");
        }
    }

    /// Load balancers probe a port by connecting to it.
    @ParameterizedTest
    @ValueSource(strings = {"grpc", "http", "admin"})
    void aClientThatJustGoesIsNoEvent(String listener) throws Exception {
        byte[] beginOfAHandshake = {22, 3, 1, 0, 100, 1};
        for (byte[] sent : List.of(new byte[0], beginOfAHandshake)) {
            try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), ports.get(listener))) {
                socket.getOutputStream().write(sent);
                socket.shutdownOutput();
                awaitEnd(socket);
            }
        }

        // The server has closed both connections, and this event is the first one.
        aClientWithoutTlsIsAuditedWithoutWhatItHasSent(listener);
    }

    @ParameterizedTest
    @ValueSource(strings = {"grpc", "http", "admin"})
    @Tag(Effort.WIDE)
    void aFloodOfHandshakesIsCountedAndLeavesRoomForOtherEvents(String listener) throws Exception {
        int clients = 300;
        for (int i = 0; i < clients; i++) {
            try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), ports.get(listener))) {
                socket.getOutputStream().write("GET / HTTP/1.1\r\n\r\n".getBytes(US_ASCII));
                awaitEnd(socket);
            }
        }

        await().until(() -> telemetry.metrics().auditEvents.labelValues("handshake_refused").get() == clients);
        assertThat(telemetry.audit().take()).hasSize(clients - (int) telemetry.metrics().auditDropped.get());
        assertThat(telemetry.metrics().auditDropped.get()).isPositive();
    }

    private static void awaitEnd(Socket socket) throws IOException {
        socket.setSoTimeout(LIMIT_MILLIS);
        try {
            socket.getInputStream().readAllBytes();
        } catch (SocketException e) {
            assertThat(e).hasMessageContaining("reset");
        }
    }
}
