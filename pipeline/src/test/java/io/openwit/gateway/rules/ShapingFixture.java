package io.openwit.gateway.rules;

import io.opentelemetry.proto.collector.logs.v1.ExportLogsServiceRequest;
import io.opentelemetry.proto.logs.v1.LogRecord;
import io.opentelemetry.proto.logs.v1.ResourceLogs;
import io.openwit.columnar.OpenedRows;
import io.openwit.gateway.FakeRejects;
import io.openwit.gateway.RequestEncoding;
import io.openwit.keys.Config;
import io.openwit.keys.NodeSettings;
import io.openwit.keys.TestConfig;
import io.openwit.model.Batch;
import io.openwit.model.Outcome;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.source.SourceFixture;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;

/// A gateway with the rules of a configuration, and logs to send to it.
abstract class ShapingFixture {
    static final TenantId ACME = new TenantId("acme");
    static final long TIME = SourceFixture.TIME + 123_456;

    final FakeRejects letters = new FakeRejects();
    SourceFixture source = new SourceFixture(letters);

    @AfterEach
    void close() {
        source.close();
    }

    /// Without a key file, `hash` is the plain SHA-256.
    Config config(String yaml) throws Exception {
        boolean lacksKey = yaml.contains("hash:") && !yaml.contains("hash_key_file");
        List<String> sets = lacksKey ? List.of("normalisation.hash_algorithm=plain_sha256") : List.of();
        return read(yaml, sets);
    }

    /// Checks each key alone.
    Config read(String yaml, List<String> sets) throws Exception {
        return TestConfig.ofYaml(yaml, sets, NodeSettings.SECTION, RowRuleSettings.LIMITS, RowRuleSettings.SECTION);
    }

    void use(Signal signal, String normalisation, String... otherKeys) throws Exception {
        String yaml = "normalisation:\n" + normalisation.indent(2) + String.join("\n", otherKeys);
        source.rules = RowRulesReader.book(config(yaml)).of(ACME, signal);
    }

    /// Two records with different bodies identify their request by their times.
    static LogRecord.Builder log(String body, String... attributes) {
        LogRecord.Builder log = LogRecord.newBuilder().setObservedTimeUnixNano(TIME + body.length() % 100);
        log.getBodyBuilder().setStringValue(body);
        for (int i = 0; i < attributes.length; i += 2) {
            log.addAttributesBuilder().setKey(attributes[i]).getValueBuilder().setStringValue(attributes[i + 1]);
        }
        return log;
    }

    static byte[] request(String service, LogRecord.Builder... logs) {
        ExportLogsServiceRequest.Builder request = ExportLogsServiceRequest.newBuilder();
        ResourceLogs.Builder resource = request.addResourceLogsBuilder();
        resource.getResourceBuilder().addAttributesBuilder().setKey("service.name").getValueBuilder()
                .setStringValue(service);
        Stream.of(logs).forEach(resource.addScopeLogsBuilder()::addLogRecords);
        return request.build().toByteArray();
    }

    /// A request without a service, so that a line can give one.
    static byte[] withoutService(String... bodies) {
        ExportLogsServiceRequest.Builder request = ExportLogsServiceRequest.newBuilder();
        Stream.of(bodies).map(body -> log(body)).map(LogRecord.Builder::build)
                .forEach(request.addResourceLogsBuilder().addScopeLogsBuilder()::addLogRecords);
        return request.build().toByteArray();
    }

    Outcome send(byte[] request) throws Exception {
        source.batches.clear();
        return source.export(ACME, Signal.LOGS, RequestEncoding.PROTOBUF, request);
    }

    List<Map<String, @Nullable Object>> stored(byte[] request) throws Exception {
        send(request);
        return rows();
    }

    List<Map<String, @Nullable Object>> rows() throws Exception {
        List<Map<String, @Nullable Object>> rows = new ArrayList<>();
        for (Batch batch : source.batches) {
            rows.addAll(OpenedRows.of(batch.header().signal(), batch.rows()));
        }
        return rows;
    }

    /// The digits of the present time can contain those of a secret.
    static String withoutTimes(String rows) {
        return rows.replaceAll("time=\\d+", "");
    }
}
