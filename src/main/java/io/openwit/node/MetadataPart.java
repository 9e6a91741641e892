package io.openwit.node;

import io.openwit.admin.AdminApi;
import io.openwit.admin.AdminApi.BatchPage;
import io.openwit.config.ConfigKeys;
import io.openwit.control.ControlStore;
import io.openwit.metastore.ArchiveTables;
import io.openwit.metastore.BatchFinder;
import io.openwit.metastore.BatchInfo;
import io.openwit.metastore.BatchSearch;
import io.openwit.metastore.BatchTables;
import io.openwit.metastore.ControlTables;
import io.openwit.metastore.EmbeddedPostgresServer;
import io.openwit.metastore.MetadataDatabase;
import io.openwit.metastore.MetastoreConfigException;
import io.openwit.metastore.SharedKey;
import io.openwit.model.BatchId;
import io.openwit.model.FingerprintKey;
import io.openwit.model.NodeId;
import io.openwit.model.TenantId;
import io.openwit.process.CommandException;
import io.openwit.telemetry.Alarm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// The Postgres of an ingest node: an embedded one in the node's directory, or the one that the configuration names.
public final class MetadataPart implements AdminApi.Batches {
    private static final Logger LOG = Logger.getLogger(MetadataPart.class.getName());
    private static final long RETRY_MILLIS = 1_000;
    private static final long NANOS = 1_000_000_000L;
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.nnnnnnnnn'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    /// The fields by which batches can be searched.
    private static final List<String> SEARCHED = List.of("tenant", "from", "to", "state", "limit");

    private static final int DEFAULT_FOUND = 100;
    private static final int MAX_FOUND = 1_000;

    /// The address for an embedded Postgres that does not start. No server listens there.
    private static final String NOWHERE = "postgresql://openwit@127.0.0.1:1/postgres";

    private final Wiring wiring;
    private final @Nullable EmbeddedPostgresServer embedded;
    private final MetadataDatabase database;
    private final BatchTables batches;
    private final BatchFinder finder;

    /// Allows one search at a time, because searches share a few connections with the metastore's follower.
    private final Semaphore searching = new Semaphore(1);

    /// Starts the embedded Postgres, if there is one. Does not connect yet.
    ///
    /// @param hasLog whether the node has a WAL already; if so, it also starts without Postgres
    static MetadataPart start(Wiring wiring, boolean hasLog) throws CommandException {
        Optional<String> connection = wiring.get(ConfigKeys.POSTGRES);
        EmbeddedPostgresServer embedded = connection.isPresent() ? null : startEmbedded(wiring, hasLog);
        String address = connection.orElseGet(() -> embedded == null ? NOWHERE : embedded.connectionString());
        try {
            MetadataDatabase database = new MetadataDatabase(address, wiring.get(ConfigKeys.POSTGRES_CONNECTIONS));
            return new MetadataPart(wiring, embedded, database, maxBytes(wiring));
        } catch (MetastoreConfigException e) {
            throw misconfigured(e);
        }
    }

    private static @Nullable EmbeddedPostgresServer startEmbedded(Wiring wiring, boolean hasLog)
            throws CommandException {
        try {
            return EmbeddedPostgresServer.start(
                    wiring.directory().resolve("postgres"),
                    binariesCache(wiring.directory().resolve("postgres-binaries")),
                    wiring.random());
        } catch (IOException e) {
            if (!hasLog) {
                throw CommandException.failed("the embedded Postgres does not start: " + e.getMessage(), e);
            }
            wiring.telemetry()
                    .alarms()
                    .raise(Alarm.EMBEDDED_POSTGRES, "the embedded Postgres does not start: " + e.getMessage()
                            + "; batches are still accepted, and are added to Postgres after a start at which it runs");
            return null;
        }
    }

    /// The directory for the unpacked binaries of Postgres. All nodes of a user share it, so that a demo in a new
    /// directory need not unpack them again.
    ///
    /// @param own the directory to use if the user has no shared one
    public static Path binariesCache(Path own) {
        String cache = System.getenv("XDG_CACHE_HOME");
        if (cache != null && Path.of(cache).isAbsolute()) {
            return Path.of(cache, "openwit");
        }
        Path home = Path.of(System.getProperty("user.home", ""));
        return home.isAbsolute() && home.toFile().canWrite()
                ? home.resolve(".cache").resolve("openwit")
                : own;
    }

    private static CommandException misconfigured(MetastoreConfigException e) {
        String message = String.valueOf(e.getMessage());
        String key = ConfigKeys.POSTGRES.name();
        return CommandException.usage(message.contains(key) ? message : key + ": " + message, e);
    }

    /// The limit for the table of batches. The default is a twentieth of the node's volume, even if Postgres runs
    /// elsewhere, because the size of that volume is not known.
    private static long maxBytes(Wiring wiring) throws CommandException {
        Optional<Long> configured = wiring.get(ConfigKeys.METADATA_MAX_BYTES);
        if (configured.isPresent()) {
            return configured.get();
        }
        Path directory = wiring.directory().path();
        try {
            return Files.getFileStore(directory).getTotalSpace() / 20;
        } catch (IOException e) {
            throw CommandException.failed(
                    "the size of the volume of " + directory + " is unknown: " + e.getMessage(), e);
        }
    }

    private MetadataPart(
            Wiring wiring, @Nullable EmbeddedPostgresServer embedded, MetadataDatabase database, long maxBytes) {
        this.wiring = wiring;
        this.embedded = embedded;
        this.database = database;
        batches = new BatchTables(database, wiring.get(ConfigKeys.METADATA_DAYS), maxBytes);
        finder = new BatchFinder(database);
    }

    /// What the control nodes share.
    ControlStore control() {
        return new ControlTables(database);
    }

    /// Waits for Postgres as long as it takes.
    void await() throws CommandException, InterruptedException {
        boolean said = false;
        while (true) {
            try {
                database.prepare();
                wiring.telemetry().alarms().clear(Alarm.POSTGRES_UNREACHABLE);
                return;
            } catch (MetastoreConfigException e) {
                throw misconfigured(e);
            } catch (IOException e) {
                wiring.telemetry().alarms().raise(Alarm.POSTGRES_UNREACHABLE, String.valueOf(e.getMessage()));
                if (!said) {
                    LOG.log(Level.WARNING, "the control node waits for Postgres: address={0}", database.shown());
                    said = true;
                }
                TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
            }
        }
    }

    BatchTables batches() {
        return batches;
    }

    /// @param epoch of the node's current start
    ArchiveTables archive(NodeId node, long epoch) {
        return new ArchiveTables(database, node, epoch);
    }

    /// The last epoch of the node that Postgres knows, or 0. A node with a WAL goes on without it if Postgres does not
    /// answer. A node without one waits for the answer, as long as it takes.
    OptionalLong lastEpoch(NodeId node, boolean hasLog) throws CommandException, InterruptedException {
        boolean said = false;
        while (true) {
            try {
                database.prepare();
                long epoch = batches.lastEpoch(node).orElse(0);
                wiring.telemetry().alarms().clear(Alarm.POSTGRES_UNREACHABLE);
                return OptionalLong.of(epoch);
            } catch (MetastoreConfigException e) {
                throw misconfigured(e);
            } catch (IOException e) {
                wiring.telemetry().alarms().raise(Alarm.POSTGRES_UNREACHABLE, String.valueOf(e.getMessage()));
                if (hasLog) {
                    return OptionalLong.empty();
                }
                if (!said) {
                    LOG.log(Level.WARNING, "a new node waits for Postgres: address={0}", database.shown());
                    said = true;
                }
                TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
            }
        }
    }

    /// The fingerprint key that all nodes of this Postgres share. Waits for Postgres as long as it takes.
    FingerprintKey sharedKey() throws CommandException, InterruptedException {
        FingerprintKey drawn = new FingerprintKey(wiring.random().nextLong(), wiring.random().nextLong());
        while (true) {
            try {
                database.prepare();
                return new SharedKey(database).agree(drawn);
            } catch (MetastoreConfigException e) {
                throw misconfigured(e);
            } catch (IOException e) {
                wiring.telemetry().alarms().raise(Alarm.POSTGRES_UNREACHABLE, String.valueOf(e.getMessage()));
                TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
            }
        }
    }

    @Override
    public Optional<BatchPage> find(BatchId id) throws IOException {
        return finder.find(id).map(MetadataPart::page);
    }

    @Override
    public List<Map<String, @Nullable Object>> search(Map<String, String> wanted) throws IOException {
        Set<String> unknown = new TreeSet<>(wanted.keySet());
        unknown.removeAll(SEARCHED);
        if (!unknown.isEmpty()) {
            throw new IllegalArgumentException("batches can be searched by " + SEARCHED + ", not by " + unknown);
        }
        BatchSearch search = new BatchSearch(
                value(wanted, "tenant", TenantId::new),
                value(wanted, "from", Instant::parse),
                value(wanted, "to", Instant::parse),
                value(wanted, "state", BatchInfo.State::valueOf),
                Math.clamp(value(wanted, "limit", Integer::valueOf).orElse(DEFAULT_FOUND), 1, MAX_FOUND));
        if (!searching.tryAcquire()) {
            throw new IOException("another search is running; try again when it has finished");
        }
        try {
            return shown(finder.search(search));
        } finally {
            searching.release();
        }
    }

    private static List<Map<String, @Nullable Object>> shown(List<BatchSearch.Found> found) {
        List<Map<String, @Nullable Object>> shown = new ArrayList<>();
        for (BatchSearch.Found batch : found) {
            Map<String, @Nullable Object> fields = new LinkedHashMap<>();
            fields.put("batch_id", batch.id());
            fields.put("tenant", batch.tenant().value());
            fields.put("signal", batch.signal().label());
            fields.put("rows", batch.rows());
            fields.put("duplicates", batch.duplicates());
            fields.put("arrival", batch.arrival().toString());
            fields.put("state", batch.state().name());
            shown.add(fields);
        }
        return shown;
    }

    private static <T> Optional<T> value(Map<String, String> wanted, String name, Function<String, T> parser) {
        String text = wanted.get(name);
        try {
            return Optional.ofNullable(text).map(parser);
        } catch (IllegalArgumentException | DateTimeException e) {
            throw new IllegalArgumentException(name + " is not valid: " + text
                    + " (times look like 2026-11-24T14:00:00Z; states are "
                    + List.of(BatchInfo.State.values()) + ")", e);
        }
    }

    private static BatchPage page(BatchInfo batch) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("batch_id", batch.id().toString());
        fields.put("tenant", batch.tenant().value());
        fields.put("signal", batch.signal().label());
        fields.put("rows", batch.rows());
        fields.put("duplicates", batch.duplicates());
        fields.put("source_bytes", batch.sourceBytes());
        fields.put("state", batch.state().name());
        Map<String, @Nullable Object> times = new LinkedHashMap<>();
        for (BatchInfo.State state : BatchInfo.State.values()) {
            Instant at = batch.times().get(state);
            if (at != null) {
                times.put(state.name(), seconds(at));
            }
        }
        fields.put("times", times);
        fields.put("archived_at", batch.archivedAt().map(MetadataPart::seconds).orElse(null));
        fields.put("node", batch.id().node().value());
        fields.put("segment", batch.segment());
        fields.put("offset", batch.segmentOffset());
        fields.put("position", batch.position());
        fields.put("end_position", batch.endPosition());
        fields.put("min_time", batch.minTimeNanos().map(MetadataPart::time).orElse(null));
        fields.put("max_time", batch.maxTimeNanos().map(MetadataPart::time).orElse(null));
        List<Map<String, Object>> sources = batch.sources().stream()
                .map(source -> Map.<String, Object>of(
                        "topic", source.topic(),
                        "partition", source.partition(),
                        "first", source.first(),
                        "last", source.last()))
                .toList();
        fields.put("sources", sources);
        batch.failure().ifPresent(failure -> {
            Map<String, @Nullable Object> shown = new LinkedHashMap<>();
            shown.put("stage", failure.stage());
            shown.put("message", failure.message());
            shown.put("at", seconds(failure.at()));
            fields.put("failure", shown);
        });
        return new BatchPage(batch.tenant(), fields);
    }

    private static String seconds(Instant instant) {
        return instant.truncatedTo(ChronoUnit.SECONDS).toString();
    }

    /// Formats the time of a row with all its digits.
    private static String time(long nanos) {
        return TIME.format(Instant.ofEpochSecond(Math.floorDiv(nanos, NANOS), Math.floorMod(nanos, NANOS)));
    }

    void stop() throws IOException {
        database.close();
        if (embedded != null) {
            embedded.close();
        }
    }
}
