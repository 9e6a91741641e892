package io.openwit.follower.handoff.flight;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.openwit.wire.flight.FlightMessage;
import io.openwit.wire.flight.FlightPut;
import io.openwit.wire.flight.FlightWriter;
import io.openwit.wire.flight.JoinedMessages;
import io.openwit.wire.flight.PutMessage;
import java.io.InputStream;
import java.nio.ByteBuffer;

/// The gRPC call of a [PutStream], and how schema and batches become its messages. Owned by one thread.
sealed interface PutCall {
    /// For everything but messages and the cancellation.
    ClientCall<?, byte[]> grpc();

    /// @param header the schema message's flatbuffer
    void sendSchema(String path, ByteBuffer header);

    /// @param batch borrowed until this returns
    void send(OutgoingBatch batch);

    /// Passes the messages that wait to gRPC.
    default void flush() {}

    default void cancel(String why) {
        grpc().cancel(why, null);
    }

    /// A call to any Flight endpoint. Its channel has the credentials of [JoinedMessages#unwrapping].
    final class OverNetwork implements PutCall {
        private final ClientCall<InputStream, byte[]> grpc;
        private final JoinedMessages messages;
        private final FlightWriter writer;

        OverNetwork(Channel channel, CallOptions options) {
            grpc = channel.newCall(FlightPut.JOINED, options);
            messages = new JoinedMessages(grpc::sendMessage);
            writer = new FlightWriter(messages);
        }

        @Override
        public ClientCall<?, byte[]> grpc() {
            return grpc;
        }

        @Override
        public void sendSchema(String path, ByteBuffer header) {
            writer.schema(path, header);
        }

        @Override
        public void send(OutgoingBatch batch) {
            ((OutgoingBatch.Messages) batch).writeTo(writer);
        }

        @Override
        public void flush() {
            messages.flush();
        }

        @Override
        public void cancel(String why) {
            messages.discard();
            PutCall.super.cancel(why);
        }
    }

    /// A call to the storage of this process, which gets each message as an object.
    record InProcess(ClientCall<PutMessage, byte[]> grpc) implements PutCall {
        InProcess(Channel channel, CallOptions options) {
            this(channel.newCall(FlightPut.METHOD, options));
        }

        @Override
        public void sendSchema(String path, ByteBuffer header) {
            grpc.sendMessage(FlightMessage.schema(path, header));
        }

        @Override
        public void send(OutgoingBatch batch) {
            grpc.sendMessage(((OutgoingBatch.Whole) batch).batch());
        }
    }
}
