package io.openwit.pipeline;

import io.openwit.metastore.PostgresTemplate;
import io.openwit.metastore.SharedPostgres;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;

/// The two ways to run the same jar: all roles in one process, or one process per role.
public enum Shape {
    STANDALONE,
    SPLIT;

    /// Starts the nodes on free loopback ports, with their data below `directory`.
    Deployment start(Path directory, Map<String, String> extra) throws IOException {
        return switch (this) {
            case STANDALONE -> standalone(directory, extra);
            case SPLIT -> split(directory, extra, port -> port);
        };
    }

    private static Deployment standalone(Path directory, Map<String, String> extra) throws IOException {
        Map<String, String> settings = common(directory.resolve("data"), "n1");
        settings.putAll(extra);
        NodeProcess node = NodeProcess.start(directory, "standalone", settings);
        return new Deployment(node, node, node, null);
    }

    /// Starts one process per role.
    ///
    /// @param wayToStorage maps storage's port to the one that the ingest node uses
    static Deployment split(Path directory, Map<String, String> extra, Way wayToStorage) throws IOException {
        PostgresProcess postgres = new PostgresProcess(directory.resolve("postgres"));
        NodeProcess storage = null;
        NodeProcess ingest = null;
        try {
            Map<String, String> storageSettings = common(directory.resolve("storage"), "s1");
            storageSettings.putAll(extra);
            storage = NodeProcess.start(directory, "storage", storageSettings);

            Map<String, String> ingestSettings = common(directory.resolve("ingest"), "n1");
            ingestSettings.putAll(extra);
            ingestSettings.put("handoff.flight.endpoint", "grpc://127.0.0.1:" + wayToStorage.to(storage.port("flight")));
            ingestSettings.put("metastore.postgres.connection_string", postgres.connectionString());
            ingest = NodeProcess.start(directory, "ingest", ingestSettings);

            Map<String, String> gatewaySettings = common(directory.resolve("gateway"), "g1");
            gatewaySettings.putAll(extra);
            gatewaySettings.put("gateway.ingest_nodes", "[" + ingest.door("bulk") + "]");
            NodeProcess gateway = NodeProcess.start(directory, "gateway", gatewaySettings);
            return new Deployment(gateway, ingest, storage, postgres);
        } catch (IOException | RuntimeException e) {
            if (ingest != null) {
                ingest.close();
            }
            if (storage != null) {
                storage.close();
            }
            postgres.close();
            throw e;
        }
    }

    /// Maps a loopback port to another one, such as that of a proxy.
    @FunctionalInterface
    interface Way {
        int to(int port) throws IOException;
    }

    /// Settings for every node of a test: free ports, its own directory, and a database of [SharedPostgres] that belongs
    /// to that directory.
    public static Map<String, String> common(Path dataDirectory, String nodeId) {
        Map<String, String> settings = withoutPostgres(dataDirectory, nodeId);
        settings.put("metastore.postgres.connection_string", SharedPostgres.databaseOf(dataDirectory));
        return settings;
    }

    /// As [#common], for a standalone node that runs its embedded Postgres. The node finds it initialised.
    public static Map<String, String> withEmbeddedPostgres(Path dataDirectory, String nodeId) throws IOException {
        PostgresTemplate.copyTo(dataDirectory.resolve("postgres"));
        return withoutPostgres(dataDirectory, nodeId);
    }

    /// As [#common], for a role that needs no Postgres. A standalone node runs `initdb` and its embedded one.
    public static Map<String, String> withoutPostgres(Path dataDirectory, String nodeId) {
        Map<String, String> settings = new LinkedHashMap<>();
        settings.put("node.id", nodeId);
        settings.put("node.data_dir", dataDirectory.toString());
        settings.put("ingestion.grpc.port", "0");
        settings.put("ingestion.http.port", "0");
        settings.put("ingest_node.port", "0");
        settings.put("storage_node.flight.bind_addr", "127.0.0.1:0");
        settings.put("admin.port", "0");
        settings.put("processing.wal.segment_bytes", "16MiB");
        settings.put("ingestion.grpc.max_message_size", "4MiB");
        settings.put("ingestion.http.max_payload_size_mb", "4");
        return settings;
    }

    /// The running nodes by role. With a single process, all three are the same object.
    record Deployment(NodeProcess gateway, NodeProcess ingest, NodeProcess storage, PostgresProcess postgres)
            implements AutoCloseable {
        Sql sql() {
            return Sql.of(storage);
        }

        @Override
        public void close() throws IOException {
            gateway.close();
            ingest.close();
            storage.close();
            if (postgres != null) {
                postgres.close();
            }
        }
    }
}
