package io.openwit.source.kafka.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import com.google.common.collect.Maps;
import io.openwit.model.FailureText;
import io.openwit.net.UrlHostParser;
import io.openwit.objects.MskTokenSigner;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/// Reads the properties that say where the tokens of a login with `OAUTHBEARER` come from.
///
/// Source: librdkafka's `CONFIGURATION.md`. The methods `file` and `aws_msk_iam` are OpenWit's own.
///
/// A login in the Java client's own names, such as `sasl.jaas.config`, is passed on unchanged if
/// `sasl.oauthbearer.method` is not set. `sasl.oauthbearer.extensions` works with each method, and has `\,` for a comma
/// within a value.
final class TokenProperties {
    private static final String METHOD = "sasl.oauthbearer.method";
    static final String SCOPE = "sasl.oauthbearer.scope";
    private static final String SECRET = "sasl.oauthbearer.client.secret";

    private static final String URL = "sasl.oauthbearer.token.endpoint.url";
    private static final String CLIENT = "sasl.oauthbearer.client.id";
    private static final String EXTENSIONS = "sasl.oauthbearer.extensions";
    private static final String FILE = "sasl.oauthbearer.token.file";
    private static final String REGION = "sasl.oauthbearer.aws.region";

    /// The properties that [#issuer] and [#extensions] use in place of a client.
    static final Set<String> NAMES =
            Set.of(METHOD, URL, CLIENT, alias(CLIENT), SECRET, alias(SECRET), SCOPE, EXTENSIONS,
                    FILE, REGION, "https.ca.location", "https.ca.pem");

    /// With one of these, Apache's client gets its tokens by itself.
    private static final Set<String> JAVA_SOURCES = Set.of("sasl.jaas.config", "sasl.login.class",
            "sasl.login.callback.handler.class", "sasl.client.callback.handler.class");

    /// The region in the names of MSK's brokers, such as `b-1.shop.abc123.c2.kafka.eu-west-1.amazonaws.com`.
    private static final Pattern MSK_BROKER = Pattern.compile("\\.kafka(?:-serverless)?\\.([a-z0-9-]+)\\.amazonaws\\.");

    /// A longer file is cut.
    private static final int MAX_FILE_BYTES = 256 << 10;

    private static final String KEY = "ingestion.kafka.properties.";

    private TokenProperties() {}

    /// Empty if the login needs no tokens, or if the client gets them by itself.
    ///
    /// @throws KafkaFailure a property is missing or wrong; the message names it, and quotes no value
    static Optional<LoginToken.Issuer> issuer(Map<String, String> properties) throws KafkaFailure {
        String method = method(properties);
        if (!JavaClientProperties.usesMechanism(properties, "OAUTHBEARER")) {
            if (method.equals("file") || method.equals("aws_msk_iam")) {
                throw new KafkaFailure(KEY + METHOD + " needs security.protocol: SASL_SSL, and sasl.mechanisms:"
                        + " OAUTHBEARER");
            }
            return Optional.empty();
        }
        return switch (method) {
            case "oidc" -> needsMoreThanASecret(properties) ? Optional.empty() : Optional.of(oidc(properties));
            case "file" -> Optional.of(file(Path.of(required(properties, FILE))));
            case "aws_msk_iam" -> Optional.of(msk(properties));
            case "default" -> hasSourceOfClient(properties) ? Optional.empty() : Optional.of(_ -> {
                throw new IOException("OAUTHBEARER has no source of tokens: set " + KEY + METHOD
                        + " to oidc, file or aws_msk_iam");
            });
            default -> throw new KafkaFailure(KEY + METHOD + " must be oidc, file or aws_msk_iam");
        };
    }

    /// The properties for a client that takes its tokens from a [KafkaLogin].
    static Map<String, String> without(Map<String, String> properties) {
        return Maps.filterKeys(properties, name -> !NAMES.contains(name));
    }

    /// Hides the client's secret in a text from the issuer, also in the form that the request's header has.
    static String withoutSecret(String text, Map<String, String> properties) {
        return find(properties, SECRET).filter(secret -> !secret.isEmpty())
                .map(secret -> text.replace(secret, "***").replaceAll("Basic [A-Za-z0-9+/=]+", "Basic ***"))
                .orElse(text);
    }

    static String method(Map<String, String> properties) {
        return properties.getOrDefault(METHOD, "default").toLowerCase(Locale.ROOT);
    }

    /// Only a recent librdkafka signs assertions, or asks the metadata service of a cloud.
    private static boolean needsMoreThanASecret(Map<String, String> properties) {
        return properties.keySet().stream()
                .anyMatch(name -> name.matches("sasl\\.oauthbearer\\.(assertion|metadata).*"));
    }

    private static boolean hasSourceOfClient(Map<String, String> properties) {
        return JAVA_SOURCES.stream().anyMatch(properties::containsKey) || JavaClientProperties.hasJaasFile()
                || JavaClientProperties.isOn(properties.getOrDefault("enable.sasl.oauthbearer.unsecure.jwt", "false"));
    }

    private static LoginToken.Issuer oidc(Map<String, String> properties) throws KafkaFailure {
        String text = required(properties, URL);
        try {
            // Like curl, which librdkafka uses, this takes an address without a scheme for HTTP.
            URI url = new URI(text.contains("://") ? text : "http://" + text);
            if (UrlHostParser.of(url) == null || !url.getScheme().matches("(?i)https?")) {
                throw new URISyntaxException(URL, "no HTTP");
            }
            return new OidcTokenIssuer(url, required(properties, CLIENT), required(properties, SECRET), properties);
        } catch (URISyntaxException _) { // the exception quotes the value
            throw new KafkaFailure(KEY + URL + " must be a URL such as https://HOST/PATH; for a file, set " + METHOD
                    + " to file");
        }
    }

    private static LoginToken.Issuer file(Path file) {
        return clock -> LoginToken.of(read(file), Optional.empty(), "the token file " + file, clock.instant());
    }

    private static String read(Path file) throws IOException {
        try (InputStream content = Files.newInputStream(file)) {
            return new String(content.readNBytes(MAX_FILE_BYTES), UTF_8).replace("\uFEFF", "").strip();
        } catch (IOException e) {
            throw new IOException("the token file cannot be read: " + FailureText.of(e), e);
        }
    }

    private static LoginToken.Issuer msk(Map<String, String> properties) throws KafkaFailure {
        Optional<String> ofBrokers = MSK_BROKER.matcher(properties.getOrDefault("bootstrap.servers", "")).results()
                .map(name -> name.group(1)).findFirst();
        String region = properties.getOrDefault(REGION, ofBrokers.orElse(""));
        if (!region.matches("[a-z0-9-]+")) {
            throw new KafkaFailure(KEY + REGION + " must be the region of the brokers, such as eu-west-1");
        }
        MskTokenSigner signer = new MskTokenSigner(region);
        return clock -> {
            MskTokenSigner.Signed signed = signer.sign(clock.instant());
            return LoginToken.of(signed.token(), Optional.of(signed.expires()), "AWS", clock.instant());
        };
    }

    /// The pairs that a client sends with each token. Source: RFC 7628, section 3.1.
    static Map<String, String> extensions(Map<String, String> properties) throws KafkaFailure {
        Map<String, String> pairs = new LinkedHashMap<>();
        for (String pair : Splitter.onPattern("(?<!\\\\),").trimResults().omitEmptyStrings()
                .split(properties.getOrDefault(EXTENSIONS, ""))) {
            if (!pair.matches("(?!auth=)[A-Za-z]+=[ -~]*")) {
                throw new KafkaFailure(KEY + EXTENSIONS + " must be pairs such as logicalCluster=lkc-1,"
                        + "identityPoolId=pool-2, with only letters in their names");
            }
            String[] parts = pair.split("=", 2);
            pairs.put(parts[0], parts[1].replace("\\,", ","));
        }
        return pairs;
    }

    private static String required(Map<String, String> properties, String name) throws KafkaFailure {
        return find(properties, name)
                .orElseThrow(() -> new KafkaFailure(KEY + name + " is required with this " + METHOD));
    }

    private static Optional<String> find(Map<String, String> properties, String name) {
        return Optional.ofNullable(properties.getOrDefault(name, properties.get(alias(name))));
    }

    /// The second name of the client's id and secret.
    private static String alias(String name) {
        return name.replace(".client.", ".client.credentials.client.");
    }
}
