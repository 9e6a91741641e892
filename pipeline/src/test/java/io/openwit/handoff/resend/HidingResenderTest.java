package io.openwit.handoff.resend;

import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.columnar.read.SealedBatchDecoder;
import io.openwit.encoding.ByteSink;
import io.openwit.handoff.BatchToResend;
import io.openwit.handoff.Resender;
import io.openwit.model.Batch;
import io.openwit.model.BatchId;
import io.openwit.model.MalformedBatchException;
import io.openwit.model.NodeId;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.otlp.generate.GeneratedBatches;
import io.openwit.otlp.write.OtlpWriter;
import io.openwit.rules.AttributeNormalisation;
import io.openwit.rules.AttributeNormalisation.KeyCase;
import io.openwit.rules.RowRules;
import io.openwit.rules.StoredRowRules;
import io.openwit.testing.Effort;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Tag(Effort.WIDE)
class HidingResenderTest {
    @ParameterizedTest
    @EnumSource
    void rowsWithoutAHiddenValueStayAsTheyAreAndInTheirOrder(Signal signal) throws Exception {
        Batch stored = GeneratedBatches.ofRequests(signal, 10, 500);
        BatchToResend batch = new BatchToResend(new BatchId(new NodeId("n1"), 1, 1, 1), Optional.empty(),
                TenantId.DEFAULT, signal, stored.header().rows(), stored.rows());

        assertThat(hidden(batch, RowRules.NONE)).isSameAs(batch);
        assertThat(Arrays.mismatch(otlpOf(hidden(batch, dropping("absent"))), otlpOf(batch))).isEqualTo(-1);
        assertThat(otlpOf(hidden(batch, dropping("service.*")))).asString().doesNotContain("service.name");
    }

    private static RowRules dropping(String key) {
        return new RowRules(
                Optional.empty(), false, new AttributeNormalisation(List.of(key), List.of(), Map.of(), KeyCase.KEEP));
    }

    private static byte[] otlpOf(BatchToResend batch) throws MalformedBatchException {
        ByteSink request = new ByteSink(ByteSink.MAX_BYTES);
        new OtlpWriter(new SealedBatchDecoder(1 << 26).open(batch.signal(), batch.sealed().duplicate())).write(request);
        return Arrays.copyOf(request.array(), request.length());
    }

    private static BatchToResend hidden(BatchToResend batch, RowRules rules) throws Exception {
        List<BatchToResend> sent = new ArrayList<>();
        Resender connection = new Resender() {
            @Override
            public void send(BatchToResend rows, Listener listener) {
                sent.add(rows);
            }

            @Override
            public void awaitAnswers() {}

            @Override
            public void giveUp() {}

            @Override
            public RowResults results() {
                return RowResults.NONE;
            }

            @Override
            public void close() {}
        };
        try (Resender resender = new HidingResender(connection, new StoredRowRules((_, _) -> rules))) {
            resender.send(batch, _ -> {});
        }
        return sent.getFirst();
    }
}
