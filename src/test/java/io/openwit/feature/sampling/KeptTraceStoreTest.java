package io.openwit.feature.sampling;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.ImmutableLongArray;
import io.openwit.base.model.NodeId;
import io.openwit.base.model.TenantId;
import io.openwit.base.postgres.MetadataDatabase;
import io.openwit.base.postgres.SharedPostgres;
import io.openwit.base.postgres.SqlWithParameters;
import io.openwit.feature.sampling.KeptTraceStore.Numbered;
import io.openwit.feature.sampling.KeptTraceStore.Progress;
import io.openwit.guards.Effort;
import io.openwit.handoff.TestClocks;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The simulation of kept traces runs on [MemoryKeptTraces]. Here a real Postgres has to give the same answers.
@Tag(Effort.SLOW)
class KeptTraceStoreTest {
    private static final List<NodeId> NODES = List.of(new NodeId("n1"), new NodeId("n2"), new NodeId("n3"));

    private final Random random = new Random(Effort.SEED);

    @Test
    void postgresAnswersAsTheModelDoes() throws Exception {
        MemoryKeptTraces memory = new MemoryKeptTraces(new TestClocks(0));
        try (MetadataDatabase database = new MetadataDatabase(SharedPostgres.newMigratedDatabase(), 2)) {
            for (int opened = 0; opened < 30; opened++) {
                NodeId node = NODES.get(random.nextInt(3));
                String output = "out" + random.nextInt(4);
                String conditions = "conditions" + random.nextInt(4);
                KeptTraceStore model = memory.of(node, output, conditions);
                KeptTraceStore real = new KeptTraceTables(database, node, 1, output, conditions);
                assertThat(reports(real)).as("seed %d", Effort.SEED).isEqualTo(reports(model));

                List<KeptTraceBlock> blocks = List.of(block(opened));
                Progress progress =
                        new Progress(opened, 2L * opened, opened, 0, random.nextInt(), random.nextBoolean());
                model.report(blocks, progress);
                real.report(blocks, progress);

                long from = random.nextInt(100);
                long to = random.nextInt(100);
                assertThat(pages(real, from, to)).as("seed %d", Effort.SEED).isEqualTo(pages(model, from, to));
            }
        }
    }

    @Test
    void anOutputThatItsNodeHasRemovedKeepsNoBlocks() throws Exception {
        try (MetadataDatabase database = new MetadataDatabase(SharedPostgres.newMigratedDatabase(), 2)) {
            KeptTraceStore removed = new KeptTraceTables(database, NODES.getFirst(), 1, "removed", "a");
            KeptTraceStore staying = new KeptTraceTables(database, NODES.getFirst(), 1, "staying", "b");
            assertThat(reports(removed)).isEmpty();
            removed.report(List.of(), new Progress(0, 0, 0, 0, 0, false));
            staying.report(List.of(block(1)), new Progress(0, 0, 0, 1_000, 0, false));
            staying.forget();
            assertThat(pages(staying, 0, 1_000)).as("in the minutes after a rename").hasSize(1);

            database.change(connection -> SqlWithParameters.execute(connection,
                    "update openwit_kept_trace_nodes set reported = now() - interval '11 minutes'"
                            + " where output = 'removed'"));
            staying.forget();

            assertThat(pages(staying, 0, 1_000)).isEmpty();
        }
    }

    private KeptTraceBlock block(long id) {
        long from = random.nextInt(100);
        return new KeptTraceBlock(from, from + random.nextInt(20), ImmutableLongArray.of(id, -1), "why",
                Optional.of(TenantId.DEFAULT).filter(_ -> random.nextBoolean()));
    }

    private static List<?> reports(KeptTraceStore store) throws IOException {
        return store.reports().latestFirst().stream().map(report -> List.of(report.node(), report.progress())).toList();
    }

    private static List<KeptTraceBlock> pages(KeptTraceStore store, long from, long to) throws IOException {
        Map<NodeId, Long> after = new HashMap<>();
        NODES.forEach(node -> after.put(node, 0L));
        List<KeptTraceBlock> all = new ArrayList<>();
        for (int before = -1; before < all.size();) {
            before = all.size();
            for (Numbered each : store.blocks(after, from, to, 5)) {
                after.put(each.node(), each.number());
                all.add(each.block());
            }
        }
        return all;
    }
}
