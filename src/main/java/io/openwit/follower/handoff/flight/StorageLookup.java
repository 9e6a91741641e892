package io.openwit.follower.handoff.flight;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.openwit.follower.handoff.FlightEndpoint;
import io.openwit.follower.handoff.HandoffConfig;
import io.openwit.wire.flight.BatchLookup;
import io.openwit.wire.flight.BatchLookup.Answer;
import io.openwit.wire.flight.BatchLookup.Wanted;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Asks one endpoint which batches it lacks, on a connection of its own. Owned by one thread, except for [#close].
public final class StorageLookup implements AutoCloseable {
    private static final int ANSWER_SECONDS = 5;

    private final FlightEndpoint endpoint;
    private final FlightConnection connection;

    public StorageLookup(HandoffConfig config) {
        endpoint = config.endpoint();
        connection = new FlightConnection(config);
    }

    /// @param batches at most [BatchLookup#MAX_BATCHES]
    /// @return empty if the endpoint does not know the question
    /// @throws IOException the endpoint does not answer at the moment
    public Optional<Answer> ask(List<Wanted> batches) throws IOException {
        Metadata headers = connection.headers();
        Listener listener = new Listener();
        ClientCall<byte[], byte[]> call =
                connection.lookUp(CallOptions.DEFAULT.withDeadlineAfter(ANSWER_SECONDS, TimeUnit.SECONDS));
        call.start(listener, headers);
        call.request(2);
        call.sendMessage(BatchLookup.encode(batches));
        call.halfClose();
        Status status = listener.closed.join();
        if (status.getCode() == Status.Code.UNIMPLEMENTED) {
            // A third-party server need not keep a connection for a question that it cannot answer.
            connection.connectAnew();
            return Optional.empty();
        }
        if (!status.isOk()) {
            connection.connectAnew();
            throw new IOException("storage at " + endpoint + " does not answer: " + FlightConnection.words(status));
        }
        try {
            return Optional.of(BatchLookup.parseAnswer(listener.answer));
        } catch (IllegalArgumentException e) {
            throw new IOException("the answer of storage at " + endpoint + " is malformed: " + e.getMessage(), e);
        }
    }

    /// Ends a question in flight, and makes later ones fail.
    @Override
    public void close() {
        connection.close();
    }

    private static final class Listener extends ClientCall.Listener<byte[]> {
        private final CompletableFuture<Status> closed = new CompletableFuture<>();
        private byte[] answer = {};

        @Override
        public void onMessage(byte[] message) {
            answer = message;
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            closed.complete(status);
        }
    }
}
