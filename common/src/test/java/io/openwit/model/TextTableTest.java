package io.openwit.model;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TextTableTest {
    private final TextTable table = new TextTable().left("name").right("rows").left("state");

    @Test
    void columnsAreAsWideAsTheirWidestCell() {
        table.add("gateway", 7, "");
        table.add("n1", 12_345, "ready");

        assertThat(table.takeLines()).containsExactly(
                "name      rows  state",
                "gateway      7",
                "n1       12345  ready");
    }

    @Test
    void headingsAndRowsAreReturnedOnce() {
        table.add("gateway", 7, "ready");
        assertThat(table.takeLines()).hasSize(2);

        table.add("n1", 8, "lost");
        assertThat(table.takeLines()).containsExactly("n1          8  lost");
    }

    @Test
    void theEndOfAShortRowMovesNoColumn() {
        table.add("n1", "the node does not answer");

        assertThat(table.takeLines()).containsExactly("name  rows  state", "n1    the node does not answer");
    }

    @Test
    void oneLargeCellDoesNotLengthenAllLinesWithoutLimit() {
        table.add("x".repeat(10_000), 1, "");

        assertThat(table.takeLines().getFirst()).hasSize(TextTable.MAX_WIDTH + "  rows  state".length());
    }
}
