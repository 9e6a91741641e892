package io.openwit.output.otlp;

import static io.openwit.output.otlp.SteppedOutput.INVALID;
import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.admin.AdminCaller;
import io.openwit.admin.PageFields;
import io.openwit.admin.api.BatchDeadLetterService;
import io.openwit.admin.api.RejectedBatchPrinter;
import io.openwit.handoff.deadletter.RecipientDeadLetters;
import io.openwit.handoff.deadletter.RedriveTarget;
import io.openwit.handoff.select.OutputRowSelection;
import io.openwit.model.TenantId;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The dead letters of an OTLP output on the admin port.
@Tag(Effort.WIDE)
class OutputDeadLetterAccessTest {
    @TempDir
    Path data;

    private SteppedOutput output;

    @BeforeEach
    void refuseABatch() throws IOException {
        output = new SteppedOutput(data).start();
        output.append("a", "b", "c", "d");
        output.drain(_ -> INVALID);
    }

    @AfterEach
    void close() throws IOException {
        output.close();
    }

    @Test
    void aTenantReachesOnlyItsOwnDeadLettersOfAnOutput() throws Exception {
        BatchDeadLetterService kind = new BatchDeadLetterService(
                new RecipientDeadLetters(Optional.of("out"), output.letters, new RedriveTarget.Closed("closed"),
                        OutputRowSelection.ALL, output.clocks),
                new RejectedBatchPrinter());
        AdminCaller owner = new AdminCaller(Optional.of(TenantId.DEFAULT));
        AdminCaller other = new AdminCaller(Optional.of(new TenantId("other")));
        String id = output.letters.all().getFirst().batch().toString();

        assertThat(kind.newest(owner, 10)).singleElement().satisfies(
                letter -> assertThat(PageFields.of(letter).get("output")).isEqualTo("out"));
        assertThat(List.of(id, id + "@out")).allMatch(name -> kind.has(name, owner) && !kind.has(name, other));
        assertThat(kind.has(id + "@another", owner)).isFalse();
        assertThat(kind.newest(other, 10)).isEmpty();
        assertThat(kind.redrive(List.of(), other).reasons()).isEmpty();
    }
}
