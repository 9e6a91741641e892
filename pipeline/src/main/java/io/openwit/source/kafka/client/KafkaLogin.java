package io.openwit.source.kafka.client;

import com.google.common.collect.Maps;
import com.google.common.util.concurrent.Uninterruptibles;
import io.openwit.job.Job;
import io.openwit.model.Clocks;
import io.openwit.stepper.Backoff;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Alarms;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The current token of a login with `OAUTHBEARER`, which all Kafka clients of a node share. Thread-safe.
///
/// The job of [#renewal] gets the next token when half of the current one's time is over. So a client never waits for
/// the issuer, and an outage shorter than the other half goes unnoticed by the brokers.
///
/// Design note: librdkafka's refresh callback would run on the thread that polls. A JAAS login handler would fail the
/// creation of a client while the issuer is down.
///
/// With a librdkafka that asks the issuer itself, an issuer that has been down since the node's start raises only
/// `kafka-unreachable`, and not `kafka-token-failing`.
public final class KafkaLogin {
    private static final Duration CHECK_PERIOD = Duration.ofSeconds(1);

    /// The longest pause is short, because reading resumes only after it.
    private static final Backoff RETRIES = new Backoff(Duration.ofSeconds(1), Duration.ofSeconds(4));

    private static final int FAILURES_FOR_ALARM = 2;

    /// A platform may revoke the token that it has replaced in a file.
    private static final Duration FILE_PERIOD = Duration.ofSeconds(1);

    /// Limits how long the first connections wait for the first token.
    private static final Duration FIRST_TOKEN_LIMIT = Duration.ofSeconds(10);

    private final LoginToken.Issuer issuer;
    private final Map<String, String> extensions;
    private final boolean readsFile;
    private final Clocks clocks;
    private final CountDownLatch firstAttempt = new CountDownLatch(1);

    /// Guarded by `this`.
    private final Set<Consumer<LoginToken>> subscribers = new HashSet<>();

    private volatile @Nullable LoginToken token;

    /// Why there is no newer token.
    private volatile String failure = "the token issuer has not answered yet";

    /// Whether librdkafka can get tokens from the issuer by itself.
    private volatile boolean libraryAsksToo;

    /// When the next token is due. Owned by the job's thread.
    private Instant due = Instant.MIN;

    /// Empty if the login needs no tokens, or if the client gets them by itself. Asks no issuer yet.
    ///
    /// @param properties in librdkafka's names, with `bootstrap.servers`
    /// @throws KafkaFailure a property is missing or wrong
    public static Optional<KafkaLogin> of(Map<String, String> properties, Clocks clocks) throws KafkaFailure {
        Optional<LoginToken.Issuer> issuer = TokenProperties.issuer(properties);
        return issuer.isEmpty() ? Optional.empty() : Optional.of(new KafkaLogin(issuer.get(), properties, clocks));
    }

    /// Checks the properties as [#of] does.
    public static void check(Map<String, String> properties) throws KafkaFailure {
        if (TokenProperties.issuer(properties).isPresent()) {
            var _ = TokenProperties.extensions(properties);
        }
    }

    private KafkaLogin(LoginToken.Issuer issuer, Map<String, String> properties, Clocks clocks) throws KafkaFailure {
        this.issuer = issuer;
        this.clocks = clocks;
        extensions = TokenProperties.extensions(properties);
        readsFile = TokenProperties.method(properties).equals("file");
    }

    /// The job that keeps the token fresh. It needs a thread of its own, because it waits for the issuer.
    public Job renewal(Alarms alarms) {
        return Job.every(CHECK_PERIOD, clocks, this::renewIfDue).retrying(RETRIES)
                .alarm(alarms, Alarm.KAFKA_TOKEN_FAILING, "", FAILURES_FOR_ALARM,
                        e -> "the node gets no token for Kafka: "
                                + e.getMessage() + (isValid(token) ? "; it still has " + token : ""));
    }

    private void renewIfDue() throws IOException {
        Instant now = now();
        if (now.isBefore(due)) {
            return;
        }
        try {
            LoginToken next = issuer.issue(this::now);
            due = now.plus(readsFile ? FILE_PERIOD : Duration.between(now, next.expires()).dividedBy(2));
            publish(next);
            failure = "the last token has expired, and the next one has not come yet";
        } catch (IOException e) {
            failure = String.valueOf(e.getMessage());
            // librdkafka may reach an issuer that Java cannot, such as through a SOCKS proxy. That is no outage.
            throw libraryAsksToo && token == null ? new Job.PutOffException(RETRIES.longest(), e) : e;
        } finally {
            firstAttempt.countDown();
        }
    }

    private synchronized void publish(LoginToken next) {
        if (!next.equals(token)) {
            token = next;
            subscribers.forEach(subscriber -> subscriber.accept(next));
        }
    }

    /// Passes the current token and each later one to a client, until [#unsubscribe] has returned.
    synchronized void subscribe(Consumer<LoginToken> client) {
        subscribers.add(client);
        Optional.ofNullable(token).ifPresent(client);
    }

    synchronized void unsubscribe(Consumer<LoginToken> client) {
        subscribers.remove(client);
    }

    /// Waits only before the first attempt to get a token has ended.
    ///
    /// @throws IOException there is no valid token; the message says why
    LoginToken current() throws IOException {
        var _ = Uninterruptibles.awaitUninterruptibly(firstAttempt, FIRST_TOKEN_LIMIT);
        if (token instanceof LoginToken current && isValid(current)) {
            return current;
        }
        throw new IOException(failure);
    }

    /// Why the node cannot log in; empty while it has a valid token.
    Optional<String> failure() {
        return isValid(token) ? Optional.empty() : Optional.of(failure);
    }

    Map<String, String> extensions() {
        return extensions;
    }

    /// A library that knows all properties of an OIDC login keeps them. It then asks the issuer by itself at its start,
    /// and whenever this class has no new token in time.
    Map<String, String> propertiesFor(Librdkafka library, Map<String, String> properties) {
        libraryAsksToo = TokenProperties.method(properties).equals("oidc")
                && library.accepts(Maps.filterKeys(properties, TokenProperties.NAMES::contains));
        return libraryAsksToo ? properties : TokenProperties.without(properties);
    }

    private boolean isValid(@Nullable LoginToken candidate) {
        return candidate != null && candidate.expires().isAfter(now());
    }

    private Instant now() {
        return Instant.ofEpochSecond(0, clocks.wallNanos());
    }
}
