package io.openwit.handoff;

import io.openwit.columnar.read.PlainRows;
import io.openwit.columnar.read.SealedMessages;
import io.openwit.flight.BatchMetadata;
import io.openwit.flight.FlightMessage;
import io.openwit.flight.PutMessage;
import io.openwit.flight.WholeBatch;
import io.openwit.handoff.HandoffConfig.Compression;
import io.openwit.model.MalformedBatchException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Makes messages of sealed rows. Not thread-safe.
final class SentRows {
    /// Null if the rows are sent as they were sealed.
    private final @Nullable PlainRows plain;

    private final Optional<StorageInside> inside;

    /// @param inside the receiver, if it is in this process
    SentRows(Compression compression, Optional<StorageInside> inside) {
        this.inside = inside;
        plain = switch (compression) {
            case LZ4 -> null;
            case NONE -> new PlainRows();
        };
    }

    /// @param rows from position to limit; the messages may share their bytes until they are taken
    /// @return dictionaries, then the record batch with its metadata; for the storage of this process one [WholeBatch]
    /// @throws MalformedBatchException the rows are not what was sealed
    List<PutMessage> messages(ByteBuffer rows, BatchMetadata metadata) throws MalformedBatchException {
        ByteBuffer sent = plain == null ? rows : plain.of(rows);
        SealedMessages sealed = SealedMessages.of(sent);
        if (inside.isPresent()) {
            return List.of(new WholeBatch(metadata, copyOf(sent), inside.get().isSealedHere(metadata)));
        }
        List<PutMessage> messages = new ArrayList<>();
        for (SealedMessages.Message message : sealed) {
            messages.add(
                    switch (message.kind()) {
                        case DICTIONARY -> FlightMessage.dictionary(message.metadata(), message.body());
                        case RECORD -> FlightMessage.record(message.metadata(), message.body(), metadata.json());
                    });
        }
        return messages;
    }

    /// Outside of the heap, from where storage writes the rows to its disk without another copy.
    private static ByteBuffer copyOf(ByteBuffer rows) {
        return ByteBuffer.allocateDirect(rows.remaining()).put(rows.duplicate()).flip();
    }
}
