package io.openwit.wire.bulk;

import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import io.openwit.base.model.Batch;
import io.openwit.base.model.BatchHeader;
import io.openwit.base.model.GrpcMethod;
import io.openwit.base.model.MalformedBatchException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.function.Function;

/// The gRPC methods `Append` and `Recognise` of `openwit.bulk.v1.Bulk`, for both ends.
final class BulkMethod {
    static final String SERVICE = GrpcMethod.APPEND_BATCHES.service();
    static final int WINDOW_BYTES = 8 << 20;
    static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);
    static final String BEARER = "Bearer ";

    private static final Marshaller<AppendResponse> RESPONSES = new Marshaller<>() {
        @Override
        public InputStream stream(AppendResponse response) {
            return new ByteArrayInputStream(AppendResponse.encode(response));
        }

        @Override
        public AppendResponse parse(InputStream stream) {
            try {
                return AppendResponse.decode(readAll(stream));
            } catch (MalformedBatchException e) {
                throw Status.INTERNAL.withDescription(e.getMessage()).withCause(e).asRuntimeException();
            }
        }
    };

    /// An ingest node takes a message's bytes as they are. Another thread decodes them.
    private static final Marshaller<byte[]> BYTES = new Marshaller<>() {
        @Override
        public InputStream stream(byte[] message) {
            return new ByteArrayInputStream(message);
        }

        @Override
        public byte[] parse(InputStream stream) {
            return readAll(stream);
        }
    };

    static final MethodDescriptor<Batch, AppendResponse> CLIENT =
            method(GrpcMethod.APPEND_BATCHES, sending(AppendRequest::encode));
    static final MethodDescriptor<byte[], AppendResponse> SERVER = method(GrpcMethod.APPEND_BATCHES, BYTES);

    static final MethodDescriptor<BatchHeader, AppendResponse> QUESTIONS_CLIENT =
            method(GrpcMethod.RECOGNISE_ROWS, sending(AppendRequest::encodeQuestion));
    static final MethodDescriptor<byte[], AppendResponse> QUESTIONS_SERVER = method(GrpcMethod.RECOGNISE_ROWS, BYTES);

    private BulkMethod() {}

    /// Metadata for one call, which takes it over and changes it.
    static Metadata copy(Metadata headers) {
        Metadata copy = new Metadata();
        copy.merge(headers);
        return copy;
    }

    private static <T> Marshaller<T> sending(Function<T, InputStream> encoder) {
        return new Marshaller<>() {
            @Override
            public InputStream stream(T request) {
                return encoder.apply(request);
            }

            @Override
            public T parse(InputStream stream) {
                throw new IllegalStateException("a client parses no request");
            }
        };
    }

    private static <T> MethodDescriptor<T, AppendResponse> method(GrpcMethod name, Marshaller<T> requests) {
        return MethodDescriptor.<T, AppendResponse>newBuilder()
                .setType(MethodType.BIDI_STREAMING)
                .setFullMethodName(name.fullName())
                .setRequestMarshaller(requests)
                .setResponseMarshaller(RESPONSES)
                .build();
    }

    private static byte[] readAll(InputStream stream) {
        try {
            if (!(stream instanceof KnownLength)) {
                return stream.readAllBytes();
            }
            byte[] bytes = new byte[stream.available()];
            int count = stream.readNBytes(bytes, 0, bytes.length);
            if (count != bytes.length) {
                throw new IOException("message is cut: " + count + " bytes of " + bytes.length);
            }
            return bytes;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
