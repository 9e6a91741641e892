package io.openwit.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.openwit.model.BatchId;
import io.openwit.model.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KnownBatchesTest {
    @TempDir
    Path dir;

    private static BatchId id(int incarnation, long sequence) {
        return new BatchId(new NodeId("n-1"), incarnation, 3, sequence);
    }

    private static BatchRanges ranges(BatchId... ids) {
        BatchRanges ranges = new BatchRanges();
        for (BatchId id : ids) {
            ranges.add(id);
        }
        return ranges;
    }

    @Test
    void aYearOfBatchesTakesTheMemoryOfADay() throws Exception {
        KnownBatches known = new KnownBatches(dir);
        // Only every second batch, as with two endpoints, so that no two ids are consecutive.
        int files = 400;
        int batches = 5000;
        for (int file = 0; file < files; file++) {
            BatchRanges ids = new BatchRanges();
            for (int i = 0; i < batches; i++) {
                ids.add(id(file % 2, 2L * (file * batches + i)));
            }
            known.addStored(ids);
        }

        assertThat(known.held()).isLessThanOrEqualTo(KnownBatches.PAGES_IN_MEMORY);
        for (int i = 0; i < 2 * files * batches; i += 97) {
            int file = i / 2 / batches;
            assertThat(known.contains(id(file % 2, i))).as("batch %s", i).isEqualTo(i % 2 == 0);
            assertThat(known.contains(id(1 - file % 2, i))).as("batch %s of another start", i).isFalse();
        }
        assertThat(known.held()).isLessThanOrEqualTo(KnownBatches.PAGES_IN_MEMORY);
    }

    @Test
    void whatWasAddedIsKnownAndNothingElseInAnyOrder() throws Exception {
        long seed = 5;
        Random random = new Random(seed);
        KnownBatches known = new KnownBatches(dir);
        Set<BatchId> model = new HashSet<>();
        for (int i = 0; i < 3000; i++) {
            BatchId id = id(random.nextInt(2), random.nextLong(100_000) + (random.nextBoolean() ? 0 : Long.MAX_VALUE - 99_999));
            assertThat(known.contains(id)).as("seed %s, %s", seed, id).isEqualTo(model.contains(id));
            BatchRanges ids = ranges(id, id(0, random.nextInt(100_000)));
            known.addStored(ids);
            ids.ranges().forEach(range -> model.add(id(range.run().incarnation(), range.first())));
            ids.ranges().forEach(range -> model.add(id(range.run().incarnation(), range.last())));
        }
        for (BatchId id : model) {
            assertThat(known.contains(id)).as("seed %s, %s", seed, id).isTrue();
        }
    }

    @Test
    void aRangeOverSeveralPagesIsKnownAsAWhole() throws Exception {
        KnownBatches known = new KnownBatches(dir);
        known.addStored(BatchRanges.decode("n-1-00000000-3:32760-98310,9223372036854775800-9223372036854775807"));

        for (long sequence : new long[] {32_760, 32_767, 32_768, 65_535, 65_536, 98_310, Long.MAX_VALUE}) {
            assertThat(known.contains(id(0, sequence))).as("%s", sequence).isTrue();
        }
        assertThat(known.contains(id(0, 32_759))).isFalse();
        assertThat(known.contains(id(0, 98_311))).isFalse();
        assertThat(known.contains(id(0, 0))).isFalse();
    }

    @Test
    void aRunIsKnownByItsNewestPagesWhereverTheyAre() throws Exception {
        KnownBatches known = new KnownBatches(dir);
        BatchRanges.Run run = BatchRanges.Run.of(id(0, 7));

        known.addStored(ranges(id(0, 7)));
        assertThat(dir).isEmptyDirectory();
        assertThat(known.containsAny(run)).as("in memory").isTrue();

        known.limitPages(0);
        assertThat(known.containsAny(run)).as("on the disk").isTrue();

        known.removeStored(ranges(id(0, 7)));
        assertThat(known.containsAny(run)).as("removed in memory only").isFalse();
    }

    @Test
    void aPageThatCannotBeSavedIsNotForgotten() throws Exception {
        KnownBatches known = new KnownBatches(dir);
        known.limitPages(1);
        known.addStored(ranges(id(0, 7)));
        Path inTheWay = Files.createDirectory(dir.resolve("draft"));

        assertThatThrownBy(() -> known.contains(id(1, 7))).isInstanceOf(IOException.class);
        assertThat(known.contains(id(0, 7))).isTrue();

        Files.delete(inTheWay);
        assertThat(known.contains(id(1, 7))).isFalse();
        assertThat(known.contains(id(0, 7))).isTrue();
    }

    @Test
    void aDamagedPageIsNoticedAndNobodyGuesses() throws Exception {
        KnownBatches known = new KnownBatches(dir);
        known.addStored(ranges(id(0, 7), id(0, 70)));
        known.limitPages(0);
        Path page;
        try (Stream<Path> all = Files.list(dir)) {
            page = all.toList().getFirst();
        }
        byte[] bytes = Files.readAllBytes(page);
        for (int i = 0; i < bytes.length; i++) {
            byte[] damaged = bytes.clone();
            damaged[i] ^= 4;
            Files.write(page, damaged);
            assertThatThrownBy(() -> new KnownBatches(dir).contains(id(0, 7)))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining(page.toString());
        }
        Files.write(page, bytes);
        assertThat(List.of(new KnownBatches(dir).contains(id(0, 7)), new KnownBatches(dir).contains(id(0, 8))))
                .containsExactly(true, false);
    }
}
