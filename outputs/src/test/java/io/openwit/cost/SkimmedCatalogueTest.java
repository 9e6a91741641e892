package io.openwit.cost;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.MessageLite;
import io.opentelemetry.proto.logs.v1.LogRecord;
import io.openwit.archive.ArchiveCatalogueEntry.Archived;
import io.openwit.archive.ArchiveSelection;
import io.openwit.archive.scan.ArchiveSample;
import io.openwit.archive.scan.ArchiveScan;
import io.openwit.archive.scan.ScannedArchive;
import io.openwit.disk.FileSystemDisk;
import io.openwit.model.Signal;
import io.openwit.otlp.decode.OtlpRequests;
import io.openwit.storage.RunningStorage;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A scan passes over most entries of a catalogue, and still finds what a reading of all entries finds.
@Tag(Effort.WIDE)
class SkimmedCatalogueTest {
    @TempDir
    Path data;

    private final Random random = new Random(Effort.SEED);
    private final List<Archived> all = new ArrayList<>();
    private final List<String> damages = new ArrayList<>();
    private ScannedArchive.OnDisk archive;

    @BeforeEach
    void archiveJoinedBatches() throws Exception {
        try (ArchivedRequests written = new ArchivedRequests(data, random)) {
            for (int join = 0; join < 30; join++) {
                written.append(Signal.LOGS, Stream.generate(this::logs).limit(30).toArray(MessageLite[]::new));
                written.append(Signal.TRACES, OtlpRequests.traces(OtlpRequests.span().setName("span " + join).build()));
            }
        }
        archive = new ScannedArchive.OnDisk(new FileSystemDisk(), data);
        archive.reader().forEachEntry(entry -> {
            if (entry instanceof Archived batch) {
                all.add(batch);
            }
        });
        assertThat(all).filteredOn(Archived::isJoined).hasSizeGreaterThan(800);
    }

    private MessageLite logs() {
        return OtlpRequests
                .logs(Stream.generate(
                        () -> LogRecord.newBuilder().setTimeUnixNano(OtlpRequests.TIME + random.nextInt()).build())
                        .limit(random.nextInt(1, 9)).toArray(LogRecord[]::new));
    }

    @Test
    void eachTimeGivesItsBatchesAndItsNumberOfRows() throws IOException {
        for (int draw = 0; draw < 100; draw++) {
            int first = random.nextInt(all.size());
            int end = Math.min(all.size() - 1, first + random.nextInt(draw % 2 == 0 ? 5 : all.size()));
            ArchiveSelection time =
                    ArchiveSelection.ALL.between(all.get(first).arrivalNanos(), all.get(end).arrivalNanos());
            List<Archived> expected = all.stream().filter(time::holds).toList();

            assertThat(scan(time)).as("seed %d", Effort.SEED).isEqualTo(expected);
            assertThat(ArchiveSample.countRows(archive, time)).isEqualTo(rowsOf(expected));
        }
        ArchiveSelection logs =
                new ArchiveSelection(Optional.empty(), Optional.empty(), Optional.of(Signal.LOGS), 0, Long.MAX_VALUE);
        assertThat(ArchiveSample.countRows(archive, logs)).isEqualTo(rowsOf(all) - 30);
        assertThat(damages).isEmpty();
    }

    @Test
    void damageInAnEntryThatIsPassedOverIsReported() throws IOException {
        Path catalogue = RunningStorage.files(data, ".catalogue").getFirst();
        byte[] bytes = Files.readAllBytes(catalogue);
        bytes[new String(bytes, StandardCharsets.ISO_8859_1).indexOf(all.get(15).id().toString())] ^= 1;
        Files.write(catalogue, bytes);

        assertThat(scan(ArchiveSelection.ALL)).hasSameSizeAs(all);
        assertThat(damages).singleElement().asString().contains("the catalogue is damaged");
    }

    private List<Archived> scan(ArchiveSelection time) throws IOException {
        List<Archived> found = new ArrayList<>();
        try (ArchiveScan scan = new ArchiveScan(archive, time, damages::add)) {
            for (ArchiveScan.Joined joined = scan.next(); joined != null; joined = scan.next()) {
                joined.parts().forEach(part -> found.add(part.batch()));
            }
        }
        return found;
    }

    private static long rowsOf(List<Archived> batches) {
        return batches.stream().mapToLong(Archived::rows).sum();
    }
}
