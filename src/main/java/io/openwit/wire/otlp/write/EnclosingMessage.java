package io.openwit.wire.otlp.write;

import io.openwit.wire.columnar.read.OpenedColumn;
import io.openwit.wire.columnar.read.SealedRows;
import io.openwit.wire.encoding.MalformedRequestException;
import java.util.ArrayList;
import java.util.List;

/// A message of a request that encloses rows, such as ResourceLogs. Adjacent rows share it while they have the same
/// values for its fields.
abstract class EnclosingMessage extends MessageWriter {
    /// A row needs another message than the row before it if they differ in one of these columns.
    final List<OpenedColumn> shared = new ArrayList<>();

    EnclosingMessage(SealedRows rows, AttributesWriter attributes) {
        super(rows, attributes);
    }

    /// Returns a column, and adds it to [#shared].
    final OpenedColumn share(String name) {
        shared.add(column(name));
        return shared.getLast();
    }

    /// Opens the message, and writes the fields that precede the enclosed messages.
    ///
    /// @return the argument for [FieldWriter#closeMessage]
    abstract int open(int row) throws MalformedRequestException;

    /// Writes the fields that follow the enclosed messages.
    abstract void writeTail(int row) throws MalformedRequestException;
}
