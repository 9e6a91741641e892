package io.openwit.wire.otlp.write;

import io.openwit.wire.columnar.read.OpenedColumn;
import io.openwit.wire.columnar.read.SealedRows;

/// Writes one type of message from the columns of opened rows.
abstract class MessageWriter {
    private final SealedRows rows;
    final FieldWriter out;
    final AttributesWriter attributes;

    MessageWriter(SealedRows rows, AttributesWriter attributes) {
        this.rows = rows;
        this.attributes = attributes;
        out = attributes.out;
    }

    final OpenedColumn column(String name) {
        return rows.column(name);
    }
}
