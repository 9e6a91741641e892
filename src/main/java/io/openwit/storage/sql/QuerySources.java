package io.openwit.storage.sql;

import io.openwit.base.model.Signal;
import java.util.Optional;

/// The files that one query reads. They have each row once that was acknowledged before, and are kept until this is
/// closed. Used by one thread.
interface QuerySources extends AutoCloseable {
    /// The statement that creates the view of a signal.
    String viewStatement(Engine engine, Signal signal, NeededTimes times);

    /// Why the answer may lack rows.
    Optional<String> warning();

    /// Looks for the damaged file after the engine has failed to read one.
    ///
    /// @param message of the engine; a file that it names is checked first
    /// @throws QueryFailedException a file is damaged
    void findDamage(String message) throws QueryFailedException;

    @Override
    void close();
}
