package io.openwit.nodes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.primitives.Bytes;
import com.google.common.primitives.Ints;
import io.openwit.net.FreePort;
import io.openwit.nodes.NodeProcess.How;
import io.openwit.source.kafka.KafkaBroker;
import io.openwit.source.kafka.client.PartitionProgress;
import io.openwit.testing.Command;
import io.openwit.testing.Effort;
import io.openwit.testing.Needs;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Hashtable;
import java.util.List;
import java.util.Map;
import javax.naming.NamingException;
import javax.naming.spi.NamingManager;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.security.authenticator.SaslServerCallbackHandler;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The recipe of docs/reference/kafka.md for Kerberos, against MIT's KDC.
@Tag(Effort.WIDE)
class KafkaKerberosTest {
    private static final Duration LIMIT = Duration.ofMinutes(3);

    @TempDir
    private Path directory;

    private int kdcPort;

    /// Runs in the broker, whose JVM takes no option from the test.
    public static final class RealmOfTheTest extends SaslServerCallbackHandler {
        @Override
        public void configure(Map<String, ?> properties, String mechanism, List<AppConfigurationEntry> jaas) {
            Path keytab = Path.of((String) jaas.getFirst().getOptions().get("keyTab"));
            System.setProperty("java.security.krb5.conf", keytab.resolveSibling("krb5.conf").toString());
            super.configure(properties, mechanism, jaas);
        }
    }

    /// Does what the JDK's `KrbServiceLocator` does before it asks the DNS for a realm's KDC, and asks nothing.
    public static final class FindsDnsProvider {
        public static void main(String[] args) throws NamingException {
            System.exit(NamingManager.getURLContext("dns", new Hashtable<>()) == null ? 1 : 0);
        }
    }

    @Test
    void theJavaClientStartsWithoutTheKdcAndThenLogsInWithAKeytabOnTheModulesOfTheImage() throws Exception {
        createRealm();
        int port = FreePort.find();
        Process kdc = startKdc();
        try (KafkaBroker broker = startBroker(port)) {
            broker.create("lines", 1);
            broker.send("lines", 0, List.of("one".getBytes(UTF_8), "two".getBytes(UTF_8)));
            kdc.destroyForcibly().waitFor();

            try (NodeProcess node = startNode(port, broker.certificate().pem(), Map.of())) {
                assertThat(node.admin("/health/ready")).contains("kafka-unreachable", "KDC")
                        .doesNotContain("check that the brokers run");
                kdc = startKdc();
                await().atMost(LIMIT).until(() -> broker.isReadBy("g") && hasCommittedTopicId(broker));

                node.awaitDone("handoff", LIMIT);
                assertThat(Sql.of(node).number("select count(*) from logs")).isEqualTo(2);
            }
        } finally {
            kdc.destroyForcibly().waitFor();
        }
    }

    /// Java would wait an hour for this KDC.
    @Test
    void aSilentKdcHoldsUpNeitherTheStartNorTheStatusNorTheStop() throws Exception {
        createRealm();
        Path authority = Certificate.in(directory).pem();
        try (ServerSocket _ = new ServerSocket(kdcPort, 1, InetAddress.getLoopbackAddress());
                NodeProcess node = startNode(FreePort.find(), authority, Map.of())) {
            assertThat(node.admin("/api/sources/kafka")).contains("failing", "KDC");
            node.stop();
        }
    }

    @ParameterizedTest
    @CsvSource({"29, service is not available", "37, Clock skew", "60, Generic error"})
    void aRefusalOfTheKdcThatMayPassRaisesAnAlarm(int code, String reason) throws Exception {
        createRealm();
        Path authority = Certificate.in(directory).pem();
        try (ServerSocket _ = startRefusingKdc(code);
                NodeProcess node = startNode(FreePort.find(), authority, Map.of())) {
            await().atMost(LIMIT).untilAsserted(
                    () -> assertThat(node.admin("/health/ready")).contains("kafka-unreachable", "KDC", reason));
        }
    }

    @Test
    void aPrincipalThatTheKdcDoesNotKnowEndsTheStart() throws Exception {
        createRealm();
        Path authority = Certificate.in(directory).pem();
        try (ServerSocket _ = startRefusingKdc(6)) {
            assertThatThrownBy(() -> startNode(FreePort.find(), authority, Map.of()).close())
                    .hasMessageContaining("no ready line").hasMessageContaining("Client not found");
        }
    }

    @ParameterizedTest
    @CsvSource({"sasl.kerberos.keytab, /no/such.keytab, Unable to obtain password",
        "session.timeout.ms, 10, Heartbeat must be set lower"})
    void aMistakeEndsTheStartAlsoWithoutTheKdc(String property, String value, String reason) throws Exception {
        createRealm();
        Path authority = Certificate.in(directory).pem();

        assertThatThrownBy(() -> startNode(FreePort.find(), authority, Map.of(property, value)).close())
                .hasMessageContaining("no ready line").hasMessageContaining(reason);
    }

    @Test
    void aRealmWithoutAKdcInItsFileEndsTheStartIfTheDnsIsNotAsked() throws Exception {
        createRealm();
        Path file = directory.resolve("krb5.conf");
        Files.writeString(file, Files.readString(file).replace("EXAMPLE.TEST = {", "MISSPELT.TEST = {"));
        Path authority = Certificate.in(directory).pem();

        assertThatThrownBy(() -> startNode(FreePort.find(), authority, Map.of()).close())
                .hasMessageContaining("no ready line").hasMessageContaining("Cannot locate KDC");
    }

    @Test
    void theModulesOfTheImageCanLookUpAKdcInTheDns() throws Exception {
        How image = new How(List.of(), List.of("--limit-modules", KafkaLoginNode.modulesOfTheImage()),
                System.getProperty("java.class.path"));

        assertThat(new ProcessBuilder(image.java(FindsDnsProvider.class)).start().waitFor()).isZero();
    }

    private NodeProcess startNode(int port, Path authority, Map<String, String> changed) throws IOException {
        Map<String, String> properties = new HashMap<>(Map.of(
                "security.protocol", "SASL_SSL",
                "sasl.mechanisms", "GSSAPI",
                "sasl.kerberos.principal", "openwit@EXAMPLE.TEST",
                "sasl.kerberos.keytab", directory.resolve("openwit.keytab").toString(),
                "ssl.ca.location", authority.toString()));
        properties.putAll(changed);
        return KafkaLoginNode.start(directory,
                KafkaLoginNode.settings(directory, "g", "java", port, "[{pattern: lines, format: text}]", properties),
                "KRB5_CONFIG=" + directory.resolve("krb5.conf"));
    }

    private Process startKdc() throws IOException {
        return new ProcessBuilder(inRealm("/usr/sbin/krb5kdc", "-n")).redirectErrorStream(true)
                .redirectOutput(directory.resolve("kdc.log").toFile()).start();
    }

    /// Answers each request with an error. Source: RFC 4120, sections 5.9.1 and 7.2.2.
    private ServerSocket startRefusingKdc(int code) throws IOException {
        byte[] error = der(0x7e, der(0x30,
                der(0xa0, der(0x02, new byte[] {5})),
                der(0xa1, der(0x02, new byte[] {30})),
                der(0xa4, der(0x18, "20270101000000Z".getBytes(UTF_8))),
                der(0xa5, der(0x02, new byte[] {0})),
                der(0xa6, der(0x02, new byte[] {(byte) code})),
                der(0xa9, der(0x1b, "EXAMPLE.TEST".getBytes(UTF_8))),
                der(0xaa, der(0x30,
                        der(0xa0, der(0x02, new byte[] {2})),
                        der(0xa1, der(0x30, der(0x1b, "krbtgt".getBytes(UTF_8))))))));
        ServerSocket kdc = new ServerSocket(kdcPort, 1, InetAddress.getLoopbackAddress());
        Thread.ofVirtual().start(() -> {
            while (!kdc.isClosed()) {
                try (Socket client = kdc.accept()) {
                    DataInputStream request = new DataInputStream(client.getInputStream());
                    request.skipNBytes(request.readInt());
                    client.getOutputStream().write(Bytes.concat(Ints.toByteArray(error.length), error));
                } catch (IOException _) {
                    // The node or the test has ended.
                }
            }
        });
        return kdc;
    }

    /// Encodes up to 127 bytes.
    private static byte[] der(int tag, byte[]... parts) {
        byte[] content = Bytes.concat(parts);
        return Bytes.concat(new byte[] {(byte) tag, (byte) content.length}, content);
    }

    private void createRealm() throws Exception {
        Needs.need(Files.exists(Path.of("/usr/sbin/krb5kdc")), "krb5kdc is missing: install the package krb5-kdc");
        Needs.need(Files.exists(Path.of("/usr/sbin/kadmin.local")), "install the package krb5-admin-server");
        kdcPort = FreePort.find();
        Files.writeString(directory.resolve("krb5.conf"), """
                [libdefaults]
                default_realm = EXAMPLE.TEST
                dns_lookup_kdc = false
                dns_lookup_realm = false
                dns_canonicalize_hostname = false
                udp_preference_limit = 1
                kdc_timeout = 3600s
                [realms]
                EXAMPLE.TEST = {
                  kdc = 127.0.0.1:%1$d
                  kdc_listen = 127.0.0.1:%1$d
                  kdc_tcp_listen = 127.0.0.1:%1$d
                  database_name = %2$s/principals
                  key_stash_file = %2$s/stash
                }
                """.formatted(kdcPort, directory));
        new Command(inRealm("/usr/sbin/kdb5_util", "create", "-s", "-P", "made-up")).run();
        // The client may name the broker by its address, or by the name of that address.
        Map<String, String> keytabs =
                Map.of("openwit", "openwit", "kafka/127.0.0.1", "kafka", "kafka/localhost", "kafka");
        for (Map.Entry<String, String> principal : keytabs.entrySet()) {
            new Command(inRealm("/usr/sbin/kadmin.local", "addprinc", "-randkey", principal.getKey())).run();
            new Command(inRealm("/usr/sbin/kadmin.local", "ktadd", "-k",
                    directory.resolve(principal.getValue() + ".keytab").toString(), principal.getKey())).run();
        }
    }

    private List<String> inRealm(String... command) {
        Path file = directory.resolve("krb5.conf");
        List<String> all = new ArrayList<>(List.of("env", "KRB5_CONFIG=" + file, "KRB5_KDC_PROFILE=" + file));
        all.addAll(List.of(command));
        return all;
    }

    private KafkaBroker startBroker(int port) throws IOException, InterruptedException {
        return new KafkaBroker(Files.createDirectory(directory.resolve("broker")), ",EXTRA://127.0.0.1:" + port,
                """
                        sasl.kerberos.service.name=kafka
                        listener.name.extra.sasl.enabled.mechanisms=GSSAPI
                        listener.name.extra.gssapi.sasl.server.callback.handler.class=%s
                        listener.name.extra.gssapi.sasl.jaas.config=com.sun.security.auth.module.Krb5LoginModule required \
                        useKeyTab=true storeKey=true refreshKrb5Config=true keyTab="%s" principal="kafka/localhost@EXAMPLE.TEST";
                        """
                        .formatted(RealmOfTheTest.class.getName(), directory.resolve("kafka.keytab")));
    }

    private static boolean hasCommittedTopicId(KafkaBroker broker) throws Exception {
        return broker.admin().listConsumerGroupOffsets("g").partitionsToOffsetAndMetadata().get().values().stream()
                .anyMatch(commit -> new PartitionProgress(commit.offset(), commit.metadata()).topic() != null);
    }
}
