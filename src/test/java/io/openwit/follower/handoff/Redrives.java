package io.openwit.follower.handoff;

import io.openwit.base.deadletter.BatchLetters;
import io.openwit.base.model.Clocks;
import io.openwit.follower.handoff.flight.FlightResender;
import io.openwit.follower.letters.LetterResend;
import java.io.IOException;

/// Sends dead letters to a Flight endpoint, as an operator's redrive does.
public final class Redrives {
    private Redrives() {}

    public static LetterResend.Result all(HandoffConfig config, BatchLetters letters, Clocks clocks)
            throws IOException, InterruptedException {
        try (Resender resender = new FlightResender(config, clocks)) {
            return LetterResend.of(resender, letters, letters.all());
        }
    }
}
