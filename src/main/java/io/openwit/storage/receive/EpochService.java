package io.openwit.storage.receive;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.openwit.wire.flight.OtherEndpoints;
import io.openwit.wire.flight.SenderEpoch;
import java.util.List;
import java.util.function.BiPredicate;

/// Answers the action [SenderEpoch]: a node that has started tells its epoch, and its earlier starts are refused from
/// then on. The call may name the node's [OtherEndpoints].
final class EpochService implements ServerCallHandler<SenderEpoch, byte[]> {
    private final BiPredicate<ServerCall<?, ?>, Metadata> access;
    private final Lander lander;
    private final SharedSenders shared;

    /// @param access whether the caller may send batches; if not, it closes the call
    EpochService(BiPredicate<ServerCall<?, ?>, Metadata> access, Lander lander, SharedSenders shared) {
        this.access = access;
        this.lander = lander;
        this.shared = shared;
    }

    @Override
    public ServerCall.Listener<SenderEpoch> startCall(ServerCall<SenderEpoch, byte[]> call, Metadata headers) {
        if (!access.test(call, headers)) {
            return new ServerCall.Listener<>() {};
        }
        List<String> others = OtherEndpoints.of(headers);
        call.request(1);
        return new ServerCall.Listener<>() {
            @Override
            public void onMessage(SenderEpoch told) {
                lander.learn(told, answer -> {
                    // A node that only asks, or that has been replaced, does not speak for the present endpoints.
                    if (told.epoch() > 0 && answer.equals(new Lander.Highest(told.epoch()))) {
                        shared.hear(told.sender(), others);
                    }
                    answer(call, answer);
                });
            }
        };
    }

    private static void answer(ServerCall<SenderEpoch, byte[]> call, Lander.EpochAnswer answer) {
        switch (answer) {
            case Lander.Highest(long epoch) -> {
                call.sendHeaders(new Metadata());
                call.sendMessage(Long.toString(epoch).getBytes(US_ASCII));
                call.close(Status.OK, new Metadata());
            }
            case Lander.NotNow(String detail) ->
                call.close(Status.UNAVAILABLE.withDescription(detail), new Metadata());
        }
    }
}
