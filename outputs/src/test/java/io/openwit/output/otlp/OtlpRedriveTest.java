package io.openwit.output.otlp;

import static io.openwit.output.otlp.SteppedOutput.INVALID;
import static io.openwit.output.otlp.SteppedOutput.TAKEN;
import static io.openwit.output.otlp.SteppedOutput.THROTTLED;
import static io.openwit.output.otlp.SteppedOutput.UNANSWERED;
import static io.openwit.output.otlp.SteppedOutput.UNAVAILABLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.openwit.deadletter.BatchDeadLetter;
import io.openwit.handoff.HandoffRecipient;
import io.openwit.handoff.deadletter.DeadLetterResender;
import io.openwit.handoff.select.OutputRowSelection;
import io.openwit.model.Batch;
import io.openwit.model.Clocks;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.otlp.decode.OtlpRequests;
import io.openwit.otlp.decode.Reading;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Sends the dead letters of an OTLP output again.
@Tag(Effort.WIDE)
class OtlpRedriveTest {
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    @TempDir
    Path data;

    private final List<String> taken = new ArrayList<>();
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
    void aDeadLetterShrinksToTheRowsThatAreRefusedAgain() throws Exception {
        List<BatchDeadLetter> chosen = output.letters.all();

        assertThat(redrive(chosen, rows -> rows.contains("c") ? INVALID : TAKEN).refused()).hasSize(1);
        assertThat(output.refused()).containsExactly("c");
        assertThat(redrive(chosen, _ -> TAKEN).stored()).hasSize(1);

        assertThat(taken).containsExactlyInAnyOrder("a", "b", "c", "d");
        assertThat(output.letters.all()).isEmpty();
        assertThat(output.counted("sent")).isEqualTo(4);
    }

    @Test
    void aRedriveAndTheRunningOutputOmitKeysThatWereListedAfterTheRejection() throws Exception {
        Batch batch = new Reading(Signal.LOGS).read(OtlpRequests.logs(OtlpRequests.log()
                .setBody(OtlpRequests.text("<old>")).addAttributes(OtlpRequests.entry("path", "<omitted>")).build()))
                .seal();
        output.wal.append(batch);
        output.drain(_ -> INVALID);
        assertThat(output.refused()).contains("omitted");

        output.selection = OutputRowSelection.ALL.omitting(List.of("path"));
        output.start();
        output.wal.append(new Reading(Signal.LOGS).read(OtlpRequests.logs(OtlpRequests.log()
                .setBody(OtlpRequests.text("<new>")).addAttributes(OtlpRequests.entry("path", "<omitted>")).build()))
                .seal());
        output.drain(_ -> TAKEN);
        redrive(output.letters.all(), _ -> TAKEN);

        assertThat(output.taken).contains("new").doesNotContain("omitted");
        assertThat(taken).contains("old").doesNotContain("omitted");
    }

    @Test
    void aBackendThatFailsHalfWayEndsTheRedriveAndLeavesTheRest() throws Exception {
        assertThatThrownBy(() -> redrive(
                output.letters.all(), rows -> rows.size() == 4 ? INVALID : rows.contains("a") ? TAKEN : UNAVAILABLE))
                .hasMessageContaining("takes nothing: 503 busy");

        assertThat(taken).containsExactly("a", "b");
        assertThat(output.refused()).containsExactly("c", "d");
    }

    @Test
    void aBackendThatAlwaysAsksForAPauseEndsTheRedrive() throws Exception {
        BackendRequestOutcome throttled =
                new BackendRequestOutcome.Failed("429 slow down", Optional.of(Duration.ofSeconds(10)), false);

        assertThatThrownBy(() -> redrive(output.letters.all(), _ -> throttled)).hasMessageContaining("429");

        assertThat(output.refused()).hasSize(4);
    }

    @Test
    void aRefusalOfTheSetUpEndsTheRedriveWithTheBackendsWords() throws Exception {
        assertThatThrownBy(
                () -> redrive(output.letters.all(), _ -> new BackendRequestOutcome.Invalid("HTTP 400", "400 bad key")))
                .hasMessageContaining("takes nothing: 400 bad key; a request without rows");

        assertThat(output.refused()).hasSize(4);
    }

    @Test
    void throttledRequestsAreHalvedDownToOneRow() throws Exception {
        output.append(IntStream.range(0, 100).mapToObj(i -> "r" + i).toArray(String[]::new));
        output.drain(_ -> INVALID);

        redrive(output.letters.all(), rows -> rows.size() > 1 ? THROTTLED : TAKEN);

        assertThat(taken).hasSize(104).doesNotHaveDuplicates();
    }

    @Test
    void aRequestLeavesOnlyWhenTheOneBeforeItIsAnswered() throws Exception {
        redrive(output.letters.all(), rows -> rows.size() == 4 || rows.equals(List.of("a", "b")) ? INVALID : TAKEN);

        assertThat(taken).containsExactly("a", "b", "c", "d");
    }

    @Test
    void aPartialSuccessThatRejectsEveryRowLeavesTheDeadLetter() throws Exception {
        assertThat(redrive(output.letters.all(), rows -> new BackendRequestOutcome.Taken(rows.size(), "too old"))
                .refused())
                .singleElement().asString().contains("too old");

        assertThat(output.refused()).hasSize(4);
    }

    @Test
    void rowsThatGotNoAnswerCountAsResent() throws Exception {
        Iterator<BackendRequestOutcome> replies = List.of(UNANSWERED, UNAVAILABLE, TAKEN).iterator();

        redrive(output.letters.all(), _ -> replies.next());

        assertThat(output.resent()).isEqualTo(4);
    }

    private DeadLetterResender.Result redrive(List<BatchDeadLetter> chosen,
            Function<List<String>, BackendRequestOutcome> backend)
            throws Exception {
        OtlpClient client = new OtlpClient() {
            @Override
            public void send(Signal signal, TenantId tenant, ByteBuffer request,
                    Consumer<BackendRequestOutcome> onReply) {
                List<String> rows = SteppedOutput.rowsOf(request.duplicate());
                BackendRequestOutcome reply = backend.apply(rows);
                if (reply.equals(TAKEN)) {
                    taken.addAll(rows);
                }
                onReply.accept(reply);
            }

            @Override
            public void close() {}
        };
        // Each look at this clock takes a fifth of a second, so that the pauses of the resender pass.
        Clocks hurried = new Clocks() {
            private long nanos;

            @Override
            public long monotonicNanos() {
                nanos += 200_000_000L;
                return nanos;
            }

            @Override
            public long wallNanos() {
                return nanos;
            }
        };
        OtlpBackendConfig endpoint = UsualBackends.plainOtlp();
        try (OtlpResender resender =
                new OtlpResender(endpoint, client, output.rateLimit, PATIENCE, hurried, new SplittableRandom(1))) {
            resender.countingFor(
                    new HandoffRecipient.Output("out", "", OutputRowSelection.ALL, output.telemetry.metrics()));
            return DeadLetterResender.of(resender, output.selection, output.letters, chosen);
        }
    }
}
