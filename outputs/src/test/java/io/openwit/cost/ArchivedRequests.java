package io.openwit.cost;

import com.google.protobuf.MessageLite;
import io.opentelemetry.api.OpenTelemetry;
import io.openwit.archive.ArchiveConfig;
import io.openwit.archive.ArchiveWriter;
import io.openwit.disk.FileSystemDisk;
import io.openwit.handoff.FollowedWal;
import io.openwit.model.Signal;
import io.openwit.otlp.decode.Reading;
import io.openwit.telemetry.Telemetry;
import io.openwit.testing.TestClocks;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Random;

/// A real archive. Its clock begins with a minute, and each request takes three seconds.
class ArchivedRequests implements AutoCloseable {
    final TestClocks clocks = new TestClocks(
            Instant.now().minusSeconds(3_600).truncatedTo(ChronoUnit.MINUTES).toEpochMilli() * 1_000_000);

    private final FollowedWal wal;
    private final ArchiveWriter archive;

    ArchivedRequests(Path data, Random random) throws IOException {
        wal = new FollowedWal(data, clocks);
        archive = new ArchiveWriter(
                ArchiveConfig.at(data.resolve("archive"), 1 << 30), wal.follower(ArchiveWriter.NAME, true),
                new FileSystemDisk(), clocks, random, new Telemetry(clocks, OpenTelemetry.noop()));
    }

    /// The archive joins the requests if they are small.
    void append(Signal signal, MessageLite... requests) throws Exception {
        for (MessageLite request : requests) {
            wal.append(new Reading(signal).read(request).seal());
        }
        for (int round = 0; round < 3; round++) {
            archive.step();
            clocks.advanceMillis(1_000);
        }
    }

    @Override
    public void close() throws IOException {
        archive.close();
        wal.close();
    }
}
