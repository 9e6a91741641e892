package io.openwit.follower.handoff;

import static java.nio.ByteOrder.LITTLE_ENDIAN;
import static java.util.Objects.requireNonNull;

import io.openwit.base.deadletter.BatchLetter;
import io.openwit.base.deadletter.BatchLetters;
import io.openwit.base.model.BatchId;
import io.openwit.base.model.MalformedBatchException;
import io.openwit.follower.handoff.select.Selection;
import io.openwit.wire.columnar.Schemas;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Sends dead letters to the endpoint again, each under its own batch id, so that the endpoint stores it once. A letter
/// that is taken is removed, and one that is refused stays. An OTLP backend would store a repeat, so a letter of which
/// it takes some rows shrinks to the others.
public final class Redrive {
    private Redrive() {}

    /// The result for each letter.
    ///
    /// @param refused a line for each that was not taken
    public record Result(List<BatchId> stored, List<String> refused) {}

    /// Sends letters and returns when all are answered.
    ///
    /// @throws IOException the endpoint failed or is silent, or a disk failed; letters without an answer stay
    public static Result of(Resender delivery, BatchLetters letters, List<BatchLetter> chosen)
            throws IOException, InterruptedException {
        List<BatchId> stored = new ArrayList<>();
        List<String> refused = new ArrayList<>();
        delivery.listen(new Resender.AnswerListener() {
            @Override
            public void answered(BatchId id) throws IOException {
                letters.remove(id);
                stored.add(id);
            }

            // The answer does not name the rejected rows, so a letter that stayed would repeat the others.
            @Override
            public void answeredInPart(BatchId id) throws IOException {
                letters.remove(id);
                refused.add("batch " + id + " was taken only in part, and its letter is removed");
            }
        }, refused::add);
        Map<BatchId, BatchLetter> sent = new HashMap<>();
        delivery.listenToParts((id, messages, taken) -> shrink(letters, requireNonNull(sent.get(id)), messages, taken));
        try {
            sendAll(delivery, letters, chosen, sent, new Result(stored, refused));
        } catch (IOException | InterruptedException e) {
            try {
                delivery.giveUp();
            } catch (IOException second) {
                second.addSuppressed(e);
                throw second;
            }
            throw e;
        }
        return new Result(stored, refused);
    }

    /// @param sent takes each letter before it is sent
    /// @param result takes the letters that are not sent
    private static void sendAll(
            Resender delivery,
            BatchLetters letters,
            List<BatchLetter> chosen,
            Map<BatchId, BatchLetter> sent,
            Result result)
            throws IOException, InterruptedException {
        for (BatchLetter earlier : chosen) {
            // Another redrive may have removed or shrunk the letter since it was chosen.
            BatchLetter letter = letters.find(earlier.batch()).orElse(null);
            if (letter == null) {
                result.stored.add(earlier.batch());
                continue;
            }
            sent.put(letter.batch(), letter);
            ByteBuffer rows;
            try {
                rows = rows(letters, letter);
            } catch (IOException | MalformedBatchException e) {
                result.refused.add("batch " + letter.batch() + " is not sent: " + e.getMessage());
                continue;
            }
            try {
                delivery.send(
                        letter.batch(), letter.origin(), letter.tenant(), letter.signal(), letter.rows(), rows);
            } catch (MalformedBatchException e) {
                result.refused.add("batch " + letter.batch() + " cannot be opened: " + e.getMessage());
            }
        }
        delivery.awaitAnswers();
    }

    private static void shrink(BatchLetters letters, BatchLetter letter, ByteBuffer messages, BitSet taken)
            throws IOException {
        BitSet left = new BitSet();
        left.set(0, letter.rows());
        left.andNot(taken);
        try (UniqueRows filter = new UniqueRows()) {
            ChosenRows rest = filter.of(letter.signal(), messages, left, Selection.ALL);
            letters.shrink(
                    letter, rest.count(), ByteBuffer.wrap(Schemas.schemaMessage(letter.signal())), rest.sealed(),
                    ByteBuffer.wrap(Schemas.endMark()));
        } catch (IOException | MalformedBatchException e) {
            throw new IOException("the letter of batch " + letter.batch() + " may still hold " + taken.cardinality()
                    + " rows that were taken, and another redrive would repeat them: " + e.getMessage(), e);
        }
    }

    private static ByteBuffer rows(BatchLetters letters, BatchLetter letter)
            throws IOException, MalformedBatchException {
        if (letter.stage().equals(BatchLetter.READ)) {
            throw new MalformedBatchException(letter.reason());
        }
        return messages(letters.rows(letter));
    }

    /// Finds the dictionaries and the record batch in a letter's Arrow stream: they stand between the schema and the
    /// end mark.
    ///
    /// @throws MalformedBatchException this is no such stream
    public static ByteBuffer messages(ByteBuffer stream) throws MalformedBatchException {
        int end = Schemas.endMark().length;
        long schema =
                stream.remaining() < 2 * end ? -1 : end + (long) stream.duplicate().order(LITTLE_ENDIAN).getInt(4);
        if (schema < end || schema > stream.remaining() - end) {
            throw new MalformedBatchException("this is no Arrow stream");
        }
        return stream.slice((int) schema, stream.remaining() - (int) schema - end);
    }
}
