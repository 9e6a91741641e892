package io.openwit.follower.handoff;

import io.openwit.base.model.BatchId;
import java.util.function.Consumer;

/// Listens to a Flight endpoint, which takes no batch in part.
public record WholeAnswers(Consumer<BatchId> onAnswer) implements Resender.AnswerListener {
    @Override
    public void answered(BatchId id) {
        onAnswer.accept(id);
    }

    @Override
    public void answeredInPart(BatchId id) {
        throw new AssertionError("batch " + id + " was taken in part");
    }
}
