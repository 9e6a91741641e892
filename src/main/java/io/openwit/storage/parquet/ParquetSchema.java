package io.openwit.storage.parquet;

import static java.util.Objects.requireNonNull;

import io.openwit.base.model.Signal;
import io.openwit.storage.parquet.Leaf.Content;
import io.openwit.storage.parquet.TableColumn.Form;
import io.openwit.wire.columnar.Schemas;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntFunction;
import org.apache.arrow.vector.types.pojo.ArrowType;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.parquet.format.ConvertedType;
import org.apache.parquet.format.DateType;
import org.apache.parquet.format.FieldRepetitionType;
import org.apache.parquet.format.IntType;
import org.apache.parquet.format.ListType;
import org.apache.parquet.format.LogicalType;
import org.apache.parquet.format.MapType;
import org.apache.parquet.format.MicroSeconds;
import org.apache.parquet.format.NanoSeconds;
import org.apache.parquet.format.SchemaElement;
import org.apache.parquet.format.StringType;
import org.apache.parquet.format.TimeUnit;
import org.apache.parquet.format.TimestampType;
import org.apache.parquet.format.Type;
import org.jspecify.annotations.Nullable;

/// The Parquet schema of a signal: the columns of its sealed rows, and `batch_id`. It has two layouts.
///
/// In *local* files, field ids stay the same when a column is added behind the others, or a member behind the other
/// members of its column: the column at place 13 has the id 1400, and its members have 1401, 1402 and so on. `batch_id`
/// has an id below those of all columns.
///
/// Files of the *lake* have the field ids of their table, and only types that every engine reads exactly: times and
/// unsigned numbers are plain numbers, and ids have no fixed length. They also have `event_time` and `batch_day`.
public final class ParquetSchema {
    public static final String BATCH_ID = "batch_id";

    private static final int BATCH_ID_FIELD_ID = 1;
    private static final int IDS_PER_COLUMN = 100;
    private static final Map<Signal, ParquetSchema> LOCAL = new EnumMap<>(Signal.class);

    static {
        for (Signal signal : Signal.values()) {
            LOCAL.put(signal, new ParquetSchema(signal, null));
        }
    }

    private final Signal signal;

    /// Null in the local layout.
    private final @Nullable ToIntFunction<String> idsOfTable;

    private final List<SchemaElement> elements = new ArrayList<>();
    private final List<Leaf> leaves = new ArrayList<>();
    private final List<TableColumn> columns = new ArrayList<>();
    private final List<Field> dictionaryFields;
    private int nextId;

    /// The groups around a field.
    ///
    /// @param path their names in the file
    /// @param inTable their names in a table, each followed by a dot
    /// @param fields the same in sealed rows
    private record Around(List<String> path, String inTable, List<Field> fields, int definition, int repetition) {
        static final Around NOTHING = new Around(List.of(), "", List.of(), 0, 0);

        Around enter(Field field, String name) {
            return new Around(with(path, name), inTable + name + ".", with(fields, field),
                    definition + (field.isNullable() ? 1 : 0), repetition);
        }

        Around repeat(String name, List<Field> entries) {
            return new Around(with(path, name), inTable, entries, definition + 1, repetition + 1);
        }
    }

    /// The local layout.
    public static ParquetSchema of(Signal signal) {
        return requireNonNull(LOCAL.get(signal));
    }

    /// @param idsOfTable gives the field id of a name such as `events.element.attributes.key`
    public static ParquetSchema ofLake(Signal signal, ToIntFunction<String> idsOfTable) {
        return new ParquetSchema(signal, idsOfTable);
    }

    /// The columns of the signal's table in the lake.
    public static List<TableColumn> columnsOfLake(Signal signal) {
        return List.copyOf(ofLake(signal, _ -> 0).columns);
    }

    private ParquetSchema(Signal signal, @Nullable ToIntFunction<String> idsOfTable) {
        this.signal = signal;
        this.idsOfTable = idsOfTable;
        SchemaElement root = new SchemaElement("schema");
        elements.add(root);
        List<Field> fields = Schemas.of(signal).getFields();
        for (Field field : fields) {
            nextId = (fields.indexOf(field) + 1) * IDS_PER_COLUMN;
            columns.add(add(field, field.getName(), Around.NOTHING));
        }
        nextId = BATCH_ID_FIELD_ID;
        text(addOwn(BATCH_ID, Content.BATCH_ID, Form.STRING, true));
        if (isOfLake()) {
            addOwn(TableColumn.EVENT_TIME, Content.EVENT_TIME, Form.TIMESTAMP, false)
                    .setType(Type.INT64)
                    .setConverted_type(ConvertedType.TIMESTAMP_MICROS)
                    .setLogicalType(
                            LogicalType.TIMESTAMP(new TimestampType(true, TimeUnit.MICROS(new MicroSeconds()))));
            addOwn(TableColumn.BATCH_DAY, Content.BATCH_DAY, Form.DATE, true)
                    .setType(Type.INT32)
                    .setConverted_type(ConvertedType.DATE)
                    .setLogicalType(LogicalType.DATE(new DateType()));
        }
        root.setNum_children(columns.size());
        dictionaryFields = leaves.stream()
                .filter(Leaf::hasSealedDictionary)
                .map(leaf -> leaf.fields().getLast())
                .toList();
    }

    public Signal signal() {
        return signal;
    }

    private boolean isOfLake() {
        return idsOfTable != null;
    }

    /// Whether a file has these columns. The field id of a local `batch_id` may differ, as it does in files of an
    /// earlier release.
    boolean describes(List<SchemaElement> ofFile) {
        if (isOfLake()) {
            return ofFile.equals(elements);
        }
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

    /// The leaf of a column without members.
    Leaf leaf(String column) {
        List<String> path = List.of(column);
        return leaves.stream().filter(leaf -> leaf.path().equals(path)).findFirst().orElseThrow();
    }

    /// Adds a column that sealed rows do not have. The caller sets the type of the element.
    private SchemaElement addOwn(String name, Content content, Form form, boolean isRequired) {
        Leaf.Kind kind = kindOf(form);
        leaves.add(new Leaf(
                leaves.size(), List.of(name), content, List.of(), kind, width(kind), isRequired ? 0 : 1, 0,
                isOfLake()));
        columns.add(new TableColumn(name, form, isRequired, List.of()));
        return addElement(name, isRequired, Around.NOTHING);
    }

    private SchemaElement addElement(String name, boolean isRequired, Around around) {
        elements.add(new SchemaElement(name)
                .setRepetition_type(isRequired ? FieldRepetitionType.REQUIRED : FieldRepetitionType.OPTIONAL)
                .setField_id(idsOfTable == null ? nextId++ : idsOfTable.applyAsInt(around.inTable + name)));
        return elements.getLast();
    }

    /// Adds a field with its members.
    private TableColumn add(Field field, String plainName, Around around) {
        boolean isNanos = isOfLake() && field.getType() instanceof ArrowType.Timestamp;
        String name = isNanos ? plainName + TableColumn.NANOS_SUFFIX : plainName;
        SchemaElement element = addElement(name, !field.isNullable(), around);
        Around here = around.enter(field, name);
        List<TableColumn> members = new ArrayList<>();
        Form form = switch (field.getType()) {
            case ArrowType.Map _ -> {
                element.setNum_children(1).setConverted_type(ConvertedType.MAP);
                element.setLogicalType(LogicalType.MAP(new MapType()));
                Field entry = field.getChildren().getFirst();
                elements.add(repeated("key_value", 2));
                Around inside = here.repeat("key_value", with(here.fields, entry));
                members.add(add(entry.getChildren().getFirst(), "key", inside));
                members.add(add(entry.getChildren().getLast(), "value", inside));
                yield Form.MAP;
            }
            case ArrowType.List _ -> {
                element.setNum_children(1).setConverted_type(ConvertedType.LIST);
                element.setLogicalType(LogicalType.LIST(new ListType()));
                elements.add(repeated("list", 1));
                members.add(add(field.getChildren().getFirst(), "element", here.repeat("list", here.fields)));
                yield Form.LIST;
            }
            case ArrowType.Struct _ -> {
                element.setNum_children(field.getChildren().size());
                field.getChildren().forEach(member -> members.add(add(member, member.getName(), here)));
                yield Form.STRUCT;
            }
            default -> addLeaf(field, element, here);
        };
        return new TableColumn(name, form, !field.isNullable(), List.copyOf(members));
    }

    private Form addLeaf(Field field, SchemaElement element, Around here) {
        Form form = describe(field, element);
        Leaf.Kind kind = kindOf(form);
        int width = field.getType() instanceof ArrowType.FixedSizeBinary id ? id.getByteWidth() : width(kind);
        leaves.add(new Leaf(
                leaves.size(), here.path, Content.SEALED, here.fields, kind, width, here.definition, here.repetition,
                isOfLake()));
        return form;
    }

    private static SchemaElement repeated(String name, int children) {
        return new SchemaElement(name)
                .setRepetition_type(FieldRepetitionType.REPEATED)
                .setNum_children(children);
    }

    private static Leaf.Kind kindOf(Form form) {
        return switch (form) {
            case BOOLEAN -> Leaf.Kind.BOOLEAN;
            case INT, DATE -> Leaf.Kind.INT32;
            case LONG, TIMESTAMP -> Leaf.Kind.INT64;
            case DOUBLE -> Leaf.Kind.DOUBLE;
            case STRING -> Leaf.Kind.TEXT;
            case BINARY -> Leaf.Kind.FIXED;
            case LIST, MAP, STRUCT -> throw new IllegalArgumentException("not a leaf: " + form);
        };
    }

    private static int width(Leaf.Kind kind) {
        return switch (kind) {
            case BOOLEAN -> 1;
            case INT32 -> Integer.BYTES;
            case INT64, DOUBLE -> Long.BYTES;
            case FIXED, TEXT -> 0;
        };
    }

    /// Sets the type of a leaf's element.
    private Form describe(Field field, SchemaElement element) {
        if (field.getDictionary() != null) {
            text(element);
            return Form.STRING;
        }
        return switch (field.getType()) {
            case ArrowType.Utf8 _ -> {
                text(element);
                yield Form.STRING;
            }
            case ArrowType.Bool _ -> {
                element.setType(Type.BOOLEAN);
                yield Form.BOOLEAN;
            }
            case ArrowType.FloatingPoint _ -> {
                element.setType(Type.DOUBLE);
                yield Form.DOUBLE;
            }
            case ArrowType.FixedSizeBinary id -> {
                if (isOfLake()) {
                    element.setType(Type.BYTE_ARRAY);
                } else {
                    element.setType(Type.FIXED_LEN_BYTE_ARRAY).setType_length(id.getByteWidth());
                }
                yield Form.BINARY;
            }
            case ArrowType.Timestamp _ -> {
                element.setType(Type.INT64);
                if (!isOfLake()) {
                    TimestampType utc = new TimestampType(true, TimeUnit.NANOS(new NanoSeconds()));
                    element.setLogicalType(LogicalType.TIMESTAMP(utc));
                }
                yield Form.LONG;
            }
            case ArrowType.Int number -> {
                boolean isLong = number.getBitWidth() == Long.SIZE;
                element.setType(isLong ? Type.INT64 : Type.INT32);
                if (!number.getIsSigned() && !isOfLake()) {
                    element.setConverted_type(isLong ? ConvertedType.UINT_64 : ConvertedType.UINT_32);
                    element.setLogicalType(LogicalType.INTEGER(new IntType((byte) number.getBitWidth(), false)));
                }
                yield isLong ? Form.LONG : Form.INT;
            }
            default -> throw new IllegalStateException("no schema has a column of this type: " + field);
        };
    }

    private static void text(SchemaElement element) {
        element.setType(Type.BYTE_ARRAY)
                .setConverted_type(ConvertedType.UTF8)
                .setLogicalType(LogicalType.STRING(new StringType()));
    }

    private static <T> List<T> with(List<T> all, T one) {
        List<T> more = new ArrayList<>(all);
        more.add(one);
        return List.copyOf(more);
    }
}
