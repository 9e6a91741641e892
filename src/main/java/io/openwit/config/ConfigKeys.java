package io.openwit.config;

import static io.openwit.config.RuleTypes.ATTRIBUTE_KEY;
import static io.openwit.config.RuleTypes.NEW_KEY;
import static io.openwit.config.ValueType.BOOLEAN;
import static io.openwit.config.ValueType.DURATION_TEXT;
import static io.openwit.config.ValueType.HOST_PORT;
import static io.openwit.config.ValueType.HTTP_URL;
import static io.openwit.config.ValueType.NODE_ID;
import static io.openwit.config.ValueType.OBJECT_URL;
import static io.openwit.config.ValueType.ORIGIN;
import static io.openwit.config.ValueType.PATH;
import static io.openwit.config.ValueType.PORT;
import static io.openwit.config.ValueType.TABLE;
import static io.openwit.config.ValueType.TEXT;
import static io.openwit.config.ValueType.choice;
import static io.openwit.config.ValueType.decimal;
import static io.openwit.config.ValueType.integer;
import static io.openwit.config.ValueType.list;
import static io.openwit.config.ValueType.optional;
import static io.openwit.config.ValueType.secret;
import static io.openwit.config.ValueType.size;

import io.openwit.base.model.NodeId;
import io.openwit.base.objects.ObjectUrl;
import io.openwit.door.kafka.KafkaClients;
import io.openwit.follower.archive.ArchiveConfig.OnLag;
import io.openwit.follower.handoff.HandoffConfig.Acknowledge;
import io.openwit.follower.handoff.HandoffConfig.Compression;
import io.openwit.wire.otlp.rules.Normalisation.KeyCase;
import io.openwit.wire.otlp.rules.TenantSchema;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// All keys of the configuration, with their types, defaults and descriptions. `config show` uses the same order.
/// `docs/reference/configuration.md` and `docs/openwit.example.yaml` are generated from them.
public final class ConfigKeys {
    private static final long KIB = 1L << 10;
    private static final long MIB = 1L << 20;
    private static final long GIB = 1L << 30;
    private static final long TIB = 1L << 40;
    private static final int ANY = Integer.MAX_VALUE;
    private static final String AS_TENANT = "; a certificate whose common name is a tenant counts as its token";
    private static final String AS_TOKEN = "; such a certificate counts as a token";

    /// `deployment.mode`.
    public enum Mode {
        STANDALONE,
        DISTRIBUTED
    }

    /// `validation.on_excess`.
    public enum OnExcess {
        TRUNCATE,
        REJECT
    }

    /// `validation.type_conflicts`.
    public enum OnConflict {
        COUNT,
        REJECT
    }

    /// `ingestion.kafka.auto_offset_reset`.
    public enum OffsetReset {
        EARLIEST,
        LATEST
    }

    /// `observability.log_format`.
    public enum LogFormat {
        TEXT,
        JSON
    }

    /// `observability.log_level`.
    public enum LogLevel {
        ERROR,
        WARN,
        INFO,
        DEBUG
    }

    private static final List<ConfigKey<?>> ALL = new ArrayList<>();

    public static final ConfigKey<Optional<Mode>> DEPLOYMENT_MODE = key(
            "deployment.mode", optional(choice(Mode.class)), Optional.empty(),
            "standalone or distributed; by default it follows from deployment.role, which it must not contradict");
    public static final ConfigKey<Role> DEPLOYMENT_ROLE = key(
            "deployment.role", choice(Role.class), Role.STANDALONE,
            "the part that this process runs: standalone, gateway, ingest, storage or control; the option --role"
                    + " overrides it");

    public static final ConfigKey<NodeId> NODE_ID_KEY = key(
            "node.id", NODE_ID, HostName.NODE_ID,
            "the node's name, which must stay the same over restarts; by default the name that the data directory has"
                    + " stored, and for a new directory the host's name");
    public static final ConfigKey<Path> DATA_DIR = key(
            "node.data_dir", PATH, Path.of("./data"),
            "directory of all files of this node; each process needs its own; a relative path starts at the working"
                    + " directory");

    public static final ConfigKey<Boolean> TLS_ENABLED = key(
            "tls.enabled", BOOLEAN, false,
            "whether all ports except that of gossip use TLS, and the connections to ingest nodes and storage too;"
                    + " the keys of a single port or connection override this section");
    public static final ConfigKey<Optional<Path>> TLS_CERTIFICATE = key(
            "tls.cert_path", optional(PATH), Optional.empty(),
            "PEM file with the node's certificate, and those that signed it; read again when it changes");
    public static final ConfigKey<Optional<Path>> TLS_KEY = key(
            "tls.key_path", optional(PATH), Optional.empty(),
            "PEM file with the private key of tls.cert_path; read again when it changes");
    public static final ConfigKey<Optional<Path>> TLS_SERVER_AUTHORITIES = key(
            "tls.ca_path", optional(PATH), Optional.empty(),
            "PEM file with the CAs by which this node verifies the nodes that it calls; it lets no client in; by"
                    + " default the JVM's trust store decides");
    public static final ConfigKey<Optional<Path>> TLS_TENANT_AUTHORITIES = key(
            "tls.client_ca_path", optional(PATH), Optional.empty(),
            "PEM file with the CAs of client certificates at the OTLP ports and the admin address, but not at the ports"
                    + " for nodes; read again when it changes" + AS_TENANT);

    public static final ConfigKey<Boolean> GRPC_ENABLED =
            key("ingestion.sources.grpc.enabled", BOOLEAN, true,
                    "whether the node accepts OTLP over gRPC");
    public static final ConfigKey<Boolean> HTTP_ENABLED =
            key("ingestion.sources.http.enabled", BOOLEAN, true,
                    "whether the node accepts OTLP and log lines over HTTP");
    public static final ConfigKey<Boolean> KAFKA_ENABLED =
            key("ingestion.sources.kafka.enabled", BOOLEAN, false,
                    "whether the node reads Kafka topics");

    public static final ConfigKey<Integer> BATCH_SIZE = key(
            "ingestion.batching.batch_size", integer(1, 1 << 20), 8192,
            "a batch closes when it has this many rows");
    public static final ConfigKey<Long> BATCH_BYTES = key(
            "ingestion.batching.batch_bytes", size(4 * KIB, 32 * MIB), 4 * MIB,
            "a batch closes when it has this many bytes of OTLP, or earlier when its Arrow messages reach 4 MiB; a"
                    + " larger request is split over several batches");
    public static final ConfigKey<Integer> BATCH_TIMEOUT_MS = key(
            "ingestion.batching.batch_timeout_ms", integer(1, 60_000), 200,
            "a batch closes at the latest this many milliseconds after its first row; a small batch waits for further"
                    + " requests for a twentieth of this time at most");

    public static final ConfigKey<Optional<String>> KAFKA_BROKERS = key(
            "ingestion.kafka.brokers", optional(TEXT), Optional.empty(),
            "HOST:PORT of the brokers, separated by commas");
    public static final ConfigKey<String> KAFKA_GROUP_ID =
            key("ingestion.kafka.group_id", TEXT, "openwit", "the consumer group");
    public static final ConfigKey<List<Map<String, String>>> KAFKA_TOPICS = key(
            "ingestion.kafka.topics", TABLE, List.of(),
            "topics to read: {pattern, format, signal, tenant, from_header, on_error}; format is otlp_proto,"
                    + " otlp_json or ndjson; on_error is dead_letter or stop");
    public static final ConfigKey<KafkaClients> KAFKA_CLIENT = key(
            "ingestion.kafka.client", choice(KafkaClients.class), KafkaClients.AUTO,
            "librdkafka, java, or auto: librdkafka if its library is installed, otherwise java");
    public static final ConfigKey<OffsetReset> KAFKA_OFFSET_RESET = key(
            "ingestion.kafka.auto_offset_reset", choice(OffsetReset.class), OffsetReset.EARLIEST,
            "earliest or latest: where to start if the group has no committed offset, or if the record at that offset"
                    + " is gone");
    public static final ConfigKey<String> KAFKA_PROPERTIES = key(
            "ingestion.kafka.properties.<name>", secret(TEXT), "",
            "further settings of the Kafka client by librdkafka's names, such as {security.protocol: SASL_SSL}; their"
                    + " values are never shown");

    public static final ConfigKey<String> GRPC_BIND = key(
            "ingestion.grpc.bind", TEXT, "127.0.0.1",
            "address to listen on for OTLP over gRPC");
    public static final ConfigKey<Integer> GRPC_PORT =
            key("ingestion.grpc.port", PORT, 4317,
                    "port for OTLP over gRPC; 0 picks a free port");
    public static final ConfigKey<Long> GRPC_MAX_MESSAGE = key(
            "ingestion.grpc.max_message_size", size(KIB, 512 * MIB), 64 * MIB,
            "size of the largest message after decompression; a larger one gets RESOURCE_EXHAUSTED");
    public static final ConfigKey<Integer> GRPC_MAX_CONNECTIONS = key(
            "ingestion.grpc.max_connections", integer(16, 1_000_000), 16_384,
            "open connections; beyond it each new one evicts another one, if possible an idle one");
    public static final TlsKeys GRPC_TLS = tls("ingestion.grpc.tls", "the OTLP/gRPC port", AS_TENANT);

    public static final ConfigKey<String> HTTP_BIND =
            key("ingestion.http.bind", TEXT, "127.0.0.1",
                    "address to listen on for OTLP over HTTP");
    public static final ConfigKey<Integer> HTTP_PORT =
            key("ingestion.http.port", PORT, 4318,
                    "port for OTLP over HTTP; 0 picks a free port");
    public static final ConfigKey<Integer> HTTP_MAX_REQUESTS = key(
            "ingestion.http.max_concurrent_requests", integer(1, 100_000), 1024,
            "requests in flight at most; further ones get 503 with Retry-After");
    public static final ConfigKey<Integer> HTTP_TIMEOUT_MS = key(
            "ingestion.http.request_timeout_ms", integer(100, 3_600_000), 30_000,
            "milliseconds for a whole body to arrive; a slower client gets 503 with Retry-After");
    public static final ConfigKey<Integer> HTTP_MAX_PAYLOAD_MB = key(
            "ingestion.http.max_payload_size_mb", integer(1, 512), 64,
            "MiB of the largest body, both as it arrives and after decompression; a larger one gets 413");

    public static final ConfigKey<List<String>> HTTP_ALLOWED_ORIGINS = key(
            "ingestion.http.cors.allowed_origins", list(ORIGIN), List.of(),
            "origins of the web pages that may send telemetry from browsers, such as [https://shop.example]; \"*\""
                    + " stands for any text, and alone for all origins");
    public static final TlsKeys HTTP_TLS = tls("ingestion.http.tls", "the OTLP/HTTP port", AS_TENANT);

    public static final ConfigKey<List<HostPort>> INGEST_NODES = key(
            "gateway.ingest_nodes", list(HOST_PORT), List.of(),
            "role gateway: HOST:PORT of every ingest node, the same list in every gateway; a gateway in a cluster"
                    + " (networking.gossip) needs none, and then uses all ingest nodes of the cluster");
    public static final ConfigKey<Optional<Path>> GATEWAY_TOKEN_FILE = key(
            "gateway.token_file", optional(PATH), Optional.empty(),
            "file with the token that a gateway or a standalone member shows to the other ingest nodes");
    public static final TlsKeys GATEWAY_TLS = new TlsKeys(
            usesTls("gateway.tls.enabled", "whether the gateway reaches the ingest nodes with TLS"),
            clientCertificate("gateway.tls.cert_path", "the gateway"),
            clientKey("gateway.tls.key_path", "gateway.tls.cert_path"),
            authorities("gateway.tls.ca_path", "the ingest nodes"));

    public static final ConfigKey<String> INGEST_BIND = key(
            "ingest_node.bind", TEXT, "127.0.0.1",
            "address to listen on for batches from gateways and standalone members");
    public static final ConfigKey<Integer> INGEST_PORT =
            key("ingest_node.port", PORT, 50_051,
                    "port for batches from gateways; 0 picks a free port");
    public static final ConfigKey<Optional<Path>> INGEST_TOKENS = key(
            "ingest_node.tokens_file", optional(PATH), Optional.empty(),
            "tokens file with the tokens of the gateways and standalone members; read again when it changes");
    public static final TlsKeys INGEST_TLS = tls(
            "ingest_node.tls", "the port for gateways", AS_TOKEN);

    public static final ConfigKey<Integer> BUFFER_MESSAGES = key(
            "processing.buffer.max_size_messages", integer(1, 1_000_000), 16_384,
            "how many requests may wait for their answer; further ones are throttled");
    public static final ConfigKey<Long> BUFFER_BYTES = key(
            "processing.buffer.max_size_bytes", size(KIB, TIB), 128 * MIB,
            "bytes of requests that are not answered yet, after decompression; further requests are throttled");
    public static final ConfigKey<Boolean> DEDUP_ENABLED =
            key("processing.dedup_enabled", BOOLEAN, true, "whether repeated rows and requests are dropped");
    public static final ConfigKey<Integer> DEDUP_WINDOW_SECONDS = key(
            "processing.dedup_window_seconds", integer(1, 86_400), 300,
            "seconds for which a row's fingerprint is remembered; time while the node is stopped does not count");
    public static final ConfigKey<Optional<Integer>> DEDUP_MAX_ENTRIES = key(
            "processing.dedup.max_entries", optional(integer(1024, 1 << 28)), Optional.empty(),
            "row fingerprints that are remembered at most; beyond it the oldest are forgotten early, and counted; by"
                    + " default as many as fit into memory.max_memory_gb, up to 8,388,608");
    public static final ConfigKey<Optional<Integer>> DEDUP_MAX_REQUESTS = key(
            "processing.dedup.max_requests", optional(integer(1024, 1 << 28)), Optional.empty(),
            "fingerprints of requests that are remembered at most; through a gateway or in a cluster, a request takes"
                    + " up to one for each resource; by default half as many as those of rows");
    public static final ConfigKey<Integer> DEDUP_REQUEST_WINDOW_SECONDS = key(
            "processing.dedup.request_window_seconds", integer(1, 604_800), 3600,
            "seconds for which a request's fingerprint is remembered; time while the node is stopped does not count");
    public static final ConfigKey<Boolean> DEDUP_TENANTS = key(
            "processing.dedup.tenants.<tenant>.enabled", BOOLEAN, true,
            "overrides processing.dedup_enabled for single tenants, such as {acme: {enabled: false}}");

    public static final ConfigKey<Long> DEADLETTER_MAX_BYTES = key(
            "deadletter.max_bytes", size(MIB, TIB), GIB,
            "bytes of all dead letters: half for batches, a quarter for Kafka records, a quarter for rejected rows");

    public static final ConfigKey<Boolean> WAL_SYNC = key(
            "processing.wal.sync_on_write", BOOLEAN, true,
            "whether rows are forced to the disk before the answer; with false, a power cut loses acknowledged rows");
    public static final ConfigKey<Optional<ObjectUrl>> WAL_COPY_URL = key(
            "processing.wal.copy.url", optional(OBJECT_URL), Optional.empty(),
            "s3://BUCKET/PATH or file:///PATH; with it, the node copies its WAL there, and each answer waits for that");
    public static final ConfigKey<Integer> WAL_COPY_KEEP_SECONDS = key(
            "processing.wal.copy.keep_seconds", integer(1, 86_400), 600,
            "how long the copy keeps a batch after storage and all outputs have answered it");
    public static final ConfigKey<Long> WAL_SEGMENT_BYTES = key(
            "processing.wal.segment_bytes", size(4 * MIB, GIB), 128 * MIB,
            "bytes of one file of the short-term WAL; a multiple of 4096");
    public static final ConfigKey<Optional<Long>> WAL_MAX_BYTES = key(
            "processing.wal.max_bytes", optional(size(8 * MIB, 1024 * TIB)), Optional.empty(),
            "largest size of the short-term WAL; requests are throttled when it is full; by default half of the"
                    + " volume");
    public static final ConfigKey<Optional<Long>> WAL_RESERVE_BYTES = key(
            "processing.wal.reserve_bytes", optional(size(0, TIB)), Optional.empty(),
            "bytes of the volume that must stay free; requests are throttled when less is free; by default two"
                    + " segments and the largest group of batches that is written at once");

    public static final ConfigKey<Integer> MAX_ATTRIBUTES = key(
            "validation.max_attributes", integer(1, 65_536), 1024,
            "attributes that a log record, span, event, link or scope may have; resources and metric points may have"
                    + " more, because their attributes identify them");
    public static final ConfigKey<Long> MAX_VALUE_BYTES = key(
            "validation.max_value_bytes", size(16, 64 * MIB), MIB,
            "largest value of an attribute, body of a log record, or name, unit or description of a metric");
    public static final ConfigKey<OnExcess> ON_EXCESS = key(
            "validation.on_excess", choice(OnExcess.class), OnExcess.TRUNCATE,
            "truncate: what exceeds validation.max_attributes or validation.max_value_bytes is cut off and counted;"
                    + " reject: the row is rejected");
    public static final ConfigKey<Duration> MAX_PAST = key(
            "validation.time.max_past", DURATION_TEXT, Duration.ofDays(3650),
            "a time further than this before the arrival of its row is cleared and counted; the row is rejected if it"
                    + " has no other time; this is meant for absurd times, so keep it far above"
                    + " storage_node.retention.days");
    public static final ConfigKey<Duration> MAX_FUTURE = key(
            "validation.time.max_future", DURATION_TEXT, Duration.ofDays(7),
            "a time further than this after the arrival of its row is cleared and counted; the row is rejected if it"
                    + " has no other time");

    public static final ConfigKey<List<TenantSchema>> SCHEMAS = key(
            "validation.schemas", RuleTypes.SCHEMAS, List.of(),
            "attributes that rows must have, such as [{tenant: acme, signal: logs, attributes: {http.status_code:"
                    + " int}, unknown: keep}]; the first entry that matches a row applies, and \"*\" matches all"
                    + " tenants; read again when the file changes");
    public static final ConfigKey<OnConflict> TYPE_CONFLICTS = key(
            "validation.type_conflicts", choice(OnConflict.class), OnConflict.COUNT,
            "for rows without a schema whose attribute has another type than before: count keeps and counts the row,"
                    + " reject rejects it; read again when the file changes");

    public static final ConfigKey<List<String>> DROP = key(
            "normalisation.drop", list(ATTRIBUTE_KEY), List.of(),
            "keys of attributes that are not stored, such as [password, \"internal.*\"]; read again when the file changes");
    public static final ConfigKey<List<String>> HASH = key(
            "normalisation.hash", list(ATTRIBUTE_KEY), List.of(),
            "keys of attributes whose value becomes its SHA-256, such as [user.email]; read again when the file changes");
    public static final ConfigKey<Boolean> NESTED = key(
            "normalisation.nested", BOOLEAN, false,
            "whether drop and hash also reach into nested values, into a body that is a map, and into texts with"
                    + " JSON; read again when the file changes");
    public static final ConfigKey<String> RENAME = key(
            "normalisation.rename.<key>", NEW_KEY, "",
            "new names of keys, such as {http.status_code: http.response.status_code}; read again when the file changes");
    public static final ConfigKey<Boolean> SEMANTIC_CONVENTIONS = key(
            "normalisation.semantic_conventions", BOOLEAN, false,
            "whether old names of OpenTelemetry's semantic conventions, such as http.method, become the stable ones;"
                    + " read again when the file changes");
    public static final ConfigKey<KeyCase> KEYS = key(
            "normalisation.keys", choice(KeyCase.class), KeyCase.KEEP,
            "letter case of stored keys: keep, lowercase or snake_case; read again when the file changes");

    public static final ConfigKey<Boolean> ARCHIVE_ENABLED =
            key("archive.enabled", BOOLEAN, true,
                    "whether the archive, which is the long-term WAL, is written");
    public static final ConfigKey<Optional<ObjectUrl>> ARCHIVE_URL = key(
            "archive.url", optional(OBJECT_URL), Optional.empty(),
            "s3://BUCKET/PATH or file:///PATH; with it, the node also copies its archive there, within about a minute");
    public static final ConfigKey<Integer> ARCHIVE_DAYS =
            key("archive.retention.days", integer(1, 36_500), 7, "days that the archive keeps");
    public static final ConfigKey<Optional<Long>> ARCHIVE_MAX_BYTES = key(
            "archive.retention.max_bytes", optional(size(MIB, 1024 * TIB)), Optional.empty(),
            "largest size of the archive; beyond it the oldest days are deleted early; by default a fifth of the"
                    + " volume");
    public static final ConfigKey<Optional<Long>> ARCHIVE_MAX_LAG = key(
            "archive.max_lag_bytes", optional(size(MIB, 1024 * TIB)), Optional.empty(),
            "bytes of the WAL that the archive may lag behind before archive.on_lag applies; by default half of"
                    + " processing.wal.max_bytes");
    public static final ConfigKey<OnLag> ARCHIVE_ON_LAG = key(
            "archive.on_lag", choice(OnLag.class), OnLag.GAP,
            "gap: the archive skips batches and records the gap; backpressure: the WAL keeps them, and requests are"
                    + " throttled when it is full");

    public static final ConfigKey<List<OutputEntry>> OUTPUTS = key(
            "outputs", OutputsReader.TYPE, List.of(),
            "further backends that get the accepted rows, each at its own pace, such as [{name: vendor, otlp:"
                    + " {endpoint: \"https://otlp.example\"}}]; roles without a WAL ignore them");

    public static final ConfigKey<Boolean> HANDOFF_ENABLED = key(
            "handoff.enabled", BOOLEAN, true,
            "whether batches go to storage; with false, the node has no storage inside and no endpoint of"
                    + " handoff.flight, and sends its rows to the outputs alone");
    public static final ConfigKey<Optional<String>> FLIGHT_ENDPOINT = key(
            "handoff.flight.endpoint", optional(TEXT), Optional.empty(),
            "the Flight server that gets the batches, such as grpc://host:9401; a new endpoint also gets the batches"
                    + " that still wait; by default the storage inside this process; required for role ingest, unless"
                    + " handoff.enabled is false");
    public static final ConfigKey<List<String>> FLIGHT_ENDPOINTS = key(
            "handoff.flight.endpoints", list(TEXT), List.of(),
            "several endpoints instead of one, which share the tenants, such as [grpc://a:9401, name=grpc://b:9401]");
    public static final ConfigKey<Optional<Path>> FLIGHT_TOKEN_FILE = key(
            "handoff.flight.token_file", optional(PATH), Optional.empty(),
            "file with the token that the endpoints ask for");
    public static final TlsKeys FLIGHT_TLS = new TlsKeys(
            usesTls("handoff.flight.tls", "whether the endpoints use TLS, as with grpc+tls://host:9401"),
            clientCertificate("handoff.flight.cert_path", "the handoff"),
            clientKey("handoff.flight.key_path", "handoff.flight.cert_path"),
            authorities("handoff.flight.ca_path", "the endpoints"));
    public static final ConfigKey<Acknowledge> FLIGHT_ACKNOWLEDGE = key(
            "handoff.flight.acknowledge", choice(Acknowledge.class), Acknowledge.PER_BATCH,
            "per_batch: the endpoint answers each batch with a PutResult that has the batch id; per_stream: the"
                    + " endpoint sends no PutResult, and its final OK acknowledges the whole stream");
    public static final ConfigKey<Integer> FLIGHT_STREAM_BATCHES = key(
            "handoff.flight.stream_batches", integer(1, 65_536), 256,
            "with per_stream: batches after which a stream is closed");
    public static final ConfigKey<Long> FLIGHT_MAX_IN_FLIGHT = key(
            "handoff.flight.max_in_flight_bytes", size(MIB, 4 * GIB), 32 * MIB,
            "bytes that are sent but not answered yet, for all endpoints together");
    public static final ConfigKey<Compression> FLIGHT_COMPRESSION = key(
            "handoff.flight.compression", choice(Compression.class), Compression.LZ4,
            "lz4: Arrow's LZ4_FRAME; none: for endpoints without Arrow's codecs");
    public static final ConfigKey<Duration> FLIGHT_GIVE_UP_AFTER = key(
            "handoff.flight.give_up_after", DURATION_TEXT, Duration.ofHours(24),
            "a refused batch is sent again for this long, with growing pauses; then it waits for `openwit deadletter"
                    + " redrive`");

    public static final ConfigKey<HostPort> STORAGE_BIND = key(
            "storage_node.flight.bind_addr", HOST_PORT, new HostPort("127.0.0.1", 9401),
            "address and port where storage accepts batches; port 0 picks a free port");
    public static final ConfigKey<Optional<Path>> STORAGE_TOKENS = key(
            "storage_node.tokens_file", optional(PATH), Optional.empty(),
            "tokens file with the tokens of the ingest nodes; read again when it changes");
    public static final TlsKeys STORAGE_TLS = tls(
            "storage_node.tls", "the Flight port of storage", AS_TOKEN);
    public static final ConfigKey<Integer> STORAGE_RETENTION_DAYS = key(
            "storage_node.retention.days", integer(0, 36_500), 0,
            "days for which storage keeps rows, by the time in the row; older rows are deleted, and rejected when"
                    + " they arrive, so set it on gateways too; 0 keeps all rows until the volume is full");
    public static final ConfigKey<Optional<Long>> STORAGE_MAX_BYTES = key(
            "storage_node.retention.max_bytes", optional(size(MIB, 1024 * TIB)), Optional.empty(),
            "largest size of the Parquet files of storage; beyond it the tenants that hold more than an equal share"
                    + " lose their oldest days, but never yesterday and today; by default there is no limit");
    public static final ConfigKey<Integer> STORAGE_TENANT_DAYS = key(
            "storage_node.retention.tenants.<tenant>.days", integer(0, 36_500), 0,
            "overrides storage_node.retention.days for single tenants, such as {acme: {days: 90, max_bytes: 50GiB}};"
                    + " 0 keeps the tenant's rows at any age; set it on gateways too");
    public static final ConfigKey<Optional<Long>> STORAGE_TENANT_MAX_BYTES = key(
            "storage_node.retention.tenants.<tenant>.max_bytes", optional(size(MIB, 1024 * TIB)), Optional.empty(),
            "largest size of a tenant's Parquet files, such as {acme: {max_bytes: 50GiB}}; beyond it the tenant loses"
                    + " its oldest days, but never yesterday and today");
    public static final ConfigKey<Integer> STORAGE_FLUSH_SECONDS = key(
            "storage_node.parquet.flush_seconds", integer(1, 86_400), 30,
            "seconds after which a landing file is closed and queued for conversion to Parquet, which takes longer"
                    + " under load; SQL sees its rows before that");
    public static final ConfigKey<Integer> STORAGE_FLUSH_ROWS = key(
            "storage_node.parquet.flush_rows", integer(1, 10_000_000), 250_000,
            "rows at which a landing file is closed earlier");
    public static final ConfigKey<Optional<Long>> STORAGE_SQL_MEMORY = key(
            "storage_node.sql.memory_bytes", optional(size(64 * MIB, TIB)), Optional.empty(),
            "memory for queries; what does not fit is spilled to the disk; by default a quarter of"
                    + " memory.max_memory_gb, 192 to 512 MiB");
    public static final ConfigKey<Integer> STORAGE_SQL_THREADS =
            key("storage_node.sql.threads", integer(1, 256), 2, "threads for queries");
    public static final ConfigKey<Integer> STORAGE_SQL_TIMEOUT = key(
            "storage_node.sql.timeout_seconds", integer(1, 86_400), 60, "seconds after which a query is stopped");
    public static final ConfigKey<Integer> STORAGE_SQL_ROWS = key(
            "storage_node.sql.max_rows", integer(1, ANY), 1_000_000, "rows that one query may return");

    public static final ConfigKey<Optional<URI>> OBJECTS_ENDPOINT = key(
            "object_store.endpoint", optional(HTTP_URL), Optional.empty(),
            "address of a store with the API of S3, such as http://127.0.0.1:8333; by default that of AWS");
    public static final ConfigKey<Optional<String>> OBJECTS_REGION = key(
            "object_store.region", optional(TEXT), Optional.empty(),
            "region of the buckets; by default us-east-1 with an endpoint, and otherwise as the AWS SDK finds it");
    public static final ConfigKey<Boolean> OBJECTS_PATH_STYLE = key(
            "object_store.path_style", BOOLEAN, false,
            "whether requests name the bucket in their path and not in their host, as most stores outside AWS need");
    public static final ConfigKey<Optional<Path>> OBJECTS_CREDENTIALS = key(
            "object_store.credentials_file", optional(PATH), Optional.empty(),
            "file with the profile [default] in AWS's format for credentials; read again when it changes; by default"
                    + " the usual sources of the AWS SDK, such as its variables or the role of the pod");

    public static final ConfigKey<Optional<ObjectUrl>> LAKE_WAREHOUSE = key(
            "lake.warehouse", optional(OBJECT_URL), Optional.empty(),
            "s3://BUCKET/PATH or file:///PATH; with it, storage keeps its rows in Iceberg tables there, and not on its"
                    + " own disk");
    public static final ConfigKey<String> LAKE_NAMESPACE = key(
            "lake.namespace", TEXT, "openwit", "namespace of the tables logs, traces and metrics");
    public static final ConfigKey<Integer> LAKE_COMMIT_SECONDS = key(
            "lake.commit_seconds", integer(1, 1_800), 60,
            "seconds between two commits to a table; other engines see rows only after their commit");
    public static final ConfigKey<Long> LAKE_QUERY_CACHE = key(
            "lake.query_cache_bytes", size(MIB, 1024 * TIB), 4 * GIB,
            "room on the disk of storage for the files of the lake that queries read; a query that needs more is"
                    + " refused");
    public static final ConfigKey<MaintainedBy> LAKE_MAINTENANCE = key(
            "lake.maintenance", choice(MaintainedBy.class), MaintainedBy.INTERNAL,
            "internal: the node that commits merges files, expires snapshots and deletes orphans; external: a catalog"
                    + " or another engine does, and the node only drops old days");
    public static final ConfigKey<Optional<String>> LAKE_ADVERTISE = key(
            "lake.advertise_address", optional(TEXT), Optional.empty(),
            "HOST or HOST:PORT at which the queries of other storage nodes reach this one; by default the host of"
                    + " storage_node.flight.bind_addr, and for 0.0.0.0 that of networking.advertise_address or else the"
                    + " address of the machine's name");
    public static final ConfigKey<Optional<URI>> LAKE_CATALOG = key(
            "lake.catalog.uri", optional(HTTP_URL), Optional.empty(),
            "address of an Iceberg REST catalog; by default the JDBC catalog openwit in the Postgres of the nodes");
    public static final ConfigKey<String> LAKE_CATALOG_PROPERTIES = key(
            "lake.catalog.properties.<name>", secret(TEXT), "",
            "settings of Iceberg's REST client, such as warehouse, credential or token; their values are never shown");

    public static final ConfigKey<HostPort> CONTROL_ENDPOINT = unused(
            "control_plane.grpc_endpoint", HOST_PORT, new HostPort("127.0.0.1", 7019),
            "control nodes need no port of their own, because they use gossip and Postgres");
    public static final ConfigKey<Integer> CONTROL_INTERVAL = key(
            "control_plane.monitoring.interval_seconds", integer(1, 3600), 5,
            "seconds between two checks of the nodes' load by the control plane");
    public static final ConfigKey<Integer> QUEUE_WARNING = key(
            "control_plane.monitoring.thresholds.queue_depth_warning", integer(0, ANY), 1000,
            "waiting requests at which a node gets the alarm node-busy; 0 for no limit");
    public static final ConfigKey<Integer> QUEUE_CRITICAL = key(
            "control_plane.monitoring.thresholds.queue_depth_critical", integer(0, ANY), 10_000,
            "waiting requests at which an ingest node gets no new work, until it has half as many; 0 for no limit");
    public static final ConfigKey<Integer> MEMORY_PERCENT = key(
            "control_plane.monitoring.thresholds.memory_usage_percent", integer(1, 100), 85,
            "percentage of a buffer, its WAL or its disk in use at which an ingest node gets no new work, until it uses"
                    + " 15 points less");

    public static final ConfigKey<Optional<HostPort>> GOSSIP_LISTEN = key(
            "networking.gossip.listen_addr", optional(HOST_PORT), Optional.empty(),
            "address on which this node talks to the others, over UDP; with seeds it is 127.0.0.1:7946 by default; without"
                    + " seeds the node belongs to no cluster by default");
    public static final ConfigKey<List<HostPort>> GOSSIP_SEEDS = key(
            "networking.gossip.seeds", list(HOST_PORT), List.of(),
            "members that a new node asks for all others, such as [n1.example:7946, n2.example:7946]; all addresses"
                    + " of a name are asked");
    public static final ConfigKey<Optional<Path>> GOSSIP_SECRET = key(
            "networking.gossip.secret_file", optional(PATH), Optional.empty(),
            "file with the secret that all members share; read again when it changes; required unless"
                    + " networking.gossip.listen_addr is on loopback or security.allow_unauthenticated is true");
    public static final ConfigKey<Optional<String>> ADVERTISE = key(
            "networking.advertise_address", optional(TEXT), Optional.empty(),
            "HOST or HOST:PORT at which the other members reach this one; required if networking.gossip.listen_addr is"
                    + " 0.0.0.0");

    public static final ConfigKey<Optional<String>> POSTGRES = key(
            "metastore.postgres.connection_string", secret(optional(TEXT)), Optional.empty(),
            "postgresql://user:password@host:port/db, libpq's name=value pairs, or a JDBC URL; required for the roles"
                    + " ingest and control");
    public static final ConfigKey<Optional<Path>> POSTGRES_PASSWORD_FILE = key(
            "metastore.postgres.password_file", optional(PATH), Optional.empty(),
            "file with the password, if the connection string has none; read again for each new connection");
    public static final ConfigKey<Integer> POSTGRES_CONNECTIONS =
            key("metastore.postgres.max_connections", integer(1, 100), 4, "connections to Postgres at most");
    public static final ConfigKey<Optional<Boolean>> POSTGRES_EMBEDDED = key(
            "metastore.postgres.embedded", optional(BOOLEAN), Optional.empty(),
            "whether to run an embedded Postgres in node.data_dir/postgres; only for role standalone, where it is"
                    + " the default without a connection string");

    public static final ConfigKey<Integer> METADATA_DAYS = key(
            "metastore.retention.days", integer(1, 36_500), 30,
            "days for which Postgres keeps each batch after its arrival; if nodes share a Postgres, the smallest"
                    + " value applies");
    public static final ConfigKey<Optional<Long>> METADATA_MAX_BYTES = key(
            "metastore.retention.max_bytes", optional(size(MIB, 1024 * TIB)), Optional.empty(),
            "bytes of the table of batches in Postgres; beyond it the oldest days are dropped early; by default a"
                    + " twentieth of the volume");

    public static final ConfigKey<Optional<Integer>> MEMORY_GB = key(
            "memory.max_memory_gb", optional(integer(1, 1024)), Optional.empty(),
            "GiB of memory that the process may take; the heap and the limits that are not set are chosen to fit; by"
                    + " default the limit of the container, or else 1, or 2 with storage inside, and more if many"
                    + " outputs need it");

    public static final ConfigKey<Boolean> AUTHENTICATION = key(
            "security.authentication.enabled", BOOLEAN, false, "whether clients need a token");
    public static final ConfigKey<String> TOKEN_HEADER = key(
            "security.authentication.token_header", TEXT, "X-Auth-Token",
            "header that may hold the token, besides Authorization: Bearer");
    public static final ConfigKey<Optional<String>> TENANT_HEADER = key(
            "security.tenant_header", optional(TEXT), Optional.empty(),
            "header that may name the tenant, besides X-OpenWit-Tenant, such as X-Scope-OrgID; by default none");
    public static final ConfigKey<Optional<Path>> TOKENS_FILE = key(
            "security.authentication.tokens_file", optional(PATH), Optional.empty(),
            "file with the SHA-256 hashes of the clients' tokens and the quotas of tenants; read again when it"
                    + " changes");
    public static final ConfigKey<Boolean> ALLOW_UNAUTHENTICATED = key(
            "security.allow_unauthenticated", BOOLEAN, false,
            "whether ports without authentication may listen on addresses other than loopback");

    public static final ConfigKey<String> ADMIN_BIND =
            key("admin.bind", TEXT, "127.0.0.1",
                    "address to listen on for /metrics, /health and /api");
    public static final ConfigKey<Integer> ADMIN_PORT = key("admin.port", PORT, 9600,
            "port of the admin address; 0 picks a free port");
    public static final ConfigKey<Optional<Path>> ADMIN_TOKEN_FILE = key(
            "admin.token_file", optional(PATH), Optional.empty(),
            "with authentication: file with the token of operators, who may drain nodes and see the data of all"
                    + " tenants; read again when it changes");
    public static final ConfigKey<List<String>> ADMIN_ALLOWED_HOSTS = key(
            "admin.allowed_hosts", list(TEXT), List.of(),
            "names, without a port, by which browsers may reach the admin address without TLS, besides addresses,"
                    + " localhost and node.id; other programs may use any name");
    public static final TlsKeys ADMIN_TLS = tls("admin.tls", "the admin address", AS_TENANT);
    public static final ConfigKey<Boolean> PROBES_ENABLED = key(
            "admin.probes.enabled", BOOLEAN, false,
            "whether a port of its own answers /health/live and /health/ready from the beginning of the start: in plain"
                    + " HTTP, without a token and without details");
    public static final ConfigKey<String> PROBES_BIND =
            key("admin.probes.bind", TEXT, "0.0.0.0", "address to listen on for probes");
    public static final ConfigKey<Integer> PROBES_PORT =
            key("admin.probes.port", PORT, 9601, "port for probes; 0 picks a free port");

    public static final ConfigKey<LogFormat> LOG_FORMAT = key(
            "observability.log_format", choice(LogFormat.class), LogFormat.TEXT,
            "how the node writes its log on standard error: text, or json for one object a line");
    public static final ConfigKey<LogLevel> LOG_LEVEL = key(
            "observability.log_level", choice(LogLevel.class), LogLevel.INFO,
            "the lowest level in the log: error, warn, info or debug; the option --verbose sets debug");
    public static final ConfigKey<Boolean> PROMETHEUS =
            key("observability.prometheus.enabled", BOOLEAN, true, "whether /metrics is served");
    public static final ConfigKey<Optional<Path>> PROMETHEUS_TOKEN_FILE = key(
            "observability.prometheus.token_file", optional(PATH), Optional.empty(),
            "file with the token that /metrics asks for, as Authorization: Bearer; read again when it changes; without"
                    + " it /metrics needs no token");
    public static final ConfigKey<Optional<String>> TRACING_ENDPOINT = key(
            "observability.tracing.endpoint", optional(TEXT), Optional.empty(),
            "where the node's own spans are sent by OTLP/HTTP, such as http://127.0.0.1:4318; by default nowhere");
    public static final ConfigKey<Optional<Double>> TRACING_RATIO = key(
            "observability.tracing.sampling_ratio", optional(decimal(0, 1)), Optional.empty(),
            "share of the requests that are traced, each with its batches; a client's traceparent does not change it."
                    + " Without it, every request is traced, up to 5 a second after a burst of 1,000");
    public static final ConfigKey<Optional<Path>> TRACING_TOKEN_FILE = key(
            "observability.tracing.token_file", optional(PATH), Optional.empty(),
            "file with a bearer token for the tracing endpoint; read again when it changes");
    public static final ConfigKey<Optional<Path>> TRACING_AUTHORITIES = key(
            "observability.tracing.ca_path", optional(PATH), Optional.empty(),
            "PEM file with the CAs that sign the certificate of the tracing endpoint; read again when it changes; by"
                    + " default the JVM's trust store decides");

    public static final ConfigKey<Integer> SHUTDOWN_DELAY_MS = key(
            "shutdown.delay_ms", integer(0, 3_600_000), 0,
            "milliseconds for which a stopping node says that it is not ready but still takes requests, so that load"
                    + " balancers can remove it first");
    public static final ConfigKey<Integer> SHUTDOWN_MS = key(
            "shutdown.timeout_ms", integer(0, 3_600_000), 20_000,
            "milliseconds after shutdown.delay_ms in which a stop answers the requests in flight and lets the followers"
                    + " of the WAL catch up; closing the files may take 5 s more");
    public static final ConfigKey<Integer> SHUTDOWN_STALL_MS = key(
            "shutdown.stall_ms", integer(0, 3_600_000), 3_000,
            "a stop gives up on storage, an output, Postgres or an ingest node that makes no progress for this many"
                    + " milliseconds; the next start continues from the WAL");

    private ConfigKeys() {}

    public static List<ConfigKey<?>> all() {
        return List.copyOf(ALL);
    }

    /// The names of all keys, including those with a part in angle brackets.
    public static List<String> names() {
        return ALL.stream().<String>map(ConfigKey::name).toList();
    }

    /// The keys below `section` for the TLS of a door.
    ///
    /// @param certified what a client certificate is good for
    private static TlsKeys tls(String section, String door, String certified) {
        return new TlsKeys(
                usesTls(section + ".enabled", "whether " + door + " uses TLS"),
                key(section + ".cert_path", optional(PATH), Optional.empty(),
                        "PEM file with the certificate of " + door + ", and those that signed it; read again when it"
                                + " changes; by default tls.cert_path"),
                key(section + ".key_path", optional(PATH), Optional.empty(),
                        "PEM file with the private key of " + section + ".cert_path; read again when it changes"),
                key(section + ".client_ca_path", optional(PATH), Optional.empty(),
                        "PEM file with the CAs of client certificates; read again when it changes" + certified));
    }

    private static ConfigKey<Optional<Boolean>> usesTls(String name, String doc) {
        return key(name, optional(BOOLEAN), Optional.empty(), doc + "; by default as tls.enabled");
    }

    private static ConfigKey<Optional<Path>> clientCertificate(String name, String client) {
        return key(name, optional(PATH), Optional.empty(),
                "PEM file with the certificate that " + client
                        + " shows if it is asked for one; it can replace the token; without a token, by default"
                        + " tls.cert_path");
    }

    private static ConfigKey<Optional<Path>> clientKey(String name, String certificate) {
        return key(name, optional(PATH), Optional.empty(), "PEM file with the private key of " + certificate);
    }

    private static ConfigKey<Optional<Path>> authorities(String name, String servers) {
        return key(name, optional(PATH), Optional.empty(),
                "PEM file with the CAs that sign the certificates of " + servers + "; by default tls.ca_path");
    }

    private static <T> ConfigKey<T> key(String name, ValueType<T> type, T defaultValue, String doc) {
        return register(new ConfigKey<>(name, type, defaultValue, doc, true));
    }

    /// A key that is accepted because earlier releases knew it.
    ///
    /// @param doc why it has no effect
    private static <T> ConfigKey<T> unused(String name, ValueType<T> type, T defaultValue, String doc) {
        return register(new ConfigKey<>(name, type, defaultValue, doc, false));
    }

    private static <T> ConfigKey<T> register(ConfigKey<T> key) {
        ALL.add(key);
        return key;
    }
}
