package io.openwit.wire.flight;

import com.google.protobuf.CodedOutputStream;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import io.openwit.base.model.GrpcMethod;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/// The call `DoGet`: the bytes of a `Ticket`, and a stream of `FlightData` without Arrow headers.
public final class FlightGet {
    public static final MethodDescriptor<byte[], Piece> METHOD = MethodDescriptor.newBuilder(
            new FlightPut.PutResult(), new Pieces())
            .setType(MethodType.SERVER_STREAMING)
            .setFullMethodName(GrpcMethod.FLIGHT_GET.fullName())
            .build();

    private FlightGet() {}

    /// One `FlightData`.
    ///
    /// @param text its `app_metadata`
    /// @param body its `data_body`, from position to limit
    public record Piece(String text, ByteBuffer body) {
        public static Piece of(String text) {
            return new Piece(text, ByteBuffer.allocate(0));
        }
    }

    private static final class Pieces implements Marshaller<Piece> {
        @Override
        public InputStream stream(Piece piece) {
            byte[] body = new byte[piece.body.remaining()];
            piece.body.duplicate().get(body);
            byte[] message = new byte[CodedOutputStream.computeStringSize(FlightMessage.APP_METADATA, piece.text)
                    + CodedOutputStream.computeByteArraySize(FlightMessage.BODY, body)];
            try {
                CodedOutputStream out = CodedOutputStream.newInstance(message);
                out.writeString(FlightMessage.APP_METADATA, piece.text);
                out.writeByteArray(FlightMessage.BODY, body);
            } catch (IOException e) {
                throw new UncheckedIOException("an array cannot fail", e);
            }
            return new ByteArrayInputStream(message);
        }

        @Override
        public Piece parse(InputStream in) {
            try (FlightMessage message = FlightMessage.read(in)) {
                ByteBuffer body = ByteBuffer.allocate(message.bodyBytes());
                message.copyBody(body);
                return new Piece(new String(message.appMetadata(), StandardCharsets.UTF_8), body.flip());
            } catch (IOException e) {
                throw Status.INTERNAL.withDescription("FlightData is malformed").withCause(e).asRuntimeException();
            }
        }
    }
}
