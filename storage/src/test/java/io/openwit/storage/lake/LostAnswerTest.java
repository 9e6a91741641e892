package io.openwit.storage.lake;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.openwit.model.NodeId;
import io.openwit.model.Signal;
import io.openwit.net.CutProxy;
import io.openwit.postgres.MetadataDatabase;
import io.openwit.storage.RunningStorage;
import io.openwit.storage.SealedLogs;
import io.openwit.storage.SteppedStore;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Postgres has committed a transaction, and the node does not learn of it.
@Tag(Effort.SLOW)
class LostAnswerTest {
    private static final int ROWS = 10;

    /// Holds the COMMIT of a change to a table for as long as the test has the advisory lock 1.
    private static final String HOLD = """
            create function hold() returns trigger language plpgsql set lock_timeout = 0
                as 'begin perform pg_advisory_xact_lock(1); return null; end';
            create constraint trigger hold after insert or update on %s initially deferred
                for each row execute function hold()""";

    @TempDir
    Path dir;

    private TestLake lake;
    private CutProxy proxy;
    private MetadataDatabase behindProxy;
    private Lake node;

    @BeforeEach
    void open() throws Exception {
        lake = TestLake.inDirectory(dir.resolve("lake"));
        int port = URI.create(lake.postgres).getPort();
        proxy = new CutProxy(port);
        behindProxy = new MetadataDatabase(lake.postgres.replace(":" + port + "/", ":" + proxy.port() + "/"), 1);
        node = Lake.open(new NodeId("s1"), lake.config, lake.lake.objects(), behindProxy, RunningStorage.CLOCKS);
    }

    @AfterEach
    void close() throws IOException {
        behindProxy.close();
        proxy.close();
        lake.close();
    }

    @Test
    void commitToTheCatalogLeavesTheTableReadableAndIsNotRepeated() throws Exception {
        SteppedPublisher publisher = new SteppedPublisher(lake.lake);
        LakeCommitter committer =
                new LakeCommitter(node, RunningStorage.CLOCKS, new Random(), publisher.process.telemetry);
        publisher.publish(new SteppedStore.Rows(1, "acme", SealedLogs.MIDNIGHT, ROWS).from("n1"));

        Future<Boolean> commit = loseAnswer("iceberg_tables", () -> committer.commit(Signal.LOGS));

        assertThatThrownBy(commit::get).hasCauseInstanceOf(IOException.class);
        assertThat(lake.rows(Signal.LOGS)).isEqualTo(ROWS);
        publisher.publish(new SteppedStore.Rows(2, "acme", SealedLogs.MIDNIGHT, ROWS).from("n1"));
        committer.commit(Signal.LOGS);
        assertThat(lake.rows(Signal.LOGS)).isEqualTo(2 * ROWS);
    }

    @Test
    void publishKeepsItsFilesAndIsNotRepeated() throws Exception {
        lake.commit();
        SteppedPublisher publisher = new SteppedPublisher(node);
        publisher.process.stage(new SteppedStore.Rows(1, "acme", SealedLogs.MIDNIGHT, ROWS));

        Future<Boolean> conversion = loseAnswer("openwit_lake_files", publisher::convert);

        assertThat(conversion.get()).isFalse();
        assertThat(publisher.convert()).isTrue();
        lake.commit();
        assertThat(lake.rows(Signal.LOGS)).isEqualTo(ROWS);
        assertThat(RunningStorage.files(dir, ".parquet")).hasSize(1);
    }

    /// Ends the connection of the work while Postgres commits its change to this table.
    private Future<Boolean> loseAnswer(String table, Callable<Boolean> work) throws IOException {
        lake.database.changeAndAsk(connection -> execute(connection, HOLD.formatted(table)));
        FutureTask<Boolean> task = new FutureTask<>(work);
        lake.database.changeAndAsk(connection -> {
            execute(connection, "set local idle_in_transaction_session_timeout = 0; select pg_advisory_xact_lock(1)");
            Thread.ofPlatform().start(task);
            await().atMost(Duration.ofMinutes(2)).until(() -> isAwaited(connection));
            assertThatCode(proxy::endConnections).doesNotThrowAnyException();
            return true;
        });
        // The lock is free again when the held transaction has ended.
        lake.database.changeAndAsk(connection -> execute(connection, "select pg_advisory_xact_lock(1)"));
        return task;
    }

    private static boolean execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            return statement.execute(sql);
        }
    }

    private static boolean isAwaited(Connection holder) throws SQLException {
        try (Statement statement = holder.createStatement();
                ResultSet waiting = statement.executeQuery(
                        "select from pg_locks where not granted and pg_backend_pid() = any (pg_blocking_pids(pid))")) {
            return waiting.next();
        }
    }
}
