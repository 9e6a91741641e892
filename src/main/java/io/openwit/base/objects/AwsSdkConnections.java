package io.openwit.base.objects;

import io.openwit.base.net.ProxyChooser;
import io.openwit.base.net.ProxyChooser.Via;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Authenticator;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.PasswordAuthentication;
import java.net.Proxy;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpService;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;

/// Opens the connections of the SDK, to buckets and to STS, through the proxy of the environment. Thread-safe.
///
/// Design note: the SDK creates its client for STS by itself, and finds this class by a system property.
public final class AwsSdkConnections implements SdkHttpService {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration SILENCE_TIMEOUT = Duration.ofSeconds(20);

    /// The JDK uses a connection again only with the same authenticator. Has one entry for each variable at most.
    private static final Map<Via, Authenticator> LOGINS = new ConcurrentHashMap<>();

    /// Call it before the SDK is used.
    static void install() {
        System.setProperty(SdkSystemSetting.SYNC_HTTP_SERVICE_IMPL.property(), AwsSdkConnections.class.getName());
        // By default the JDK gives a proxy no password for a tunnel.
        System.getProperties().putIfAbsent("jdk.http.auth.tunneling.disabledSchemes", "");
    }

    @Override
    @SuppressWarnings("rawtypes") // as in the SDK's interface
    public SdkHttpClient.Builder createHttpClientBuilder() {
        return _ -> UrlConnectionHttpClient.create(uri -> {
            try {
                HttpURLConnection connection = open(uri);
                connection.setConnectTimeout((int) CONNECT_TIMEOUT.toMillis());
                connection.setReadTimeout((int) SILENCE_TIMEOUT.toMillis());
                return new BufferedHttpConnection(connection);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    private static HttpURLConnection open(URI uri) throws IOException {
        Optional<Via> proxy = ProxyChooser.OF_PROCESS.forUrl(uri);
        if (proxy.isEmpty()) {
            return (HttpURLConnection) uri.toURL().openConnection();
        }
        Via via = proxy.get();
        HttpURLConnection connection = (HttpURLConnection) uri.toURL()
                .openConnection(new Proxy(Proxy.Type.HTTP, InetSocketAddress.createUnresolved(via.host(), via.port())));
        if (uri.getScheme().equals("http")) {
            // The JDK cannot repeat an upload when the proxy asks. With TLS this header would reach the store instead.
            via.authorization().ifPresent(value -> connection.setRequestProperty("Proxy-Authorization", value));
        } else if (via.user().isPresent()) {
            connection.setAuthenticator(LOGINS.computeIfAbsent(via, AwsSdkConnections::login));
        }
        return connection;
    }

    private static Authenticator login(Via via) {
        return new Authenticator() {
            @Override
            protected @Nullable PasswordAuthentication getPasswordAuthentication() {
                return getRequestorType() == RequestorType.PROXY
                        ? new PasswordAuthentication(via.user().orElseThrow(), via.password().toCharArray())
                        : null;
            }
        };
    }
}
