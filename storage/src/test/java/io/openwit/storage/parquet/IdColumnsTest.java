package io.openwit.storage.parquet;

import static io.openwit.storage.parquet.WrittenRows.groups;
import static io.openwit.storage.parquet.WrittenRows.read;
import static io.openwit.storage.parquet.WrittenRows.write;
import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.model.Batch;
import io.openwit.model.Signal;
import io.openwit.otlp.generate.GeneratedBatches;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.apache.parquet.format.ColumnMetaData;
import org.apache.parquet.format.Encoding;
import org.apache.parquet.format.PageType;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Readers look for an id in the dictionary first, which is much faster than reading the id of each row.
class IdColumnsTest {
    private static final Batch SPANS = GeneratedBatches.ofRequests(Signal.TRACES, 5, 1_000);

    @TempDir
    Path dir;

    private Path file;

    @BeforeEach
    void writeSpans() throws Exception {
        file = write(dir.resolve("1.parquet"), Signal.TRACES, List.of(SPANS, SPANS, SPANS));
    }

    @Test
    void idsThatManyRowsShareAreInADictionary() throws Exception {
        assertThat(encodings("trace_id")).containsExactly(Encoding.RLE_DICTIONARY);
    }

    @Test
    void idsThatFewRowsShareLeaveTheDictionary() throws Exception {
        assertThat(encodings("span_id")).contains(Encoding.PLAIN);
    }

    @Test
    @Tag(Effort.WIDE)
    void allIdsAreReadAsTheyWere() throws Exception {
        List<List<String>> columns = read(file, Signal.TRACES);
        columns.removeLast();

        assertThat(columns).isEqualTo(WrittenRows.columns(Signal.TRACES, List.of(SPANS, SPANS, SPANS)));
    }

    private Set<Encoding> encodings(String name) throws IOException {
        ColumnMetaData column = groups(file).getFirst().getColumns().stream()
                .map(each -> each.getMeta_data())
                .filter(each -> each.getPath_in_schema().equals(List.of(name)))
                .findFirst()
                .orElseThrow();
        Set<Encoding> encodings = EnumSet.noneOf(Encoding.class);
        column.getEncoding_stats().stream()
                .filter(pages -> pages.getPage_type() == PageType.DATA_PAGE)
                .forEach(pages -> encodings.add(pages.getEncoding()));
        return encodings;
    }
}
