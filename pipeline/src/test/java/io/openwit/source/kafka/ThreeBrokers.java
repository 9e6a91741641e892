package io.openwit.source.kafka;

import static org.awaitility.Awaitility.await;

import io.openwit.net.CutProxy;
import io.openwit.net.FreePort;
import io.openwit.source.kafka.broker.KafkaBrokerProcess;
import io.openwit.testing.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/// Three real brokers, of which the first is also the controller and by default coordinates all groups. Nodes reach each broker
/// through a proxy, whose port the broker advertises. The brokers and the test use another listener.
public final class ThreeBrokers implements AutoCloseable {
    private static final Duration LIMIT = Duration.ofMinutes(2);

    private final List<KafkaBrokerProcess> brokers = new ArrayList<>();
    private final List<CutProxy> proxies = new ArrayList<>();
    private final List<Integer> outsidePorts = new ArrayList<>();
    private final Uuid cluster = Uuid.randomUuid();
    private final int quorumPort = FreePort.find();
    private final int firstPort = FreePort.find();
    private final Map<String, Object> inside = Map.of("bootstrap.servers", "127.0.0.1:" + firstPort);

    public ThreeBrokers(Path directory) throws Exception {
        this(directory, List.of(1));
    }

    /// @param coordinators the brokers that can coordinate the groups, of which the first does
    public ThreeBrokers(Path directory, List<Integer> coordinators) throws Exception {
        try {
            start(directory, 1, firstPort);
            start(directory, 2, FreePort.find());
            start(directory, 3, FreePort.find());
            create("__consumer_offsets", Map.of(0, coordinators));
        } catch (Exception e) {
            close();
            throw e;
        }
    }

    private void start(Path directory, int id, int insidePort) throws IOException, InterruptedException {
        int outsidePort = FreePort.find();
        outsidePorts.add(outsidePort);
        proxies.add(new CutProxy(outsidePort));
        String listeners = ",INSIDE://127.0.0.1:" + insidePort + ",OUTSIDE://127.0.0.1:" + outsidePort
                + (id == 1 ? ",QUORUM://127.0.0.1:" + quorumPort : "");
        // The later of two lines with the same key applies.
        String settings = """
                node.id=%d
                process.roles=%s
                controller.quorum.voters=1@127.0.0.1:%d
                controller.listener.names=QUORUM
                inter.broker.listener.name=INSIDE
                advertised.listeners=INSIDE://127.0.0.1:%d,OUTSIDE://%s
                listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,QUORUM:PLAINTEXT,\
                INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT
                """.formatted(id, id == 1 ? "broker,controller" : "broker", quorumPort, insidePort, address(id));
        brokers.add(new KafkaBrokerProcess(Files.createDirectory(directory.resolve("broker" + id)), listeners,
                listeners, settings, cluster));
    }

    /// The address that a broker advertises to nodes.
    public String address(int broker) {
        return "127.0.0.1:" + proxy(broker).port();
    }

    /// Closes the port of [#address], and ends its connections.
    public void cutOff(int broker) throws IOException {
        // The proxy may accept one more connection while it closes, which must lead nowhere.
        proxy(broker).moveTo(FreePort.find());
        proxy(broker).cut();
    }

    public void reconnect(int broker) throws IOException {
        proxy(broker).moveTo(outsidePorts.get(broker - 1));
        proxy(broker).heal();
    }

    private CutProxy proxy(int broker) {
        return proxies.get(broker - 1);
    }

    /// @param replicas the brokers of each partition; the first is its leader
    public void create(String topic, Map<Integer, List<Integer>> replicas) throws Exception {
        try (Admin admin = Admin.create(inside)) {
            await().atMost(LIMIT).until(() -> admin.describeCluster().nodes().get().size() == brokers.size());
            admin.createTopics(List.of(new NewTopic(topic, replicas))).all().get();
        }
    }

    public void send(String topic, int partition, List<byte[]> values) {
        Map<String, Object> properties = new HashMap<>(inside);
        properties.put("request.timeout.ms", 2_000); // so that the producer soon leaves a frozen broker
        properties.put("socket.connection.setup.timeout.ms", 2_000);
        try (var producer = new KafkaProducer<>(properties, new ByteArraySerializer(), new ByteArraySerializer())) {
            values.forEach(value -> producer.send(new ProducerRecord<>(topic, partition, null, value)));
        }
    }

    /// Stops a broker's process for good. Its connections stay open, as those of a frozen machine do.
    public void freeze(int broker) throws IOException, InterruptedException {
        Command.of("kill", "-STOP", Long.toString(brokers.get(broker - 1).process().pid())).run();
    }

    public void kill(int broker) throws InterruptedException {
        brokers.get(broker - 1).kill();
    }

    @Override
    public void close() throws IOException {
        brokers.forEach(KafkaBrokerProcess::close);
        for (CutProxy proxy : proxies) {
            proxy.close();
        }
    }
}
