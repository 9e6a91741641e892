package io.openwit.handoff;

import io.openwit.model.NodeId;
import java.util.List;
import java.util.logging.Logger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// How batches are divided among the listed endpoints: `handoff.flight.spread`.
///
/// With [#NODE] and consecutive numbers in `node.id`, the load is even if the number of storage nodes divides that of
/// ingest nodes. When the list or the spread changes, a backlog still goes to its earlier storage node, and a dead
/// letter may go to the present one. No node checks that all listed storage nodes have the same lake.
public enum EndpointSpread {
    /// Each tenant has one endpoint, which is the same on all ingest nodes.
    TENANT,

    /// Each ingest node has one endpoint. A batch that a gateway has sent to two ingest nodes can reach two endpoints,
    /// so only a lake stores it once.
    NODE;

    private static final Logger LOG = Logger.getLogger(EndpointSpread.class.getName());
    private static final Pattern FINAL_NUMBER = Pattern.compile("[0-9]{1,9}$");

    /// The endpoints that get the new batches of a node.
    ///
    /// @param listed in the order of the configuration
    public List<NamedStorageEndpoint> choose(List<NamedStorageEndpoint> listed, NodeId node) {
        return this == TENANT || listed.size() == 1
                ? listed
                : List.of(listed.get(Math.floorMod(numberOf(node), listed.size())));
    }

    /// Numbered nodes take the endpoints in turn. A hash of so few names leaves some endpoints without a node.
    private static int numberOf(NodeId node) {
        Matcher number = FINAL_NUMBER.matcher(node.value());
        if (number.find()) {
            return Integer.parseInt(number.group());
        }
        LOG.warning("handoff.flight.spread may load the storage nodes unevenly, because node.id does not end with a"
                + " number: node=" + node);
        return node.value().hashCode();
    }
}
