package io.openwit.wire.otlp.write;

import io.openwit.wire.columnar.read.OpenedColumn;
import io.openwit.wire.columnar.read.SealedRows;
import io.openwit.wire.otlp.wire.MalformedRequestException;

/// Writes a Metric, without its data.
///
/// Source: opentelemetry-proto 1.11, `Metric`.
final class MetricWriter implements SharedMessage {
    private final FieldWriter out;
    private final AttributesWriter attributes;
    private final OpenedColumn name;
    private final OpenedColumn unit;
    private final OpenedColumn description;
    private final OpenedColumn metadata;
    private final OpenedColumn metadataTypes;
    private final Runs runs;

    MetricWriter(SealedRows rows, FieldWriter out, AttributesWriter attributes) {
        this.out = out;
        this.attributes = attributes;
        name = rows.column("name");
        unit = rows.column("unit");
        description = rows.column("description");
        metadata = rows.column("metadata");
        metadataTypes = rows.column("metadata_types");
        // A metric has one message with data, so it also ends where the fields of that message change.
        runs = new Runs(
                name, unit, description, metadata, metadataTypes,
                rows.column("type"), rows.column("temporality"), rows.column("monotonic"));
    }

    @Override
    public boolean changes(int before, int row) {
        return runs.changes(before, row);
    }

    @Override
    public int open(int row) throws MalformedRequestException {
        int start = out.openMessage(2);
        out.text(1, name, row);
        out.text(2, description, row);
        out.text(3, unit, row);
        return start;
    }

    @Override
    public void writeTail(int row) throws MalformedRequestException {
        attributes.write(12, metadata, metadataTypes, row);
    }
}
