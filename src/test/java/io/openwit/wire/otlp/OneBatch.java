package io.openwit.wire.otlp;

import io.openwit.wire.columnar.Columns;

/// All rows of a small request go to the same columns, whatever their resource.
public record OneBatch(Columns columns) implements PartTarget {
    @Override
    public Columns columnsFor(long resourceHash) {
        return columns;
    }

    @Override
    public Columns nextPiece(Columns full, long resourceHash) {
        throw new AssertionError("a small request is not cut");
    }

    @Override
    public void restart() {
        columns.abandonPart();
        columns.beginPart();
    }
}
