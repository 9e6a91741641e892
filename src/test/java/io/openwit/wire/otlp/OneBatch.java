package io.openwit.wire.otlp;

import io.openwit.wire.columnar.BatchColumns;

/// All rows of a small request go to the same columns, whatever their resource.
public record OneBatch(BatchColumns columns) implements ColumnsProvider {
    @Override
    public BatchColumns columnsFor(long resourceHash) {
        return columns;
    }

    @Override
    public BatchColumns nextPiece(BatchColumns full, long resourceHash) {
        throw new AssertionError("a small request is not cut");
    }

    @Override
    public void restart() {
        columns.abandonPart();
        columns.beginPart();
    }
}
