package io.openwit.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// A program that `bench peers` measures, and how it is started.
public sealed interface Contender {
    /// The ports of one process, all on loopback.
    ///
    /// @param sink the port of the benchmark's endpoint, which counts rows
    record Ports(int http, int grpc, int admin, int sink) {}

    /// A counter of stored rows on a page `/metrics`.
    record RowCounter(int port, String metric) {}

    String name();

    /// Writes the configuration, if the program needs a file, and returns the command.
    ///
    /// @param directory empty; for all files of the process
    List<String> prepare(Path directory, Ports ports) throws IOException;

    /// Where the program counts the rows that it has stored. Empty if it sends them to the sink.
    Optional<RowCounter> storedRows(Ports ports);

    /// The path before `/v1/logs`.
    default String pathPrefix() {
        return "";
    }

    /// A standalone node with its defaults and its embedded Postgres.
    ///
    /// @param script the script `openwit`
    /// @param stores whether the node uses its own storage instead of the sink
    record OpenWit(Path script, boolean stores) implements Contender {
        @Override
        public String name() {
            return "OpenWit";
        }

        @Override
        public List<String> prepare(Path directory, Ports ports) {
            List<String> command = new ArrayList<>(List.of(
                    script.toString(),
                    "run",
                    "--set=node.id=bench",
                    "--set=node.data_dir=" + directory,
                    "--set=ingestion.http.port=" + ports.http(),
                    "--set=ingestion.grpc.port=" + ports.grpc(),
                    "--set=admin.port=" + ports.admin(),
                    "--set=ingest_node.port=0",
                    "--set=storage_node.flight.bind_addr=127.0.0.1:0"));
            if (!stores) {
                command.add("--set=handoff.flight.endpoint=grpc://127.0.0.1:" + ports.sink());
            }
            return command;
        }

        @Override
        public Optional<RowCounter> storedRows(Ports ports) {
            return stores ? Optional.of(new RowCounter(ports.admin(), "openwit_storage_rows_total")) : Optional.empty();
        }
    }

    /// An OpenTelemetry Collector that keeps its queue in memory.
    ///
    /// A full queue blocks the clients instead of refusing them, so the measured rate is one that the Collector
    /// sustains. Its own metrics are off, because they would open a fixed port.
    record Collector(Path program) implements Contender {
        private static final String CONFIGURATION = """
                receivers:
                  otlp:
                    protocols:
                      http:
                        endpoint: 127.0.0.1:%d
                      grpc:
                        endpoint: 127.0.0.1:%d
                exporters:
                  otlp:
                    endpoint: 127.0.0.1:%d
                    compression: none
                    tls:
                      insecure: true
                    sending_queue:
                      block_on_overflow: true
                      sizer: items
                      queue_size: 100000
                      batch:
                        min_size: 4000
                        flush_timeout: 200ms
                service:
                  telemetry:
                    logs:
                      level: warn
                    metrics:
                      level: none
                  pipelines:
                    logs: &forward
                      receivers: [otlp]
                      exporters: [otlp]
                    traces: *forward
                    metrics: *forward
                """;

        @Override
        public String name() {
            return "Collector";
        }

        @Override
        public List<String> prepare(Path directory, Ports ports) throws IOException {
            Path file = Files.writeString(
                    directory.resolve("collector.yaml"),
                    BenchTable.format(CONFIGURATION, ports.http(), ports.grpc(), ports.sink()));
            return List.of(program.toString(), "--config=" + file);
        }

        @Override
        public Optional<RowCounter> storedRows(Ports ports) {
            return Optional.empty();
        }
    }

    /// A single VictoriaLogs with its defaults. It takes only logs, and only over HTTP.
    record VictoriaLogs(Path program) implements Contender {
        @Override
        public String name() {
            return "VictoriaLogs";
        }

        @Override
        public List<String> prepare(Path directory, Ports ports) {
            return List.of(
                    program.toString(), "-storageDataPath=" + directory, "-httpListenAddr=127.0.0.1:" + ports.http());
        }

        @Override
        public Optional<RowCounter> storedRows(Ports ports) {
            return Optional.of(new RowCounter(ports.http(), "vl_rows_ingested_total"));
        }

        @Override
        public String pathPrefix() {
            return "/insert/opentelemetry";
        }
    }
}
