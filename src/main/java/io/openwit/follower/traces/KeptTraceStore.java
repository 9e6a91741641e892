package io.openwit.follower.traces;

import io.openwit.base.model.NodeId;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Where the nodes share the kept traces of one output. Each instance writes for one node. Times are nanoseconds since
/// 1970, by the clock of the node that they describe.
public interface KeptTraceStore {
    /// What a node says about itself.
    ///
    /// @param position its blocks have all traces of its WAL before this position
    /// @param notedNanos and all that it has accepted before this time
    /// @param neededNanos its output has no use for blocks that end before this time
    /// @param hasStopped whether it has stopped cleanly, and so accepts no rows before its next start
    record Progress(long position, long notedNanos, long neededNanos, boolean hasStopped) {}

    /// @param silence the time since its last report
    record Member(NodeId node, Progress progress, Duration silence) {}

    /// @param number rises with each block of a node
    record Numbered(long number, KeptTraceBlock block) {}

    /// The last report of this node; empty if there is none, or if the blocks that it needed are forgotten.
    Optional<Progress> own() throws IOException;

    /// Adds the block and replaces this node's report, both or neither.
    ///
    /// @return all nodes that have reported, with this one
    List<Member> report(Optional<KeptTraceBlock> block, Progress progress) throws IOException;

    /// The first blocks of a node after a number that overlap a time, in the order of their numbers.
    List<Numbered> blocks(NodeId node, long after, long fromNanos, long toNanos, int limit) throws IOException;

    /// Deletes the blocks that no node needs.
    void forget() throws IOException;
}
