package io.openwit.columnar;

import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/// What a sealer remembers from one batch to the next.
class SealerTest {
    private static final TenantId ACME = new TenantId("acme");
    private static final int BYTES = 64 << 10;

    private final Sealer sealer = new Sealer();
    private final SplittableRandom random = new SplittableRandom(34);

    @Test
    void aBufferThatDidNotShrinkIsCompressedAgainAfterSomeBatches() {
        seal(ACME, noise());
        for (int i = 0; i < PoorBuffers.SKIPPED_BATCHES; i++) {
            assertThat(seal(ACME, new byte[BYTES])).isGreaterThan(BYTES);
        }

        assertThat(seal(ACME, new byte[BYTES])).isLessThan(BYTES / 10);
        assertThat(seal(ACME, new byte[BYTES])).isLessThan(BYTES / 10);
    }

    @Test
    void theNoiseOfOneTenantDoesNotStopTheCompressionOfAnother() {
        seal(ACME, noise());

        assertThat(seal(new TenantId("other"), new byte[BYTES])).isLessThan(BYTES / 10);
    }

    @Test
    void aDictionaryHasTheSameBytesWhateverWasSealedBefore() {
        for (int i = 0; i < 200; i++) {
            long id = 64L * random.nextInt(2);
            int rows = random.nextInt(2);
            int nulls = random.nextInt(2);
            int length = random.nextInt(3);
            assertThat(dictionary(sealer, id, rows, nulls, length))
                    .isEqualTo(dictionary(new Sealer(), id, rows, nulls, length));
        }
    }

    private static ByteBuffer dictionary(Sealer by, long id, int rows, int nulls, int length) {
        by.begin();
        by.node(1, nulls);
        by.buffer(new byte[length], 0, length);
        by.endDictionary(id, rows);
        return by.finish(0);
    }

    private byte[] noise() {
        byte[] bytes = new byte[BYTES];
        random.nextBytes(bytes);
        return bytes;
    }

    private int seal(TenantId tenant, byte[] buffer) {
        sealer.begin(tenant, Signal.LOGS);
        sealer.node(1, 0);
        sealer.buffer(buffer, 0, buffer.length);
        sealer.endRecord(1);
        return sealer.finish(0).remaining();
    }
}
