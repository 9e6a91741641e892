package io.openwit.wire.bulk;

import io.grpc.MethodDescriptor.Marshaller;
import java.io.InputStream;
import java.util.function.Function;

/// How gRPC writes and reads one type of messages.
public record Marshalling<T>(Function<T, InputStream> writer, Function<InputStream, T> reader)
        implements
            Marshaller<T> {
    /// For messages that this end only sends.
    public static <T> Marshalling<T> sending(Function<T, InputStream> writer) {
        return new Marshalling<>(writer, _ -> {
            throw new IllegalStateException("this end only sends such messages");
        });
    }

    @Override
    public InputStream stream(T message) {
        return writer.apply(message);
    }

    @Override
    public T parse(InputStream stream) {
        return reader.apply(stream);
    }
}
