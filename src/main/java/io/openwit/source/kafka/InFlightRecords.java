package io.openwit.source.kafka;

import io.openwit.base.model.Outcome;
import io.openwit.gateway.ExportRequest;
import io.openwit.gateway.Gateway;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;

/// The records that the gateway has not answered yet. Their bytes are limited, so that the other sources keep their
/// part of the buffer. One half of the limit is split evenly among the partitions. If slow partitions fill the other
/// half, the rest can go on.
///
/// Owned by the thread that polls Kafka. The gateway answers on its own threads, and [#takeAnswers] hands the answers
/// over.
final class InFlightRecords {
    private final Gateway gateway;
    private final long maxBytes;
    private final Queue<Answer> answers = new ConcurrentLinkedQueue<>();
    private long bytes;
    private long records;

    /// The gateway's answer to a record.
    record Answer(PartitionReadState reader, long offset, int bytes, Outcome outcome) {}

    /// @param maxBytes the last record may exceed it
    InFlightRecords(Gateway gateway, long maxBytes) {
        this.gateway = gateway;
        this.maxBytes = maxBytes;
    }

    /// @param request its body is closed when the gateway has answered
    void submit(PartitionReadState reader, long offset, ExportRequest request) {
        int length = request.body().length();
        CompletableFuture<Outcome> answer = gateway.submit(request).outcome();
        reader.submitted(offset, length);
        bytes += length;
        records++;
        answer.thenAccept(outcome -> {
            request.body().close();
            request.trace().end(outcome);
            answers.add(new Answer(reader, offset, length, outcome));
        });
    }

    void takeAnswers(Consumer<Answer> to) {
        for (Answer answer = answers.poll(); answer != null; answer = answers.poll()) {
            answer.reader.answered(answer.offset, answer.bytes);
            bytes -= answer.bytes;
            records--;
            to.accept(answer);
        }
    }

    boolean isEmpty() {
        return records == 0;
    }

    /// Whether a partition has to pause.
    ///
    /// @param partitions the number of partitions
    boolean isFull(PartitionReadState reader, int partitions) {
        long share = maxBytes / 2 / partitions;
        return bytes >= maxBytes || reader.bytesInFlight() >= share && bytes >= maxBytes - share * (partitions - 1);
    }

    /// Whether a paused partition may resume. Its limit is lower than that of [#isFull], because each resume costs a
    /// fetch.
    boolean hasRoom(PartitionReadState reader, int partitions) {
        return bytes < maxBytes / 4 || bytes < maxBytes && reader.bytesInFlight() < maxBytes / 4 / partitions;
    }
}
