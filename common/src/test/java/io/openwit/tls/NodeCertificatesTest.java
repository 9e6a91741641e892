package io.openwit.tls;

import static io.openwit.testing.Patience.HANG_LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.pkitesting.CertificateBuilder.Algorithm;
import io.netty.pkitesting.X509Bundle;
import io.opentelemetry.api.OpenTelemetry;
import io.openwit.reload.WatchedConfigFiles;
import io.openwit.telemetry.Telemetry;
import io.openwit.testing.Effort;
import io.openwit.testing.ManualClocks;
import io.openwit.tls.Authority.Signed;
import io.openwit.tls.ServerTls.ClientCertificates;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Certificate files change while connections are open, each checked by a real handshake.
@Tag(Effort.WIDE)
class NodeCertificatesTest {
    private static final Instant LATER = Instant.now().plus(Duration.ofDays(20));

    @TempDir
    private Path directory;

    private final ManualClocks clocks = new ManualClocks();
    private final Telemetry telemetry = new Telemetry(clocks, OpenTelemetry.noop());
    private final NodeCertificates certificates = new NodeCertificates(clocks, telemetry);

    private Authority authority;
    private SSLServerSocket listener;

    /// What the port knows of each client.
    private final BlockingQueue<SSLSession> clients = new ArrayBlockingQueue<>(10);
    private final BlockingQueue<IOException> failures = new LinkedBlockingQueue<>();

    @BeforeEach
    void found() throws Exception {
        authority = new Authority(directory, "root");
    }

    @AfterEach
    void close() throws IOException {
        if (listener != null) {
            listener.close();
        }
    }

    @Test
    void newConnectionsGetTheNewCertificateAndOpenOnesGoOn() throws Exception {
        Signed old = authority.sign("door");
        open(certificates.server(old.trusting(authority), ClientCertificates.ASKED));
        ClientTls client = trusting(authority);
        try (SSLSocket open = connect(client)) {
            Certificate before = open.getSession().getPeerCertificates()[0];
            X509Bundle next = authority.sign("door", Algorithm.rsa2048, LATER);

            Files.writeString(old.certificate(), next.getCertificatePathPEM());
            pass();
            assertThat(shown(client)).as("the key does not fit yet").isEqualTo(before);
            assertThat(telemetry.alarms().standing().get("certificate-file"))
                    .contains("door.key: the key does not belong");

            Files.writeString(old.key(), next.getPrivateKeyPEM());
            pass();
            assertThat(shown(client)).isEqualTo(next.getCertificate());
            assertThat(telemetry.alarms().standing()).doesNotContainKey("certificate-file");
            assertThat(echo(open)).as("the open connection still works").isEqualTo(7);
        }
    }

    @Test
    void clientsOfAnAuthorityThatIsAddedAreAdmitted() throws Exception {
        Authority next = new Authority(directory, "next");
        open(certificates.server(authority.sign("door").trusting(authority), ClientCertificates.DEMANDED));
        ClientTls stranger = ClientTls.of(next.sign("acme").trusting(authority));
        assertThatThrownBy(() -> shown(stranger)).isInstanceOf(IOException.class);
        assertThat(failures.poll(60, TimeUnit.SECONDS)).as("the server's failure")
                .isInstanceOf(SSLHandshakeException.class);
        assertThat(clients).isEmpty();

        Files.writeString(authority.file(), Files.readString(authority.file()) + Files.readString(next.file()));
        pass();

        assertThat(shown(stranger)).isNotNull();
        SSLSession session = clients.poll(HANG_LIMIT.toSeconds(), TimeUnit.SECONDS);
        assertThat(ServerTls.clientName(session)).contains("acme");
        assertThat(ServerTls.clientName(session)).as("the second time").contains("acme");
    }

    @Test
    void aSourceWithoutAuthoritiesAsksForNoCertificate() throws Exception {
        Signed listener = authority.sign("door");
        TlsFiles files =
                new TlsFiles(Optional.of(listener.certificate()), Optional.of(listener.key()), Optional.empty());
        open(certificates.server(files, ClientCertificates.DEMANDED));

        assertThat(shown(trusting(authority))).isNotNull();
        assertThat(ServerTls.clientName(clients.poll(HANG_LIMIT.toSeconds(), TimeUnit.SECONDS))).isEmpty();
        assertThat(ServerTls.clientName(null)).isEmpty();
    }

    @Test
    void aCertificateThatEndsWithinTwoWeeksRaisesAnAlarmUntilItIsReplaced() throws Exception {
        Instant now = Instant.ofEpochSecond(0, clocks.wallNanos());
        Signed listener = authority.write("door", authority.sign(Authority.leaf("door")
                .notBefore(now.minus(Duration.ofDays(75)))
                .notAfter(now.plus(Duration.ofDays(15)))));
        certificates.server(listener.trusting(authority), ClientCertificates.ASKED);
        certificates.step();
        assertThat(telemetry.alarms().standing()).isEmpty();

        clocks.passSeconds(Duration.ofDays(2).toSeconds());
        certificates.step();
        assertThat(telemetry.alarms().standing().get("certificate-ending"))
                .contains("door.pem: the certificate ends at");

        clocks.passSeconds(Duration.ofDays(14).toSeconds());
        certificates.step();
        assertThat(telemetry.alarms().standing().get("certificate-ending")).contains("has ended");

        authority.write("door", authority.sign(
                Authority.leaf("door").notBefore(now).notAfter(now.plus(Duration.ofDays(90)))));
        pass();
        assertThat(telemetry.alarms().standing()).isEmpty();
    }

    @Test
    void onlyTheRootOfTheNodesOwnChainRaisesAnAlarmUntilItIsRenewed() throws Exception {
        Instant now = Instant.ofEpochSecond(0, clocks.wallNanos());
        Instant longAgo = now.minus(Duration.ofDays(900));
        X509Bundle root = Authority.ca("ours").notBefore(longAgo).notAfter(now.plus(Duration.ofDays(15)))
                .buildSelfSigned();
        // This root has the same name, but has not signed the node's certificate.
        X509Bundle ended = Authority.ca("ours").notBefore(longAgo).notAfter(now.minusSeconds(1)).buildSelfSigned();
        X509Bundle own = Authority.leaf("door").notBefore(now).notAfter(now.plus(Duration.ofDays(90)))
                .buildIssuedBy(root);
        Signed listener = authority.write("door", own);
        Files.writeString(listener.certificate(), own.getCertificatePEM());
        Files.writeString(authority.file(), ended.getCertificatePEM() + root.getCertificatePEM());
        certificates.server(listener.trusting(authority), ClientCertificates.ASKED);
        certificates.step();
        assertThat(telemetry.alarms().standing()).isEmpty();

        clocks.passSeconds(Duration.ofDays(2).toSeconds());
        certificates.step();
        assertThat(telemetry.alarms().standing().get("certificate-ending")).contains("root CA CN=ours", "ends at");

        X509Bundle renewed = Authority.ca("ours").keyPair(root.getKeyPair()).notBefore(longAgo)
                .notAfter(Instant.now().plus(Duration.ofDays(900))).buildSelfSigned();
        Files.writeString(authority.file(), root.getCertificatePEM() + renewed.getCertificatePEM());
        pass();
        assertThat(telemetry.alarms().standing()).isEmpty();
    }

    @Test
    void aNewCertificateForSixDaysRaisesNoAlarm() throws Exception {
        Instant now = Instant.ofEpochSecond(0, clocks.wallNanos());
        X509Bundle listener =
                authority.sign(Authority.leaf("door").notBefore(now).notAfter(now.plus(Duration.ofDays(6))));
        certificates.server(authority.write("door", listener).trusting(authority), ClientCertificates.ASKED);

        clocks.passSeconds(Duration.ofDays(4).toSeconds());
        certificates.step();

        assertThat(telemetry.alarms().standing()).isEmpty();
    }

    @Test
    void aRenewalThatIsForServersOnlyRaisesAnAlarmAtAClient() throws Exception {
        certificates.client(authority.sign("node").trusting(authority));
        X509Bundle forServers = authority.sign(Authority.leaf("node").addExtendedKeyUsageServerAuth());
        certificates.server(authority.write("door", forServers).trusting(authority), ClientCertificates.ASKED);
        pass();
        assertThat(telemetry.alarms().standing()).doesNotContainKey("certificate-usage");

        authority.write("node", forServers);
        pass();
        assertThat(telemetry.alarms().standing().get("certificate-usage")).contains("node.pem", "lacks clientAuth");

        authority.sign("node");
        pass();
        assertThat(telemetry.alarms().standing()).doesNotContainKey("certificate-usage");
    }

    @Test
    void aClientSaysWhyItRefusesACertificate() throws Exception {
        open(certificates.server(authority.sign("door").trusting(authority), ClientCertificates.DEMANDED));
        ClientTls elsewhere = trusting(new Authority(directory, "elsewhere"));

        assertThat(failure(elsewhere)).contains("the server's certificate is not signed by a trusted CA");
        assertThat(failure(trusting(authority))).hasValueSatisfying(
                words -> assertThat(words).startsWith("the server rejects this client's certificate, or asks for one"));
        listener.close();

        open(certificates.server(
                authority.write("old", authority.sign("old", Algorithm.ecp256, Instant.now().minusSeconds(60)))
                        .trusting(authority),
                ClientCertificates.ASKED));
        assertThat(failure(trusting(authority))).hasValueSatisfying(
                words -> assertThat(words).startsWith("the server's certificate has ended"));
    }

    /// Waits for the port's word before it sends anything. A port that closes with unread bytes resets the connection,
    /// and its word may be lost.
    private Optional<String> failure(ClientTls client) {
        try (SSLSocket socket = (SSLSocket) client.context()
                .getSocketFactory()
                .createSocket(InetAddress.getLoopbackAddress(), listener.getLocalPort())) {
            socket.setSoTimeout((int) HANG_LIMIT.toMillis());
            socket.startHandshake();
            socket.getInputStream().read();
            return Optional.empty();
        } catch (IOException e) {
            return TlsFailureExplainer.words(e);
        }
    }

    private static ClientTls trusting(Authority authority) throws Exception {
        return ClientTls.of(new TlsFiles(Optional.empty(), Optional.empty(), Optional.of(authority.file())));
    }

    /// Lets the files be read again: a change counts from the second check on.
    private void pass() {
        for (int i = 0; i < 3; i++) {
            clocks.pass(WatchedConfigFiles.CHECK_NANOS);
            certificates.step();
        }
    }

    /// Opens a port that sends back each byte.
    private void open(ServerTls tls) throws IOException {
        SSLServerSocket opened = (SSLServerSocket) tls.context()
                .getServerSocketFactory()
                .createServerSocket(0, 10, InetAddress.getLoopbackAddress());
        opened.setWantClientAuth(tls.clients() == ClientCertificates.ASKED);
        if (tls.clients() == ClientCertificates.DEMANDED) {
            opened.setNeedClientAuth(true);
        }
        listener = opened;
        Thread.ofVirtual().start(() -> {
            while (!opened.isClosed()) {
                try {
                    SSLSocket client = (SSLSocket) opened.accept();
                    Thread.ofVirtual().start(() -> serve(client));
                } catch (IOException e) {
                    return;
                }
            }
        });
    }

    private void serve(SSLSocket client) {
        try (client) {
            client.startHandshake();
            clients.add(client.getSession());
            client.getInputStream().transferTo(client.getOutputStream());
        } catch (IOException e) {
            failures.add(e);
        }
    }

    private SSLSocket connect(ClientTls tls) throws IOException {
        SSLSocket socket = (SSLSocket) tls.context()
                .getSocketFactory()
                .createSocket(InetAddress.getLoopbackAddress(), listener.getLocalPort());
        socket.setSoTimeout((int) HANG_LIMIT.toMillis());
        try {
            echo(socket);
            return socket;
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    private static int echo(SSLSocket socket) throws IOException {
        socket.getOutputStream().write(7);
        return socket.getInputStream().read();
    }

    /// The certificate that a client gets which does not go on with an earlier handshake.
    private Certificate shown(ClientTls tls) throws IOException {
        SSLSessionContext earlier = tls.context().getClientSessionContext();
        Collections.list(earlier.getIds()).stream()
                .map(earlier::getSession)
                .filter(Objects::nonNull)
                .forEach(SSLSession::invalidate);
        try (SSLSocket socket = connect(tls)) {
            return socket.getSession().getPeerCertificates()[0];
        }
    }
}
