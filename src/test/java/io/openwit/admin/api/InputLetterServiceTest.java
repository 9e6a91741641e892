package io.openwit.admin.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.proto.collector.logs.v1.ExportLogsServiceRequest;
import io.openwit.admin.PageFields;
import io.openwit.admin.Viewer;
import io.openwit.base.deadletter.InputLetter;
import io.openwit.base.deadletter.InputLetters;
import io.openwit.base.deadletter.InputLetters.Kind;
import io.openwit.base.deadletter.Redriven;
import io.openwit.base.disk.FileDisk;
import io.openwit.base.model.BatchHeader.SourceRange;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.door.DoorFixture;
import io.openwit.door.kafka.PayloadFormat;
import io.openwit.door.kafka.TopicRule;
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
class InputLetterServiceTest {
    @TempDir
    private Path directory;

    private final DoorFixture door = new DoorFixture();
    private InputLetters letters;
    private InputLetterService service;

    @BeforeEach
    void open() throws IOException {
        letters = new InputLetters(new FileDisk(), directory, Kind.RECORDS, 1 << 20, door.telemetry);
        InputRedrive redrive = new InputRedrive(
                List.of(new TopicRule("orders", PayloadFormat.OTLP_JSON, Signal.LOGS, null, false, false)));
        redrive.through(door.gateway);
        service = new InputLetterService(letters, redrive);
    }

    @AfterEach
    void close() {
        door.close();
    }

    private void keep(long offset, String reason, @Nullable String value) throws IOException {
        letters.keep(new InputLetter(
                Instant.EPOCH,
                "kafka",
                TenantId.DEFAULT,
                Signal.LOGS,
                reason,
                0,
                new SourceRange("orders", 0, offset, offset),
                new InputLetter.Payload(null, null, List.of(), value == null ? null : value.getBytes(UTF_8))));
    }

    @Test
    void aRecordThatStillHasNoRowsStaysALetter() throws Exception {
        keep(0, "not an OTLP request", "{\"resourceSpans\":[{}]}");
        keep(1, "not an OTLP request", "{\"resourceLogs\":[{\"scopeLogs\":[{\"logRecords\":[{}]}]}]}");

        Redriven redriven = service.redrive(List.of(), Viewer.EVERYTHING);

        assertThat(redriven.reasons()).singleElement().asString().contains("the record has no logs");
        assertThat(service.newest(Viewer.EVERYTHING, 10)).singleElement()
                .extracting(letter -> PageFields.of(letter).get("offset"))
                .isEqualTo(0);
        assertThat(door.rows()).isEqualTo(1);
    }

    @Test
    void aRecordThatWasTooLargeToBeKeptIsShownAndStays() throws Exception {
        keep(0, "poison (the value of 9999999 bytes is too large to keep)", null);
        String id = String.valueOf(PageFields.of(service.newest(Viewer.EVERYTHING, 1).getFirst()).get("id"));
        ByteArrayOutputStream shown = new ByteArrayOutputStream();

        service.show(id, shown);
        Redriven redriven = service.redrive(List.of(id), Viewer.EVERYTHING);

        assertThat(shown.toString(UTF_8)).contains("too large to keep", "\"value\":null");
        assertThat(redriven.reasons()).singleElement().asString().contains("too large to keep");
        assertThat(service.has(id, Viewer.EVERYTHING)).isTrue();
    }

    /// A control character takes six bytes in JSON.
    @Test
    void rowsThatAreTooLargeAsJsonAreShownAsTheirProtobuf(@TempDir Path own) throws IOException {
        ExportLogsServiceRequest.Builder request = ExportLogsServiceRequest.newBuilder();
        request.addResourceLogsBuilder().addScopeLogsBuilder().addLogRecordsBuilder().getBodyBuilder()
                .setStringValue("\u0001".repeat(3 << 20));
        InputLetter.Payload payload =
                new InputLetter.Payload("protobuf", null, List.of(), request.build().toByteArray());
        InputLetters letters = new InputLetters(
                new FileDisk(), own, InputLetters.Kind.ROWS, 64 << 20,
                new Telemetry(new ManualClocks(), OpenTelemetry.noop()));
        letters.keep(
                new InputLetter(Instant.EPOCH, "http", TenantId.DEFAULT, Signal.LOGS, "too long", 1, null, payload));
        ByteArrayOutputStream shown = new ByteArrayOutputStream();

        new InputLetterService(letters, new InputRedrive(List.of())).show("rows-1-0", shown);

        assertThat(shown.size()).isLessThan(5 << 20);
        assertThat(shown.toString(UTF_8).substring(0, 300)).contains("\"value_base64\":");
    }
}
