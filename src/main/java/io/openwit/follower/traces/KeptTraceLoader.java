package io.openwit.follower.traces;

import io.openwit.base.model.Clocks;
import io.openwit.base.model.NodeId;
import io.openwit.follower.traces.KeptTraceStore.Member;
import io.openwit.follower.traces.KeptTraceStore.Numbered;
import io.openwit.follower.traces.KeptTraceStore.Progress;
import java.io.IOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;

/// Reads the blocks of all nodes for a [KeptTraceGate], as far as its output has come. So a backlog of the output takes
/// no memory. Owned by the finder's thread.
final class KeptTraceLoader {
    /// The blocks of one node in one page.
    private static final int MAX_BLOCKS = 16;

    /// The loader reads this far beyond what the gate needs, so that a backlog does not wait for each page.
    private static final long AHEAD_NANOS = Duration.ofMinutes(1).toNanos();

    /// The clocks of a cluster may differ by five minutes. The output does not wait for a node that is further behind.
    private static final long MAX_BEHIND_NANOS = Duration.ofMinutes(6).toNanos();

    private static final Progress NO_PROGRESS = new Progress(0, Long.MIN_VALUE, Long.MIN_VALUE, false);

    private final NodeId own;
    private final KeptTraceStore store;
    private final Supplier<Set<NodeId>> liveNodes;
    private final KeptTraceGate gate;
    private final Clocks clocks;

    /// By the monotonic clock: since when gossip has known each running node without a break.
    private final Map<NodeId, Long> liveSince = new HashMap<>();

    /// For each node: what has been read.
    private Map<NodeId, Read> read = Map.of();

    private long completeNanos = Long.MIN_VALUE;

    /// @param number of the last block
    /// @param toNanos all blocks before this time have been read
    private record Read(long number, long toNanos) {
        static final Read NOTHING = new Read(0, Long.MIN_VALUE);
    }

    KeptTraceLoader(NodeId own, KeptTraceStore store, Supplier<Set<NodeId>> liveNodes, KeptTraceGate gate,
            Clocks clocks) {
        this.liveNodes = liveNodes;
        this.clocks = clocks;
        this.own = own;
        this.store = store;
        this.gate = gate;
    }

    /// A store that was restored gives its new blocks lower numbers.
    void readAgain() {
        read = Map.of();
    }

    /// Whether the output waits for blocks before a time.
    boolean isBehind(long notedNanos) {
        long wanted = gate.wantedNanos().orElse(Long.MAX_VALUE);
        return wanted > completeNanos && wanted < notedNanos;
    }

    /// Gives the gate a page, if it has room for one.
    ///
    /// @param members their reports, which were read before this call
    /// @param notedNanos of this node
    void load(List<Member> members, long notedNanos) throws IOException {
        OptionalLong wanted = gate.wantedNanos();
        if (wanted.isEmpty() || !gate.hasRoom()) {
            return;
        }
        long target = Math.min(notedNanos, wanted.getAsLong() + AHEAD_NANOS);
        long complete = target;
        List<KeptTraceBlock> blocks = new ArrayList<>();
        Map<NodeId, Read> next = new HashMap<>();
        for (Member member : withUnreported(members)) {
            long noted = member.progress().notedNanos();
            Read done = read(member.node(), Math.min(target, noted), blocks);
            next.put(member.node(), done);
            boolean hasAll = done.toNanos >= noted && noted < target && isExcused(member, target, notedNanos, blocks);
            complete = hasAll ? complete : Math.min(complete, done.toNanos);
        }
        read = next;
        gate.deliver(new KeptTraceGate.Page(blocks, complete));
        completeNanos = complete;
    }

    /// Adds the running nodes that have never reported, because they lack this output or this store.
    private List<Member> withUnreported(List<Member> members) {
        Set<NodeId> live = liveNodes.get();
        liveSince.keySet().retainAll(live);
        live.forEach(node -> liveSince.putIfAbsent(node, clocks.monotonicNanos()));
        List<Member> all = new ArrayList<>(members);
        live.stream().filter(node -> members.stream().map(Member::node).noneMatch(node::equals))
                .forEach(node -> all.add(new Member(node, NO_PROGRESS, ChronoUnit.FOREVER.getDuration())));
        return all;
    }

    private Read read(NodeId node, long toNanos, List<KeptTraceBlock> into) throws IOException {
        Read before = read.getOrDefault(node, Read.NOTHING);
        if (toNanos == before.toNanos) {
            return before;
        }
        List<Numbered> found = store.blocks(node, before.number, gate.neededNanos(), toNanos, MAX_BLOCKS);
        found.forEach(each -> into.add(each.block()));
        if (found.isEmpty()) {
            return new Read(before.number, toNanos);
        }
        long last = found.getLast().block().toNanos();
        return new Read(found.getLast().number(), found.size() == MAX_BLOCKS ? Math.min(last, toNanos) - 1 : toNanos);
    }

    /// Whether the output goes on without the later blocks of a node. What they may hold is added as doubt.
    private boolean isExcused(Member member, long target, long ownNotedNanos, List<KeptTraceBlock> into) {
        long noted = member.progress().notedNanos();
        Long since = liveSince.get(member.node());
        boolean isSilent = member.silence().compareTo(KeptTraceGate.MAX_SILENCE) > 0;
        if (since != null && isSilent) {
            // A node that has just started gets the same time for its first report.
            if (clocks.monotonicNanos() - since <= KeptTraceGate.MAX_SILENCE.toNanos()) {
                return false;
            }
            into.add(KeptTraceBlock.ofDoubt(noted, target, "node " + member.node()
                    + " runs but reports no kept traces: it needs this output, and must reach the same Postgres"));
            return true;
        }
        if (since == null && member.progress().hasStopped()) {
            return true;
        }
        if (isSilent) {
            // A node that has died has accepted rows for a moment after its last report.
            into.add(KeptTraceBlock.ofDoubt(
                    noted, noted + KeptTraceGate.MAX_SILENCE.toNanos(), "node " + member.node() + " is silent"));
            return true;
        }
        if (!member.node().equals(own) && noted < ownNotedNanos - MAX_BEHIND_NANOS) {
            into.add(KeptTraceBlock.ofDoubt(noted, target, "node " + member.node() + " is far behind"));
            return true;
        }
        return false;
    }
}
