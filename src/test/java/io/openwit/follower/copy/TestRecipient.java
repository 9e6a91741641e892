package io.openwit.follower.copy;

import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.base.model.BatchId;
import io.openwit.base.model.Origin;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.follower.handoff.Resender;
import io.openwit.follower.handoff.TestBatches;
import io.openwit.follower.handoff.select.Selection;
import io.openwit.follower.output.CopyTarget;
import io.openwit.wire.columnar.read.BatchOpener;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.ipc.ArrowReader;

/// Storage or an output that takes each batch at once, unless it is away or refuses it.
final class TestRecipient implements Resender {
    private static final BufferAllocator ALLOCATOR = new RootAllocator();

    /// Each batch that was taken, with the texts of its rows; a batch that came again is there again.
    final List<Taken> taken = new ArrayList<>();

    boolean isAway;
    Predicate<List<String>> refuses = _ -> false;

    private AnswerListener answers = AnswerListener.NONE;
    private Consumer<String> refusals = _ -> {};

    record Taken(BatchId id, Optional<Origin> origin, List<String> rows) {}

    List<String> rows() {
        return taken.stream().flatMap(batch -> batch.rows.stream()).toList();
    }

    CopyTarget target(CopyTarget.RefusedRows refused) {
        return CopyTarget.of(Selection.ALL, () -> this, refused);
    }

    static List<String> texts(ByteBuffer sealed) throws IOException {
        try (ArrowReader reader = BatchOpener.open(Signal.LOGS, sealed.duplicate(), ALLOCATOR)) {
            reader.loadNextBatch();
            return TestBatches.texts(reader.getVectorSchemaRoot(), reader);
        }
    }

    @Override
    public String endpoint() {
        return "grpc://recipient:9401";
    }

    @Override
    public void listen(AnswerListener newAnswers, Consumer<String> newRefusals) {
        answers = newAnswers;
        refusals = newRefusals;
    }

    @Override
    public void send(BatchId id, Optional<Origin> origin, TenantId tenant, Signal signal, int rows, ByteBuffer messages)
            throws IOException {
        if (isAway) {
            throw new IOException("the recipient is away");
        }
        List<String> texts = texts(messages);
        assertThat(texts).hasSize(rows);
        if (refuses.test(texts)) {
            refusals.accept(endpoint() + " refuses batch " + id + ": too ugly");
        } else {
            taken.add(new Taken(id, origin, texts));
            answers.answered(id);
        }
    }

    @Override
    public void awaitAnswers() {}

    @Override
    public void close() {}
}
