package io.openwit.wal.ingest;

import io.openwit.base.model.BatchHeader;
import io.openwit.base.model.DuplicateLookup;
import io.openwit.base.model.RowMask;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/// The questions of gateways ([DuplicateLookup]) that wait for the thread `wal-writer`. Synchronised on itself.
final class PendingDuplicateLookups {
    /// The most questions that wait. A further one gets no answer.
    static final int MAX_WAITING = 8192;

    /// The most bytes of headers that wait. A larger header may wait alone.
    static final long MAX_BYTES = 16 << 20;

    private List<Question> waiting = new ArrayList<>();
    private long bytes;
    private boolean closed;

    /// Lets the writer skip the lock, because most of its steps find no question.
    private volatile boolean isEmpty = true;

    private record Question(BatchHeader header, CompletableFuture<Optional<RowMask>> answer) {}

    synchronized Future<Optional<RowMask>> add(BatchHeader header) {
        if (closed || waiting.size() == MAX_WAITING || (!isEmpty && bytes + header.encodedBytes() > MAX_BYTES)) {
            return DuplicateLookup.NO_ANSWER;
        }
        Question question = new Question(header, new CompletableFuture<>());
        waiting.add(question);
        bytes += header.encodedBytes();
        isEmpty = false;
        return question.answer();
    }

    boolean isEmpty() {
        return isEmpty;
    }

    /// Passes each question that waits to `answers`, with the place for its answer, which may come later. If `answers`
    /// throws, the remaining questions get no answer.
    void answer(BiConsumer<BatchHeader, Consumer<Optional<RowMask>>> answers) {
        List<Question> taken = take();
        try {
            taken.forEach(question -> answers.accept(question.header(), question.answer()::complete));
        } catch (RuntimeException | Error e) {
            taken.forEach(question -> question.answer().complete(Optional.empty()));
            throw e;
        }
    }

    /// Leaves the questions that wait, and all later ones, without an answer.
    void close() {
        synchronized (this) {
            closed = true;
        }
        answer((_, answer) -> answer.accept(Optional.empty()));
    }

    private synchronized List<Question> take() {
        List<Question> taken = waiting;
        waiting = new ArrayList<>();
        bytes = 0;
        isEmpty = true;
        return taken;
    }
}
