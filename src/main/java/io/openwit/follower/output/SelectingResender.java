package io.openwit.follower.output;

import io.openwit.base.model.BatchId;
import io.openwit.base.model.MalformedBatchException;
import io.openwit.base.model.Origin;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.follower.handoff.ChosenRows;
import io.openwit.follower.handoff.OutputResender;
import io.openwit.follower.handoff.Resender;
import io.openwit.follower.handoff.UniqueRows;
import io.openwit.follower.handoff.select.Selection;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/// Passes only the selected rows of each batch to a Flight endpoint. Owned by one thread.
final class SelectingResender implements OutputResender {
    private final Resender endpoint;
    private final Selection selection;
    private final UniqueRows uniqueRows = new UniqueRows();

    /// The rows of each batch that was sent and is not answered.
    private final Map<BatchId, Integer> unanswered = new HashMap<>();

    private AnswerListener onAnswer = AnswerListener.NONE;
    private long takenRows;
    private long refusedRows;

    /// @param endpoint owned by this from now on
    SelectingResender(Resender endpoint, Selection selection) {
        this.endpoint = endpoint;
        this.selection = selection;
        endpoint.listen(new Counting(), _ -> {});
    }

    @Override
    public String endpoint() {
        return endpoint.endpoint();
    }

    @Override
    public void listen(AnswerListener answers, Consumer<String> refusals) {
        onAnswer = answers;
        endpoint.listen(new Counting(), refusals);
    }

    private final class Counting implements AnswerListener {
        @Override
        public void answered(BatchId id) throws IOException {
            takenRows += Objects.requireNonNullElse(unanswered.remove(id), 0);
            onAnswer.answered(id);
        }

        @Override
        public void answeredInPart(BatchId id) throws IOException {
            onAnswer.answeredInPart(id);
        }
    }

    @Override
    public void send(BatchId id, Optional<Origin> origin, TenantId tenant, Signal signal, int rows, ByteBuffer messages)
            throws IOException, MalformedBatchException, InterruptedException {
        BitSet wanted = new BitSet();
        wanted.set(0, selection.takes(tenant, signal) ? rows : 0);
        ChosenRows chosen = uniqueRows.of(signal, messages, wanted, selection);
        if (chosen.count() == 0) {
            onAnswer.answered(id);
            return;
        }
        // The answer can come before the call returns.
        unanswered.put(id, chosen.count());
        try {
            endpoint.send(id, origin, tenant, signal, chosen.count(), chosen.sealed());
        } catch (MalformedBatchException e) {
            unanswered.remove(id);
            throw e;
        }
    }

    @Override
    public void awaitAnswers() throws IOException, InterruptedException {
        endpoint.awaitAnswers();
        refusedRows += unanswered.values().stream().mapToLong(Integer::longValue).sum();
        unanswered.clear();
    }

    @Override
    public RowResults results() {
        return new RowResults(takenRows, refusedRows, 0, "");
    }

    @Override
    public void close() {
        endpoint.close();
        uniqueRows.close();
    }
}
