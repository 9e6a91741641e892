package io.openwit.storage.lake;

import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.storage.parquet.ParquetSchema;
import io.openwit.storage.parquet.TableColumn;
import java.util.List;
import java.util.function.Function;
import org.apache.iceberg.PartitionSpec;
import org.apache.iceberg.Schema;
import org.apache.iceberg.transforms.Transforms;
import org.apache.iceberg.types.Type;
import org.apache.iceberg.types.Types;
import org.apache.iceberg.types.Types.NestedField;

/// The columns and the partitions of a table.
public final class TableShape {
    /// However many tenants there are, a landing file becomes this many files at most for each signal and day.
    public static final int BUCKETS = 16;

    private static final Function<Object, Integer> BUCKET =
            Transforms.<Object>bucket(BUCKETS).bind(Types.StringType.get());

    private int lastId;

    private TableShape() {}

    public static int bucketOf(TenantId tenant) {
        return BUCKET.apply(tenant.value());
    }

    /// The field ids are provisional, because a catalog assigns its own.
    static Schema schemaOf(Signal signal) {
        return new Schema(new TableShape().fields(ParquetSchema.columnsOfLake(signal)));
    }

    /// Never `day(event_time)`: a batch can have rows of several days, and engines would skip the older ones.
    static PartitionSpec partitionsOf(Schema schema) {
        return PartitionSpec.builderFor(schema)
                .identity(TableColumn.BATCH_DAY)
                .bucket(TableColumn.TENANT, BUCKETS)
                .build();
    }

    private List<NestedField> fields(List<TableColumn> columns) {
        return columns.stream()
                .map(column -> column.isRequired()
                        ? NestedField.required(++lastId, column.name(), typeOf(column))
                        : NestedField.optional(++lastId, column.name(), typeOf(column)))
                .toList();
    }

    private Type typeOf(TableColumn column) {
        List<NestedField> members = fields(column.members());
        return switch (column.form()) {
            case BOOLEAN -> Types.BooleanType.get();
            case INT -> Types.IntegerType.get();
            case LONG -> Types.LongType.get();
            case DOUBLE -> Types.DoubleType.get();
            case STRING -> Types.StringType.get();
            case BINARY -> Types.BinaryType.get();
            case DATE -> Types.DateType.get();
            case TIMESTAMP -> Types.TimestampType.withZone();
            case STRUCT -> Types.StructType.of(members);
            case LIST -> listOf(members.getFirst());
            case MAP -> mapOf(members.getFirst(), members.getLast());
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
