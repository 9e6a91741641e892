package io.openwit.handoff;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Drainable;
import io.openwit.flight.FlightPut;
import io.openwit.flight.PutMessage;
import io.openwit.handoff.HandoffConfig.Compression;
import io.openwit.model.TenantId;
import io.openwit.wal.Frame;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BatchReaderTest {
    @TempDir
    Path directory;

    /// gRPC may take a message long after it was sent, for example while it connects.
    @Test
    void untakenMessagesStayWholeWhileOthersAreRead() throws Exception {
        try (FollowedWal wal = new FollowedWal(directory, new TestClocks(1_000_000_000L))) {
            // The texts are long, so that each batch is read from the WAL by itself, and do not compress.
            SplittableRandom random = new SplittableRandom(7);
            for (int i = 0; i < 4; i++) {
                String text = random.ints(700_000, ' ', '~').collect(
                        StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
                        .toString();
                wal.append(TestBatches.logs(TenantId.DEFAULT, text));
            }
            try (BatchReader reader = new BatchReader(
                    wal.follower("handoff", true), FollowedWal.NODE, wal.epoch(),
                    new SentRows(Compression.LZ4, Optional.empty()))) {
                List<List<PutMessage>> read = new ArrayList<>();
                List<byte[]> expected = new ArrayList<>();
                for (int i = 0; i < 4; i++) {
                    Frame frame = requireNonNull(reader.next(_ -> true));
                    read.add(reader.messages(frame));
                    expected.add(peek(read.get(i)));
                    if (i == 1) {
                        assertThat(drain(read.get(i))).isEqualTo(expected.get(i));
                    }
                }
                // The third batch was read into the memory of the second, which had been taken. The others had not.
                assertThat(drain(read.get(0))).isEqualTo(expected.get(0));
                assertThat(drain(read.get(2))).isEqualTo(expected.get(2));
                assertThat(drain(read.get(3))).isEqualTo(expected.get(3));
                assertThat(peek(read.get(1))).isNotEqualTo(expected.get(1));
            }
        }
    }

    /// Reads messages without taking them.
    private static byte[] peek(List<PutMessage> messages) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (PutMessage message : messages) {
            try (InputStream in = FlightPut.METHOD.streamRequest(message)) {
                for (int next = in.read(); next >= 0; next = in.read()) {
                    out.write(next);
                }
            }
        }
        return out.toByteArray();
    }

    private static byte[] drain(List<PutMessage> messages) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (PutMessage message : messages) {
            ((Drainable) FlightPut.METHOD.streamRequest(message)).drainTo(out);
        }
        return out.toByteArray();
    }
}
