package io.openwit.cli.load;

import io.openwit.base.model.Clocks;
import java.util.concurrent.Executor;

/// One connection to the target. Thread-safe.
public interface Sender extends AutoCloseable {
    /// @param executor runs the callbacks of the transport
    static Sender open(LoadOptions options, Clocks clocks, Executor executor) {
        return switch (options.protocol) {
            case GRPC -> new GrpcSender(options, executor);
            case HTTP -> new HttpSender(options, clocks, executor);
            case KAFKA -> new KafkaSender(options.target, options.requestTimeout);
        };
    }

    /// Sends one export request and waits for its answer. A network failure is an [SendResult.Again].
    ///
    /// @param request borrowed until this returns
    /// @param timeoutNanos after which the attempt is abandoned
    /// @throws InterruptedException the attempt was abandoned; its result is unknown
    SendResult send(LoadRequest request, long timeoutNanos) throws InterruptedException;

    /// Cuts off the requests in flight, and closes the connection.
    @Override
    void close();
}
