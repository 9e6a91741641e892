package io.openwit.source.kafka.client;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.apache.kafka.clients.CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG;
import static org.apache.kafka.clients.CommonClientConfigs.SECURITY_PROTOCOL_CONFIG;

import com.google.common.base.Throwables;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import javax.security.auth.login.LoginException;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.serialization.ByteBufferDeserializer;
import org.jspecify.annotations.Nullable;

/// Opens Apache's consumer, and keeps trying after a failure. Not thread-safe.
///
/// The consumer's constructor resolves the brokers' names and logs in to Kerberos. Each attempt has its own thread,
/// because Java waits for minutes if a Kerberos server (KDC) does not answer.
final class JavaConsumerOpener implements AutoCloseable {
    private static final long FIRST_WAIT_MILLIS = 10_000;
    private static final long RETRY_PAUSE_MILLIS = 5_000;

    /// Source: Kafka's `ClientUtils.parseAndValidateAddresses`.
    private static final Pattern UNRESOLVED = Pattern.compile("No resolvable bootstrap urls|Unknown host in bootstrap");

    /// The KDC's refusals that may pass without a change to the node: a principal that is not valid yet (21, 22), a
    /// service that is not available (29), clocks that differ (33, 34, 37), and a failure of the KDC itself (60).
    ///
    /// Source: RFC 4120, section 7.5.9, and the JDK's `KrbException.getMessage`. `KdcComm` reports 29 without its code.
    private static final Pattern PASSING_REFUSAL =
            Pattern.compile("A service is not available|\\((21|22|29|33|34|37|60)\\)");

    private final Properties properties;
    private final Executor platformThreads;
    private final PollSizeLimit pollSize = new PollSizeLimit();

    /// Completes when the next attempt may begin.
    private CompletableFuture<Boolean> pause = CompletableFuture.completedFuture(true);

    private @Nullable CompletableFuture<KafkaConsumer<ByteBuffer, ByteBuffer>> attempt;
    private @Nullable KafkaFailure lastFailure;

    /// @param properties read at each attempt
    JavaConsumerOpener(Properties properties, Executor platformThreads) {
        this.properties = properties;
        this.platformThreads = platformThreads;
    }

    /// Waits only for the first attempt. After a failure, each call throws at once until an attempt has succeeded.
    ///
    /// @throws KafkaFailure an [outage][KafkaFailure#isOutage], or the properties are wrong
    KafkaConsumer<ByteBuffer, ByteBuffer> open() throws KafkaFailure {
        attempt = attempt == null ? attemptAfterPause() : attempt;
        try {
            var opened = attempt.get(lastFailure == null ? FIRST_WAIT_MILLIS : 0, MILLISECONDS);
            attempt = null;
            lastFailure = null;
            return opened;
        } catch (TimeoutException e) {
            lastFailure = lastFailure == null ? outage("the DNS or the Kerberos server (KDC) does not answer", e)
                    : lastFailure;
        } catch (ExecutionException e) {
            lastFailure = explain(e.getCause() instanceof Exception cause ? cause : e);
            pause = new CompletableFuture<Boolean>().completeOnTimeout(true, RETRY_PAUSE_MILLIS, MILLISECONDS);
            attempt = attemptAfterPause();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new KafkaFailure("the node has stopped waiting for its Kafka client", e);
        }
        throw lastFailure;
    }

    /// Opens a consumer that needs neither the DNS nor a KDC, and reaches no broker. It finds the mistakes in the
    /// properties that an outage hides.
    ///
    /// @throws KafkaFailure the properties are wrong
    KafkaConsumer<ByteBuffer, ByteBuffer> openOffline() throws KafkaFailure {
        Properties offline = (Properties) properties.clone();
        offline.compute(BOOTSTRAP_SERVERS_CONFIG,
                (_, brokers) -> String.valueOf(brokers).replaceAll("[^,]+:\\d+", "127.0.0.1:0"));
        if (offline.getOrDefault(SaslConfigs.SASL_MECHANISM, "GSSAPI").equals("GSSAPI")) {
            offline.computeIfPresent(SECURITY_PROTOCOL_CONFIG,
                    (_, protocol) -> String.valueOf(protocol).replaceFirst("(?i)^SASL_", ""));
        }
        try {
            return create(offline);
        } catch (KafkaException e) {
            throw new KafkaFailure(JavaKafkaClient.messages(e), e);
        }
    }

    /// Polls a consumer of this opener within the [PollSizeLimit].
    ConsumerRecords<ByteBuffer, ByteBuffer> poll(KafkaConsumer<ByteBuffer, ByteBuffer> consumer, Duration limit) {
        pollSize.reset();
        return consumer.poll(limit);
    }

    @Override
    public void close() {
        pause.cancel(false);
        if (attempt != null) {
            var _ = attempt.thenAccept(KafkaConsumer::close);
        }
    }

    private CompletableFuture<KafkaConsumer<ByteBuffer, ByteBuffer>> attemptAfterPause() {
        return pause.thenApplyAsync(_ -> create(properties), platformThreads);
    }

    private KafkaConsumer<ByteBuffer, ByteBuffer> create(Properties with) {
        return new KafkaConsumer<>(with, new ByteBufferDeserializer(), pollSize);
    }

    private KafkaFailure explain(Exception e) {
        String messages = JavaKafkaClient.messages(e);
        if (UNRESOLVED.matcher(messages).find()) {
            return outage("no name of ingestion.kafka.brokers resolves: " + properties.get(BOOTSTRAP_SERVERS_CONFIG),
                    e);
        }
        if (Throwables.getCausalChain(e).stream().anyMatch(JavaConsumerOpener::isPassingRefusal)) {
            return outage("the Kerberos server (KDC) gives no ticket at this time: " + messages, e);
        }
        return Throwables.getCausalChain(e).stream().anyMatch(JavaConsumerOpener::isKdcAway)
                ? outage("the node cannot reach the Kerberos server (KDC): " + messages, e)
                : new KafkaFailure(messages, e);
    }

    private static boolean isPassingRefusal(Throwable e) {
        return e instanceof LoginException && PASSING_REFUSAL.matcher(String.valueOf(e.getMessage())).find();
    }

    /// Whether the KDC gives no answer, or the DNS does not name it.
    ///
    /// Source: `Krb5LoginModule.attemptAuthentication` and `sun.security.krb5.Config.getKDCFromDNS` in the JDK.
    private static boolean isKdcAway(Throwable e) {
        return (e instanceof LoginException && e.getCause() instanceof IOException)
                || String.valueOf(e.getMessage()).contains("Unable to locate KDC for realm");
    }

    private static KafkaFailure outage(String message, Exception cause) {
        return new KafkaFailure(message, cause, KafkaFailure.Kind.OUTAGE);
    }
}
