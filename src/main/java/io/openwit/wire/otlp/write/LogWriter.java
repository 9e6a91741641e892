package io.openwit.wire.otlp.write;

import io.openwit.wire.columnar.read.OpenedColumn;
import io.openwit.wire.columnar.read.OpenedColumn.Kind;
import io.openwit.wire.columnar.read.SealedRows;
import io.openwit.wire.otlp.wire.MalformedRequestException;

/// Writes rows as log records: the reverse of `LogReader`. An `observed_time` that was filled in on arrival is written
/// too.
///
/// Source: opentelemetry-proto 1.11, `LogRecord`.
final class LogWriter implements RowWriter {
    private final FieldWriter out;
    private final ValueWriter values;
    private final PlainValues plain;
    private final AttributesWriter attributes;
    private final OpenedColumn time;
    private final OpenedColumn observedTime;
    private final OpenedColumn severity;
    private final OpenedColumn severityText;
    private final OpenedColumn body;
    private final OpenedColumn bodyType;
    private final OpenedColumn traceId;
    private final OpenedColumn spanId;
    private final OpenedColumn flags;
    private final OpenedColumn eventName;
    private final OpenedColumn droppedAttributes;
    private final OpenedColumn map;
    private final OpenedColumn types;

    LogWriter(SealedRows rows, FieldWriter out, ValueWriter values, AttributesWriter attributes) {
        this.out = out;
        this.values = values;
        this.attributes = attributes;
        plain = new PlainValues(out);
        time = rows.column("time");
        observedTime = rows.column("observed_time");
        severity = rows.column("severity");
        severityText = rows.column("severity_text");
        body = rows.column("body");
        bodyType = rows.column("body_type");
        traceId = rows.column("trace_id");
        spanId = rows.column("span_id");
        flags = rows.column("flags");
        eventName = rows.column("event_name");
        droppedAttributes = rows.column("dropped_attributes");
        map = rows.column("attributes");
        types = rows.column("attributes_types");
    }

    @Override
    public void write(int row) throws MalformedRequestException {
        int record = out.openMessage(2);
        out.fixed64(1, time, row);
        out.varint(2, severity, row);
        out.text(3, severityText, row);
        body(row);
        attributes.write(6, map, types, row);
        out.varint(7, droppedAttributes, row);
        out.fixed32(8, flags, row);
        out.text(9, traceId, row);
        out.text(10, spanId, row);
        out.fixed64(11, observedTime, row);
        out.text(12, eventName, row);
        out.closeMessage(record);
    }

    /// Writes the body. A row without a text and without a type has no body. A row with a type but no text has an empty
    /// one.
    private void body(int row) throws MalformedRequestException {
        if (body.isNull(row) && bodyType.isNull(row)) {
            return;
        }
        int value = out.openMessage(5);
        if (body.kind() != Kind.TEXT) {
            plain.write(body, row);
        } else if (!body.isNull(row)) {
            values.write(bodyLetter(row), body.bytes(), body.from(row), body.length(row));
        }
        out.closeMessage(value);
    }

    private byte bodyLetter(int row) throws MalformedRequestException {
        if (bodyType.isNull(row)) {
            return 's';
        }
        if (bodyType.length(row) == 0) {
            throw new MalformedRequestException("column body_type must be a type letter or null, and is empty");
        }
        return bodyType.bytes()[bodyType.from(row)];
    }
}
