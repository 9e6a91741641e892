package io.openwit.storage.lake;

import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.storage.parquet.LakeTableColumns;
import java.util.List;
import java.util.function.Function;
import org.apache.arrow.vector.types.pojo.ArrowType;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.iceberg.PartitionSpec;
import org.apache.iceberg.Schema;
import org.apache.iceberg.transforms.Transforms;
import org.apache.iceberg.types.Type;
import org.apache.iceberg.types.Types;
import org.apache.iceberg.types.Types.NestedField;

/// The columns and the partitions of a table.
///
/// PyIceberg returns an empty list where a list of structs, such as `events`, is null.
public final class LakeTableSchema {
    /// However many tenants there are, a staging file becomes this many files at most for each signal and day.
    public static final int BUCKETS = 16;

    private static final Function<Object, Integer> BUCKET =
            Transforms.<Object>bucket(BUCKETS).bind(Types.StringType.get());

    private int lastId;

    private LakeTableSchema() {}

    public static int bucketOf(TenantId tenant) {
        return BUCKET.apply(tenant.value());
    }

    /// The field ids are provisional, because a catalog assigns its own.
    static Schema schemaOf(Signal signal) {
        return new Schema(new LakeTableSchema().fields(LakeTableColumns.fieldsOf(signal)));
    }

    /// Never `day(event_time)`: a batch can have rows of several days, and engines would skip the older ones.
    static PartitionSpec partitionsOf(Schema schema) {
        return PartitionSpec.builderFor(schema)
                .identity(LakeTableColumns.BATCH_DAY)
                .bucket(LakeTableColumns.TENANT, BUCKETS)
                .build();
    }

    private List<NestedField> fields(List<Field> columns) {
        return columns.stream()
                .map(column -> column.isNullable()
                        ? NestedField.optional(++lastId, LakeTableColumns.nameOf(column), typeOf(column))
                        : NestedField.required(++lastId, LakeTableColumns.nameOf(column), typeOf(column)))
                .toList();
    }

    /// Only types that every engine reads exactly.
    private Type typeOf(Field column) {
        return switch (column.getType()) {
            case ArrowType.Bool _ -> Types.BooleanType.get();
            case ArrowType.Int number when number.getBitWidth() == Long.SIZE -> Types.LongType.get();
            case ArrowType.Int _ -> Types.IntegerType.get();
            case ArrowType.FloatingPoint _ -> Types.DoubleType.get();
            case ArrowType.Utf8 _ -> Types.StringType.get();
            case ArrowType.FixedSizeBinary _ -> Types.BinaryType.get();
            case ArrowType.Date _ -> Types.DateType.get();
            case ArrowType.Timestamp _ when LakeTableColumns.isNanos(column) -> Types.LongType.get();
            case ArrowType.Timestamp _ -> Types.TimestampType.withZone();
            case ArrowType.Struct _ -> Types.StructType.of(fields(column.getChildren()));
            case ArrowType.List _ -> listOf(fields(column.getChildren()).getFirst());
            case ArrowType.Map _ -> {
                List<NestedField> entry = fields(column.getChildren().getFirst().getChildren());
                yield mapOf(entry.getFirst(), entry.getLast());
            }
            default -> throw new IllegalStateException("no schema has a column of this type: " + column);
        };
    }

    private static Type listOf(NestedField element) {
        return element.isRequired()
                ? Types.ListType.ofRequired(element.fieldId(), element.type())
                : Types.ListType.ofOptional(element.fieldId(), element.type());
    }

    private static Type mapOf(NestedField key, NestedField value) {
        return value.isRequired()
                ? Types.MapType.ofRequired(key.fieldId(), value.fieldId(), key.type(), value.type())
                : Types.MapType.ofOptional(key.fieldId(), value.fieldId(), key.type(), value.type());
    }
}
