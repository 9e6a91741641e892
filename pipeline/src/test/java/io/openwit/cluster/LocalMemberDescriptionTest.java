package io.openwit.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.handoff.HandoffSettings;
import io.openwit.keys.Config;
import io.openwit.keys.NodeSettings;
import io.openwit.keys.TestConfig;
import io.openwit.model.MemberState;
import io.openwit.model.NodeId;
import io.openwit.testing.ManualClocks;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LocalMemberDescriptionTest {
    private final DrainState drain;
    private final LocalMemberState state;
    private final LocalMemberDescription member;
    private double usedShare;

    LocalMemberDescriptionTest(@TempDir Path directory) throws Exception {
        ManualClocks clocks = new ManualClocks();
        Config config = config(List.of());
        drain = new DrainState(new NodeId("n1"), directory.resolve("drain"), Duration.ZERO, clocks);
        state = new LocalMemberState(drain);
        member = new LocalMemberDescription(config, state, Map::of, clocks);
        state.countUse(() -> usedShare);
        state.countUse(() -> 0);
    }

    @Test
    void aFullNodeHasRoomOnlyWhenHalfOfItIsFree() {
        assertThat(IntStream.of(100, 20, 10, 20, 40, 50, 20, 0, 40).map(this::announcedCapacity))
                .containsExactly(100, 20, 0, 0, 0, 50, 20, 0, 0);
    }

    @Test
    void sourceOnAllAddressesIsAnnouncedWhereGossipListens() throws Exception {
        List<String> sets = List.of("networking.gossip.listen_addr=127.0.0.2:7946");
        Config config = config(sets);

        LocalMemberDescription own =
                new LocalMemberDescription(config, state, () -> Map.of("bulk", "0.0.0.0:50051"), new ManualClocks());

        assertThat(own.now().ports()).containsEntry("bulk", "127.0.0.2:50051");
    }

    @Test
    void nodeAnnouncesItsLongestQueueWithOneDigit() {
        state.countWaiting(() -> 17);
        state.countWaiting(() -> 4_321);

        assertThat(member.now().waiting()).isEqualTo(4_000);
    }

    @Test
    void drainingNodeAnnouncesWaitingWorkUntilItIsEmpty() throws IOException {
        state.markReady();

        drain.command(true);
        assertThat(member.now().state()).isEqualTo(MemberState.DRAINING);
        assertThat(member.now().waiting()).isEqualTo(1);

        drain.step();
        assertThat(member.now().waiting()).isZero();
    }

    @Test
    void processThatWasReplacedDuringItsStartNeverBecomesReady() {
        List<Boolean> readiness = new ArrayList<>();
        state.onReadiness(readiness::add);

        state.leave();
        state.markReady();

        assertThat(member.now().state()).isEqualTo(MemberState.LEAVING);
        assertThat(readiness).containsExactly(false);
    }

    private int announcedCapacity(int freePercent) {
        usedShare = (100 - freePercent) / 100.0;
        return member.now().capacity();
    }

    private static Config config(List<String> sets) {
        return TestConfig.of(sets, NodeSettings.SECTION, ClusterSettings.SECTION, HandoffSettings.SECTION);
    }
}
