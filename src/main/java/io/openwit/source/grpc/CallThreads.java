package io.openwit.source.grpc;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallExecutorSupplier;
import io.openwit.model.GrpcMethod;
import io.openwit.model.Signal;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Chooses the threads of a call. An `Export` without compression stays on the thread of its connection, because it
/// only copies its message. All other calls may take long, and run on virtual threads. Thread-safe.
record CallThreads(Executor virtualThreads) implements ServerCallExecutorSupplier {
    private static final Metadata.Key<String> ENCODING =
            Metadata.Key.of("grpc-encoding", Metadata.ASCII_STRING_MARSHALLER);

    private static final Set<String> EXPORTS = Arrays.stream(Signal.values())
            .map(signal -> GrpcMethod.export(signal).fullName())
            .collect(Collectors.toUnmodifiableSet());

    /// Null for the thread of the connection.
    @Override
    public <Q, A> @Nullable Executor getExecutor(ServerCall<Q, A> call, Metadata headers) {
        String encoding = headers.get(ENCODING);
        boolean isPlain = encoding == null || encoding.equals("identity");
        return isPlain && EXPORTS.contains(call.getMethodDescriptor().getFullMethodName()) ? null : virtualThreads;
    }
}
