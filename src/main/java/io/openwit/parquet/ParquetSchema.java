package io.openwit.parquet;

import static java.util.Objects.requireNonNull;

import io.openwit.columnar.Schemas;
import io.openwit.model.Signal;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.apache.arrow.vector.types.pojo.ArrowType;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.parquet.format.ConvertedType;
import org.apache.parquet.format.FieldRepetitionType;
import org.apache.parquet.format.IntType;
import org.apache.parquet.format.ListType;
import org.apache.parquet.format.LogicalType;
import org.apache.parquet.format.MapType;
import org.apache.parquet.format.NanoSeconds;
import org.apache.parquet.format.SchemaElement;
import org.apache.parquet.format.StringType;
import org.apache.parquet.format.TimeUnit;
import org.apache.parquet.format.TimestampType;
import org.apache.parquet.format.Type;

/// The Parquet schema of a signal: the columns of its sealed rows, and `batch_id`.
///
/// Field ids stay the same when a column is added behind the others, or a member behind the other members of its
/// column: the column at place 13 has the id 1400, and its members have 1401, 1402 and so on. `batch_id` has an id
/// below those of all columns.
final class ParquetSchema {
    static final String BATCH_ID = "batch_id";

    private static final int BATCH_ID_FIELD_ID = 1;
    private static final int IDS_PER_COLUMN = 100;
    private static final Map<Signal, ParquetSchema> SCHEMAS = new EnumMap<>(Signal.class);

    static {
        for (Signal signal : Signal.values()) {
            SCHEMAS.put(signal, new ParquetSchema(signal));
        }
    }

    private final List<SchemaElement> elements = new ArrayList<>();
    private final List<Leaf> leaves = new ArrayList<>();
    private final List<Field> dictionaryFields;
    private int nextId;

    static ParquetSchema of(Signal signal) {
        return requireNonNull(SCHEMAS.get(signal));
    }

    private ParquetSchema(Signal signal) {
        List<Field> fields = Schemas.of(signal).getFields();
        elements.add(new SchemaElement("schema").setNum_children(fields.size() + 1));
        for (Field field : fields) {
            nextId = (fields.indexOf(field) + 1) * IDS_PER_COLUMN;
            add(field, field.getName(), List.of(), List.of(), 0, 0);
        }
        elements.add(text(new SchemaElement(BATCH_ID)
                .setRepetition_type(FieldRepetitionType.REQUIRED)
                .setField_id(BATCH_ID_FIELD_ID)));
        leaves.add(new Leaf(leaves.size(), List.of(BATCH_ID), List.of(), Leaf.Kind.TEXT, 0, 0, 0));
        dictionaryFields = leaves.stream()
                .filter(Leaf::hasSealedDictionary)
                .map(leaf -> leaf.fields().getLast())
                .toList();
    }

    /// Whether a file has these columns. The field id of `batch_id` may differ, as it does in files of an earlier
    /// release.
    boolean describes(List<SchemaElement> ofFile) {
        int last = elements.size() - 1;
        return ofFile.size() == elements.size()
                && ofFile.subList(0, last).equals(elements.subList(0, last))
                && ofFile.getLast().deepCopy().setField_id(BATCH_ID_FIELD_ID).equals(elements.getLast());
    }

    /// The fields of sealed rows that have their texts in a dictionary.
    List<Field> dictionaryFields() {
        return dictionaryFields;
    }

    /// All elements in the order of the file's footer, the root first.
    List<SchemaElement> elements() {
        return elements;
    }

    List<Leaf> leaves() {
        return leaves;
    }

    /// Adds a field with its members.
    ///
    /// @param path names of the groups around it
    /// @param above the fields around it
    private void add(Field field, String name, List<String> path, List<Field> above, int definition, int repetition) {
        List<Field> fields = with(above, field);
        SchemaElement element = new SchemaElement(name)
                .setRepetition_type(field.isNullable() ? FieldRepetitionType.OPTIONAL : FieldRepetitionType.REQUIRED)
                .setField_id(nextId++);
        elements.add(element);
        List<String> names = with(path, name);
        int here = definition + (field.isNullable() ? 1 : 0);
        switch (field.getType()) {
            case ArrowType.Map _ -> {
                element.setNum_children(1).setConverted_type(ConvertedType.MAP);
                element.setLogicalType(LogicalType.MAP(new MapType()));
                Field entry = field.getChildren().getFirst();
                elements.add(repeated("key_value", 2));
                List<String> inside = with(names, "key_value");
                List<Field> entries = with(fields, entry);
                add(entry.getChildren().getFirst(), "key", inside, entries, here + 1, repetition + 1);
                add(entry.getChildren().getLast(), "value", inside, entries, here + 1, repetition + 1);
            }
            case ArrowType.List _ -> {
                element.setNum_children(1).setConverted_type(ConvertedType.LIST);
                element.setLogicalType(LogicalType.LIST(new ListType()));
                elements.add(repeated("list", 1));
                Field item = field.getChildren().getFirst();
                add(item, "element", with(names, "list"), fields, here + 1, repetition + 1);
            }
            case ArrowType.Struct _ -> {
                element.setNum_children(field.getChildren().size());
                for (Field member : field.getChildren()) {
                    add(member, member.getName(), names, fields, here, repetition);
                }
            }
            default -> {
                Leaf.Kind kind = describe(field, element);
                int width = element.isSetType_length() ? element.getType_length() : width(kind);
                leaves.add(new Leaf(leaves.size(), names, fields, kind, width, here, repetition));
            }
        }
    }

    private static SchemaElement repeated(String name, int children) {
        return new SchemaElement(name)
                .setRepetition_type(FieldRepetitionType.REPEATED)
                .setNum_children(children);
    }

    private static int width(Leaf.Kind kind) {
        return switch (kind) {
            case BOOLEAN -> 1;
            case INT32 -> Integer.BYTES;
            case INT64, DOUBLE -> Long.BYTES;
            case FIXED, TEXT -> 0;
        };
    }

    private static Leaf.Kind describe(Field field, SchemaElement element) {
        if (field.getDictionary() != null) {
            text(element);
            return Leaf.Kind.TEXT;
        }
        return switch (field.getType()) {
            case ArrowType.Utf8 _ -> {
                text(element);
                yield Leaf.Kind.TEXT;
            }
            case ArrowType.Bool _ -> {
                element.setType(Type.BOOLEAN);
                yield Leaf.Kind.BOOLEAN;
            }
            case ArrowType.FloatingPoint _ -> {
                element.setType(Type.DOUBLE);
                yield Leaf.Kind.DOUBLE;
            }
            case ArrowType.FixedSizeBinary id -> {
                element.setType(Type.FIXED_LEN_BYTE_ARRAY).setType_length(id.getByteWidth());
                yield Leaf.Kind.FIXED;
            }
            case ArrowType.Timestamp _ -> {
                TimestampType utc = new TimestampType(true, TimeUnit.NANOS(new NanoSeconds()));
                element.setType(Type.INT64).setLogicalType(LogicalType.TIMESTAMP(utc));
                yield Leaf.Kind.INT64;
            }
            case ArrowType.Int number -> {
                boolean isLong = number.getBitWidth() == Long.SIZE;
                element.setType(isLong ? Type.INT64 : Type.INT32);
                if (!number.getIsSigned()) {
                    element.setConverted_type(isLong ? ConvertedType.UINT_64 : ConvertedType.UINT_32);
                    element.setLogicalType(LogicalType.INTEGER(new IntType((byte) number.getBitWidth(), false)));
                }
                yield isLong ? Leaf.Kind.INT64 : Leaf.Kind.INT32;
            }
            default -> throw new IllegalStateException("no schema has a column of this type: " + field);
        };
    }

    private static SchemaElement text(SchemaElement element) {
        return element.setType(Type.BYTE_ARRAY)
                .setConverted_type(ConvertedType.UTF8)
                .setLogicalType(LogicalType.STRING(new StringType()));
    }

    private static <T> List<T> with(List<T> all, T one) {
        List<T> more = new ArrayList<>(all);
        more.add(one);
        return List.copyOf(more);
    }
}
