package io.openwit.wire.otlp.write;

import io.openwit.wire.columnar.read.OpenedColumn;
import io.openwit.wire.columnar.read.SealedRows;
import io.openwit.wire.otlp.wire.MalformedRequestException;

/// Writes a ScopeLogs, ScopeSpans or ScopeMetrics, without its rows.
final class ScopeWriter implements SharedMessage {
    private final FieldWriter out;
    private final AttributesWriter attributes;
    private final OpenedColumn name;
    private final OpenedColumn version;
    private final OpenedColumn map;
    private final OpenedColumn types;
    private final OpenedColumn dropped;
    private final OpenedColumn schemaUrl;
    private final Runs runs;

    ScopeWriter(SealedRows rows, FieldWriter out, AttributesWriter attributes) {
        this.out = out;
        this.attributes = attributes;
        name = rows.column("scope_name");
        version = rows.column("scope_version");
        map = rows.column("scope");
        types = rows.column("scope_types");
        dropped = rows.column("scope_dropped");
        schemaUrl = rows.column("scope_schema_url");
        runs = new Runs(name, version, schemaUrl, dropped, types, map);
    }

    @Override
    public boolean changes(int before, int row) {
        return runs.changes(before, row);
    }

    @Override
    public int open(int row) throws MalformedRequestException {
        int start = out.openMessage(2);
        scope(row);
        return start;
    }

    @Override
    public void writeTail(int row) throws MalformedRequestException {
        out.text(3, schemaUrl, row);
    }

    /// Writes the InstrumentationScope. A null count of dropped attributes says that the request had no such message.
    private void scope(int row) throws MalformedRequestException {
        if (dropped.isNull(row) && name.isNull(row) && version.isNull(row) && AttributesWriter.isEmpty(map, row)) {
            return;
        }
        int message = out.openMessage(1);
        out.text(1, name, row);
        out.text(2, version, row);
        attributes.write(3, map, types, row);
        out.varint(4, dropped, row);
        out.closeMessage(message);
    }
}
