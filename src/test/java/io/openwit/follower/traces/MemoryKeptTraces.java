package io.openwit.follower.traces;

import io.openwit.base.model.Clocks;
import io.openwit.base.model.NodeId;
import io.openwit.follower.traces.KeptTraceStore.Member;
import io.openwit.follower.traces.KeptTraceStore.Numbered;
import io.openwit.follower.traces.KeptTraceStore.Progress;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// What `KeptTraceTables` keeps in Postgres, in memory and by a test's clock.
final class MemoryKeptTraces {
    boolean isAway;

    /// What gossip says; empty without it.
    Set<NodeId> live = Set.of();

    private final Clocks clocks;
    private final Map<NodeId, Report> reports = new LinkedHashMap<>();
    private final Map<NodeId, List<Numbered>> blocks = new HashMap<>();
    private long number;

    private record Report(Progress progress, long nanos) {}

    MemoryKeptTraces(Clocks clocks) {
        this.clocks = clocks;
    }

    int blocks() {
        return blocks.values().stream().mapToInt(List::size).sum();
    }

    void lose() {
        reports.clear();
        blocks.clear();
    }

    private List<Numbered> blocksOf(NodeId node) throws IOException {
        if (isAway) {
            throw new IOException("away");
        }
        return blocks.computeIfAbsent(node, _ -> new ArrayList<>());
    }

    KeptTraceStore of(NodeId own) {
        return new KeptTraceStore() {
            @Override
            public Optional<Progress> own() throws IOException {
                blocksOf(own);
                return Optional.ofNullable(reports.get(own)).map(Report::progress);
            }

            @Override
            public List<Member> report(Optional<KeptTraceBlock> block, Progress progress) throws IOException {
                blocksOf(own).addAll(block.map(each -> new Numbered(++number, each)).stream().toList());
                long now = clocks.monotonicNanos();
                reports.put(own, new Report(progress, now));
                return reports.entrySet().stream().map(each -> new Member(
                        each.getKey(), each.getValue().progress, Duration.ofNanos(now - each.getValue().nanos)))
                        .toList();
            }

            @Override
            public List<Numbered> blocks(NodeId node, long after, long from, long to, int limit) throws IOException {
                return blocksOf(node).stream()
                        .filter(each -> each.number() > after && each.block().toNanos() >= from
                                && each.block().fromNanos() <= to)
                        .limit(limit).toList();
            }

            @Override
            public void forget() {
                long needed = reports.values().stream().mapToLong(each -> each.progress.neededNanos()).min().orElse(0);
                blocks.values().forEach(all -> all.removeIf(each -> each.block().toNanos() < needed));
            }
        };
    }
}
