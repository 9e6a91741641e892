package io.openwit.objects;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import io.openwit.net.MockProxy;
import io.openwit.telemetry.Metrics;
import io.openwit.testing.Effort;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What buckets take from the environment: proxies, and services for keys. The client has a JVM of its own, which
/// resolves only the names of its hosts file, and asks no machine for its role.
@Tag(Effort.WIDE)
class BucketEnvironmentTest {
    private static final InetSocketAddress LOOPBACK = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    private static final String KEYS_OF_STS = """
            <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
            <AccessKeyId>made-up</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>
            <Expiration>2099-01-01T00:00:00Z</Expiration>
            </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>""";
    private static final String KEYS_OF_AGENT = """
            {"AccessKeyId": "made-up", "SecretAccessKey": "s", "Token": "t", "Expiration": "2099-01-01T00:00:00Z"}""";

    @TempDir
    Path dir;

    private final Map<String, String> environment = new HashMap<>(Map.of("AWS_EC2_METADATA_DISABLED", "true"));
    private final List<String> flags = new ArrayList<>();
    private volatile int status;
    private volatile String body = "";

    /// A store that takes each PUT, and a service for keys that answers other requests as the test says.
    private final HttpHandler handler = exchange -> {
        boolean isForKeys = !exchange.getRequestMethod().equals("PUT");
        int ofStore = exchange.getRequestHeaders().containsKey("Proxy-Authorization") ? 400 : 200;
        RoutingObjectStoreTest.answer(exchange, isForKeys ? status : ofStore, isForKeys ? body : "");
    };

    private HttpServer mock;
    private Process client;

    /// Writes an object for each line `ENDPOINT PATH_STYLE`, and prints the result.
    static final class Client {
        private Client() {}

        public static void main(String[] arguments) throws IOException {
            Map<String, ObjectStore> stores = new HashMap<>();
            BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, UTF_8));
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                ObjectStore store = stores.computeIfAbsent(line, text -> new RoutingObjectStore(new BucketConfig(
                        Optional.of(URI.create(text.split(" ", 2)[0])), Optional.empty(), text.endsWith("true"),
                        Optional.empty()), new Metrics()));
                try {
                    store.put(ObjectUrl.parse("s3://telemetry/one"), ObjectUploadBody.of(new byte[] {1}));
                    System.out.println("written");
                } catch (IOException e) {
                    System.out.println((e instanceof ObjectStoreRejectedException ? "refused: " : "away: ")
                            + e.getMessage());
                }
            }
        }
    }

    @AfterEach
    void stop() throws InterruptedException {
        if (client != null) {
            client.destroyForcibly().waitFor();
        }
        if (mock != null) {
            mock.stop(0);
        }
    }

    @Test
    void hostsThatCurlTakesWorkDirectlyAndThroughTheProxy() throws Exception {
        int port = SharedS3.get().port();
        try (MockProxy proxy = new MockProxy(port)) {
            environment.putAll(Map.of("http_proxy", proxy.url(), "NO_PROXY", "minio_1,minio",
                    "AWS_ACCESS_KEY_ID", SharedS3.KEY, "AWS_SECRET_ACCESS_KEY", SharedS3.SECRET));

            assertThat(write("http://minio_1:" + port + " true")).isEqualTo("written");
            assertThat(write("http://minio:" + port + " false"))
                    .contains("unknown host telemetry.minio", "object_store.path_style");
            assertThat(proxy.lines()).isEmpty();
            assertThat(write("http://s3.1234-invalid:9000 false")).isEqualTo("written");
            assertThat(proxy.lines()).containsExactly("PUT http://s3.1234-invalid:9000/telemetry/one");
        }
    }

    @Test
    void stsAndTheStoreAreReachedThroughTheProxyAndAnOutageOfStsEnds() throws Exception {
        mock = withTls("store.invalid");
        try (MockProxy proxy = new MockProxy(mock.getAddress().getPort())) {
            environment.putAll(Map.of("HTTPS_PROXY", proxy.url(), "HTTP_PROXY", "127.0.0.1:1",
                    "AWS_WEB_IDENTITY_TOKEN_FILE", Files.writeString(dir.resolve("token"), "made-up").toString(),
                    "AWS_ROLE_ARN", "arn:aws:iam::123456789012:role/made-up", "AWS_REGION", SharedS3.REGION,
                    "AWS_ENDPOINT_URL_STS", "https://store.invalid:8443"));
            String store = "https://store.invalid true";

            answer(503, "");
            assertThat(write(store)).startsWith("away: ").contains("STS gives no keys: 503");
            answer(403, "<ErrorResponse><Error><Code>AccessDenied</Code><Message>Not trusted</Message></Error>"
                    + "</ErrorResponse>");
            assertThat(write(store)).endsWith("STS gives no keys: 403 AccessDenied: Not trusted");
            answer(200, KEYS_OF_STS);

            await().atMost(Duration.ofMinutes(1)).until(() -> write(store).equals("written"));
            assertThat(proxy.lines()).containsOnly("CONNECT store.invalid:8443", "CONNECT store.invalid:443");
            assertThat(write("http://store.invalid true")).contains("the proxy 127.0.0.1:1 of HTTP_PROXY");
        }
    }

    @Test
    void anOutageOfTheContainersAgentEnds() throws Exception {
        mock = HttpServer.create(LOOPBACK, 0, "/", handler);
        mock.start();
        String url = "http://127.0.0.1:" + mock.getAddress().getPort();
        environment.put("AWS_CONTAINER_CREDENTIALS_FULL_URI", url + "/keys");

        answer(503, "{\"message\": \"not up yet\"}");
        assertThat(write(url + " true")).startsWith("away: ").contains("agent gives no keys", "not up yet");
        answer(200, KEYS_OF_AGENT);

        assertThat(write(url + " true")).isEqualTo("written");
    }

    private void answer(int newStatus, String newBody) {
        status = newStatus;
        body = newBody;
    }

    private HttpsServer withTls(String name) throws Exception {
        X509Bundle own = new CertificateBuilder().ecp256().subject("CN=" + name).setIsCertificateAuthority(true)
                .notBefore(Instant.now().minusSeconds(3_600)).notAfter(Instant.now().plusSeconds(3_600))
                .buildSelfSigned();
        try (OutputStream file = Files.newOutputStream(dir.resolve("trusted"))) {
            own.toKeyStore("made-up".toCharArray()).store(file, "made-up".toCharArray());
        }
        flags.add("-Djavax.net.ssl.trustStore=" + dir.resolve("trusted"));
        flags.add("-Djavax.net.ssl.trustStorePassword=made-up");
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(own.toKeyManagerFactory().getKeyManagers(), null, null);
        HttpsServer server = HttpsServer.create(LOOPBACK, 0, "/", handler);
        server.setHttpsConfigurator(new HttpsConfigurator(context));
        server.start();
        return server;
    }

    private String write(String line) throws IOException {
        if (client == null) {
            List<String> command = new ArrayList<>(List.of(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-XX:TieredStopAtLevel=1",
                    "-Djdk.net.hosts.file=" + Files.writeString(dir.resolve("hosts"), "127.0.0.1 minio_1\n"),
                    "-Duser.home=" + dir, "-cp", System.getProperty("java.class.path")));
            command.addAll(flags);
            command.add(Client.class.getName());
            ProcessBuilder builder = new ProcessBuilder(command).redirectError(dir.resolve("log").toFile());
            builder.environment().clear();
            builder.environment().putAll(environment);
            client = builder.start();
        }
        client.outputWriter(UTF_8).append(line).append('\n').flush();
        String result = client.inputReader(UTF_8).readLine();
        assertThat(result).as(Files.readString(dir.resolve("log"))).isNotNull();
        return result;
    }
}
