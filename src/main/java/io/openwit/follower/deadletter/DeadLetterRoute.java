package io.openwit.follower.deadletter;

import io.openwit.base.deadletter.BatchDeadLetter;
import io.openwit.follower.handoff.HandoffConfig;
import io.openwit.follower.handoff.otlp.OtlpResender;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Function;

/// The way on which refused batches are sent again.
public sealed interface DeadLetterRoute {
    /// To Flight endpoints, which drop repeats. So the letters are also sent without an operator.
    ///
    /// @param connectionOf gives the connection to the endpoint that a letter is sent to
    /// @param giveUpAfter how long after its first refusal [TimedRedrive] sends a letter; 0 sends nothing
    /// @param onTaken is told of each letter that an endpoint has taken
    record Flight(
            Function<BatchDeadLetter, HandoffConfig> connectionOf, Duration giveUpAfter, Consumer<BatchDeadLetter> onTaken)
            implements
                DeadLetterRoute {}

    /// To an OTLP backend, and only when an operator asks.
    ///
    /// @param resenders opens a connection that waits for a failing backend as long as it is told
    record Otlp(Function<Duration, OtlpResender> resenders) implements DeadLetterRoute {}

    /// The letters are kept, but cannot be sent.
    ///
    /// @param why says what the operator can do
    record Closed(String why) implements DeadLetterRoute {}
}
