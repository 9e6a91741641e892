package io.openwit.follower.traces;

import com.google.protobuf.ByteString;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.trace.v1.Span;
import io.openwit.base.deadletter.BatchDeadLetterStore;
import io.openwit.base.disk.FileSystemDisk;
import io.openwit.base.model.BatchId;
import io.openwit.base.model.Clocks;
import io.openwit.base.model.MalformedBatchException;
import io.openwit.base.model.NodeId;
import io.openwit.base.model.Signal;
import io.openwit.base.telemetry.Alarm;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.follower.handoff.BatchDelivery;
import io.openwit.follower.handoff.DeadLetterMoveResult;
import io.openwit.follower.handoff.FollowedWal;
import io.openwit.follower.handoff.Handoff;
import io.openwit.follower.handoff.HandoffDeliveryContext;
import io.openwit.follower.handoff.HandoffProtocol;
import io.openwit.follower.handoff.HandoffRecipient;
import io.openwit.follower.handoff.SelectedRows;
import io.openwit.follower.handoff.select.KeptTraceSampler;
import io.openwit.follower.handoff.select.OutputRowSelection;
import io.openwit.follower.handoff.select.TraceSampler;
import io.openwit.wal.FollowerCursor;
import io.openwit.wal.Frame;
import io.openwit.wire.columnar.OpenedRows;
import io.openwit.wire.condition.Condition;
import io.openwit.wire.otlp.Reading;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// A real WAL, finder and handoff of an output that keeps the traces with an error. The test steps them.
final class SamplingNode implements AutoCloseable {
    static final Duration WAIT = Duration.ofSeconds(30);

    private static final OutputRowSelection SELECTION = new OutputRowSelection(
            EnumSet.allOf(Signal.class), Set.of(), List.of(new KeptTraceSampler(
                    Map.of(Signal.TRACES, Condition.parse(Signal.TRACES, "status_code = 2")), WAIT,
                    new TraceSampler(0))));

    /// The names of the spans that the backend has taken.
    final Set<String> sent = new HashSet<>();

    final Telemetry telemetry;
    boolean isBackendAway;
    boolean isUp;

    private final Path directory;
    private final FollowedWal wal;
    private final Clocks clocks;
    private final KeptTraceFinder.Surroundings around;
    private KeptTraceFinder finder;
    private Handoff handoff;

    SamplingNode(Path directory, String name, MemoryKeptTraces store, int maxIds, Clocks clocks) throws IOException {
        this.directory = directory.resolve(name);
        this.clocks = clocks;
        NodeId node = new NodeId(name);
        telemetry = new Telemetry(clocks, OpenTelemetry.noop());
        wal = new FollowedWal(this.directory, node, clocks);
        around = new KeptTraceFinder.Surroundings(node, store.of(node), () -> store.live, maxIds, new Random(1), clocks,
                telemetry);
        open();
    }

    /// Nothing is saved before, so this is a start after a crash.
    void startAgain() throws IOException {
        wal.restart();
        open();
    }

    private void open() throws IOException {
        telemetry.alarms().clear(Alarm.OUTPUT_KEEPS_ALL, "out");
        FollowerCursor cursor = wal.wal().follower("output:out", true);
        wal.wal().followers().begin("traces:out", cursor.durable());
        finder = new KeptTraceFinder("out", SELECTION, wal.wal().follower("traces:out", true), finder == null, around);
        HandoffDeliveryContext<Delivery> backlog = new HandoffDeliveryContext<>(
                cursor,
                new HandoffRecipient.Output("out", "", SELECTION.knowing(finder.gate()::keeps), telemetry.metrics()),
                Handoff.MAX_WINDOW,
                new BatchDeadLetterStore(new FileSystemDisk(), directory.resolve("letters"), 1 << 20, "out", telemetry),
                Runnable::run, clocks, new Random(1), telemetry);
        handoff = new Handoff(backlog, new Backend(backlog));
        handoff.waitAt(finder.gate(), finder.usualDelay());
        isUp = true;
    }

    void stop() throws IOException {
        finder.close();
        handoff.close();
        isUp = false;
    }

    /// @param name identifies the span
    void accept(long trace, String name, boolean isError) throws Exception {
        ExportTraceServiceRequest.Builder request = ExportTraceServiceRequest.newBuilder();
        Span.Builder span = request.addResourceSpansBuilder().addScopeSpansBuilder().addSpansBuilder().setName(name)
                .setTraceId(ByteString.copyFrom(ByteBuffer.allocate(16).putLong(8, trace + 1)))
                .setSpanId(ByteString.copyFromUtf8("01234567")).setStartTimeUnixNano(Reading.ARRIVAL);
        span.getStatusBuilder().setCodeValue(isError ? 2 : 0);
        wal.append(new Reading(Signal.TRACES).read(request.build()).seal());
    }

    boolean holdsNoBatch() {
        return Stream.of(finder.cursor(), handoff.follower())
                .allMatch(cursor -> cursor.durable().bytes() >= wal.endBytes());
    }

    void step() {
        for (int left = 3; left > 0 && isUp; left--) {
            while (finder.step() | handoff.step()) {
                // Each step handles one batch.
            }
        }
    }

    @Override
    public void close() throws IOException {
        wal.close();
    }

    private static final class Delivery extends BatchDelivery {
        boolean isDone;

        Delivery(Frame frame) {
            super(frame);
        }

        @Override
        public boolean isDone() {
            return isDone;
        }
    }

    /// As the real protocols, it reads ahead also during an outage, and selects the rows only when it sends them.
    private final class Backend implements HandoffProtocol {
        private final HandoffDeliveryContext<Delivery> backlog;
        private final Deque<Delivery> waiting = new ArrayDeque<>();

        Backend(HandoffDeliveryContext<Delivery> backlog) {
            this.backlog = backlog;
        }

        @Override
        public boolean send(long now) throws IOException {
            Frame frame = backlog.next();
            if (frame != null) {
                waiting.add(backlog.enter(frame, Delivery::new));
            } else if (isBusy()) {
                take(waiting.removeFirst());
                return true;
            }
            return frame != null;
        }

        private void take(Delivery delivery) throws IOException {
            try {
                SelectedRows rows = backlog.reader.lend(backlog.reader.again(delivery), backlog.recipient.selection());
                if (rows.count() > 0) {
                    OpenedRows.of(Signal.TRACES, rows.sealed()).forEach(row -> sent.add((String) row.get("name")));
                }
            } catch (MalformedBatchException e) {
                throw new AssertionError(e);
            }
            backlog.reader.release();
            delivery.isDone = true;
            backlog.window.slide();
        }

        @Override
        public boolean isBusy() {
            return !isBackendAway && !waiting.isEmpty();
        }

        @Override
        public boolean hear(long now) {
            return false;
        }

        @Override
        public boolean hasNews() {
            return false;
        }

        @Override
        public boolean isCongested() {
            return false;
        }

        @Override
        public long nanosUntilDue(long now) {
            return 0;
        }

        @Override
        public long firstWaitingBytes() {
            return Long.MAX_VALUE;
        }

        @Override
        public void setAside(Frame frame, CompletableFuture<DeadLetterMoveResult> result) {
            throw new AssertionError();
        }

        @Override
        public void drop(BatchId batch) {
            throw new AssertionError();
        }

        @Override
        public void close() {}
    }
}
