package io.openwit.storage.lake.engines;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.columnar.ArrowSchemas;
import io.openwit.columnar.BatchSealer;
import io.openwit.columnar.GivenRows;
import io.openwit.columnar.OpenBatchColumns;
import io.openwit.columnar.read.SealedBatchArrowOpener;
import io.openwit.flight.FlightBatchMetadata;
import io.openwit.model.Batch;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.storage.RowLines;
import io.openwit.storage.StorageNodeTest;
import io.openwit.storage.files.StagingFileAppender.Arrival;
import io.openwit.storage.lake.Lake;
import io.openwit.storage.lake.SteppedPublisher;
import java.io.IOException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.ipc.ArrowReader;
import org.apache.arrow.vector.types.pojo.ArrowType;
import org.apache.arrow.vector.types.pojo.Field;

/// Publishes batches, each in a file of its own, and knows which rows the tables must have.
final class SentRows {
    private final SteppedPublisher publisher;
    private final Map<Signal, List<Map<String, Object>>> expected = new EnumMap<>(Signal.class);
    private int batches;

    SentRows(Lake lake) throws IOException {
        publisher = new SteppedPublisher(lake);
    }

    /// Publishes one row for each time, and a row without any time for an empty text.
    Arrival publish(Signal signal, String tenant, String service, String... times) throws Exception {
        OpenBatchColumns columns = OpenBatchColumns.of(signal);
        columns.reset(new TenantId(tenant));
        columns.beginPart();
        for (String time : times) {
            Map<String, Object> row = new HashMap<>(
                    Map.of("service_name", service, "trace_id", "ab".repeat(16), "span_id", "cd".repeat(8)));
            if (!time.isEmpty()) {
                row.put(signal == Signal.TRACES ? "start_time" : "time",
                        ChronoUnit.NANOS.between(Instant.EPOCH, Instant.parse(time)));
            }
            GivenRows.append(columns, row, 1);
        }
        columns.endPart();
        return publish(signal, tenant, columns.seal(new BatchSealer()));
    }

    Arrival publish(Signal signal, String tenant, Batch batch) throws Exception {
        List<Map<String, Object>> rows = new ArrayList<>();
        try (BufferAllocator allocator = new RootAllocator();
                ArrowReader reader = SealedBatchArrowOpener.open(signal, batch.rows(), allocator)) {
            rows.addAll(RowLines.read(reader));
        }
        rows.forEach(RowLines::asInParquet);
        String id = StorageNodeTest.id(batches++);
        long newest = rows.stream().flatMap(row -> timeOf(signal, row).stream()).reduce(0L, Math::max);
        for (Map<String, Object> row : rows) {
            Map<String, Object> inTable = inTable(ArrowSchemas.of(signal).getFields(), row);
            inTable.put("batch_id", id);
            inTable.put("event_time", timeOf(signal, row).map(nanos -> Math.floorDiv(nanos, 1_000)).orElse(null));
            inTable.put("batch_day", LocalDate.ofInstant(Instant.ofEpochSecond(0, newest), ZoneOffset.UTC).toString());
            expected.computeIfAbsent(signal, _ -> new ArrayList<>()).add(inTable);
        }
        byte[] json = StorageNodeTest.metadata(tenant, id, rows.size()).replace("logs", signal.label()).getBytes(UTF_8);
        Arrival arrival = new Arrival(FlightBatchMetadata.parse(json), json, batch.rows(), newest);
        publisher.publish(arrival);
        return arrival;
    }

    /// The rows of a table, which the caller changes as it changes the table.
    List<Map<String, Object>> of(Signal signal) {
        return expected.get(signal);
    }

    private static Optional<Long> timeOf(Signal signal, Map<String, Object> row) {
        Stream<String> columns = switch (signal) {
            case LOGS -> Stream.of("time", "observed_time");
            case TRACES -> Stream.of("start_time", "end_time");
            case METRICS -> Stream.of("time");
        };
        return columns.map(row::get).filter(Objects::nonNull).map(Long.class::cast).findFirst();
    }

    /// As `docs/reference/storage.md` describes it.
    private static Map<String, Object> inTable(List<Field> fields, Map<?, ?> row) {
        Map<String, Object> values = new LinkedHashMap<>();
        for (Field field : fields) {
            String suffix = field.getType() instanceof ArrowType.Timestamp ? "_unix_nano" : "";
            values.put(field.getName() + suffix, inTable(field, row.get(field.getName())));
        }
        return values;
    }

    private static Object inTable(Field field, Object value) {
        return value == null ? null : switch (field.getType()) {
            case ArrowType.Struct _ -> inTable(field.getChildren(), (Map<?, ?>) value);
            case ArrowType.List _ -> ((List<?>) value).stream()
                    .map(element -> inTable(field.getChildren().getFirst(), element))
                    .toList();
            case ArrowType.Int type when value instanceof Number number ->
                type.getBitWidth() == Long.SIZE ? number.longValue() : number.intValue();
            default -> value;
        };
    }
}
