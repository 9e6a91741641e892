package io.openwit.wire.otlp.write;

import io.openwit.wire.columnar.read.OpenedColumn;
import io.openwit.wire.columnar.read.SealedRows;
import io.openwit.wire.encoding.MalformedRequestException;

/// Writes a ScopeLogs, ScopeSpans or ScopeMetrics, without its rows.
final class ScopeWriter extends EnclosingMessage {
    private final OpenedColumn name = share("scope_name");
    private final OpenedColumn version = share("scope_version");
    private final OpenedColumn map = share("scope");
    private final OpenedColumn types = share("scope_types");
    private final OpenedColumn dropped = share("scope_dropped");
    private final OpenedColumn schemaUrl = share("scope_schema_url");

    ScopeWriter(SealedRows rows, AttributesWriter attributes) {
        super(rows, attributes);
    }

    @Override
    int open(int row) throws MalformedRequestException {
        int start = out.openMessage(2);
        scope(row);
        return start;
    }

    @Override
    void writeTail(int row) throws MalformedRequestException {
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
