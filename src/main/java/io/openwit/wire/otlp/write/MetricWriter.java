package io.openwit.wire.otlp.write;

import io.openwit.wire.columnar.read.OpenedColumn;
import io.openwit.wire.columnar.read.SealedRows;
import io.openwit.wire.encoding.MalformedRequestException;
import java.util.List;

/// Writes a Metric, without its data.
///
/// Source: opentelemetry-proto 1.11, `Metric`.
final class MetricWriter extends EnclosingMessage {
    private final OpenedColumn name = share("name");
    private final OpenedColumn unit = share("unit");
    private final OpenedColumn description = share("description");
    private final OpenedColumn metadata = share("metadata");
    private final OpenedColumn metadataTypes = share("metadata_types");

    MetricWriter(SealedRows rows, AttributesWriter attributes) {
        super(rows, attributes);
        // A metric has one message with data, so it also ends where the fields of that message change.
        List.of("type", "temporality", "monotonic").forEach(this::share);
    }

    @Override
    int open(int row) throws MalformedRequestException {
        int start = out.openMessage(2);
        out.text(1, name, row);
        out.text(2, description, row);
        out.text(3, unit, row);
        return start;
    }

    @Override
    void writeTail(int row) throws MalformedRequestException {
        attributes.write(12, metadata, metadataTypes, row);
    }
}
