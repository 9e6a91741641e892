package io.openwit.output.otlp;

import static io.openwit.output.otlp.SteppedOutput.TAKEN;
import static io.openwit.output.otlp.SteppedOutput.UNAVAILABLE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.opentelemetry.proto.trace.v1.Span;
import io.openwit.cli.Main;
import io.openwit.disk.FileSystemDisk;
import io.openwit.handoff.FakeStorage;
import io.openwit.handoff.WalRange;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.nodes.Ended;
import io.openwit.otlp.decode.OtlpRequests;
import io.openwit.otlp.decode.Reading;
import io.openwit.output.OutputDirectory;
import io.openwit.output.OutputGap;
import io.openwit.output.otlp.FakeBackend.Answer;
import io.openwit.testing.Effort;
import io.openwit.wal.WalPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `wal replay` for a node that was lost while its output had a backlog. The commands read a copy of its files.
@Tag(Effort.WIDE)
class OutputReplayTest {
    @TempDir
    Path dir;

    private final FakeBackend backend = FakeBackend.of(OtlpBackendConfig.Protocol.HTTP);
    private SteppedOutput output;
    private Path copy;
    private String entry = "otlp: {endpoint: \"" + backend.url() + "\"}";

    @BeforeEach
    void start() throws IOException {
        output = new SteppedOutput(dir.resolve("data"));
        output.wal.wal().followers().begin("output:out", WalPosition.BEGINNING);
        copy = dir.resolve("copy");
    }

    @AfterEach
    void close() throws IOException {
        output.close();
        backend.close();
    }

    @Test
    void onlyTheRowsThatTheBackendHasNotTakenAreSent() throws Exception {
        output.maxRequestBytes = 1_500;
        output.start().append("passed");
        output.drain(_ -> TAKEN);
        String padding = " " + "x".repeat(1_000);
        output.append("taken" + padding, "passed", "owed" + padding);
        output.append(Signal.TRACES, TenantId.DEFAULT, "done");
        output.answerAll(call -> call.rows().contains("owed") ? UNAVAILABLE : TAKEN);
        output.append("unread");
        assertThat(output.taken).containsExactlyInAnyOrder("passed", "taken", "done");
        copy();
        Map<Path, String> before = contents();

        Ended ended = replay(0);

        assertThat(backend.takenBodies()).containsExactly("<owed>" + padding, "<unread>");
        assertThat(ended.out()).contains("rows: 2 taken");
        assertThat(ended.errors()).doesNotContain("warning", "not yet delivered", "not delivered");
        assertThat(contents()).isEqualTo(before);
    }

    @Test
    void aSampledSpanGetsItsThresholdOnceAndKeepsItsOwnIfAllTracesAreSent() throws Exception {
        Span span = OtlpRequests.span().setTraceId(ByteString.fromHex("ff".repeat(16)))
                .setTraceState("ot=rv:90000000000000;th:8").build();
        output.start().wal.append(new Reading(Signal.TRACES).read(OtlpRequests.traces(span)).seal());
        copy();
        String otlp = entry;

        entry = otlp + ", select: {sample: 0.25, sample_by: trace_id}";
        replay(0);
        entry = otlp + ", select: {sample: 0.25, sample_by: trace_id, keep_traces: {spans: 'status_code = 2'}}";
        replay(0);

        assertThat(backend.taken().stream().flatMap(request -> request.spans().stream()).map(Span::getTraceState))
                .containsExactly("ot=rv:90000000000000;th:e", "ot=rv:90000000000000;th:8");
    }

    @Test
    void stateKeepsTheAnswersUntilEverythingHasArrived() throws Exception {
        output.start().append("good");
        output.append("bad");
        output.append(Signal.TRACES, TenantId.DEFAULT, "unselected");
        copy();
        entry += ", signals: [logs]";
        Path state = dir.resolve("replay.state");
        backend.answerWith(request -> request.bodies().contains("<bad>") ? Answer.invalid("bad row") : Answer.ok());

        assertThat(replay(1, "--state", state.toString()).out()).contains("rows: 1 taken, 1 refused");
        backend.answerWith(_ -> Answer.ok());
        replay(0, "--state", state.toString());

        assertThat(backend.takenBodies()).containsExactly("<good>", "<bad>");
        assertThat(backend.takenRows()).isEqualTo(2);
        assertThat(state).doesNotExist();
    }

    @Test
    void aRepeatedReplayContinuesFromAFileInTheWorkingDirectory() throws Exception {
        output.start().append("good");
        output.append("bad");
        copy();
        Map<Path, String> before = contents();
        backend.answerWith(request -> request.bodies().contains("<bad>") ? Answer.invalid("bad row") : Answer.ok());

        replay(1);
        backend.answerWith(_ -> Answer.ok());
        Ended second = replay(0);

        assertThat(backend.takenBodies()).containsExactly("<good>", "<bad>");
        assertThat(second.out()).contains("continuing: 1 batch", Path.of("replay-").toAbsolutePath().toString());
        assertThat(Path.of(second.out().replaceFirst("(?s).*answered before \\((.*?\\.state).*", "$1")))
                .doesNotExist();
        assertThat(contents()).isEqualTo(before);
    }

    @Test
    void aReplayPutsNoProgressFileIntoTheDirectoryThatItReads() throws Exception {
        output.start().append("a");
        copy();
        Map<Path, String> before = contents();

        Process replay = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-cp",
                System.getProperty("java.class.path"), Main.class.getName(), "wal", "replay", ".", "--output", "out",
                "--set", "outputs=[{name: out, " + entry + "}]")
                .directory(copy.toFile()).redirectErrorStream(true).start();

        assertThat(new String(replay.getInputStream().readAllBytes(), UTF_8)).contains("give --state FILE");
        assertThat(replay.waitFor()).isEqualTo(2);
        assertThat(backend.requests()).isEmpty();
        assertThat(contents()).isEqualTo(before);
    }

    @Test
    void aReplayThatFailsOnlyForDeadLettersKeepsItsProgress() throws Exception {
        output.start().append("a");
        copy();
        OutputDirectory files = OutputDirectory.of(new FileSystemDisk(), copy, "out");
        Files.createFile(Files.createDirectories(files.letters()).resolve("letter.arrows"));
        String state = dir.resolve("replay.state").toString();

        replay(1, "--state", state);
        replay(1, "--state", state);

        assertThat(backend.takenBodies()).containsExactly("<a>");
    }

    @Test
    void eachReplayNamesTheOthersThatAreOwed() throws Exception {
        output.start().append("a");
        output.wal.wal().followers().begin("handoff", WalPosition.BEGINNING);
        output.wal.wal().followers().begin("output:behind", WalPosition.BEGINNING);
        output.wal.wal().followers().begin("output:ahead", new WalPosition(output.wal.endBytes()));
        copy();

        assertThat(replay(0).errors()).contains("also not yet delivered: storage", "--output behind")
                .doesNotContain("output out", "output ahead");
        try (FakeStorage storage = new FakeStorage(0)) {
            Ended ended = wal(0, "replay", "--endpoint", "grpc://127.0.0.1:" + storage.port());
            assertThat(ended.errors()).contains("--output out", "--output behind").doesNotContain("output ahead");
            assertThat(storage.received()).hasSize(1);
        }
        assertThat(wal(0, "ls").out()).contains("follower output:ahead: position " + output.wal.endBytes());
    }

    @Test
    void storageGetsNothingFromANodeWithoutHandoff() throws Exception {
        output.start().append("a");
        output.wal.wal().followers().begin("handoff", WalPosition.BEGINNING);
        output.wal.wal().followers().release("handoff");
        copy();
        Files.createFile(copy.resolve("wal/endpoints.txt"));

        try (FakeStorage storage = new FakeStorage(0)) {
            Ended ended = wal(1, "replay", "--endpoint", "grpc://127.0.0.1:" + storage.port());

            assertThat(ended.out()).contains("handoff.enabled: false");
            assertThat(ended.errors()).contains("--output out --config FILE");
            assertThat(storage.streams()).isZero();
        }
    }

    @Test
    void gapsAndDeadLettersAreReportedAsNotDelivered() throws Exception {
        output.start().append("a");
        output.drain(_ -> TAKEN);
        copy();
        OutputDirectory files = OutputDirectory.of(new FileSystemDisk(), copy, "out");
        OutputGap.leave(files, output.wal.wal().start(), List.of(new WalRange(0, output.wal.endBytes())));
        Files.createFile(Files.createDirectories(files.letters()).resolve("letter.arrows"));

        assertThat(replay(1, "--state", dir.resolve("replay.state").toString()).errors())
                .contains("in 1 gap:", "1 batch that the output has rejected");
    }

    @Test
    void outputThatTheNodeDidNotHaveGetsNothing() throws Exception {
        output.start().append("a");
        copy();

        assertThat(wal(2, "replay", "--forward", backend.url().toString()).errors())
                .contains("had no output forward, only out");
        assertThat(backend.requests()).isEmpty();
    }

    private void copy() throws IOException {
        Path wal = Files.createDirectories(copy.resolve("wal"));
        try (Stream<Path> files = Files.list(dir.resolve("data/wal"))) {
            for (Path file : files.toList()) {
                Files.copy(file, wal.resolve(file.getFileName()));
            }
        }
        Path files = Files.createDirectories(copy.resolve("outputs/out"));
        if (Files.exists(output.progress)) {
            Files.copy(output.progress, files.resolve("progress.txt"));
        }
    }

    private Map<Path, String> contents() throws IOException {
        Map<Path, String> contents = new HashMap<>();
        try (Stream<Path> files = Files.walk(copy)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                contents.put(file, Files.getLastModifiedTime(file) + " " + Arrays.hashCode(Files.readAllBytes(file)));
            }
        }
        return contents;
    }

    private Ended replay(int exitCode, String... options) throws Exception {
        return wal(exitCode, "replay", Stream.concat(
                Stream.of("--output", "out", "--set", "outputs=[{name: out, " + entry + "}]"),
                Stream.of(options)).toArray(String[]::new));
    }

    private Ended wal(int exitCode, String command, String... options) throws Exception {
        Stream<String> arguments = Stream.concat(Stream.of("wal", command, copy.toString()), Stream.of(options));
        Ended ended = Ended.openwit(dir, arguments.toArray(String[]::new));
        assertThat(ended.code()).as(ended.out() + ended.errors()).isEqualTo(exitCode);
        return ended;
    }
}
