package io.openwit.storage.sql;

import io.openwit.model.FailureText;
import io.openwit.model.Signal;
import io.openwit.storage.files.StorageOnDisk;
import io.openwit.storage.parquet.CaselessWord;
import io.openwit.storage.parquet.ParquetWordSearch;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Leaves files out of a query whose first line names words that each of its rows has. Thread-safe.
///
/// The line is internal to the console's Find. Blanks separate its words, which apply to all views of the statement.
///
/// Design note: decoding the rows takes five times the CPU time of looking for the words in a file's pages. In a lake,
/// a tenant gets no such help, which would reveal the words of other tenants.
final class WordHints {
    private static final Logger LOG = Logger.getLogger(WordHints.class.getName());
    private static final Pattern HINT = Pattern.compile("-- openwit:words ([^\\r\\n]{1,300})");
    private static final int MAX_WORDS = 4;

    /// After one part in so many of a query's time, the engine gets all further files.
    private static final int TIME_PARTS = 8;

    private final StorageOnDisk store;

    /// One file is searched at a time, which limits the heap.
    private final ReentrantLock turn = new ReentrantLock(true);

    WordHints(StorageOnDisk store) {
        this.store = store;
    }

    /// Tells whether the statement may need a file of a view.
    Predicate<Path> filesFor(String sql, Signal signal, QueryTimeRange needed) {
        Matcher hint = HINT.matcher(sql);
        if (!hint.lookingAt()) {
            return _ -> true;
        }
        List<CaselessWord> words = Stream.of(hint.group(1).split(" ")).limit(MAX_WORDS).map(CaselessWord::new).toList();
        QueryTimeRange.Period time = needed.periodOfRows(signal);
        long endNanos = store.clocks.monotonicNanos() + store.config.queryTimeout().toNanos() / TIME_PARTS;
        ParquetWordSearch search = new ParquetWordSearch(words, signal, time.from(), time.to(),
                () -> store.clocks.monotonicNanos() < endNanos);
        return file -> !search.hasTime().getAsBoolean() || mayMatch(search, file);
    }

    private boolean mayMatch(ParquetWordSearch search, Path file) {
        turn.lock();
        try {
            return search.mayMatch(store.layout.disk(), file);
        } catch (IOException e) {
            // The engine then reads the file, and finds any damage that concerns the query.
            LOG.log(Level.FINE, "{0} is not searched for words: {1}", new Object[] {file, FailureText.of(e)});
            return true;
        } finally {
            turn.unlock();
        }
    }
}
