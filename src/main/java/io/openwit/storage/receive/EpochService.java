package io.openwit.storage.receive;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.openwit.flight.SenderEpoch;
import java.util.function.BiPredicate;

/// Answers the action [SenderEpoch]: a node that has started tells its epoch, and its earlier starts are refused from
/// then on.
final class EpochService implements ServerCallHandler<SenderEpoch, byte[]> {
    private final BiPredicate<ServerCall<?, ?>, Metadata> access;
    private final Lander lander;

    /// @param access whether the caller may send batches; if not, it closes the call
    EpochService(BiPredicate<ServerCall<?, ?>, Metadata> access, Lander lander) {
        this.access = access;
        this.lander = lander;
    }

    @Override
    public ServerCall.Listener<SenderEpoch> startCall(ServerCall<SenderEpoch, byte[]> call, Metadata headers) {
        if (!access.test(call, headers)) {
            return new ServerCall.Listener<>() {};
        }
        call.request(1);
        return new ServerCall.Listener<>() {
            @Override
            public void onMessage(SenderEpoch told) {
                lander.learn(told, answer -> answer(call, answer));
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
