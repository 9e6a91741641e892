package io.openwit.cli.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.model.FailureText;
import io.openwit.model.Signal;
import io.openwit.otlp.generate.OtlpGenerator;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/// Writes generated records to a topic as a log shipper does: without keys, in batches of up to 64 KiB, and usually
/// with LZ4. Not thread-safe.
public final class KafkaTopicWriter implements AutoCloseable {
    private static final int SERVICES = 20;
    private static final int HOSTS = 40;
    private static final int RECORDS_PER_BAD_ONE = 100;
    private static final long NANOS_PER_ROW = 10_000;
    private static final String LINE = """
            {"timestamp":"%s","level":"%s","service":"service-%d",\
            "message":"Completed GET /api/orders/%d for user %d","logger":"com.example.shop.OrderController",\
            "thread":"http-exec-%d","host":"host-%d","trace_id":"%016x%016x","span_id":"%016x",\
            "result":200,"duration_ms":%d}""";

    private final String topic;
    private final Content content;
    private final Instant start;
    private final OtlpGenerator otlp;
    private final KafkaProducer<byte[], byte[]> producer;
    private final SplittableRandom random = new SplittableRandom(1);
    private final AtomicReference<@Nullable Exception> firstFailure = new AtomicReference<>();
    private long written;

    /// What each record holds.
    public enum Content {
        /// A JSON line of about 350 bytes. Services and hosts alternate from line to line.
        LINE(Signal.LOGS, 1),
        /// The same line, but one in 100 is cut off.
        LINE_OR_BAD(Signal.LOGS, 1),
        OTLP_SPAN(Signal.TRACES, 1),
        OTLP_LOG(Signal.LOGS, 1),
        OTLP_POINT(Signal.METRICS, 1),
        OTLP_500_SPANS(Signal.TRACES, 500),
        OTLP_500_LOGS(Signal.LOGS, 500),
        OTLP_LOGS(Signal.LOGS, 1_000),
        /// The same logs, in batches without compression.
        OTLP_LOGS_UNCOMPRESSED(Signal.LOGS, 1_000),
        /// About 74 kB of metric points.
        OTLP_POINTS(Signal.METRICS, 230);

        private final Signal signal;
        private final int rowsPerRecord;

        Content(Signal signal, int rowsPerRecord) {
            this.signal = signal;
            this.rowsPerRecord = rowsPerRecord;
        }

        public boolean isOtlp() {
            return this != LINE && this != LINE_OR_BAD;
        }

        public Signal signal() {
            return signal;
        }

        public int rowsPerRecord() {
            return rowsPerRecord;
        }

        /// The entry of `ingestion.kafka.topics` that reads such a topic.
        public String asSource(String topic) {
            return "{pattern: %s, signal: %s, format: %s}"
                    .formatted(topic, signal.label(), isOtlp() ? "otlp_proto" : "ndjson");
        }

        public long validRowsIn(long records) {
            return this == LINE_OR_BAD ? records - records / RECORDS_PER_BAD_ONE : records * rowsPerRecord();
        }
    }

    /// @param start the time of the first row
    public KafkaTopicWriter(String broker, String topic, Content content, Instant start) {
        this(broker, topic, content, start, Map.of());
    }

    private KafkaTopicWriter(String broker, String topic, Content content, Instant start, Map<String, Object> more) {
        this.topic = topic;
        this.content = content;
        this.start = start;
        otlp = new OtlpGenerator("bench", 1, Duration.between(Instant.EPOCH, start).toNanos(), NANOS_PER_ROW);
        Map<String, Object> properties = new HashMap<>(more);
        properties.putAll(Map.of(
                "bootstrap.servers", broker,
                "compression.type", content == Content.OTLP_LOGS_UNCOMPRESSED ? "none" : "lz4",
                "batch.size", 64 << 10,
                "linger.ms", 100,
                // A new partition may refuse the first batch, and the second batch must not overtake it.
                "max.in.flight.requests.per.connection", 1));
        producer = new KafkaProducer<>(properties, new ByteArraySerializer(), new ByteArraySerializer());
    }

    /// Writes records in one transaction, so that a running node finds them as a backlog.
    public static void writeAtOnce(String broker, String topic, Content content, Instant start, long records)
            throws IOException {
        // The timeout is the longest that a broker allows by default.
        Map<String, Object> transaction = Map.of("transactional.id", topic, "transaction.timeout.ms", 900_000);
        try (var writer = new KafkaTopicWriter(broker, topic, content, start, transaction)) {
            writer.producer.initTransactions();
            writer.producer.beginTransaction();
            writer.writeUpTo(records);
            writer.producer.commitTransaction();
        }
    }

    /// Writes further records, and returns when the broker has this many in all.
    public void writeUpTo(long records) throws IOException {
        for (; written < records && firstFailure.get() == null; written++) {
            byte[] value = content.isOtlp() ? request(written) : line(written);
            var _ = producer.send(new ProducerRecord<>(topic, value), (_, e) -> firstFailure.compareAndSet(null, e));
        }
        producer.flush();
        Exception failure = firstFailure.get();
        if (failure != null) {
            throw new IOException("the topic " + topic + " cannot be written: " + FailureText.of(failure), failure);
        }
    }

    private byte[] request(long number) {
        otlp.write(content.signal(), number * content.rowsPerRecord(), content.rowsPerRecord());
        return Arrays.copyOfRange(otlp.array(), otlp.offset(), otlp.offset() + otlp.length());
    }

    private byte[] line(long number) {
        Instant time = start.plusMillis(number * NANOS_PER_ROW / 1_000_000);
        byte[] line = LINE.formatted(
                time, random.nextInt(20) == 0 ? "WARN" : "INFO", number % SERVICES,
                random.nextInt(10_000_000), random.nextInt(100_000),
                random.nextInt(16), number % HOSTS, random.nextLong(), random.nextLong(), random.nextLong(),
                random.nextInt(500)).getBytes(UTF_8);
        boolean isBad = content == Content.LINE_OR_BAD && (number + 1) % RECORDS_PER_BAD_ONE == 0;
        return isBad ? Arrays.copyOf(line, line.length / 2) : line;
    }

    @Override
    public void close() {
        producer.close(Duration.ZERO);
    }
}
