package io.openwit.parquet;

import io.openwit.disk.DiskFile;
import io.openwit.model.Signal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.apache.parquet.format.ColumnChunk;
import org.apache.parquet.format.ColumnMetaData;
import org.apache.parquet.format.FieldRepetitionType;
import org.apache.parquet.format.RowGroup;
import org.apache.parquet.format.SchemaElement;
import org.apache.parquet.format.Type;

/// Reads the columns of a file in the local layout, of any release. Not thread-safe.
///
/// The first release wrote through DuckDB. Its files have the same columns in the same order, but every column may be
/// null, ids have their length before them, and numbers may be in a dictionary.
final class LocalColumns {

    private final DiskFile in;
    private final Path file;
    private final ChunkReader reader;
    private final ParquetFooter footer;
    private final boolean isOfOwnWriter;
    /// The highest definition level of each of the file's columns.
    private final List<Integer> definitions = new ArrayList<>();

    /// @throws IOException the file cannot be read, or has other columns than the signal
    LocalColumns(DiskFile in, Path file, Signal signal, ChunkReader reader) throws IOException {
        this.in = in;
        this.file = file;
        this.reader = reader;
        footer = ParquetFooter.read(in, file);
        ParquetSchema schema = ParquetSchema.of(signal);
        isOfOwnWriter = footer.isMergeable(schema);
        Iterator<SchemaElement> elements = footer.content().getSchema().iterator();
        addMembers(elements.next(), elements, 0);
        if (definitions.size() != schema.leaves().size()
                || groups().stream().anyMatch(group -> group.getColumnsSize() != definitions.size()
                        || !group.getColumns().stream().allMatch(ColumnChunk::isSetMeta_data))) {
            throw new IOException(file + " does not have the columns of " + signal.label());
        }
        if (groups().stream().mapToLong(RowGroup::getNum_rows).sum() != footer.rows()) {
            throw new IOException(file + " is damaged: its row groups do not have its " + footer.rows() + " rows");
        }
    }

    private void addMembers(SchemaElement group, Iterator<SchemaElement> elements, int definition) {
        for (int i = 0; i < group.getNum_children() && elements.hasNext(); i++) {
            SchemaElement member = elements.next();
            int level = definition + (member.getRepetition_type() == FieldRepetitionType.REQUIRED ? 0 : 1);
            if (member.getNum_children() > 0) {
                addMembers(member, elements, level);
            } else {
                definitions.add(level);
            }
        }
    }

    List<RowGroup> groups() {
        return footer.content().getRow_groups();
    }

    static ColumnMetaData column(RowGroup group, Leaf leaf) {
        return group.getColumns().get(leaf.number()).getMeta_data();
    }

    /// Reads all values of a column in a row group, with the levels of the local layout.
    ///
    /// @param leaf of the local layout
    void read(RowGroup group, Leaf leaf, LeafValues into) throws IOException {
        if (isOfOwnWriter) {
            reader.read(in, file, group, leaf, into);
            return;
        }
        int definition = definitions.get(leaf.number());
        boolean isRequired = leaf.maxDefinition() == 0;
        if (column(group, leaf).getType() != typeInFirstRelease(leaf)
                || definition != leaf.maxDefinition() && !(isRequired && definition == 1)) {
            throw new IOException(file + ": column " + leaf + " has a type that no release has written");
        }
        reader.read(in, file, group, asInFirstRelease(leaf, definition), into);
        if (isRequired && into.count != into.rows) {
            throw new IOException(file + ": column " + leaf + " has nulls");
        }
    }

    private static Type typeInFirstRelease(Leaf leaf) {
        return switch (leaf.kind()) {
            case BOOLEAN -> Type.BOOLEAN;
            case INT32 -> Type.INT32;
            case INT64 -> Type.INT64;
            case DOUBLE -> Type.DOUBLE;
            case FIXED, TEXT -> Type.BYTE_ARRAY;
        };
    }

    /// Numbers are read like local ids, which may have a dictionary, and ids like those of the lake.
    private static Leaf asInFirstRelease(Leaf leaf, int definition) {
        Leaf.Kind kind = switch (leaf.kind()) {
            case INT32, INT64, DOUBLE, FIXED -> Leaf.Kind.FIXED;
            case BOOLEAN, TEXT -> leaf.kind();
        };
        return new Leaf(
                leaf.number(), leaf.path(), leaf.content(), leaf.fields(), kind, leaf.width(), definition,
                leaf.maxRepetition(), leaf.kind() == Leaf.Kind.FIXED);
    }
}
