package io.openwit.follower.output;

import io.openwit.base.deadletter.BatchLetter;
import io.openwit.base.deadletter.BatchLetters;
import io.openwit.follower.handoff.LetterStream;
import io.openwit.follower.handoff.select.Selection;
import io.openwit.follower.resend.AnsweredBatches;
import io.openwit.follower.resend.Target;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/// A storage endpoint or an output of a node that recovers from the copy of its WAL.
///
/// @param answered the batches that it has taken in earlier replays, for a recipient that would store them again
public record CopyTarget(Target way, Optional<AnsweredBatches> answered, RefusedRows refusals) {
    static CopyTarget of(Selection selection, Target.Connector connector, BatchLetters letters) {
        return new CopyTarget(new Target(selection, connector), Optional.empty(), (letter, sealed) -> {
            if (!letters.keep(letter, LetterStream.of(letter.signal(), sealed))) {
                throw new IOException(letter.reason() + "; the dead letters are full: see deadletter.max_bytes");
            }
        });
    }

    /// As [Target#closed].
    public static CopyTarget closed(String why) {
        return new CopyTarget(Target.closed(why), Optional.empty(), (_, _) -> {});
    }

    public CopyTarget remembering(AnsweredBatches state) {
        return new CopyTarget(way, Optional.of(state), refusals);
    }

    /// Keeps the rows that the recipient has refused, so that no later replay owes them.
    public interface RefusedRows {
        /// @param sealed dictionaries and a record batch
        /// @throws IOException the replay ends
        void keep(BatchLetter letter, ByteBuffer sealed) throws IOException;
    }
}
