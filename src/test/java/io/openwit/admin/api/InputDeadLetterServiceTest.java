package io.openwit.admin.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.proto.collector.logs.v1.ExportLogsServiceRequest;
import io.openwit.admin.AdminCaller;
import io.openwit.admin.PageFields;
import io.openwit.base.deadletter.InputDeadLetter;
import io.openwit.base.deadletter.InputDeadLetterStore;
import io.openwit.base.deadletter.InputDeadLetterStore.Kind;
import io.openwit.base.deadletter.RedriveResult;
import io.openwit.base.disk.FileSystemDisk;
import io.openwit.base.model.BatchHeader.SourceRange;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.source.SourceFixture;
import io.openwit.source.kafka.KafkaPayloadFormat;
import io.openwit.source.kafka.TopicMapping;
import io.openwit.wal.ManualClocks;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Uses a real gateway and a fake ingest node.
class InputDeadLetterServiceTest {
    @TempDir
    private Path directory;

    private final SourceFixture source = new SourceFixture();
    private InputDeadLetterStore letters;
    private InputDeadLetterService service;

    @BeforeEach
    void open() throws IOException {
        letters = new InputDeadLetterStore(new FileSystemDisk(), directory, Kind.RECORDS, 1 << 20, source.telemetry);
        InputDeadLetterRedriver redrive = new InputDeadLetterRedriver(
                List.of(new TopicMapping("orders", KafkaPayloadFormat.OTLP_JSON, Signal.LOGS, null, false, false)));
        redrive.through(source.gateway);
        service = new InputDeadLetterService(letters, redrive);
    }

    @AfterEach
    void close() {
        source.close();
    }

    private void keep(long offset, String reason, @Nullable String value) throws IOException {
        letters.keep(new InputDeadLetter(
                Instant.EPOCH,
                "kafka",
                TenantId.DEFAULT,
                Signal.LOGS,
                reason,
                0,
                new SourceRange("orders", 0, offset, offset),
                new InputDeadLetter.Payload(null, null, List.of(), value == null ? null : value.getBytes(UTF_8))));
    }

    @Test
    void aRecordThatStillHasNoRowsStaysALetter() throws Exception {
        keep(0, "not an OTLP request", "{\"resourceSpans\":[{}]}");
        keep(1, "not an OTLP request", "{\"resourceLogs\":[{\"scopeLogs\":[{\"logRecords\":[{}]}]}]}");

        RedriveResult redriven = service.redrive(List.of(), AdminCaller.EVERYTHING);

        assertThat(redriven.reasons()).singleElement().asString().contains("the record has no logs");
        assertThat(service.newest(AdminCaller.EVERYTHING, 10)).singleElement()
                .extracting(letter -> PageFields.of(letter).get("offset"))
                .isEqualTo(0);
        assertThat(source.rows()).isEqualTo(1);
    }

    @Test
    void aRecordThatWasTooLargeToBeKeptIsShownAndStays() throws Exception {
        keep(0, "poison (the value of 9999999 bytes is too large to keep)", null);
        String id = String.valueOf(PageFields.of(service.newest(AdminCaller.EVERYTHING, 1).getFirst()).get("id"));
        ByteArrayOutputStream shown = new ByteArrayOutputStream();

        service.show(id, shown);
        RedriveResult redriven = service.redrive(List.of(id), AdminCaller.EVERYTHING);

        assertThat(shown.toString(UTF_8)).contains("too large to keep", "\"value\":null");
        assertThat(redriven.reasons()).singleElement().asString().contains("too large to keep");
        assertThat(service.has(id, AdminCaller.EVERYTHING)).isTrue();
    }

    /// A control character takes six bytes in JSON.
    @Test
    void rowsThatAreTooLargeAsJsonAreShownAsTheirProtobuf(@TempDir Path own) throws IOException {
        ExportLogsServiceRequest.Builder request = ExportLogsServiceRequest.newBuilder();
        request.addResourceLogsBuilder().addScopeLogsBuilder().addLogRecordsBuilder().getBodyBuilder()
                .setStringValue("\u0001".repeat(3 << 20));
        InputDeadLetter.Payload payload =
                new InputDeadLetter.Payload("protobuf", null, List.of(), request.build().toByteArray());
        InputDeadLetterStore letters = new InputDeadLetterStore(
                new FileSystemDisk(), own, InputDeadLetterStore.Kind.ROWS, 64 << 20,
                new Telemetry(new ManualClocks(), OpenTelemetry.noop()));
        letters.keep(
                new InputDeadLetter(Instant.EPOCH, "http", TenantId.DEFAULT, Signal.LOGS, "too long", 1, null,
                        payload));
        ByteArrayOutputStream shown = new ByteArrayOutputStream();

        new InputDeadLetterService(letters, new InputDeadLetterRedriver(List.of())).show("rows-1-0", shown);

        assertThat(shown.size()).isLessThan(5 << 20);
        assertThat(shown.toString(UTF_8).substring(0, 300)).contains("\"value_base64\":");
    }
}
