package io.openwit.source.kafka.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.openwit.natives.CFunction;
import io.openwit.source.kafka.AlsoWithRecentLibrdkafka;
import io.openwit.source.kafka.KafkaClients;
import io.openwit.testing.Effort;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag(Effort.WIDE)
@AlsoWithRecentLibrdkafka
class LibrdkafkaRejoinTest {
    private final KafkaClient.Receiver receiver = (KafkaClient.Receiver) Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {KafkaClient.Receiver.class}, (_, _, _) -> false);

    /// No broker can make a subscription fail, so the test gives the client an empty one, which the library refuses.
    @Test
    void aFailedSubscriptionIsTriedAgainUntilItSucceeds() throws Exception {
        KafkaClients.need("librdkafka");
        Field topics = LibrdkafkaClient.class.getDeclaredField("topics");
        topics.setAccessible(true);
        try (KafkaClient client = KafkaClientOpener.LIBRDKAFKA.open(
                Map.of("group.id", "g"), new KafkaClientOpener.Subscription("^logs$", "logs"))) {
            topics.set(client, Pattern.compile(""));
            client.enforceRebalance();

            assertThatThrownBy(() -> client.poll(Duration.ZERO, receiver)).hasMessageContaining("subscribe");
            assertThatThrownBy(() -> client.poll(Duration.ZERO, receiver)).hasMessageContaining("subscribe");

            topics.set(client, Pattern.compile("^logs$"));
            client.poll(Duration.ZERO, receiver);

            topics.set(client, Pattern.compile(""));
            assertThatCode(() -> client.poll(Duration.ZERO, receiver)).doesNotThrowAnyException();
        }
    }

    /// The library hangs only in a race, so the test holds the calls of `rd_kafka_consumer_close`.
    @Test
    void aReplacedConsumerThatHangsWhileItClosesDoesNotStopThePolls() throws Exception {
        KafkaClients.need("librdkafka");
        CountDownLatch release = new CountDownLatch(1);
        Method replace = LibrdkafkaClient.class.getDeclaredMethod("replaceInstance", KafkaClient.Receiver.class);
        replace.setAccessible(true);
        try (ExecutorService threads = Executors.newCachedThreadPool();
                KafkaClient client = KafkaClientOpener.LIBRDKAFKA.open(Map.of("group.id", "g"), Optional.empty(),
                        new KafkaClientOpener.Subscription("^logs$", "logs"), threads)) {
            holdClose(client, release);
            Future<?> replaced = threads.submit(() -> replace.invoke(client, receiver));
            try {
                assertThat(replaced).succeedsWithin(Duration.ofMinutes(1));
                client.poll(Duration.ZERO, receiver);
            } finally {
                release.countDown();
                replaced.get();
            }
        }
    }

    private static void holdClose(KafkaClient client, CountDownLatch release) throws ReflectiveOperationException {
        Field ofClient = LibrdkafkaClient.class.getDeclaredField("library");
        Field close = Librdkafka.class.getDeclaredField("closeConsumer");
        AccessibleObject.setAccessible(new Field[] {ofClient, close}, true);
        Librdkafka library = (Librdkafka) ofClient.get(client);
        MethodHandle await = MethodHandles.lookup().bind(release, "await", MethodType.methodType(void.class));
        close.set(library, new CFunction(MethodHandles.foldArguments(library.closeConsumer.handle(), await)));
    }
}
