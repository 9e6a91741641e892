package io.openwit.follower.output;

import io.openwit.base.deadletter.BatchLetter;
import io.openwit.base.deadletter.BatchLetters;
import io.openwit.follower.handoff.AnsweredBatches;
import io.openwit.follower.handoff.Resender;
import io.openwit.follower.handoff.select.Selection;
import io.openwit.wire.columnar.Schemas;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/// A storage endpoint or an output to which a replay sends.
///
/// @param selection the rows that it gets
/// @param connector called when the first batch is owed; the connection sends all rows that it is given
/// @param answered the batches that it has taken in earlier replays, for a recipient that would store them again
public record CopyTarget(
        Selection selection, Connector connector, Optional<AnsweredBatches> answered, RefusedRows refusals) {
    /// A recipient that drops the batches which it has, or whose answers are not kept.
    public static CopyTarget of(Selection selection, Connector connector, RefusedRows refusals) {
        return new CopyTarget(selection, connector, Optional.empty(), refusals);
    }

    /// A recipient to which no way leads. A replay fails if it owes it a batch.
    public static CopyTarget closed(String why) {
        return of(Selection.ALL, () -> {
            throw new IOException(why);
        }, (_, _) -> false);
    }

    public CopyTarget remembering(AnsweredBatches state) {
        return new CopyTarget(selection, connector, Optional.of(state), refusals);
    }

    public interface Connector {
        Resender connect() throws IOException;
    }

    /// Takes the rows that the recipient has refused.
    public interface RefusedRows {
        /// Called once for each refused batch.
        ///
        /// @param sealed dictionaries and a record batch
        /// @return whether the rows are kept elsewhere from now on, so that no later replay owes them
        /// @throws IOException the replay ends
        boolean take(BatchLetter letter, ByteBuffer sealed) throws IOException;

        static RefusedRows keptIn(BatchLetters letters) {
            return (letter, sealed) -> {
                ByteBuffer schema = ByteBuffer.wrap(Schemas.schemaMessage(letter.signal()));
                if (!letters.keep(letter, schema, sealed.duplicate(), ByteBuffer.wrap(Schemas.endMark()))) {
                    throw new IOException(letter.reason() + "; the dead letters are full: see deadletter.max_bytes");
                }
                return true;
            };
        }
    }
}
