package io.openwit.cluster;

import io.openwit.model.ClusterView;
import io.openwit.model.ClusterView.Sighting;
import io.openwit.model.Member;
import io.openwit.model.NodeId;
import io.openwit.process.CommandException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Finds another process of the cluster that runs as the same node as this one.
public final class SecondNode {
    private SecondNode() {}

    /// Refuses the start of this process if another one runs as the same node.
    ///
    /// A process that joins the cluster asks each member directly before it adds the member to its view. So a member of
    /// the first view runs at this moment. A node that comes back after a crash does not find its former self there,
    /// although the others still take that one for alive. The other process has another data directory, because the
    /// directory is locked.
    ///
    /// @param first the view of a process that has joined without an epoch
    /// @param directory of this process
    public static void check(ClusterView first, NodeId node, Path directory) throws CommandException {
        Optional<Member> other = running(first, node, 0);
        if (other.isPresent()) {
            throw CommandException.usage("node.id: another process runs as node " + node + ": it answers at "
                    + doors(other.get())
                    + ", and this one has the directory " + directory
                    + "; give this node an id of its own, or stop the other process first");
        }
    }

    /// The later start that has replaced the start `epoch` of a node, in words; empty if there is none.
    static Optional<String> later(ClusterView view, NodeId node, long epoch) {
        return running(view, node, epoch)
                .map(other -> "the cluster knows a later start of node " + node + ", which runs at " + doors(other));
    }

    private static Optional<Member> running(ClusterView view, NodeId node, long epoch) {
        return view.find(node).filter(Sighting::alive).map(Sighting::member).filter(other -> other.epoch() > epoch);
    }

    /// The addresses of a process, such as `admin=n1:9600 bulk=n1:50051`.
    private static String doors(Member member) {
        StringBuilder doors = new StringBuilder();
        for (Map.Entry<String, String> door : new TreeMap<>(member.doors()).entrySet()) {
            doors.append(doors.isEmpty() ? "" : " ").append(door.getKey()).append('=').append(door.getValue());
        }
        return doors.toString();
    }
}
