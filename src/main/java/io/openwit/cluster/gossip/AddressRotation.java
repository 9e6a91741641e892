package io.openwit.cluster.gossip;

import java.util.Collection;
import java.util.List;
import java.util.stream.IntStream;

/// Takes a few of many addresses at a time, so that each gets its turn. Not thread-safe.
final class AddressRotation {
    private int next;

    List<String> take(Collection<String> addresses, int limit) {
        List<String> sorted = addresses.stream().sorted().toList();
        if (sorted.size() <= limit) {
            return sorted;
        }
        int first = next;
        next = (first + limit) % sorted.size();
        return IntStream.range(first, first + limit).mapToObj(i -> sorted.get(i % sorted.size())).toList();
    }
}
