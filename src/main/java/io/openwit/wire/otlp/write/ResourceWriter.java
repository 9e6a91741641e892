package io.openwit.wire.otlp.write;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.wire.columnar.read.OpenedColumn;
import io.openwit.wire.columnar.read.SealedRows;
import io.openwit.wire.otlp.json.JsonTranscoder;
import io.openwit.wire.otlp.wire.MalformedRequestException;
import org.jspecify.annotations.Nullable;

/// Writes a ResourceLogs, ResourceSpans or ResourceMetrics, without its scopes.
final class ResourceWriter implements SharedMessage {
    private static final byte[] SERVICE_NAME = "service.name".getBytes(UTF_8);

    private final FieldWriter out;
    private final AttributesWriter attributes;
    private final OpenedColumn serviceName;
    private final OpenedColumn map;
    private final OpenedColumn types;
    private final OpenedColumn dropped;
    private final OpenedColumn entityRefs;
    private final OpenedColumn schemaUrl;
    private final Runs runs;

    /// Created on first use, because few resources have entities.
    private @Nullable JsonTranscoder entities;

    ResourceWriter(SealedRows rows, FieldWriter out, AttributesWriter attributes) {
        this.out = out;
        this.attributes = attributes;
        serviceName = rows.column("service_name");
        map = rows.column("resource");
        types = rows.column("resource_types");
        dropped = rows.column("resource_dropped");
        entityRefs = rows.column("resource_entity_refs");
        schemaUrl = rows.column("resource_schema_url");
        runs = new Runs(serviceName, schemaUrl, dropped, types, entityRefs, map);
    }

    @Override
    public boolean changes(int before, int row) {
        return runs.changes(before, row);
    }

    @Override
    public int open(int row) throws MalformedRequestException {
        int start = out.openMessage(1);
        resource(row);
        return start;
    }

    @Override
    public void writeTail(int row) throws MalformedRequestException {
        out.text(3, schemaUrl, row);
    }

    /// Writes the Resource. A null count of dropped attributes says that the request had no such message. Rows of other
    /// writers may have attributes all the same, or only a name of the service.
    private void resource(int row) throws MalformedRequestException {
        boolean needsName = !serviceName.isNull(row) && !AttributesWriter.has(map, row, SERVICE_NAME);
        if (dropped.isNull(row) && !needsName && AttributesWriter.isEmpty(map, row)) {
            return;
        }
        int message = out.openMessage(1);
        if (needsName) {
            int entry = out.openMessage(1);
            out.bytes(1, SERVICE_NAME, 0, SERVICE_NAME.length);
            int value = out.openMessage(2);
            out.bytes(1, serviceName.bytes(), serviceName.from(row), serviceName.length(row));
            out.closeMessage(value);
            out.closeMessage(entry);
        }
        attributes.write(1, map, types, row);
        out.varint(2, dropped, row);
        if (!entityRefs.isNull(row)) {
            if (entities == null) {
                entities = new JsonTranscoder();
            }
            entities.entityRefs(entityRefs.bytes(), entityRefs.from(row), entityRefs.length(row), out.out());
        }
        out.closeMessage(message);
    }
}
