package io.openwit.admin.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.openwit.admin.PageFields;
import io.openwit.admin.Viewer;
import io.openwit.base.keys.Config;
import io.openwit.base.model.Outcome;
import io.openwit.base.model.Outcome.Rejected;
import io.openwit.base.model.Outcome.Unavailable;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.base.process.Loops;
import io.openwit.base.process.SystemClocks;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.config.ConfigReader;
import io.openwit.config.Overrides;
import io.openwit.door.DoorFixture;
import io.openwit.gateway.Encoding;
import io.openwit.gateway.ExportRequest;
import io.openwit.gateway.access.Caller;
import io.openwit.gateway.limits.RequestBody;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A request on which OpenWit's own code fails, from the door to the operator's redrive.
class FailedRequestLetterTest {
    @Test
    void aRequestThatFailedTwiceIsKeptAndSentAgainWhenTheMistakeIsCorrected(@TempDir Path directory) throws Exception {
        SystemClocks clocks = new SystemClocks();
        Telemetry telemetry = new Telemetry(clocks, io.opentelemetry.api.OpenTelemetry.noop());
        Overrides overrides = new Overrides(List.of(), Optional.empty(), Optional.empty());
        Config config = ConfigReader.read(Optional.empty(), overrides, _ -> null, _ -> List.of());
        Loops loops = new Loops(telemetry, Duration.ofSeconds(1), Assertions::fail);
        Loops.Group threads = loops.group(() -> Duration.ofSeconds(30));
        RefusedInput refused = new RefusedInput(config, directory, clocks, telemetry, threads);
        KeptLetters rows = refused.letters().getLast();
        try (DoorFixture door = new DoorFixture(refused)) {
            refused.redriveThrough(door.gateway);
            door.reading = () -> {
                throw new IllegalStateException("a mistake, made by the test");
            };
            assertThat(export(door)).isInstanceOf(Unavailable.class);
            assertThat(export(door)).isInstanceOf(Rejected.class);

            Map<String, Object> letter = only(rows);
            assertThat(letter).containsEntry("source", "http").containsEntry("tenant", "acme").containsEntry("rows",
                    null);
            assertThat(String.valueOf(letter.get("reason"))).contains("a mistake, made by the test");
            ByteArrayOutputStream shown = new ByteArrayOutputStream();
            rows.show(String.valueOf(letter.get("id")), shown);
            assertThat(shown.toString(StandardCharsets.UTF_8)).contains("row 2");

            for (int i = 0; i < 3; i++) {
                assertThat(rows.redrive(List.of(), Viewer.EVERYTHING).refused()).isEqualTo(1);
                assertThat(only(rows)).isEqualTo(letter);
            }
            door.reading = () -> {};
            assertThat(rows.redrive(List.of(), Viewer.EVERYTHING).stored()).isEqualTo(1);
            assertThat(rows.newest(Viewer.EVERYTHING, 10)).isEmpty();
            assertThat(door.rows()).isEqualTo(3);
            await().until(door.gateway::idle);
        } finally {
            refused.stop();
        }
    }

    private static Map<String, Object> only(KeptLetters letters) throws Exception {
        List<Record> newest = letters.newest(Viewer.EVERYTHING, 10);
        assertThat(newest).hasSize(1);
        return PageFields.of(newest.getFirst());
    }

    private static Outcome export(DoorFixture door) throws Exception {
        byte[] request = DoorFixture.request(Signal.LOGS, 3);
        try (RequestBody body = door.gateway.newBody(TenantId.DEFAULT, "http")) {
            body.write(request, 0, request.length);
            Caller caller = new Caller(new TenantId("acme"), "test", Set.of(Signal.LOGS));
            return door.gateway.submit(new ExportRequest(caller, Signal.LOGS, Encoding.PROTOBUF, body, null, "http"))
                    .outcome()
                    .join();
        }
    }
}
