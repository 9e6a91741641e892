package io.openwit.wire.columnar;

/// Closes single rows, while decoders close many at once. The parameters are those of [RowBlock#add].
public final class OneRow {
    private OneRow() {}

    public static void end(
            BatchColumns columns, long high, long low, boolean matchesAlone, long time, int bytes, int entries) {
        RowBlock block = new RowBlock(1);
        block.add(high, low, matchesAlone, time, bytes, entries);
        columns.endRows(block);
    }
}
