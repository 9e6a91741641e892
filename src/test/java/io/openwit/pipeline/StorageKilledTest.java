package io.openwit.pipeline;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.openwit.base.model.BatchId;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.follower.handoff.BatchToResend;
import io.openwit.follower.handoff.CutProxy;
import io.openwit.follower.handoff.CutProxy.Direction;
import io.openwit.follower.handoff.FlightEndpoint;
import io.openwit.follower.handoff.HandoffConfig;
import io.openwit.follower.handoff.Resender;
import io.openwit.follower.handoff.TestBatches;
import io.openwit.follower.handoff.UsualWays;
import io.openwit.follower.handoff.WholeAnswers;
import io.openwit.follower.handoff.flight.FlightResender;
import io.openwit.guards.Effort;
import io.openwit.storage.RunningStorage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Only storage is killed, between its write and its answer.
@Tag(Effort.WIDE)
class StorageKilledTest {
    private static final int BATCHES = 20;

    @Test
    void aBatchWrittenButNeverAcknowledgedIsStoredOnce(@TempDir Path directory) throws Exception {
        Map<String, String> settings = Shape.withoutPostgres(directory.resolve("storage"), "s1");
        try (NodeProcess storage = NodeProcess.start(directory, "storage", settings);
                CutProxy proxy = new CutProxy(storage.port("flight"))) {
            HandoffConfig config = UsualWays.flight(new FlightEndpoint("127.0.0.1", proxy.port()));
            List<BatchId> answered = new ArrayList<>();
            try (Resender sender = new FlightResender(config, RunningStorage.CLOCKS)) {
                send(sender, answered, 0, 1);
                sender.awaitAnswers();
                assertThat(answered).hasSize(1);
                send(sender, answered, 1, 2);
                proxy.lose(Direction.ANSWERS);
                send(sender, answered, 2, BATCHES);
                Sql sql = Sql.of(storage);
                await().atMost(Duration.ofSeconds(60))
                        .until(() -> sql.number("select count(distinct batch_id) from logs") == BATCHES);
                storage.kill();
            }
            proxy.endConnections();

            answered.clear();
            try (NodeInJvm returned = storage.startAgainInJvm();
                    Resender sender = new FlightResender(config, RunningStorage.CLOCKS)) {
                send(sender, answered, 0, BATCHES);
                sender.awaitAnswers();

                assertThat(answered).hasSize(BATCHES);
                assertThat(Sql.of(returned).number("select count(*) from logs")).isEqualTo(2 * BATCHES);
            }
        }
    }

    private static void send(Resender sender, List<BatchId> answered, int from, int to) throws Exception {
        for (int i = from; i < to; i++) {
            BatchToResend kept = new BatchToResend(
                    BatchId.parse("n1-5e0f93aa-3-" + i), Optional.empty(), new TenantId("acme"), Signal.LOGS, 2,
                    TestBatches.logs(new TenantId("acme"), "a" + i, "b" + i).rows());
            sender.send(kept, new WholeAnswers(answered::add, _ -> {}));
        }
    }
}
