package io.openwit.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.disk.Disk;
import io.openwit.disk.FileSystemDisk;
import io.openwit.handoff.HandoffSettings;
import io.openwit.ingest.IngestSettings;
import io.openwit.keys.Config;
import io.openwit.keys.ConfigException;
import io.openwit.keys.NodeSettings;
import io.openwit.keys.TestConfig;
import io.openwit.postgres.PostgresSettings;
import io.openwit.testing.ManualClocks;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EpochFloorTest {
    private static final String SHARED_POSTGRES =
            "metastore.postgres.connection_string=postgresql://openwit@db/openwit";
    private static final String CLUSTER = "networking.gossip.listen_addr=127.0.0.1:0";
    private static final String OTHER_STORAGE = "handoff.flight.endpoint=grpc://storage:9401";
    private static final OptionalLong NO_ANSWER = OptionalLong.empty();

    @TempDir
    private Path archive;

    private final ManualClocks clocks = new ManualClocks();
    private final long ofClock = clocks.wallNanos() / 1_000_000_000L;
    private Disk disk = new FileSystemDisk();

    @Test
    void floorIsTheHighestEpochThatPostgresOrAnEndpointKnows() throws Exception {
        StartEpochFinder epoch = of(OTHER_STORAGE);

        assertThat(epoch.floor(true, known(7), () -> List.of(known(3), known(5)))).isEqualTo(7);
        assertThat(epoch.floor(true, known(4), () -> List.of(known(5), known(3)))).isEqualTo(5);
    }

    @Test
    void clockStandsInForPostgresOrAnEndpointThatDoesNotAnswer() throws Exception {
        StartEpochFinder epoch = of(OTHER_STORAGE);

        assertThat(epoch.floor(true, NO_ANSWER, () -> List.of(known(3)))).isEqualTo(ofClock);
        assertThat(epoch.floor(true, known(7), () -> List.of(known(3), NO_ANSWER))).isEqualTo(ofClock);
    }

    @Test
    void clockThatIsBehindDoesNotLowerTheFloor() throws Exception {
        long floor = of(OTHER_STORAGE).floor(true, known(ofClock + 9), () -> List.of(NO_ANSWER));

        assertThat(floor).isEqualTo(ofClock + 9);
    }

    @Test
    void ownStorageIsAskedOnlyIfTheWalIsLost() throws Exception {
        assertThat(of().floor(true, known(2), () -> List.of(known(9)))).isEqualTo(2);
        assertThat(of().floor(false, known(2), () -> List.of(known(9)))).isEqualTo(9);
    }

    @Test
    void clockStandsInForTheClusterUnlessItSharesPostgres() throws Exception {
        assertThat(of(CLUSTER).floor(true, known(2), List::of)).isEqualTo(ofClock);
        assertThat(of(CLUSTER, SHARED_POSTGRES).floor(true, known(2), List::of)).isEqualTo(2);
    }

    @Test
    void clockStandsInForAnArchiveThatCannotBeRead() throws Exception {
        disk = (Disk) Proxy.newProxyInstance(Disk.class.getClassLoader(), new Class<?>[] {Disk.class},
                (_, method, _) -> {
                    if (method.getName().equals("exists")) {
                        return true;
                    }
                    throw new IOException("Input/output error");
                });

        assertThat(of().floor(true, known(2), List::of)).isEqualTo(ofClock);
    }

    private StartEpochFinder of(String... settings) throws ConfigException {
        Config config = TestConfig.of(List.of(settings), NodeSettings.SECTION, PostgresSettings.SECTION,
                ClusterSettings.SECTION, IngestSettings.WAL, HandoffSettings.SECTION);
        return new StartEpochFinder(config, disk, archive, clocks);
    }

    private static OptionalLong known(long epoch) {
        return OptionalLong.of(epoch);
    }
}
