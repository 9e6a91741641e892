package io.openwit.storage;

import static io.openwit.storage.QueryFailedException.Reason.BUSY;
import static io.openwit.storage.QueryFailedException.Reason.FAILED;
import static io.openwit.storage.QueryFailedException.Reason.FORBIDDEN;
import static io.openwit.storage.QueryFailedException.Reason.INVALID;
import static io.openwit.storage.QueryFailedException.Reason.TOO_LARGE;

import io.openwit.model.Clocks;
import io.openwit.model.Signal;
import io.openwit.telemetry.Metrics;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Collectors;
import org.apache.arrow.memory.BufferAllocator;
import org.duckdb.DuckDBConnection;

/// Runs SQL over the Parquet files and the landing files. Thread-safe.
///
/// Each query reads one consistent snapshot and sees each row once. The snapshot is taken under the same lock under which
/// rows move from a landing file to Parquet, and from several Parquet files to a merged one. The files that a query reads
/// are kept until the query has ended.
final class SqlStore implements SqlQuery, AutoCloseable {
    private static final Logger LOG = Logger.getLogger(SqlStore.class.getName());
    /// Maximum length of a statement. The engine's parser recurses without a limit, and a stack overflow ends the
    /// process. That happens at 4,000 nested subqueries or 10,000 repetitions of `describe`. This limit and
    /// [#MAX_BRACKETS] stay well below that.
    private static final int MAX_SQL_CHARS = 32 << 10;

    /// Maximum number of opening brackets in a statement, nested or not.
    private static final int MAX_BRACKETS = 1000;

    private final StorageConfig config;
    private final Path parquet;
    private final Path temporary;
    private final Catalogue catalogue;
    private final Clocks clocks;
    private final BufferAllocator allocator;
    private final Semaphore slots;

    private final ReentrantLock lock = new ReentrantLock();
    private final Set<Snapshot> running = new HashSet<>();
    private final LandedCopies copies;
    private Engine engine;
    private boolean closed;
    private volatile boolean stopping;

    SqlStore(
            StorageConfig config,
            Path parquet,
            Path temporary,
            Catalogue catalogue,
            Clocks clocks,
            BufferAllocator allocator,
            Metrics metrics)
            throws SQLException, IOException {
        this.config = config;
        this.parquet = parquet;
        this.temporary = temporary;
        this.catalogue = catalogue;
        this.clocks = clocks;
        this.allocator = allocator;
        this.slots = new Semaphore(config.maxQueries());
        this.copies = new LandedCopies(temporary, metrics);
        this.engine = open();
    }

    private Engine open() throws SQLException, IOException {
        return Engine.open(config, parquet, temporary);
    }

    @Override
    public void query(String sql, Visible visible, RowSink sink) throws QueryFailedException, IOException {
        if (sql.length() > MAX_SQL_CHARS) {
            throw new QueryFailedException(INVALID, "the statement has more than " + MAX_SQL_CHARS + " characters");
        }
        if (sql.chars().filter(c -> c == '(' || c == '[' || c == '{').count() > MAX_BRACKETS) {
            throw new QueryFailedException(INVALID, "the statement has more than " + MAX_BRACKETS + " brackets");
        }
        long deadline = clocks.monotonicNanos() + config.queryTimeout().toNanos();
        takeSlot();
        Engine current = current();
        try {
            SqlStatement statement = read(current, sql);
            try (Snapshot snapshot = snapshot(statement.views());
                    DuckDBConnection connection = current.connect()) {
                // One transaction, in which `now()` is always the same.
                connection.setAutoCommit(false);
                Map<Signal, NeededTimes> needed = statement.needed(connection);
                for (Signal signal : statement.views()) {
                    NeededTimes its = needed.getOrDefault(signal, NeededTimes.ALL);
                    Engine.execute(connection, snapshot.viewStatement(current, signal, visible, its));
                }
                answer(connection, statement, deadline, sink);
            }
        } catch (SQLException e) {
            replaceIfLost(current, e);
            throw failed(e, deadline);
        } finally {
            slots.release();
        }
    }

    private void takeSlot() throws QueryFailedException {
        try {
            if (slots.tryAcquire(config.queryTimeout().toNanos(), TimeUnit.NANOSECONDS)) {
                return;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        throw new QueryFailedException(BUSY, config.maxQueries() + " queries are already running; try again later");
    }

    private Engine current() throws QueryFailedException {
        lock.lock();
        try {
            if (closed) {
                throw new QueryFailedException(FAILED, "storage is stopping");
            }
            return engine;
        } finally {
            lock.unlock();
        }
    }

    private static SqlStatement read(Engine engine, String sql) throws SQLException, QueryFailedException {
        try (DuckDBConnection connection = engine.connect()) {
            return SqlStatement.read(connection, sql);
        }
    }

    /// The files that a query reads. They are kept until it has ended.
    private final class Snapshot implements AutoCloseable {
        private final List<ParquetFile> files;

        /// Copies of the rows that are not in [#files].
        private final Map<Signal, List<LandedCopies.Copy>> landed = new EnumMap<>(Signal.class);

        /// Called under the lock.
        Snapshot(List<ParquetFile> files) {
            this.files = files;
            running.add(this);
        }

        /// Adds the rows of a landing file. Called under the lock.
        void add(LandedFile segment, Signal signal) throws IOException {
            landed.computeIfAbsent(signal, absent -> new ArrayList<>()).addAll(copies.hold(segment, signal));
        }

        String viewStatement(Engine of, Signal signal, Visible visible, NeededTimes needed) {
            List<ParquetFile> its =
                    files.stream().filter(file -> file.signal() == signal).toList();
            return of.viewStatement(signal, its, landed.getOrDefault(signal, List.of()), visible, needed);
        }

        @Override
        public void close() {
            lock.lock();
            try {
                running.remove(this);
                landed.values().forEach(copies::release);
            } finally {
                lock.unlock();
            }
        }
    }

    private Snapshot snapshot(Set<Signal> signals) throws QueryFailedException {
        lock.lock();
        Catalogue.View stored = catalogue.view();
        Snapshot snapshot = new Snapshot(stored.files());
        try {
            if (closed) {
                throw new IOException("storage is stopping");
            }
            for (LandedFile segment : stored.pending()) {
                for (Signal signal : signals) {
                    snapshot.add(segment, signal);
                }
            }
            return snapshot;
        } catch (IOException | RuntimeException e) {
            snapshot.close();
            LOG.log(Level.WARNING, "landed rows cannot be read: {0}", e.getMessage());
            throw new QueryFailedException(FAILED, "storage cannot read its landing files: " + e.getMessage(), e);
        } finally {
            lock.unlock();
        }
    }

    private void answer(DuckDBConnection connection, SqlStatement query, long deadline, RowSink sink)
            throws SQLException, IOException, QueryFailedException {
        try (Statement statement = connection.createStatement()) {
            long secondsLeft = TimeUnit.NANOSECONDS.toSeconds(deadline - clocks.monotonicNanos());
            statement.setQueryTimeout((int) Math.max(1, secondsLeft));
            try (ResultSet result = statement.executeQuery(query.text())) {
                ResultRows rows = new ResultRows(allocator, result, query.localTimes());
                long left = config.maxQueryRows();
                left -= rows.copyTo(sink, left, () -> clocks.monotonicNanos() > deadline);
                if (left < 0) {
                    throw new QueryFailedException(
                            TOO_LARGE, "the result has more than " + config.maxQueryRows() + " rows; use LIMIT");
                }
            }
        }
    }

    private QueryFailedException failed(SQLException e, long deadline) {
        String message = SqlGuard.oneLine(String.valueOf(e.getMessage()));
        if (clocks.monotonicNanos() > deadline || message.startsWith("INTERRUPT")) {
            return new QueryFailedException(
                    TOO_LARGE,
                    "the query took longer than " + config.queryTimeout().toSeconds() + " s and was stopped",
                    e);
        }
        if (message.startsWith("Out of Memory")) {
            return new QueryFailedException(
                    TOO_LARGE, "the query needs more memory than the SQL engine may use (" + config.sqlMemoryBytes()
                            + " bytes)", e);
        }
        if (message.startsWith("Permission Error")) {
            return new QueryFailedException(FORBIDDEN, message, e);
        }
        if (Engine.isFatal(e) || message.startsWith("IO Error")) {
            LOG.log(Level.WARNING, "query failed: {0}", message);
            return new QueryFailedException(FAILED, "storage failed: " + message, e);
        }
        return new QueryFailedException(INVALID, message, e);
    }

    /// Makes the threads that write Parquet files give up. A large file can take longer than the time allowed for a
    /// shutdown. No data is lost: the source files are still there.
    void stopWriting() {
        stopping = true;
    }

    /// Whether the writing of Parquet files has been stopped.
    boolean isStopping() {
        return stopping;
    }

    /// Replaces Parquet files by their successors, for all queries that start after this call.
    void replace(List<ParquetFile> old, List<ParquetFile> successors) {
        lock.lock();
        try {
            catalogue.replace(old, successors);
        } finally {
            lock.unlock();
        }
    }

    /// Whether a running query may read one of these files.
    boolean reads(List<ParquetFile> files) {
        Set<Path> paths = files.stream().map(ParquetFile::path).collect(Collectors.toSet());
        lock.lock();
        try {
            return running.stream()
                    .anyMatch(query -> query.files.stream().anyMatch(file -> paths.contains(file.path())));
        } finally {
            lock.unlock();
        }
    }

    /// Replaces a landing file by its Parquet files, for all queries that start after this call.
    void converted(LandedFile segment, List<ParquetFile> files) {
        lock.lock();
        try {
            catalogue.converted(segment.number(), files);
            copies.converted(segment);
        } finally {
            lock.unlock();
        }
    }

    private void replaceIfLost(Engine lost, SQLException e) {
        if (Engine.isFatal(e)) {
            lock.lock();
            try {
                replace(lost, e);
            } finally {
                lock.unlock();
            }
        }
    }

    /// Called under the lock. Queries that run in the old engine may still finish, and its memory is freed with the
    /// last of them.
    private void replace(Engine lost, SQLException cause) {
        if (engine != lost || closed) {
            return;
        }
        LOG.log(Level.WARNING, "SQL engine replaced: cause={0}", SqlGuard.oneLine(String.valueOf(cause.getMessage())));
        try {
            engine = open();
            lost.close();
        } catch (SQLException | IOException e) {
            LOG.log(Level.SEVERE, "SQL engine cannot be opened: {0}", e.getMessage());
        }
    }

    @Override
    public void close() throws SQLException {
        lock.lock();
        try {
            if (!closed) {
                closed = true;
                copies.close();
                engine.close();
            }
        } finally {
            lock.unlock();
        }
    }
}
