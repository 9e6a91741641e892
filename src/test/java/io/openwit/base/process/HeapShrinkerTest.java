package io.openwit.base.process;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HeapShrinkerTest {
    private long heapBytes = 200 << 20;
    private long collectedMillis;
    private int cycles;

    @Test
    void onlyALargeHeapWithLittleWorkGetsACycle() {
        HeapShrinker heap = new HeapShrinker(() -> heapBytes, () -> collectedMillis, () -> cycles++);
        heap.check();
        collectedMillis += 1_000;
        heap.check();
        assertThat(cycles).as("at the start and under load").isZero();

        collectedMillis += 50;
        heap.check();
        assertThat(cycles).isOne();

        heapBytes = 48 << 20;
        heap.check();
        assertThat(cycles).isOne();
    }
}
