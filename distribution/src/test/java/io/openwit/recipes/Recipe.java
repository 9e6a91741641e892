package io.openwit.recipes;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// A recipe of `docs/cluster.md`, and the machines that its text asks for.
enum Recipe {
    THREE_MACHINES("Three machines", List.of("m1", "m2", "m3"), List.of("m2", "m3")),
    SEPARATE_ROLES("Set up a cluster", List.of("m1", "m2", "m3", "m4", "m5", "m6"), List.of("m4", "m5"));

    static final Path PAGE = Path.of("docs/cluster.md");

    /// The machines behind the load balancer.
    static final List<String> GATEWAYS = List.of("m2", "m3");

    private final String section;
    private final List<String> nodes;
    private final List<String> ingestNodes;

    Recipe(String section, List<String> nodes, List<String> ingestNodes) {
        this.section = section;
        this.nodes = nodes;
        this.ingestNodes = ingestNodes;
    }

    List<String> nodes() {
        return nodes;
    }

    List<String> ingestNodes() {
        return ingestNodes;
    }

    /// All blocks, in the order in which an operator follows them.
    List<Block> blocks() throws IOException {
        List<Block> page = Block.of(PAGE);
        List<Block> blocks = SEPARATE_ROLES.ownOf(page);
        if (this == THREE_MACHINES) {
            List<Block> replaced = step(blocks, "Give each machine its role");
            blocks.addAll(blocks.indexOf(replaced.getFirst()), ownOf(page));
            blocks.removeAll(replaced);
        } else {
            // Only this recipe has the control node on which the example runs.
            blocks.addAll(step(page, "Drain a node"));
        }
        return blocks;
    }

    /// The commands that change a running cluster.
    static List<Block> changes() throws IOException {
        return Block.of(PAGE).stream()
                .filter(block -> block.section().equals("Change the cluster") && block.language().equals("sh"))
                .toList();
    }

    private List<Block> ownOf(List<Block> page) {
        return new ArrayList<>(page.stream().filter(block -> block.section().equals(section)).toList());
    }

    private static List<Block> step(List<Block> blocks, String step) {
        return blocks.stream().filter(block -> block.step().equals(step)).toList();
    }
}
