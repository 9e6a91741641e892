package io.openwit.metastore;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.FlywayException;
import org.flywaydb.core.api.MigrationInfo;
import org.flywaydb.core.api.MigrationInfoService;
import org.flywaydb.core.api.MigrationState;
import org.jspecify.annotations.Nullable;
import org.postgresql.ds.PGSimpleDataSource;

/// The connection to the Postgres that holds OpenWit's metadata, used by [BatchTables], [BatchFinder] and
/// [ArchiveTables]. Thread-safe.
///
/// The constructor does not connect. Every call waits at most [#CONNECT_SECONDS] for a connection and [#ANSWER_SECONDS]
/// for an answer. It throws an [IOException] if Postgres cannot be reached, and leaves retries to the caller.
public final class MetadataDatabase implements AutoCloseable {
    public static final int CONNECT_SECONDS = 5;
    public static final int ANSWER_SECONDS = 30;
    private static final int LOCK_SECONDS = 5;
    private static final int STATEMENT_SECONDS = ANSWER_SECONDS - 5;

    /// Postgres ends a transaction whose client is silent for this long. A process that is paused or cut off in a
    /// transaction would otherwise keep its locks, and its successor could never write. Below [#LOCK_SECONDS], so that
    /// the successor gets the lock at its first attempt.
    private static final int SILENT_SECONDS = LOCK_SECONDS - 1;

    private static final String SCHEMA_HISTORY = "openwit_schema_history";
    private static final String CONTROL_TABLES = script("/db/control.sql");

    /// The time limit of a migration, which may have to rewrite every row.
    private static final int MIGRATION_SECONDS = 3_600;

    /// Null if there is no Postgres to connect to. Then [#absence] says why.
    private final @Nullable PostgresAddress address;

    private final String absence;
    private final HikariDataSource pool;

    /// The database that takes all calls in place of this one; null except after [#later].
    private final @Nullable Future<MetadataDatabase> starting;

    /// Whether the tables are known to have the right version. Any failure clears it, because afterwards another or an
    /// empty Postgres may answer.
    private volatile boolean prepared;

    /// @param connectionString `postgresql://user:password@host:port/db?option=value` or JDBC's form
    /// @param maxConnections how many connections may be open at once; at least 1
    /// @throws MetastoreConfigException the string is malformed
    public MetadataDatabase(String connectionString, int maxConnections) throws MetastoreConfigException {
        address = PostgresAddress.parse(connectionString);
        absence = "";
        starting = null;
        HikariConfig config = new HikariConfig();
        config.setPoolName("metastore");
        config.setJdbcUrl(address.url());
        config.setDataSourceProperties(properties(address));
        config.setMaximumPoolSize(maxConnections);
        config.setMinimumIdle(0);
        config.setInitializationFailTimeout(-1);
        config.setConnectionTimeout(CONNECT_SECONDS * 1000L);
        config.setValidationTimeout(CONNECT_SECONDS * 500L);
        // A statement goes on in Postgres after its client has given up. Without time-outs it could hold locks for
        // ever.
        config.setConnectionInitSql(
                "set lock_timeout = '" + LOCK_SECONDS + "s'; set statement_timeout = '" + STATEMENT_SECONDS + "s'");
        pool = new HikariDataSource(config);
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
            throw new IOException("Postgres does not start: " + e.getCause(), e);
        }
    }

    /// @throws IOException there is no Postgres to connect to
    private PostgresAddress requireAddress() throws IOException {
        if (address == null) {
            throw new IOException(absence);
        }
        return address;
    }

    private static Properties properties(PostgresAddress address) {
        Properties properties = new Properties();
        String user = address.user();
        String password = address.password();
        if (user != null) {
            properties.setProperty("user", user);
        }
        if (password != null) {
            properties.setProperty("password", password);
        }
        properties.setProperty("ApplicationName", "openwit");
        properties.setProperty("connectTimeout", Integer.toString(CONNECT_SECONDS));
        properties.setProperty("loginTimeout", Integer.toString(CONNECT_SECONDS));
        properties.setProperty("socketTimeout", Integer.toString(ANSWER_SECONDS));
        properties.setProperty("tcpKeepAlive", "true");
        properties.setProperty("reWriteBatchedInserts", "true");
        return properties;
    }

    /// Host, port and database, without credentials, for messages.
    public String shown() {
        if (starting != null && starting.state() == Future.State.SUCCESS) {
            return starting.resultNow().shown();
        }
        return address == null ? "no address" : address.shown();
    }

    /// Connects once and migrates the tables to the version of this program. May be called again.
    ///
    /// @throws MetastoreConfigException credentials or database are refused, or the tables are newer than this program
    /// @throws IOException Postgres cannot be reached, or failed
    public synchronized void prepare() throws MetastoreConfigException, IOException {
        if (starting != null) {
            await(starting).prepare();
            return;
        }
        if (prepared) {
            return;
        }
        PostgresAddress server = requireAddress();
        // A connection outside the pool. The pool reports a time-out where Postgres has given the reason for a refusal.
        try (Connection first = DriverManager.getConnection(server.url(), properties(server))) {
            if (!first.isValid(CONNECT_SECONDS)) {
                throw new SQLException("it accepts connections but does not answer");
            }
        } catch (SQLException e) {
            String state = e.getSQLState() == null ? "" : e.getSQLState();
            if (state.startsWith("28") || state.equals("3D000")) {
                throw new MetastoreConfigException(
                        "metastore.postgres.connection_string: Postgres at " + shown() + " refuses the connection: "
                                + oneLine(e));
            }
            throw unreachable(e);
        }
        try {
            migrate(server);
        } catch (FlywayException e) {
            throw new IOException("Postgres at " + shown() + ": the tables cannot be migrated: " + oneLine(e), e);
        }
        createControlTables();
        prepared = true;
    }

    private void migrate(PostgresAddress server) throws MetastoreConfigException {
        MigrationInfoService info = flyway(pool).info();
        MigrationInfo newest = null;
        for (MigrationInfo applied : info.applied()) {
            if (applied.getState() == MigrationState.FUTURE_SUCCESS) {
                newest = applied;
            }
        }
        if (newest != null) {
            throw new MetastoreConfigException("Postgres at " + shown() + " holds tables of version "
                    + newest.getVersion() + ", made by a newer OpenWit: start that version or a later one");
        }
        flyway(info.pending().length == 0 ? pool : patient(server)).migrate();
    }

    private void createControlTables() throws IOException {
        change(connection -> {
            try (Statement statement = connection.createStatement()) {
                try (ResultSet found = statement.executeQuery("select to_regclass('openwit_drains')")) {
                    if (found.next() && found.getString(1) != null) {
                        return; // the user may lack the right to create tables
                    }
                }
                statement.execute(CONTROL_TABLES);
            }
        });
    }

    /// The text of a resource with SQL.
    static String script(String path) {
        try (InputStream in = MetadataDatabase.class.getResourceAsStream(path)) {
            return new String(Objects.requireNonNull(in).readAllBytes(), UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException("this program is incomplete", e);
        }
    }

    private static Flyway flyway(DataSource source) {
        return Flyway.configure(MetadataDatabase.class.getClassLoader())
                .dataSource(source)
                .locations("classpath:db/migration")
                .table(SCHEMA_HISTORY)
                .baselineOnMigrate(true)
                .baselineVersion("0")
                .load();
    }

    /// A data source that waits for an answer as long as a migration may take.
    private static DataSource patient(PostgresAddress server) {
        PGSimpleDataSource source = new PGSimpleDataSource();
        source.setURL(server.url());
        try {
            for (String name : properties(server).stringPropertyNames()) {
                source.setProperty(name, properties(server).getProperty(name));
            }
            source.setSocketTimeout(MIGRATION_SECONDS);
        } catch (SQLException e) {
            throw new IllegalStateException("a property that the pool accepts was refused", e);
        }
        return source;
    }

    /// Statements that return a result.
    interface Query<T> {
        T run(Connection connection) throws SQLException, StaleNodeException;
    }

    /// Statements that return nothing.
    interface Change {
        void run(Connection connection) throws SQLException, StaleNodeException;
    }

    /// @throws IOException Postgres cannot be reached, or failed
    <T> T ask(Query<T> query) throws IOException {
        if (starting != null) {
            return await(starting).ask(query);
        }
        requireAddress();
        try (Connection connection = pool.getConnection()) {
            return query.run(connection);
        } catch (SQLException e) {
            throw unreachable(e);
        }
    }

    /// Runs the change in one transaction.
    ///
    /// @throws IOException Postgres cannot be reached, or failed
    void change(Change change) throws IOException {
        changeAndAsk(connection -> {
            change.run(connection);
            return true;
        });
    }

    /// Runs the change in one transaction and returns its result.
    <T> T changeAndAsk(Query<T> change) throws IOException {
        return ask(connection -> {
            connection.setAutoCommit(false);
            try (Statement limit = connection.createStatement()) {
                limit.execute("set local idle_in_transaction_session_timeout = '" + SILENT_SECONDS + "s'");
                T answer = change.run(connection);
                connection.commit();
                return answer;
            } catch (SQLException | StaleNodeException e) {
                rollback(connection, e);
                throw e;
            }
        });
    }

    @Override
    public void close() {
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
    static OffsetDateTime time(long nanos) {
        return Instant.ofEpochSecond(Math.floorDiv(nanos, 1_000_000_000L), Math.floorMod(nanos, 1_000_000_000L))
                .truncatedTo(ChronoUnit.MICROS)
                .atOffset(ZoneOffset.UTC);
    }

    private IOException unreachable(SQLException e) {
        prepared = false;
        Throwable cause = e;
        while (cause.getCause() instanceof SQLException deeper) {
            cause = deeper;
        }
        return new IOException("Postgres at " + shown() + ": " + oneLine(cause), e);
    }

    private static String oneLine(Throwable e) {
        String message = e.getMessage() == null ? e.getClass().getSimpleName() : e.getMessage();
        return message.strip().replaceAll("\\s*\\R\\s*", " ");
    }
}
