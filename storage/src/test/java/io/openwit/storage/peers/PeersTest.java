package io.openwit.storage.peers;

import static io.openwit.storage.sql.QueriedLake.ROWS;
import static io.openwit.storage.sql.QueriedLake.countAndWarning;
import static io.openwit.storage.sql.QueriedLake.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.openwit.columnar.BatchSealer;
import io.openwit.columnar.OpenBatchColumns;
import io.openwit.columnar.RandomRows;
import io.openwit.model.NodeId;
import io.openwit.model.Signal;
import io.openwit.postgres.SqlWithParameters;
import io.openwit.simulation.SimulatedDisk;
import io.openwit.storage.RunningStorage;
import io.openwit.storage.SealedLogs;
import io.openwit.storage.SteppedStore;
import io.openwit.storage.StorageNodeTest;
import io.openwit.storage.StorageSetup;
import io.openwit.storage.config.QueryPeerConfig;
import io.openwit.storage.files.StorageOnDisk;
import io.openwit.storage.lake.ledger.StoragePeerTable;
import io.openwit.storage.lake.ledger.StoragePeerTable.Peer;
import io.openwit.storage.sql.QueriedLake;
import io.openwit.storage.sql.QueryFailedException;
import io.openwit.storage.sql.QueryScope;
import io.openwit.testing.Effort;
import io.openwit.testing.TestClocks;
import io.openwit.tls.Authority;
import io.openwit.tls.ClientTls;
import io.openwit.tls.NodeCertificates;
import io.openwit.tls.ServerTls;
import io.openwit.tls.ServerTls.ClientCertificates;
import io.openwit.tls.TlsFiles;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag(Effort.WIDE)
class PeersTest {
    private static final String SILENT = ": the answer may lack the newest rows of storage nodes that do not answer: ";
    private static final String REMEDY =
            " (start them, or run `openwit lake forget NODE` for a node that is gone for good)";

    @TempDir
    Path dir;

    private QueriedLake nodes;
    private StoragePeerTable table;

    @BeforeEach
    void start() throws Exception {
        nodes = new QueriedLake(dir);
        table = nodes.lake.lake.ledger().peers();
    }

    @AfterEach
    void stop() throws IOException {
        nodes.close();
    }

    @Test
    void stoppedNodeIsNamedOnlyWhileItMayHaveStagedRows() throws Exception {
        RunningStorage s1 = nodes.start("s1");
        RunningStorage s2 = nodes.start("s2");
        put(s2, "n1", 1);

        nodes.stop(s2);
        assertThat(countAndWarning(s1)).isEqualTo(0 + SILENT + "s2" + REMEDY);

        s2 = nodes.start("s2");
        assertThat(countAndWarning(s1)).isEqualTo("" + ROWS);
        assertThat(RunningStorage.files(dir.resolve("s1/tmp"), ".parquet")).isEmpty();

        s2.convertAll();
        nodes.stop(s2);
        assertThat(countAndWarning(s1)).isEqualTo("" + ROWS);
    }

    @Test
    void nodeThatHangsIsNamedUntilItIsForgotten() throws Exception {
        QueryPeerConfig impatient = new QueryPeerConfig("127.0.0.1", 0, Optional.empty(), Duration.ofMillis(200));
        RunningStorage s1 = nodes.start("s1", nodes.config("s1").withPeers(impatient), Optional.empty());
        try (ServerSocket hanging = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
            table.announce(new Peer(new NodeId("s9"), "127.0.0.1", hanging.getLocalPort(), false, "secret"));

            setLastSeen("s9", "2000-01-01");
            assertThat(countAndWarning(s1)).isEqualTo(0 + SILENT + "s9" + REMEDY);

            table.forget(new NodeId("s9"));
            assertThat(countAndWarning(s1)).isEqualTo("0");
        }
    }

    @Test
    void goneNodeStaysKnownHoweverLongItIsSilent() throws Exception {
        TestClocks clocks = new TestClocks(SealedLogs.MIDNIGHT);
        StorageOnDisk store =
                new SteppedStore(new SimulatedDisk(1), RunningStorage.config(SteppedStore.ROOT), clocks, 1).store;
        table.announce(new Peer(new NodeId("s9"), "127.0.0.1", 0, false, "secret"));
        setLastSeen("s9", "2000-01-01");
        StoragePeerAnnouncer announcer = new StoragePeerAnnouncer(store, nodes.lake.lake, new Random(1), Runnable::run);
        announcer.open(0);

        for (int step = 0; step < 10; step++) {
            clocks.advanceMillis(30_000);
            announcer.step();
        }

        assertThat(table.all()).extracting(Peer::node)
                .containsExactlyInAnyOrder(nodes.lake.lake.node(), new NodeId("s9"));
    }

    @Test
    void runningOrUnknownNodeCannotBeForgotten() throws Exception {
        table.announce(new Peer(new NodeId("s9"), "127.0.0.1", 0, false, "secret"));

        assertThatThrownBy(() -> table.forget(new NodeId("s9"))).hasMessageStartingWith("s9 was running");
        assertThatThrownBy(() -> table.forget(new NodeId("s8"))).hasMessage("the lake knows no storage node s8");
        assertThat(table.all()).hasSize(1);
    }

    private void setLastSeen(String node, String day) throws IOException {
        nodes.lake.database.change(connection -> SqlWithParameters.execute(
                connection, "update openwit_lake_peers set seen_at = '" + day + "' where node = '" + node + "'"));
    }

    @Test
    void interruptedWaitForOtherNodesDoesNotBlameTheLake() throws Exception {
        TestClocks clocks = new TestClocks(SealedLogs.MIDNIGHT);
        StorageOnDisk store =
                new SteppedStore(new SimulatedDisk(1), RunningStorage.config(SteppedStore.ROOT), clocks, 1).store;
        QueryScope scope = PeerQueryMessages.parseTicket("copies", clocks.monotonicNanos() + 10_000_000_000L);
        // The answers stay open, because closing waits for the reader, which never runs.
        PeerQueryAnswers answers = new PeerQueryAnswers(store, new Random(1), scope);
        try {
            answers.ask(new Peer(new NodeId("s9"), "127.0.0.1", 0, false, "secret"), _ -> {});

            Thread.currentThread().interrupt();

            assertThatThrownBy(answers::await).isInstanceOf(QueryFailedException.class)
                    .hasMessage("the query was interrupted");
        } finally {
            var _ = Thread.interrupted();
        }
    }

    @Test
    void onlyTheSecretOpensTheStagedRows() throws Exception {
        StorageSetup config = nodes.config("s1");
        nodes.start("s1", config, Optional.of("token-of-a-sender"::equals));
        Peer announced = table.all().getFirst();

        try (PeerQueryCall call = new PeerQueryCall(announced, config.peers(), "copies")) {
            for (var piece = call.next(); piece.isPresent(); piece = call.next()) {
                assertThat(piece.get().text()).isEqualTo(PeerQueryMessages.ALIVE);
            }
        }
        for (String wrong : List.of("token-of-a-sender", "")) {
            Peer peer = new Peer(announced.node(), announced.host(), announced.port(), false, wrong);
            try (PeerQueryCall call = new PeerQueryCall(peer, config.peers(), "copies")) {
                assertThatThrownBy(call::next).hasMessageStartingWith("UNAUTHENTICATED");
            }
        }
        try (PeerQueryCall call = new PeerQueryCall(announced, config.peers(), "copies\nlogs time 1")) {
            assertThatThrownBy(call::next).hasMessageStartingWith("INVALID_ARGUMENT");
        }
    }

    @Test
    void largeCopyArrivesOverTlsFromANodeWhoseCertificateIsTrusted() throws Exception {
        RunningStorage plain = nodes.start("s2");
        OpenBatchColumns rows = RandomRows.of(Signal.LOGS, 20_000, 1);
        put(plain, Signal.LOGS, StorageNodeTest.metadata("t1", "n1-5e0f93aa-3-1", rows.rows()),
                rows.seal(new BatchSealer()).rows());
        nodes.stop(plain);
        Authority authority = new Authority(Files.createDirectory(dir.resolve("tls")), "ca");
        TlsFiles files = authority.sign("s2").trusting(authority);
        ServerTls listener =
                new NodeCertificates(RunningStorage.CLOCKS, plain.telemetry).server(files, ClientCertificates.ASKED);
        RunningStorage distrusting =
                nodes.start("s2", nodes.config("s2").withTls(Optional.of(listener)), Optional.empty());
        QueryPeerConfig trust =
                new QueryPeerConfig("127.0.0.1", 0, Optional.of(ClientTls.of(files)), Duration.ofMinutes(1));

        RunningStorage s1 = nodes.start(
                "s1", nodes.config("s1").withTls(Optional.of(listener)).withPeers(trust), Optional.empty());

        assertThat(countAndWarning(s1)).isEqualTo("20000");
        assertThat(s1.telemetry.metrics().lake.peerBytes.get()).isGreaterThan(PeerQueryMessages.MAX_MESSAGE_BYTES);
        assertThat(countAndWarning(distrusting)).isEqualTo(20000 + SILENT + "s1" + REMEDY);
    }

    @Test
    void damagedStagingFileOfAnotherNodeFailsTheQuery() throws Exception {
        RunningStorage s1 = nodes.start("s1");
        put(nodes.start("s2"), "n1", 1);
        Path staging = RunningStorage.files(dir.resolve("s2/landing"), ".land").getFirst();
        byte[] bytes = Files.readAllBytes(staging);
        bytes[new String(bytes, StandardCharsets.ISO_8859_1).indexOf("acme")] ^= 1;
        Files.write(staging, bytes);

        assertThatThrownBy(() -> countAndWarning(s1))
                .hasMessageStartingWith("storage node s2: the answer would lack rows");
    }
}
