package io.openwit.model;

import com.google.common.base.Strings;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Aligns rows below their headings, for people. A column is as wide as its widest cell. Not thread-safe.
public final class TextTable {
    /// No cell makes its column wider, so that one large value does not lengthen all lines.
    public static final int MAX_WIDTH = 200;

    private static final String GAP = "  ";

    private final List<Column> columns = new ArrayList<>();
    private final List<String> headings = new ArrayList<>();

    /// The rows that [#takeLines] has not yet returned, at first also the headings.
    private final List<List<String>> rows = new ArrayList<>(List.of(headings));

    private static final class Column {
        private final boolean isRight;
        private int width;

        Column(boolean isRight, int width) {
            this.isRight = isRight;
            this.width = width;
        }

        String pad(String cell) {
            return isRight ? Strings.padStart(cell, width, ' ') : Strings.padEnd(cell, width, ' ');
        }
    }

    /// Adds columns for texts.
    public TextTable left(String... names) {
        return addColumns(false, names);
    }

    /// Adds columns for numbers.
    public TextTable right(String... names) {
        return addColumns(true, names);
    }

    /// Adds a row. If it has fewer cells than the table has columns, its last cell does not widen its column.
    public void add(Object... cells) {
        List<String> row = Arrays.stream(cells).map(String::valueOf).toList();
        int measured = row.size() < columns.size() ? row.size() - 1 : row.size();
        for (int i = 0; i < measured; i++) {
            Column column = columns.get(i);
            column.width = Math.max(column.width, Math.min(row.get(i).length(), MAX_WIDTH));
        }
        rows.add(row);
    }

    /// Returns the lines of the rows that were added since the last call. The first call begins with the headings.
    public List<String> takeLines() {
        List<String> lines = rows.stream().map(this::line).toList();
        rows.clear();
        return lines;
    }

    /// The line of a row that changes no width. A wider cell shifts the rest of the line.
    public String line(List<String> cells) {
        return IntStream.range(0, cells.size()).mapToObj(i -> columns.get(i).pad(cells.get(i)))
                .collect(Collectors.joining(GAP)).stripTrailing();
    }

    /// A line of dashes, to stand below the headings.
    public String rule() {
        return line(columns.stream().map(column -> "-".repeat(column.width)).toList());
    }

    private TextTable addColumns(boolean isRight, String... names) {
        for (String name : names) {
            columns.add(new Column(isRight, name.length()));
            headings.add(name);
        }
        return this;
    }
}
