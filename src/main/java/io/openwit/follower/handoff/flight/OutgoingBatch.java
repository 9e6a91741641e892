package io.openwit.follower.handoff.flight;

import io.openwit.wire.columnar.read.SealedMessages;
import io.openwit.wire.flight.FlightWriter;
import io.openwit.wire.flight.LocalBatchMessage;
import java.nio.ByteBuffer;

/// A batch in the form in which a [PutStream] sends it.
sealed interface OutgoingBatch {
    /// The size of its messages.
    int bytes();

    /// For any Flight endpoint: one message for each dictionary, then the record batch with the metadata.
    ///
    /// @param sealed shares the bytes of the rows
    record Messages(SealedMessages sealed, ByteBuffer appMetadata) implements OutgoingBatch {
        private static final ByteBuffer NONE = ByteBuffer.allocate(0);

        @Override
        public int bytes() {
            int bytes = 0;
            for (SealedMessages.Message message : sealed) {
                bytes += FlightWriter.dataBytes(message.metadata(), appMetadataOf(message), message.body());
            }
            return bytes;
        }

        void writeTo(FlightWriter out) {
            for (SealedMessages.Message message : sealed) {
                out.data(message.metadata(), appMetadataOf(message), message.body());
            }
        }

        private ByteBuffer appMetadataOf(SealedMessages.Message message) {
            return message.kind() == SealedMessages.Kind.RECORD ? appMetadata : NONE;
        }
    }

    /// For the storage of this process: one object with a copy of the rows.
    record Whole(LocalBatchMessage batch) implements OutgoingBatch {
        @Override
        public int bytes() {
            return batch.bytes();
        }
    }
}
