package io.openwit.admin.api;

import io.openwit.base.deadletter.InputLetter;
import io.openwit.base.deadletter.InputLetters;
import io.openwit.base.deadletter.InputLetters.Kind;
import io.openwit.base.deadletter.LetterQueue;
import io.openwit.base.deadletter.LetterSettings;
import io.openwit.base.disk.FileDisk;
import io.openwit.base.disk.PacedScrub;
import io.openwit.base.keys.Config;
import io.openwit.base.model.Clocks;
import io.openwit.base.process.Loops;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.config.rules.KafkaRules;
import io.openwit.door.DoorSettings;
import io.openwit.gateway.ExportRequest;
import io.openwit.gateway.Gateway;
import io.openwit.gateway.Rejects;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;

/// Keeps the input that the doors of this process refuse for its content: Kafka records, and rejected rows.
/// Thread-safe.
public final class RefusedInput implements Rejects {
    /// Each of the two kinds may take this fraction of `deadletter.max_bytes`. Refused batches have the other half.
    private static final int SHARE = 4;

    /// Limits the rejected rows that are kept of one request. Its client is told about all of them.
    private static final int MAX_ROWS_BYTES = 1 << 20;

    /// Limits the rejected rows that are kept of a Kafka record, or of a letter that is sent again. A letter is in the
    /// heap several times while it is written or read.
    private static final int MAX_AWAITED_ROWS_BYTES = 16 << 20;

    private final Clocks clocks;
    private final Loops.Group loops;
    private final LetterQueue recordsQueue;
    private final LetterQueue rowsQueue;
    private final InputRedrive redrive;

    /// @param directory of all dead letters
    public RefusedInput(Config config, Path directory, Clocks clocks, Telemetry telemetry, Loops.Group loops)
            throws IOException {
        this.clocks = clocks;
        this.loops = loops;
        long maxBytes = config.get(LetterSettings.DEADLETTER_MAX_BYTES) / SHARE;
        InputLetters records = new InputLetters(new FileDisk(), directory, Kind.RECORDS, maxBytes, telemetry);
        InputLetters rows = new InputLetters(new FileDisk(), directory, Kind.ROWS, maxBytes, telemetry);
        recordsQueue = new LetterQueue(records, clocks, telemetry);
        rowsQueue = new LetterQueue(rows, clocks, telemetry);
        redrive = new InputRedrive(
                config.get(DoorSettings.KAFKA_ENABLED) ? KafkaRules.topics(config) : List.of());
        loops.start("dead-records", recordsQueue);
        loops.start("dead-rows", rowsQueue);
        LongConsumer scrubbed = telemetry.metrics().deadLetterBytesScrubbed::inc;
        loops.start("dead-records-scrub", new PacedScrub(records, clocks, scrubbed));
        loops.start("dead-rows-scrub", new PacedScrub(rows, clocks, scrubbed));
    }

    /// The dead letters of Kafka records.
    public InputLetters records() {
        return recordsQueue.letters();
    }

    public List<LetterQueue> queues() {
        return List.of(recordsQueue, rowsQueue);
    }

    /// Allows letters to be sent again, through this gateway.
    public void redriveThrough(Gateway gateway) {
        redrive.through(gateway);
    }

    public List<KeptLetters> letters() {
        return queues().stream().<KeptLetters>map(queue -> new InputLetterService(queue.letters(), redrive)).toList();
    }

    /// Whether the request is answered only after its rejected rows are kept. That answer settles the offset of a
    /// record, or removes a letter that is sent again.
    private static boolean isAwaited(ExportRequest request) {
        return request.record() != null || InputRedrive.isRedriven(request);
    }

    @Override
    public int maxBytes(ExportRequest request) {
        if (isAwaited(request)) {
            return MAX_AWAITED_ROWS_BYTES;
        }
        if (rowsQueue.hasRoom()) {
            return MAX_ROWS_BYTES;
        }
        rowsQueue.drop(request.source());
        return 0;
    }

    @Override
    public CompletableFuture<Boolean> keep(ExportRequest request, List<Rows> rejected) {
        CompletableFuture<Boolean> all = CompletableFuture.completedFuture(true);
        for (Rows of : rejected) {
            if (of.isWholeRequest() && InputRedrive.isRedriven(request)) {
                return CompletableFuture.completedFuture(false); // its letter stays
            }
            LetterQueue queue = request.record() == null ? rowsQueue : recordsQueue;
            boolean isAwaited = of.isWholeRequest() || isAwaited(request);
            all = all.thenCombine(queue.add(letter(request, of), isAwaited), Boolean::logicalAnd);
        }
        return all;
    }

    private InputLetter letter(ExportRequest request, Rows rejected) {
        boolean none = rejected.value().length == 0 && !rejected.isWholeRequest();
        return new InputLetter(
                Instant.ofEpochSecond(0, clocks.wallNanos()),
                request.source(),
                request.caller().tenant(),
                request.signal(),
                rejected.reason() + (none ? " (too large to keep)" : ""),
                rejected.rejected(),
                request.record(),
                request.recordMillis(),
                new InputLetter.Payload(
                        rejected.encoding().name().toLowerCase(Locale.ROOT),
                        null,
                        List.of(),
                        none ? null : rejected.value()));
    }

    /// Call this when the gateway has ended.
    public void stop() {
        loops.stop();
        while (recordsQueue.step() || rowsQueue.step()) {
            Thread.onSpinWait(); // writes the rows of the last requests
        }
    }
}
