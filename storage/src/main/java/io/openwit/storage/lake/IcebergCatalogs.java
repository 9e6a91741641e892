package io.openwit.storage.lake;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.openwit.model.Clocks;
import io.openwit.objects.ObjectStore;
import io.openwit.postgres.MetadataDatabase;
import io.openwit.storage.config.LakeSettings;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.iceberg.CatalogProperties;
import org.apache.iceberg.catalog.Catalog;
import org.apache.iceberg.catalog.SessionCatalog.SessionContext;
import org.apache.iceberg.io.FileIO;
import org.apache.iceberg.jdbc.JdbcCatalog;
import org.apache.iceberg.jdbc.JdbcClientPool;
import org.apache.iceberg.rest.HTTPClient;
import org.apache.iceberg.rest.RESTSessionCatalog;
import org.apache.iceberg.rest.RESTUtil;
import org.apache.iceberg.rest.ResourcePaths;
import org.apache.iceberg.rest.auth.AuthProperties;
import org.apache.iceberg.rest.auth.OAuth2Properties;

/// Opens the Iceberg catalog that the configuration names.
///
/// The REST client ignores the environment's proxy. It uses a proxy only if the properties `rest.client.proxy.hostname`
/// and `rest.client.proxy.port` name one.
final class IcebergCatalogs {
    /// Other engines must give the JDBC catalog this name, because its rows have it.
    private static final String NAME = "openwit";

    /// Iceberg's REST client has no time limits of its own.
    private static final Map<String, String> REST_DEFAULTS = Map.of(
            "rest.client.connection-timeout-ms", "5000",
            "rest.client.socket-timeout-ms", "30000",
            "rest.client.max-retries", "1",
            "rest-metrics-reporting-enabled", "false");

    private IcebergCatalogs() {}

    static LakeTables.OpenCatalog open(
            LakeConfig config, ObjectStore objects, MetadataDatabase database, Clocks clocks) {
        FileIO files = new IcebergFileIo(objects,
                json -> FutureTimestampRepair.corrected(json, clocks.wallNanos() / 1_000_000));
        Map<String, String> properties = new HashMap<>();
        properties.put(CatalogProperties.METRICS_REPORTER_IMPL, NoOpIcebergMetricsReporter.class.getName());
        if (config.catalog().isPresent()) {
            properties.putAll(REST_DEFAULTS);
            properties.putAll(config.keys().all(LakeSettings.LAKE_CATALOG_PROPERTIES));
            properties.put(CatalogProperties.URI, config.catalog().get().toString());
            if (!properties.containsKey(OAuth2Properties.CREDENTIAL)) {
                // Iceberg warns of its default for this address, even if it has a token and asks for none.
                properties.putIfAbsent(OAuth2Properties.OAUTH2_SERVER_URI, ResourcePaths.tokens());
            }
            if (properties.containsKey(OAuth2Properties.CREDENTIAL) || properties.containsKey(OAuth2Properties.TOKEN)) {
                // Iceberg infers the same, but with a warning.
                properties.putIfAbsent(AuthProperties.AUTH_TYPE, AuthProperties.AUTH_TYPE_OAUTH2);
            }
            return rest(properties, files);
        }
        properties.put(CatalogProperties.URI, database.shown());
        properties.put(CatalogProperties.WAREHOUSE_LOCATION, config.warehouse().toString());
        properties.put("jdbc.schema-version", "V1");
        JdbcCatalog catalog = new JdbcCatalog(_ -> files, _ -> new Transactions(database), true);
        catalog.initialize(NAME, properties);
        return new LakeTables.OpenCatalog(catalog, catalog);
    }

    private static LakeTables.OpenCatalog rest(Map<String, String> properties, FileIO files) {
        RESTSessionCatalog sessions = new RESTSessionCatalog(
                merged -> HTTPClient.builder(merged)
                        .uri(merged.get(CatalogProperties.URI))
                        .withHeaders(RESTUtil.configHeaders(merged))
                        .build(),
                (_, _) -> files);
        sessions.initialize(NAME, properties);
        Catalog catalog = sessions.asCatalog(SessionContext.createEmpty());
        return new LakeTables.OpenCatalog(catalog, sessions);
    }

    /// Runs each call of the catalog as one transaction of the node's own pool, with its limits and its TLS.
    private static final class Transactions extends JdbcClientPool {
        private final MetadataDatabase database;

        Transactions(MetadataDatabase database) {
            super(1, database.shown(), Map.of());
            this.database = database;
        }

        @Override
        public <R> R run(Action<R, Connection, SQLException> action) throws SQLException {
            return run(action, false);
        }

        @Override
        public <R> R run(Action<R, Connection, SQLException> action, boolean retry) throws SQLException {
            try {
                return database.changeAndAsk(action::run);
            } catch (IOException e) {
                // The catalog tells a table that exists already by the state.
                String state = e.getCause() instanceof SQLException refusal ? refusal.getSQLState() : null;
                throw new SQLException(e.getMessage(), state, e);
            }
        }
    }

    /// Corrects the times that a wrong clock has left in a table's metadata.
    ///
    /// Iceberg rejects a commit that is more than a minute earlier than the last entry of the snapshot log or of the
    /// metadata log, and no operation changes these entries. So a node reads a future time as the present, and its next
    /// commit stores that. Such snapshots then also expire as usual. Source: the constructor of `TableMetadata`.
    private static final class FutureTimestampRepair {
        /// Less than Iceberg's minute, so that a time that stays cannot block a commit.
        private static final Duration MAX_SKEW = Duration.ofSeconds(50);

        private static final Pattern TIME =
                Pattern.compile("(\"(?:timestamp|last-updated)-ms\"\\s*:\\s*)([0-9]{1,18})");

        private FutureTimestampRepair() {}

        /// @param nowMillis by the system clock, with which Iceberg dates a commit
        static byte[] corrected(byte[] json, long nowMillis) {
            return TIME.matcher(new String(json, ISO_8859_1))
                    .replaceAll(time -> Long.parseLong(time.group(2)) - nowMillis > MAX_SKEW.toMillis()
                            ? time.group(1) + nowMillis
                            : time.group())
                    .getBytes(ISO_8859_1);
        }
    }
}
