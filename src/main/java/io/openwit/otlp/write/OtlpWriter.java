package io.openwit.otlp.write;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.columnar.read.OpenedColumn;
import io.openwit.columnar.read.SealedRows;
import io.openwit.model.MalformedBatchException;
import io.openwit.model.Signal;
import io.openwit.otlp.json.JsonTranscoder;
import io.openwit.otlp.wire.ByteSink;
import io.openwit.otlp.wire.MalformedRequestException;
import java.util.List;

/// Writes stored rows as an OTLP export request in protobuf: the reverse of `OtlpReader`. For JSON see
/// `OtlpJsonWriter`.
///
/// Adjacent rows with the same resource, scope and metric share these messages. The order of the rows stays. The result
/// equals the request that was read, except for what the reader mended and for what no column holds: the order of
/// attributes, the payload bits of a NaN, and whether an attribute without a value had an empty one.
public final class OtlpWriter {
    private static final byte[] SERVICE_NAME = "service.name".getBytes(UTF_8);

    private final int rowCount;
    private final RowWriter rows;
    private final FieldWriter out = new FieldWriter();
    private final AttributesWriter attributes;
    private final JsonTranscoder entities = new JsonTranscoder();
    private final OpenedColumn serviceName;
    private final OpenedColumn resource;
    private final OpenedColumn resourceTypes;
    private final OpenedColumn resourceDropped;
    private final OpenedColumn resourceEntityRefs;
    private final OpenedColumn resourceSchemaUrl;
    private final OpenedColumn scopeName;
    private final OpenedColumn scopeVersion;
    private final OpenedColumn scope;
    private final OpenedColumn scopeTypes;
    private final OpenedColumn scopeDropped;
    private final OpenedColumn scopeSchemaUrl;
    private final List<OpenedColumn> ofResource;
    private final List<OpenedColumn> ofScope;

    /// @throws IllegalArgumentException a column of the signal's schema is missing
    public OtlpWriter(SealedRows opened) {
        rowCount = opened.rows();
        rows = rowWriter(opened.signal(), opened);
        attributes = new AttributesWriter(out, new ValueWriter(out));
        serviceName = opened.column("service_name");
        resource = opened.column("resource");
        resourceTypes = opened.column("resource_types");
        resourceDropped = opened.column("resource_dropped");
        resourceEntityRefs = opened.column("resource_entity_refs");
        resourceSchemaUrl = opened.column("resource_schema_url");
        scopeName = opened.column("scope_name");
        scopeVersion = opened.column("scope_version");
        scope = opened.column("scope");
        scopeTypes = opened.column("scope_types");
        scopeDropped = opened.column("scope_dropped");
        scopeSchemaUrl = opened.column("scope_schema_url");
        ofResource = List.of(
                serviceName, resourceSchemaUrl, resourceDropped, resourceTypes, resourceEntityRefs, resource);
        ofScope = List.of(scopeName, scopeVersion, scopeSchemaUrl, scopeDropped, scopeTypes, scope);
    }

    private RowWriter rowWriter(Signal signal, SealedRows opened) {
        return switch (signal) {
            case LOGS -> new LogWriter(opened, out);
            case TRACES -> new SpanWriter(opened, out);
            case METRICS -> new PointWriter(opened, out);
        };
    }

    /// Appends all rows to `target` as one request.
    ///
    /// @throws MalformedBatchException as in [#write(int, int, ByteSink)]
    public void write(ByteSink target) throws MalformedBatchException {
        write(0, rowCount, target);
    }

    /// Appends the rows from `from` to before `end` to `target` as one request.
    ///
    /// @throws MalformedBatchException a value does not match its type, or the request is larger than `target` allows;
    ///     the content of `target` is then undefined
    public void write(int from, int end, ByteSink target) throws MalformedBatchException {
        if (from < 0 || end < from || end > rowCount) {
            throw new IllegalArgumentException("no rows " + from + " to " + end + " among " + rowCount);
        }
        out.open(target);
        try {
            int row = from;
            while (row < end) {
                int next = behindEqual(ofResource, row, end);
                int entry = out.openMessage(1);
                resource(row);
                scopes(row, next);
                out.text(3, resourceSchemaUrl, row);
                out.closeMessage(entry);
                row = next;
            }
        } catch (MalformedRequestException e) {
            throw new MalformedBatchException("rows cannot be written as OTLP: " + e.getMessage(), e);
        }
    }

    /// The first row after `row` that differs from it in one of the columns, or `end`.
    private static int behindEqual(List<OpenedColumn> columns, int row, int end) {
        int next = row + 1;
        while (next < end) {
            for (OpenedColumn column : columns) {
                if (!column.same(next - 1, next)) {
                    return next;
                }
            }
            next++;
        }
        return next;
    }

    /// Writes the Resource. A null count of dropped attributes says that the request had no such message. Rows of other
    /// writers may have attributes all the same, or only a name of the service.
    private void resource(int row) throws MalformedRequestException {
        boolean needsName = !serviceName.isNull(row) && !AttributesWriter.has(resource, row, SERVICE_NAME);
        if (resourceDropped.isNull(row) && !needsName && AttributesWriter.isEmpty(resource, row)) {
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
        attributes.write(1, resource, resourceTypes, row);
        out.varint(2, resourceDropped, row);
        if (!resourceEntityRefs.isNull(row)) {
            entities.entityRefs(
                    resourceEntityRefs.bytes(),
                    resourceEntityRefs.from(row),
                    resourceEntityRefs.length(row),
                    out.out());
        }
        out.closeMessage(message);
    }

    private void scopes(int from, int end) throws MalformedRequestException {
        int row = from;
        while (row < end) {
            int next = behindEqual(ofScope, row, end);
            int entry = out.openMessage(2);
            scope(row);
            rows.write(row, next);
            out.text(3, scopeSchemaUrl, row);
            out.closeMessage(entry);
            row = next;
        }
    }

    /// Writes the InstrumentationScope. A null count of dropped attributes says that the request had no such message.
    private void scope(int row) throws MalformedRequestException {
        if (scopeDropped.isNull(row)
                && scopeName.isNull(row)
                && scopeVersion.isNull(row)
                && AttributesWriter.isEmpty(scope, row)) {
            return;
        }
        int message = out.openMessage(1);
        out.text(1, scopeName, row);
        out.text(2, scopeVersion, row);
        attributes.write(3, scope, scopeTypes, row);
        out.varint(4, scopeDropped, row);
        out.closeMessage(message);
    }
}
