package io.openwit.admin.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.github.luben.zstd.Zstd;
import io.openwit.base.deadletter.InputLetter;
import io.openwit.base.model.Batch;
import io.openwit.base.model.BatchHeader.SourceRange;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.door.DoorFixture;
import io.openwit.door.kafka.PayloadFormat;
import io.openwit.door.kafka.TopicRule;
import io.openwit.wire.columnar.OpenedRows;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Sends whole Kafka records to a gateway, as their topic's rule makes requests of them.
class InputRedriveTest {
    private static final long MILLIS = DoorFixture.TIME / 1_000_000 - 3_600_000;
    private static final byte[] LINE = "{\"msg\":\"m\"}".getBytes(UTF_8);

    private final DoorFixture door = new DoorFixture();
    private final InputRedrive redrive = new InputRedrive(
            List.of(new TopicRule("lines", PayloadFormat.NDJSON, Signal.LOGS, new TenantId("acme"), false, false)));

    @AfterEach
    void close() {
        door.close();
    }

    @Test
    void aRecordIsRecognisedWhetherOrNotItsTimeWasKnown() throws Exception {
        Batch before = send(0, null);
        Batch after = send(MILLIS, null);

        assertThat(row(before).get("time")).isNull();
        assertThat(row(after).get("time")).isEqualTo(MILLIS * 1_000_000);
        assertThat(after.header().partHigh(0)).isEqualTo(before.header().partHigh(0));
        assertThat(after.header().fingerprintHigh(0)).isEqualTo(before.header().fingerprintHigh(0));
    }

    @Test
    void aLineIsDatedAtItsArrivalIfTheTimeOfItsRecordIsNotPlausible() throws Exception {
        assertThat(row(send(MILLIS / 1_000, null)).get("time")).isNull();
        assertThat(row(send(Long.MAX_VALUE, null)).get("time")).isNull();
    }

    @Test
    void aRedactedRecordGetsItsTenantFromTheRuleOfItsTopic() throws Exception {
        assertThat(row(send(MILLIS, "ndjson_redacted"))).containsEntry("tenant", "acme").containsEntry("body", "m");
    }

    @Test
    void aCompressedRecordIsUnpacked() throws Exception {
        assertThat(row(send(MILLIS, null, Zstd.compress(LINE)))).containsEntry("body", "m");
    }

    private Batch send(long recordMillis, @Nullable String encoding) {
        return send(recordMillis, encoding, LINE);
    }

    private Batch send(long recordMillis, @Nullable String encoding, byte[] value) {
        var payload = new InputLetter.Payload(encoding, null, List.of(), value);
        SourceRange place = new SourceRange("lines", 0, 4, 4);
        door.batches.clear();
        redrive.through(door.gateway);
        redrive.send("1", new InputLetter(Instant.EPOCH, "kafka", null, null, "", 0, place, recordMillis, payload))
                .join();
        return door.batches.getFirst();
    }

    private static Map<String, @Nullable Object> row(Batch batch) throws Exception {
        return OpenedRows.of(Signal.LOGS, batch.rows()).getFirst();
    }
}
