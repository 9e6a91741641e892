package io.openwit.storage.parquet;

import static io.openwit.storage.parquet.WrittenRows.METADATA;
import static io.openwit.storage.parquet.WrittenRows.drawn;
import static io.openwit.storage.parquet.WrittenRows.groups;
import static io.openwit.storage.parquet.WrittenRows.read;
import static io.openwit.storage.parquet.WrittenRows.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.openwit.disk.FileSystemDisk;
import io.openwit.model.Batch;
import io.openwit.model.Signal;
import io.openwit.otlp.generate.GeneratedBatches;
import io.openwit.testing.Effort;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.apache.parquet.format.ColumnChunk;
import org.apache.parquet.format.FileMetaData;
import org.apache.parquet.format.OffsetIndex;
import org.apache.parquet.format.PageHeader;
import org.apache.parquet.format.PageLocation;
import org.apache.parquet.format.PageType;
import org.apache.parquet.format.RowGroup;
import org.apache.parquet.format.Util;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/// A merged file has the rows of its sources, in their order.
@Tag(Effort.WIDE)
class ParquetMergeTest {
    private static final int LARGE = ParquetMerge.LARGE_ROWS;

    @TempDir
    Path dir;

    private Path merge(Signal signal, Path... sources) throws IOException {
        Path target = dir.resolve("merged.parquet");
        ParquetMerge.merge(new FileSystemDisk(), target, ParquetSchema.of(signal), List.of(sources), METADATA,
                () -> false, ColumnEncoders.NONE);
        return target;
    }

    @ParameterizedTest
    @EnumSource
    void randomRowsOfSmallRowGroupsAreEncodedAgain(Signal signal) throws Exception {
        long seed = Effort.SEED;
        List<Batch> batches = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            batches.add(drawn(signal, seed + i, 30));
        }
        Path first = write(dir.resolve("1.parquet"), signal, batches.subList(0, 2), batches.subList(2, 3));
        Path second = write(dir.resolve("2.parquet"), signal, batches.subList(3, 5));

        Path merged = merge(signal, first, second);

        assertThat(groups(merged)).hasSize(1);
        assertThat(ParquetFooter.read(new FileSystemDisk(), merged).metadata()).isEqualTo(METADATA);
        List<List<String>> columns = read(merged, signal);
        columns.removeLast();
        assertThat(columns).as("seed " + seed).isEqualTo(WrittenRows.columns(signal, batches));
        assertThat(differencesInDuckDb(merged, first, second)).as("seed " + seed).isZero();
    }

    /// Counts the rows that differ from the row at the same place.
    private static long differencesInDuckDb(Path merged, Path... sources) throws Exception {
        String files = String.join(", ", Arrays.stream(sources).map(file -> "'" + file + "'").toList());
        String numbered = "select row_number() over () as place, * from read_parquet(%s, hive_partitioning = false)";
        String one = numbered.formatted("'" + merged + "'");
        String all = numbered.formatted("[" + files + "]");
        try (Connection connection = DriverManager.getConnection("jdbc:duckdb:");
                Statement statement = connection.createStatement();
                ResultSet result = statement.executeQuery("select count(*) from (((" + one + ") except (" + all
                        + ")) union all ((" + all + ") except (" + one + ")))")) {
            result.next();
            return result.getLong(1);
        }
    }

    private static List<Signal> someSignals() {
        return Effort.sample(List.of(Signal.values()), 1);
    }

    @ParameterizedTest
    @MethodSource("someSignals")
    void largeRowGroupsAreCopied(Signal signal) throws Exception {
        Batch large = GeneratedBatches.ofRequests(signal, 4, LARGE / 4);
        List<Batch> small = List.of(drawn(signal, 1, 20));
        Path first = write(dir.resolve("1.parquet"), signal, small, List.of(large), small);
        Path second = write(dir.resolve("2.parquet"), signal, small, List.of(large, large));

        Path merged = merge(signal, first, second);

        assertThat(groups(merged)).extracting(RowGroup::getNum_rows).containsExactly(
                (long) small.getFirst().header().rows(),
                (long) LARGE,
                2L * small.getFirst().header().rows(),
                2L * LARGE);
        assertThat(chunkBytes(merged, 1)).isEqualTo(chunkBytes(first, 1));
        assertThat(chunkBytes(merged, 3)).isEqualTo(chunkBytes(second, 1));
        assertThat(differencesInDuckDb(merged, first, second)).isZero();
        checkPageIndex(merged);
        checkPageIndex(merge(signal, Files.move(merged, dir.resolve("3.parquet")), second));
    }

    private static List<ByteBuffer> chunkBytes(Path file, int group) throws IOException {
        byte[] all = Files.readAllBytes(file);
        List<ByteBuffer> chunks = new ArrayList<>();
        for (ColumnChunk column : groups(file).get(group).getColumns()) {
            int from = (int) ColumnPageReader.start(column.getMeta_data());
            int length = (int) column.getMeta_data().getTotal_compressed_size();
            chunks.add(ByteBuffer.wrap(all, from, length));
        }
        return chunks;
    }

    /// Finds each data page at the place that the index says.
    private static void checkPageIndex(Path file) throws IOException {
        byte[] all = Files.readAllBytes(file);
        for (RowGroup group : groups(file)) {
            for (ColumnChunk column : group.getColumns()) {
                OffsetIndex index = ThriftReader.read(
                        new ByteArrayInputStream(
                                all, (int) column.getOffset_index_offset(), column.getOffset_index_length()),
                        new OffsetIndex());
                long slots = 0;
                for (PageLocation place : index.getPage_locations()) {
                    ByteArrayInputStream in =
                            new ByteArrayInputStream(all, (int) place.getOffset(), place.getCompressed_page_size());
                    PageHeader header = ThriftReader.read(in, new PageHeader());
                    assertThat(header.getType()).isEqualTo(PageType.DATA_PAGE);
                    assertThat(in.available()).isEqualTo(header.getCompressed_page_size());
                    slots += header.getData_page_header().getNum_values();
                }
                assertThat(slots).isEqualTo(column.getMeta_data().getNum_values());
            }
        }
    }

    @Test
    void aDamagedPageOfALargeRowGroupIsNotCopied() throws Exception {
        Path file = write(
                dir.resolve("1.parquet"), Signal.LOGS, List.of(GeneratedBatches.ofRequests(Signal.LOGS, 4, LARGE / 4)));
        byte[] bytes = Files.readAllBytes(file);
        bytes[bytes.length / 2] ^= 1;
        Files.write(file, bytes);

        assertThatThrownBy(() -> merge(Signal.LOGS, file, file))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(file.toString())
                .hasMessageContaining("checksum");
    }

    @Test
    void aStopEndsTheMergeAtTheNextColumn() throws Exception {
        Path file = write(dir.resolve("1.parquet"), Signal.LOGS, List.of(drawn(Signal.LOGS, 1, 20)));
        int[] asked = new int[1];

        assertThatThrownBy(() -> ParquetMerge.merge(
                new FileSystemDisk(), dir.resolve("merged.parquet"), ParquetSchema.of(Signal.LOGS), List.of(file, file),
                METADATA,
                () -> ++asked[0] > 3, ColumnEncoders.NONE))
                .hasMessageContaining("stopped");

        assertThat(asked[0]).isEqualTo(4);
    }

    /// Equal attributes take memory while they are encoded, but hardly any bytes in the file.
    @Test
    void rowsWithManyAttributesAreNotEncodedIntoOneRowGroup() throws Exception {
        Batch batch = WrittenRows.withAttributes(1_000, 256);
        List<Batch> half = Collections.nCopies(10, batch);
        Path first = write(dir.resolve("1.parquet"), Signal.LOGS, half);
        Path second = write(dir.resolve("2.parquet"), Signal.LOGS, half);

        assertThat(groups(merge(Signal.LOGS, first, second)))
                .extracting(RowGroup::getNum_rows)
                .containsExactly(10_000L, 10_000L);
    }

    @Test
    void aFileWithTheEarlierIdOfBatchIdIsMergedWithNewOnes() throws Exception {
        Path earlier =
                asEarlierRelease(write(dir.resolve("1.parquet"), Signal.LOGS, List.of(drawn(Signal.LOGS, 1, 20))));
        Path later = write(dir.resolve("2.parquet"), Signal.LOGS, List.of(drawn(Signal.LOGS, 2, 20)));

        Path merged = merge(Signal.LOGS, earlier, later);

        assertThat(differencesInDuckDb(merged, earlier, later)).isZero();
        assertThat(chunkBytes(merged, 0)).as("its expanded size is unknown").isEqualTo(chunkBytes(earlier, 0));
        assertThat(footer(merged).getSchema().getLast().getField_id()).isEqualTo(1);
    }

    private static FileMetaData footer(Path file) throws IOException {
        return ParquetFooter.read(new FileSystemDisk(), file).content();
    }

    /// Replaces the footer by one as the writer of version 1 made it.
    private static Path asEarlierRelease(Path file) throws IOException {
        FileMetaData footer = footer(file).setCreated_by("OpenWit version 1").setVersion(2);
        footer.getSchema().getLast().setField_id(footer.getSchema().getFirst().getNum_children() * 100);
        footer.getRow_groups().forEach(group -> group.getColumns().getLast().getMeta_data().unsetKey_value_metadata());
        ColumnChunk last = footer.getRow_groups().getLast().getColumns().getLast();
        int body = (int) last.getOffset_index_offset() + last.getOffset_index_length();
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(Files.readAllBytes(file), 0, body);
        Util.writeFileMetaData(footer, out);
        out.writeBytes(ByteBuffer.allocate(4).order(ByteOrder.LITTLE_ENDIAN).putInt(out.size() - body).array());
        out.writeBytes(ParquetFileChecksums.MAGIC);
        return Files.write(file, out.toByteArray());
    }
}
