package io.openwit.follower.handoff.flight;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.openwit.base.model.NodeId;
import io.openwit.follower.handoff.Destination;
import io.openwit.follower.handoff.HandoffConfig;
import io.openwit.wire.flight.OtherEndpoints;
import io.openwit.wire.flight.SenderEpoch;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Tells an endpoint that this node has started, so that the endpoint refuses what earlier starts of the node still
/// send. Without it, a replaced process could send until the first batch of its successor arrives.
///
/// A node with several endpoints names the [OtherEndpoints] too, and repeats the notice, because the endpoint may lose
/// its disk and forgets a sender that is silent.
public final class EpochNotice implements Runnable {
    private static final Logger LOG = Logger.getLogger(EpochNotice.class.getName());
    private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(5);
    private static final long PAUSE_MILLIS = 1_000;
    private static final long REPEAT_MILLIS = 10_000;

    private final HandoffConfig config;
    private final NodeId sender;
    private final long epoch;
    private final List<String> others;

    /// @param epoch of this start of the node
    /// @param endpoints all that are configured
    public EpochNotice(HandoffConfig config, NodeId sender, long epoch, List<Destination> endpoints) {
        this.config = config;
        this.sender = sender;
        this.epoch = epoch;
        others = endpoints.stream()
                .map(Destination::endpoint)
                .filter(endpoint -> !endpoint.isAt(config.endpoint()))
                .map(endpoint -> endpoint.host() + ":" + endpoint.port())
                .distinct()
                .toList();
    }

    /// Tells the endpoint, and repeats that as long as there is a reason. An interrupt ends it.
    @Override
    public void run() {
        try {
            while (tellUntilAnswered().isOk() && !others.isEmpty()) {
                TimeUnit.MILLISECONDS.sleep(REPEAT_MILLIS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /// Returns OK, or the status of an endpoint that does not know the action.
    private Status tellUntilAnswered() throws InterruptedException {
        try (FlightConnection connection = new FlightConnection(config)) {
            while (true) {
                Status status = tell(connection, new SenderEpoch(sender, epoch), others, ANSWER_TIMEOUT).status;
                if (!isTransient(status)) {
                    return status;
                }
                TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
            }
        }
    }

    /// Asks for the highest epoch that the endpoint knows of a node.
    ///
    /// @return empty if the endpoint does not answer in time, or does not know the action
    public static OptionalLong ask(HandoffConfig config, NodeId sender, Duration limit) throws InterruptedException {
        try (FlightConnection connection = new FlightConnection(config)) {
            Answer answer = tell(connection, new SenderEpoch(sender, 0), List.of(), limit);
            return answer.status.isOk() ? OptionalLong.of(answer.highest) : OptionalLong.empty();
        }
    }

    /// @param highest the highest epoch that the endpoint knows of the node
    private record Answer(Status status, long highest) {}

    private static Answer tell(FlightConnection connection, SenderEpoch notice, List<String> others, Duration limit)
            throws InterruptedException {
        CompletableFuture<Answer> answer = new CompletableFuture<>();
        try {
            ClientCall<SenderEpoch, byte[]> call = connection.tell(CallOptions.DEFAULT
                    .withDeadlineAfter(limit.toNanos(), TimeUnit.NANOSECONDS));
            Metadata headers = connection.headers();
            OtherEndpoints.put(headers, others);
            call.start(new Listener(answer), headers);
            call.request(2);
            call.sendMessage(notice);
            call.halfClose();
            return answer.get();
        } catch (IOException e) {
            return new Answer(Status.UNAVAILABLE.withCause(e), 0);
        } catch (ExecutionException e) {
            throw new IllegalStateException("the answer is never a failure", e);
        }
    }

    /// Whether another try may succeed. Any other failure comes from an endpoint that does not know the action.
    private static boolean isTransient(Status status) {
        if (!status.isOk()) {
            LOG.log(Level.FINE, "an endpoint was not told the epoch: {0}", status);
        }
        return switch (status.getCode()) {
            case UNAVAILABLE, DEADLINE_EXCEEDED, UNAUTHENTICATED, PERMISSION_DENIED -> true;
            default -> false;
        };
    }

    private static final class Listener extends ClientCall.Listener<byte[]> {
        private final CompletableFuture<Answer> answer;
        private long highest;

        Listener(CompletableFuture<Answer> answer) {
            this.answer = answer;
        }

        @Override
        public void onMessage(byte[] body) {
            try {
                highest = Long.parseLong(new String(body, US_ASCII));
            } catch (NumberFormatException e) {
                LOG.log(Level.FINE, "an endpoint answers an epoch that is no number", e);
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            answer.complete(new Answer(status, highest));
        }
    }
}
