package io.openwit.wal.ingest;

import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.base.model.BatchHeader;
import io.openwit.base.model.BatchHeader.SourceRange;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.wal.BatchHeaderReader.Groups;
import java.util.List;
import org.junit.jupiter.api.Test;

class KafkaOffsetIndexTest {
    private static final int PARTITIONS = 200;

    private final KafkaOffsetIndex index = new KafkaOffsetIndex();

    @Test
    void aFullIndexStillLeadsToEachOffsetThroughFewGroups() {
        int batches = 4 * KafkaOffsetIndex.MAX_RANGES;
        for (int batch = 0; batch < batches; batch++) {
            index.add(header(batch % PARTITIONS, batch), batch, batch);
        }

        assertThat(index.size()).isLessThanOrEqualTo(KafkaOffsetIndex.MAX_RANGES);
        assertThat(index.find(header(0, batches))).isEmpty();
        for (long batch = 0; batch < batches; batch += 997) {
            Groups found = index.find(header((int) batch % PARTITIONS, batch)).getFirst();
            assertThat(batch).isBetween(found.first(), found.last());
            assertThat(found.last() - found.first()).isLessThan(batches / 100);
        }
        index.expire(batches);
        assertThat(index.size()).isZero();
    }

    @Test
    void theQuietestPartitionIsEvictedAndCounted() {
        for (int partition = 0; partition <= KafkaOffsetIndex.MAX_STREAMS; partition++) {
            index.add(header(partition, 0), partition, 0);
        }

        assertThat(index.takeEvicted()).isOne();
        assertThat(index.find(header(0, 0))).isEmpty();
        assertThat(index.find(header(1, 0))).containsExactly(new Groups(1, 1));
    }

    private static BatchHeader header(int partition, long offset) {
        List<SourceRange> sources = List.of(new SourceRange("topic", partition, offset, offset));
        return new BatchHeader.Writer(Signal.LOGS, TenantId.DEFAULT, 0, 0, sources).finish();
    }
}
