package io.openwit.source.kafka.client;

import com.google.common.collect.Maps;
import io.openwit.base.model.FailureText;
import io.openwit.base.reload.InvalidConfigFileException;
import io.openwit.base.tls.Pkcs8Converter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.jspecify.annotations.Nullable;

/// Translates librdkafka's properties, which the manual uses, into those of Apache's client.
///
/// Source: librdkafka's `CONFIGURATION.md`, and `ConsumerConfig`.
final class JavaClientProperties {
    /// Properties with another name and the same values.
    private static final Map<String, String> RENAMED = Map.ofEntries(
            Map.entry("metadata.broker.list", "bootstrap.servers"),
            Map.entry("sasl.mechanisms", "sasl.mechanism"),
            Map.entry("fetch.wait.max.ms", "fetch.max.wait.ms"),
            Map.entry("fetch.message.max.bytes", "max.partition.fetch.bytes"),
            Map.entry("socket.send.buffer.bytes", "send.buffer.bytes"),
            Map.entry("socket.receive.buffer.bytes", "receive.buffer.bytes"),
            Map.entry("socket.timeout.ms", "request.timeout.ms"),
            Map.entry("topic.metadata.refresh.interval.ms", "metadata.max.age.ms"));

    /// Properties that Apache's client combines with others.
    private static final Set<String> COMBINED = Set.of(
            "sasl.username",
            "sasl.password",
            "ssl.ca.location",
            "ssl.ca.pem",
            "ssl.certificate.location",
            "ssl.certificate.pem",
            "ssl.key.location",
            "ssl.key.pem",
            "partition.assignment.strategy");

    private JavaClientProperties() {}

    /// @throws KafkaFailure Apache's client has no equivalent of a property; the message names it
    static Map<String, String> of(Map<String, String> properties) throws KafkaFailure {
        Map<String, String> all = new TreeMap<>();
        for (Map.Entry<String, String> property : properties.entrySet()) {
            String name = property.getKey();
            if (COMBINED.contains(name)) {
                continue;
            }
            String theirs = RENAMED.getOrDefault(name, name);
            if (!isKnown(name)) {
                throw new KafkaFailure("Apache's Java client does not know ingestion.kafka.properties." + name
                        + ": remove it, or install librdkafka1 if it is one of librdkafka's properties");
            }
            boolean isNone = name.equals("ssl.endpoint.identification.algorithm") && property.getValue().equals("none");
            all.put(theirs, isNone ? "" : property.getValue());
        }
        all.put("partition.assignment.strategy", CooperativeStickyAssignor.class.getName());
        login(properties, all);
        certificates(properties, all);
        return all;
    }

    /// As [#of], for a helper beside librdkafka. It leaves out the unknown properties, most of which say how records
    /// are fetched.
    static Map<String, String> ofKnown(Map<String, String> properties) throws KafkaFailure {
        return of(Maps.filterKeys(properties, JavaClientProperties::isKnown));
    }

    /// Whether Apache's client has an equivalent of a librdkafka property.
    static boolean isKnown(String name) {
        return COMBINED.contains(name) || ConsumerConfig.configNames().contains(RENAMED.getOrDefault(name, name));
    }

    /// The end of a message that says that librdkafka does not know a property.
    static String otherThanUnknown(String name) {
        for (Map.Entry<String, String> renamed : RENAMED.entrySet()) {
            if (renamed.getValue().equals(name)) {
                return "but calls it " + renamed.getKey();
            }
        }
        return ConsumerConfig.configNames().contains(name)
                ? "but Apache's Java client does: set ingestion.kafka.client to java"
                : "and neither does Apache's Java client";
    }

    private static void login(Map<String, String> properties, Map<String, String> all) {
        String user = properties.get("sasl.username");
        if (user == null) {
            return;
        }
        String module = all.getOrDefault("sasl.mechanism", "PLAIN").startsWith("SCRAM")
                ? "org.apache.kafka.common.security.scram.ScramLoginModule"
                : "org.apache.kafka.common.security.plain.PlainLoginModule";
        all.put("sasl.jaas.config", module + " required username=" + quoted(user) + " password="
                + quoted(properties.getOrDefault("sasl.password", "")) + ";");
    }

    private static String quoted(String text) {
        return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    }

    private static void certificates(Map<String, String> properties, Map<String, String> all) throws KafkaFailure {
        String authorities = pem(properties, "ssl.ca");
        if (authorities != null) {
            all.put("ssl.truststore.type", "PEM");
            all.put("ssl.truststore.certificates", authorities);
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
