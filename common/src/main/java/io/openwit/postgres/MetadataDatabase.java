package io.openwit.postgres;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.openwit.model.FailureText;
import io.openwit.postgres.address.PostgresAddressException;
import io.openwit.postgres.address.PostgresConnector;
import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.postgresql.ds.PGSimpleDataSource;

/// The connection to the Postgres that holds OpenWit's metadata, used by [BatchTables], [PostgresBatchLookup] and
/// [ArchiveTables]. Thread-safe.
///
/// The constructor does not connect. Every call waits at most [#CONNECT_SECONDS] for a connection and [#ANSWER_SECONDS]
/// for an answer. It throws an [IOException] if Postgres cannot be reached, and leaves retries to the caller.
///
/// Every call is one transaction that sets its own limits, and leaves nothing in the session. A pooler such as
/// PgBouncer may therefore give each transaction another session.
///
/// Design note: this costs a read two more round trips. There is no faster mode for a direct connection, because the
/// node cannot detect a pooler.
public final class MetadataDatabase implements AutoCloseable {
    public static final int CONNECT_SECONDS = PostgresConnector.CONNECT_SECONDS;
    public static final int ANSWER_SECONDS = PostgresConnector.ANSWER_SECONDS;
    private static final int LOCK_SECONDS = 5;
    private static final int STATEMENT_SECONDS = ANSWER_SECONDS - 5;

    /// Postgres ends a transaction whose client is silent for this long. A process that is paused or cut off in a
    /// transaction would otherwise keep its locks, and its successor could never write. Below [#LOCK_SECONDS], so that
    /// the successor gets the lock at its first attempt.
    private static final int SILENT_SECONDS = LOCK_SECONDS - 1;

    /// Null if there is no Postgres to connect to. Then [#absence] says why.
    private final @Nullable PostgresConnector address;

    private final String absence;
    private final HikariDataSource pool;
    private final InFlightPostgresCalls calls = new InFlightPostgresCalls();

    /// The database that takes all calls in place of this one; null except after [#later].
    private final @Nullable Future<MetadataDatabase> starting;

    /// Whether the tables are known to have the right version. Any failure clears it, because afterwards another or an
    /// empty Postgres may answer.
    private volatile boolean prepared;

    /// Held while the tables are prepared.
    private final ReentrantLock preparing = new ReentrantLock();

    /// Why the latest attempt to prepare the tables has failed; null after a success.
    private volatile @Nullable IOException lastFailure;

    /// @param connectionString with the password, if one is needed
    /// @param maxConnections how many connections may be open at once; at least 1
    /// @throws MetastoreConfigException the string is malformed
    public MetadataDatabase(String connectionString, int maxConnections) throws MetastoreConfigException {
        this(parse(connectionString), maxConnections);
    }

    /// @param maxConnections how many connections may be open at once; at least 1
    public MetadataDatabase(PostgresConnector address, int maxConnections) {
        this.address = address;
        absence = "";
        starting = null;
        HikariConfig config = new HikariConfig();
        config.setPoolName("metastore");
        config.setDataSource(new Connections(address));
        config.setMaximumPoolSize(maxConnections);
        config.setMinimumIdle(0);
        config.setInitializationFailTimeout(-1);
        config.setConnectionTimeout(CONNECT_SECONDS * 1000L);
        config.setValidationTimeout(CONNECT_SECONDS * 500L);
        pool = new HikariDataSource(config);
    }

    private static PostgresConnector parse(String connectionString) throws MetastoreConfigException {
        try {
            return PostgresConnector.parse(connectionString, Optional.empty());
        } catch (PostgresAddressException e) {
            throw MetastoreConfigException.ofKey(String.valueOf(e.getMessage()));
        }
    }

    /// Gives the pool its connections.
    private static final class Connections extends PGSimpleDataSource {
        private final PostgresConnector address;

        Connections(PostgresConnector address) {
            this.address = address;
        }

        @Override
        public Connection getConnection() throws SQLException {
            return address.connect();
        }
    }

    /// A database that connects to nothing. Every call fails with an [IOException] that gives the reason.
    public static MetadataDatabase absent(String reason) {
        return new MetadataDatabase(reason, null);
    }

    /// A database whose Postgres is still starting. Each call first waits for `starting`, whose owner limits that time
    /// and closes its result.
    public static MetadataDatabase later(Future<MetadataDatabase> starting) {
        return new MetadataDatabase("Postgres is starting", starting);
    }

    private MetadataDatabase(String absence, @Nullable Future<MetadataDatabase> starting) {
        this.absence = absence;
        this.starting = starting;
        address = null;
        pool = new HikariDataSource();
    }

    private static MetadataDatabase await(Future<MetadataDatabase> starting) throws IOException {
        try {
            return starting.get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while Postgres starts", e);
        } catch (ExecutionException e) {
            throw new IOException("Postgres does not start: " + FailureText.of(e), e);
        }
    }

    /// @throws IOException there is no Postgres to connect to
    private PostgresConnector requireAddress() throws IOException {
        if (address == null) {
            throw new IOException(absence);
        }
        return address;
    }

    /// The calls that wait for Postgres. There are none while Postgres starts.
    public InFlightPostgresCalls calls() {
        return starting != null && starting.state() == Future.State.SUCCESS ? starting.resultNow().calls() : calls;
    }

    /// Host, port and database, without credentials, for messages.
    public String shown() {
        if (starting != null && starting.state() == Future.State.SUCCESS) {
            return starting.resultNow().shown();
        }
        return address == null ? "no address" : address.toString();
    }

    /// Connects once and migrates the tables to the version of this program. May be called again.
    ///
    /// @throws MetastoreConfigException the login is refused, rights are missing, or the tables are newer
    /// @throws IOException Postgres cannot be reached, or failed
    public void prepare() throws MetastoreConfigException, IOException {
        if (starting != null) {
            await(starting).prepare();
            return;
        }
        if (prepared) {
            return;
        }
        IOException earlier = lastFailure;
        try {
            preparing.lockInterruptibly();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while the tables in Postgres are prepared", e);
        }
        try {
            // Threads that have waited for an attempt share its failure. Otherwise each would wait for the time-outs of
            // all the others, and so would the stop of the node.
            IOException latest = lastFailure;
            if (latest != null && !latest.equals(earlier)) {
                throw new IOException(latest.getMessage(), latest);
            }
            if (!prepared) {
                migrate(requireAddress());
                lastFailure = null;
                prepared = true;
            }
        } finally {
            preparing.unlock();
        }
    }

    private void migrate(PostgresConnector server) throws MetastoreConfigException, IOException {
        // After a failover, the connections of the pool may lead to a server that has become a standby.
        pool.getHikariPoolMXBean().softEvictConnections();
        // A connection outside the pool. The pool reports a time-out where Postgres has given the reason for a refusal.
        try (InFlightPostgresCalls.Call call = calls.begin(); Connection connection = logIn(server, call)) {
            new PostgresMigrations(connection, shown()).run();
            connection.commit();
        } catch (SQLException e) {
            if (PostgresPrivilegeChecker.INSUFFICIENT_PRIVILEGE.equals(e.getSQLState())) {
                throw new MetastoreConfigException("Postgres at " + shown() + " rejects the tables: " + oneLine(e));
            }
            IOException failure = unreachable(e);
            lastFailure = failure;
            throw failure;
        }
    }

    /// Opens a connection and begins its transaction.
    private Connection logIn(PostgresConnector server, InFlightPostgresCalls.Call call)
            throws SQLException, MetastoreConfigException {
        try {
            Connection connection = call.connect(server::connect);
            try {
                int answerMillis = connection.getNetworkTimeout();
                // PgBouncer accepts a login also while its Postgres is away, and then lets the first statement wait.
                connection.setNetworkTimeout(Runnable::run, CONNECT_SECONDS * 1_000);
                connection.setReadOnly(false);
                begin(connection, server, ANSWER_SECONDS);
                connection.setNetworkTimeout(Runnable::run, answerMillis);
                return connection;
            } catch (SQLException e) {
                connection.close();
                throw e;
            }
        } catch (SQLException e) {
            Optional<MetastoreConfigException> refusal = PostgresLoginErrorExplainer.of(e, server);
            if (refusal.isPresent()) {
                throw refusal.get();
            }
            throw e;
        }
    }

    /// Checks that the user may create and drop the partitions of days, as an ingest node does.
    ///
    /// @return what is missing, with the statements that grant it
    public Optional<MetastoreConfigException> missingRightsForDays() throws IOException {
        return ask(connection -> {
            try {
                new PostgresPrivilegeChecker(connection, shown()).require(PostgresPrivilegeChecker.Use.DAYS);
                return Optional.empty();
            } catch (MetastoreConfigException e) {
                return Optional.of(e);
            }
        });
    }

    /// Statements that return a result.
    public interface Query<T> {
        T run(Connection connection) throws SQLException, SupersededNodeException;
    }

    /// Statements that return nothing.
    public interface Change {
        void run(Connection connection) throws SQLException, SupersededNodeException;
    }

    /// Runs statements that keep no writer waiting, in one transaction.
    ///
    /// @throws IOException Postgres cannot be reached, or failed
    public <T> T ask(Query<T> query) throws IOException {
        return transaction(query, ANSWER_SECONDS);
    }

    /// Runs the change in one transaction.
    ///
    /// @throws IOException Postgres cannot be reached, or failed
    public void change(Change change) throws IOException {
        changeAndAsk(connection -> {
            change.run(connection);
            return true;
        });
    }

    /// Runs the change in one transaction and returns its result.
    public <T> T changeAndAsk(Query<T> change) throws IOException {
        return transaction(change, SILENT_SECONDS);
    }

    private <T> T transaction(Query<T> statements, int silentSeconds) throws IOException {
        if (starting != null) {
            return await(starting).transaction(statements, silentSeconds);
        }
        PostgresConnector server = requireAddress();
        try (InFlightPostgresCalls.Call call = calls.begin();
                Connection connection = call.connect(pool::getConnection)) {
            try {
                begin(connection, server, silentSeconds);
                T answer = statements.run(connection);
                connection.commit();
                call.noteAnswer();
                return answer;
            } catch (SQLException | SupersededNodeException e) {
                rollback(connection, e);
                throw e;
            }
        } catch (SQLException e) {
            throw unreachable(e);
        }
    }

    /// Begins a transaction with its limits, and with the settings of the connection string.
    private static void begin(Connection connection, PostgresConnector server, int silentSeconds) throws SQLException {
        // A statement goes on in Postgres after its client has given up. Without limits it could hold locks for ever.
        Map<String, String> settings = new LinkedHashMap<>();
        settings.put("lock_timeout", LOCK_SECONDS + "s");
        settings.put("statement_timeout", STATEMENT_SECONDS + "s");
        settings.put("idle_in_transaction_session_timeout", silentSeconds + "s");
        settings.putAll(server.settings());
        connection.setAutoCommit(false);
        // A statement after a lock must see what the earlier holder wrote, whatever the default of the database is.
        try (PreparedStatement set = connection.prepareStatement("set transaction isolation level read committed;"
                + " select " + String.join(", ", Collections.nCopies(settings.size(), "set_config(?, ?, true)")))) {
            Stream<String> pairs = settings.keySet().stream().flatMap(name -> Stream.of(name, settings.get(name)));
            SqlWithParameters.bind(set, pairs.toArray()).execute();
        }
    }

    /// Closes the pool. Open calls, such as a long migration, fail at once, and so do all later calls.
    @Override
    public void close() {
        calls.abort();
        pool.close();
    }

    private static void rollback(Connection connection, Exception because) {
        try {
            connection.rollback();
        } catch (SQLException e) {
            because.addSuppressed(e);
        }
    }

    /// Converts nanoseconds since 1970 to microseconds, the precision of Postgres.
    public static OffsetDateTime time(long nanos) {
        return Instant.ofEpochSecond(0, nanos).truncatedTo(ChronoUnit.MICROS).atOffset(ZoneOffset.UTC);
    }

    private IOException unreachable(SQLException e) {
        prepared = false;
        Throwable cause = e;
        while (cause.getCause() instanceof SQLException deeper) {
            cause = deeper;
        }
        return new IOException("Postgres at " + shown() + ": " + oneLine(cause), e);
    }

    static String oneLine(Throwable e) {
        return FailureText.of(e).strip().replaceAll("\\s*\\R\\s*", " ");
    }
}
