package io.openwit.storage.parquet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.openwit.disk.FileSystemDisk;
import io.openwit.model.Batch;
import io.openwit.model.BatchId;
import io.openwit.model.Signal;
import io.openwit.otlp.generate.GeneratedBatches;
import io.openwit.storage.sql.ForeignFileRowRemover;
import io.openwit.testing.Effort;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.parquet.format.RowGroup;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// A file without some rows has all others as they were.
@Tag(Effort.WIDE)
class ParquetRowRemoverTest {
    private static final LakeFileRowRemover.Choice ODD = (_, batch) -> BatchId.parse(batch).sequence() % 2 == 1;

    @TempDir
    Path dir;

    private static ParquetSchema schemaOf(Signal signal) {
        Map<String, Integer> ids = new HashMap<>();
        return ParquetSchema.ofLake(signal, name -> ids.computeIfAbsent(name, _ -> ids.size() + 1));
    }

    private static LakeFileRowRemover own(Signal signal) {
        return new ParquetRowRemover(new FileSystemDisk(), schemaOf(signal), () -> false);
    }

    /// The batches are numbered from 0.
    private Path write(Signal signal, List<List<Batch>> groups) throws Exception {
        Path file = dir.resolve("source.parquet");
        int number = 0;
        try (ParquetWriter out =
                new ParquetWriter(new FileSystemDisk(), file, schemaOf(signal), new ParquetWriter.Memory())) {
            for (List<Batch> group : groups) {
                List<ParquetWriter.Slice> slices = new ArrayList<>();
                for (Batch batch : group) {
                    BatchId id = BatchId.parse("n1-5e0f93aa-3-" + number++);
                    slices.add(
                            new ParquetWriter.Slice(WrittenRows.measured(signal, id, batch), 0, batch.header().rows()));
                }
                out.writeGroup(slices);
            }
            out.finish(WrittenRows.METADATA);
        }
        return file;
    }

    /// The first row group loses some rows, the second all, and the third none.
    private Path drawn(Signal signal, long seed) throws Exception {
        List<Batch> batches = new ArrayList<>();
        for (int i = 0; i < 7; i++) {
            batches.add(WrittenRows.drawn(signal, seed + i, 10));
        }
        return write(signal, List.of(batches.subList(0, 5), batches.subList(5, 6), batches.subList(6, 7)));
    }

    @ParameterizedTest
    @EnumSource
    void otherRowsKeepTheirValuesAndTheirOrder(Signal signal) throws Exception {
        long seed = Effort.SEED;
        Path source = drawn(signal, seed);
        Path target = dir.resolve("target.parquet");

        ParquetFooter footer = own(signal).rewrite(source, target, ODD);

        assertThat(differences(source, target)).as("seed " + seed).isZero();
        assertThat(footer.metadata()).isEqualTo(WrittenRows.METADATA);
        assertThat(own(signal).find(source, ODD)).contains("n1-5e0f93aa-3-1");
        assertThat(own(signal).find(target, ODD)).isEmpty();
        assertThat(OpenedBytes.of(source)).contains("n1-5e0f93aa-3-3");
        assertThat(OpenedBytes.of(target)).doesNotContain("n1-5e0f93aa-3-3");
    }

    @ParameterizedTest
    @EnumSource
    void duckDbKeepsValuesFieldIdsAndTheListOfBatches(Signal signal) throws Exception {
        long seed = Effort.SEED;
        Path source = drawn(signal, seed);
        Path target = dir.resolve("target.parquet");

        ParquetFooter footer = new ForeignFileRowRemover(new FileSystemDisk(), dir).rewrite(source, target, ODD);

        assertThat(differences(source, target)).as("seed " + seed).isZero();
        assertThat(footer.metadata()).isEqualTo(WrittenRows.METADATA);
        assertThat(idsAndTypes(footer)).isEqualTo(idsAndTypes(ParquetFooter.read(new FileSystemDisk(), source)));
    }

    private static List<String> idsAndTypes(ParquetFooter footer) {
        return footer.content().getSchema().stream().skip(1)
                .map(element -> element.getName() + " " + element.getField_id() + " " + element.getType())
                .toList();
    }

    @Test
    void largeRowGroupWithTextsOutsideOfDictionariesLosesOnlyTheChosenRows() throws Exception {
        Batch large = GeneratedBatches.ofRequests(Signal.TRACES, 4, 3_000);
        Path source = write(Signal.TRACES, List.of(List.of(large, large, large)));
        Path target = dir.resolve("target.parquet");

        own(Signal.TRACES).rewrite(source, target, ODD);

        assertThat(WrittenRows.groups(target)).extracting(RowGroup::getNum_rows).containsExactly(24_000L);
        assertThat(differences(source, target)).isZero();
    }

    @Test
    void damagedPageGetsNoNewChecksum() throws Exception {
        Path source = drawn(Signal.LOGS, 1);
        byte[] bytes = Files.readAllBytes(source);
        bytes[(int) WrittenRows.groups(source).get(1).getFile_offset() - 2] ^= 1;
        Files.write(source, bytes);

        assertThatThrownBy(() -> own(Signal.LOGS).rewrite(source, dir.resolve("target.parquet"), ODD))
                .hasMessageContaining("checksum");
        assertThat(dir.resolve("target.parquet")).doesNotExist();
    }

    /// Counts the rows that differ from the row of an even batch at the same place.
    private static long differences(Path source, Path target) throws SQLException {
        String wanted = "select row_number() over () as place, * from '" + source + "'"
                + " where right(batch_id, 1)::int % 2 = 0";
        String found = "select row_number() over () as place, * from '" + target + "'";
        try (Connection connection = DriverManager.getConnection("jdbc:duckdb:");
                Statement statement = connection.createStatement();
                ResultSet result = statement.executeQuery("select count(*) from (((" + wanted + ") except (" + found
                        + ")) union all ((" + found + ") except (" + wanted + ")))")) {
            result.next();
            return result.getLong(1);
        }
    }
}
