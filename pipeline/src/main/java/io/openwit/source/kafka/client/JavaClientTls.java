package io.openwit.source.kafka.client;

import io.openwit.model.FailureText;
import io.openwit.reload.InvalidConfigFileException;
import io.openwit.tls.OpenSslAuthorities;
import io.openwit.tls.Pkcs8Converter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Translates librdkafka's properties for TLS, so that Apache's client trusts the same brokers and shows the same
/// certificate.
///
/// An encrypted key must be in PKCS #8 even with librdkafka, because Apache's admin client looks up the topic ids. The
/// system's CAs are those of `SSL_CERT_FILE` and `SSL_CERT_DIR` if these are set, and Apache's client adds the JVM's.
final class JavaClientTls {
    private static final String VERIFICATION = "enable.ssl.certificate.verification";

    /// The properties that [#translate] reads.
    static final Set<String> NAMES = Set.of(VERIFICATION, "ssl.ca.location", "ssl.ca.pem", "ssl.certificate.location",
            "ssl.certificate.pem", "ssl.key.location", "ssl.key.pem");

    /// In place of a path, this asks for the system's CAs.
    private static final String PROBE = "probe";

    private JavaClientTls() {}

    /// @param all the properties of Apache's client so far, to which this adds
    static void translate(Map<String, String> properties, Map<String, String> all) throws KafkaFailure {
        if (!JavaClientProperties.isOn(properties.getOrDefault(VERIFICATION, "true"))) {
            all.put("ssl.engine.factory.class", UnverifiedSslEngineFactory.class.getName());
        } else if (properties.containsKey("ssl.ca.pem") || properties.containsKey("ssl.ca.location")
                || needsAuthoritiesOfSystem(all)) {
            all.put("ssl.truststore.type", "PEM");
            all.put("ssl.truststore.certificates", authorities(properties, "ssl.ca"));
        }
        String certificate = pem(properties, "ssl.certificate");
        String key = pem(properties, "ssl.key");
        if ((certificate == null) != (key == null)) {
            throw new KafkaFailure("ingestion.kafka.properties: set both ssl.certificate.location and ssl.key.location,"
                    + " or neither");
        }
        if (certificate != null && key != null) {
            all.put("ssl.keystore.type", "PEM");
            all.put("ssl.keystore.certificate.chain", certificate);
            all.put("ssl.keystore.key", inPkcs8(key, properties));
            if (!key.contains("ENCRYPTED")) {
                // librdkafka ignores a password that the key does not need, but Apache's client fails.
                all.remove("ssl.key.password");
            }
        }
    }

    /// A trust store that is chosen in Java's way gets no further CA.
    private static boolean needsAuthoritiesOfSystem(Map<String, String> all) {
        return all.getOrDefault("security.protocol", "").toUpperCase(Locale.ROOT).endsWith("SSL")
                && all.keySet().stream().noneMatch(name -> name.startsWith("ssl.trust"))
                && System.getProperty("javax.net.ssl.trustStore") == null;
    }

    /// The CAs that a property gives as text, as a file or as a directory, in PEM format; otherwise the system's.
    ///
    /// @param what `ssl.ca` for the brokers, or `https.ca` for the issuer of tokens
    static String authorities(Map<String, String> properties, String what) throws KafkaFailure {
        String location = properties.getOrDefault(what + ".location", PROBE);
        if (!properties.containsKey(what + ".pem") && location.equals(PROBE)) {
            return OpenSslAuthorities.ofSystem(System.getenv());
        }
        try {
            return Files.isDirectory(Path.of(location))
                    ? OpenSslAuthorities.inDirectory(Path.of(location))
                    : String.valueOf(pem(properties, what));
        } catch (InvalidConfigFileException e) {
            throw new KafkaFailure("ingestion.kafka.properties." + what + ".location: " + e.getMessage(), e);
        }
    }

    /// librdkafka reads the older formats of OpenSSL too, but Apache's client does not.
    private static String inPkcs8(String key, Map<String, String> properties) throws KafkaFailure {
        try {
            return Pkcs8Converter.of(key, Path.of(properties.getOrDefault("ssl.key.location", "ssl.key.pem")));
        } catch (InvalidConfigFileException e) {
            throw new KafkaFailure("Apache's Java client cannot use the key: " + e.getMessage(), e);
        }
    }

    /// The text of a property, or of the file that its `.location` names; null if neither is set.
    private static @Nullable String pem(Map<String, String> properties, String what) throws KafkaFailure {
        String text = properties.get(what + ".pem");
        String path = properties.get(what + ".location");
        if (text != null || path == null) {
            return text;
        }
        try {
            return Files.readString(Path.of(path));
        } catch (IOException e) {
            throw new KafkaFailure(
                    "ingestion.kafka.properties." + what + ".location cannot be read: " + FailureText.of(e), e);
        }
    }
}
