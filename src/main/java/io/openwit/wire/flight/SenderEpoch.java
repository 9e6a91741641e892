package io.openwit.wire.flight;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import io.openwit.base.model.GrpcMethod;
import io.openwit.base.model.NodeId;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/// An ingest node tells the endpoint the epoch of its start. From then on the endpoint refuses the batches of earlier
/// starts. The endpoint answers with the highest epoch that it knows of the node.
///
/// This is an action of Arrow Flight, `DoAction`, with the type [#TYPE]. Its body is text such as `n1 7`, and the body
/// of the answer is a number such as `7`. Endpoints that do not know the action learn the epoch from the first batch.
///
/// Source: `Flight.proto` of Apache Arrow.
///
/// @param epoch 0 to ask only
public record SenderEpoch(NodeId sender, long epoch) {
    public static final String TYPE = "openwit.sender-epoch";

    public static final MethodDescriptor<SenderEpoch, byte[]> METHOD = MethodDescriptor.newBuilder(
            new Action(), new FlightPut.PutResult())
            .setType(MethodType.SERVER_STREAMING)
            .setFullMethodName(GrpcMethod.FLIGHT_ACTION.fullName())
            .build();

    public SenderEpoch {
        if (epoch < 0) {
            throw new IllegalArgumentException("epoch is negative: " + epoch);
        }
    }

    /// @throws IllegalArgumentException the text is not a node and a number
    private static SenderEpoch parse(String text) {
        int space = text.indexOf(' ');
        if (space < 0) {
            throw new IllegalArgumentException("there is no space");
        }
        return new SenderEpoch(new NodeId(text.substring(0, space)), Long.parseLong(text.substring(space + 1)));
    }

    /// `Action { string type = 1; bytes body = 2 }`.
    private static final class Action implements Marshaller<SenderEpoch> {
        private static final int TYPE_FIELD = 1;
        private static final int BODY_FIELD = 2;

        @Override
        public InputStream stream(SenderEpoch value) {
            byte[] body = (value.sender + " " + value.epoch).getBytes(US_ASCII);
            byte[] message = new byte[CodedOutputStream.computeStringSize(TYPE_FIELD, TYPE)
                    + CodedOutputStream.computeByteArraySize(BODY_FIELD, body)];
            try {
                CodedOutputStream out = CodedOutputStream.newInstance(message);
                out.writeString(TYPE_FIELD, TYPE);
                out.writeByteArray(BODY_FIELD, body);
            } catch (IOException e) {
                throw new UncheckedIOException("an array cannot fail", e);
            }
            return new ByteArrayInputStream(message);
        }

        @Override
        public SenderEpoch parse(InputStream message) {
            String type = "";
            String body = "";
            try {
                CodedInputStream in = CodedInputStream.newInstance(message.readAllBytes());
                for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                    switch (WireFormat.getTagFieldNumber(tag)) {
                        case TYPE_FIELD -> type = in.readString();
                        case BODY_FIELD -> body = new String(in.readByteArray(), US_ASCII);
                        default -> in.skipField(tag);
                    }
                }
                if (type.equals(TYPE)) {
                    return SenderEpoch.parse(body);
                }
            } catch (IOException | IllegalArgumentException e) {
                throw Status.INVALID_ARGUMENT
                        .withDescription("not an action " + TYPE + ": " + e.getMessage())
                        .withCause(e)
                        .asRuntimeException();
            }
            throw Status.UNIMPLEMENTED.withDescription("the only action is " + TYPE).asRuntimeException();
        }
    }
}
