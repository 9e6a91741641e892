package io.openwit.gateway.rules;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.opentelemetry.proto.collector.logs.v1.ExportLogsServiceRequest;
import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.logs.v1.LogRecord;
import io.opentelemetry.proto.logs.v1.ResourceLogs;
import io.openwit.config.check.CrossKeyChecks;
import io.openwit.config.check.GatewayConfigFactory;
import io.openwit.gateway.DryRun;
import io.openwit.gateway.RequestEncoding;
import io.openwit.gateway.access.Caller;
import io.openwit.keys.Config;
import io.openwit.model.Clocks;
import io.openwit.model.FingerprintKey;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/// Reads each line of the corpus under each of its configurations. With `parse`, the line is the body of a record.
///
/// [#main] prints the results. It also runs with the classes of a release on its class path.
final class LineCorpus {
    static final Path DIRECTORY = Path.of("server/src/test/resources/corpus");

    private LineCorpus() {}

    /// Some lines have no year, and the limits of times count from the arrival.
    private record Arrival() implements Clocks {
        @Override
        public long wallNanos() {
            return TimeUnit.SECONDS.toNanos(Instant.parse("2026-09-21T10:00:05Z").getEpochSecond());
        }

        @Override
        public long monotonicNanos() {
            return System.nanoTime();
        }
    }

    public static void main(String[] arguments) throws Exception {
        results(Files.createTempDirectory("corpus")).forEach(System.out::println);
    }

    /// Each result is `CONFIGURATION:LINE`, a blank, and the rows.
    static List<String> results(Path directory) throws Exception {
        List<String> lines = Files.readAllLines(DIRECTORY.resolve("lines.txt"));
        List<String> results = new ArrayList<>();
        for (String configuration : Files.readAllLines(DIRECTORY.resolve("configurations.txt"))) {
            String[] nameAndYaml = configuration.split(" ", 2);
            Path file = Files.writeString(directory.resolve("openwit.yaml"), nameAndYaml[1] + "\n");
            Config config = CrossKeyChecks.read(Optional.of(file), List.of(), Optional.empty(), _ -> null);
            DryRun gateway = new DryRun(GatewayConfigFactory.of(config), new FingerprintKey(0, 1), new Arrival(),
                    () -> false, RowRulesReader.book(config), new SeenAttributeTypes());
            for (int i = 0; i < lines.size(); i++) {
                results.add(nameAndYaml[0] + ":" + (i + 1) + " "
                        + read(gateway, lines.get(i), configuration.contains("parse:")).replace("\n", "\\n"));
            }
        }
        return results;
    }

    private static String read(DryRun gateway, String line, boolean isBody) throws IOException {
        ExportLogsServiceRequest.Builder request = ExportLogsServiceRequest.newBuilder();
        request.addResourceLogsBuilder().addScopeLogsBuilder().addLogRecordsBuilder().getBodyBuilder()
                .setStringValue(line);
        byte[] bytes = isBody ? request.build().toByteArray() : line.getBytes(UTF_8);
        RequestEncoding ofLine = line.startsWith("{") ? RequestEncoding.NDJSON : RequestEncoding.TEXT;
        DryRun.Result result = gateway.run(new Caller(TenantId.DEFAULT, "corpus", Set.of(Signal.LOGS)), Signal.LOGS,
                isBody ? RequestEncoding.PROTOBUF : ofLine, bytes, bytes.length, _ -> {}, all -> all);
        List<String> rows = new ArrayList<>();
        for (ResourceLogs resource : ExportLogsServiceRequest
                .parseFrom(ByteBuffer.wrap(result.stored().array(), 0, result.stored().length()))
                .getResourceLogsList()) {
            resource.getScopeLogsList().stream().flatMap(scope -> scope.getLogRecordsList().stream())
                    .forEach(row -> rows.add(text(row) + " | " + text(resource.getResource().getAttributesList())));
        }
        return rows + (result.reasons().isEmpty() ? "" : " rejected");
    }

    private static String text(LogRecord row) {
        return String.join(" | ",
                row.getTimeUnixNano() == 0 ? "" : Instant.EPOCH.plusNanos(row.getTimeUnixNano()).toString(),
                row.getSeverityNumberValue() + " " + row.getSeverityText(), text(row.getBody()),
                HexFormat.of().formatHex(row.getTraceId().concat(row.getSpanId()).toByteArray()),
                text(row.getAttributesList()));
    }

    private static String text(List<KeyValue> entries) {
        return entries.stream().map(entry -> entry.getKey() + "=" + text(entry.getValue()))
                .collect(Collectors.joining(", ", "{", "}"));
    }

    private static String text(AnyValue value) {
        return switch (value.getValueCase()) {
            case STRING_VALUE -> '"' + value.getStringValue() + '"';
            case KVLIST_VALUE -> text(value.getKvlistValue().getValuesList());
            case ARRAY_VALUE ->
                value.getArrayValue().getValuesList().stream().map(LineCorpus::text).toList().toString();
            default -> value.getAllFields().values().stream().map(String::valueOf).findFirst().orElse("null");
        };
    }
}
