package io.openwit.walcopy;

import io.openwit.objects.ObjectStore;
import io.openwit.objects.ObjectUrl;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// What a listing has found of one start of a node.
///
/// @param ranges the numbers of its objects: the end of each unbroken range, exclusive, by its first number
/// @param marks the numbers in the names of its marks
/// @param bytes of all its objects
record WalCopyListing(WalCopyEpochDirectory place, NavigableMap<Long, Long> ranges, NavigableSet<Long> marks,
        long bytes) {
    private static final Pattern NAME =
            Pattern.compile(WalCopyEpochDirectory.NAME + "/(" + WalCopyEpochDirectory.MARK + ")?([0-9]{12})");

    /// Lists all starts of a node, the oldest first. Objects with other names are left out.
    static List<WalCopyListing> list(ObjectStore store, ObjectUrl node) throws IOException {
        return list(store, node, node, _ -> {});
    }

    /// Lists the starts within a directory.
    ///
    /// @param otherObjects takes the objects with other names
    static List<WalCopyListing> list(ObjectStore store, ObjectUrl node, ObjectUrl directory,
            ObjectStore.Visitor otherObjects) throws IOException {
        Map<WalCopyEpochDirectory, WalCopyListing> starts = new HashMap<>();
        store.list(directory, object -> {
            Matcher name = NAME.matcher(object.url().key().substring(node.prefix().length()));
            if (name.matches()) {
                WalCopyEpochDirectory place =
                        new WalCopyEpochDirectory(node, Long.parseLong(name.group(1)),
                                HexFormat.fromHexDigits(name.group(2)));
                WalCopyListing start = starts.computeIfAbsent(place, WalCopyListing::empty);
                long number = Long.parseLong(name.group(4));
                if (name.group(3) == null) {
                    start.add(number);
                } else {
                    start.marks.add(number);
                }
                starts.put(place, new WalCopyListing(place, start.ranges, start.marks, start.bytes + object.bytes()));
            } else {
                otherObjects.visit(object);
            }
        });
        return starts.values().stream()
                .sorted(Comparator.comparingLong((WalCopyListing start) -> start.place.epoch())
                        .thenComparingInt(start -> start.place.incarnation()))
                .toList();
    }

    static WalCopyListing empty(WalCopyEpochDirectory place) {
        return new WalCopyListing(place, new TreeMap<>(), new TreeSet<>(), 0);
    }

    private void add(long number) {
        Map.Entry<Long, Long> before = ranges.floorEntry(number);
        long first = before != null && before.getValue() == number ? before.getKey() : number;
        ranges.put(first, Objects.requireNonNullElse(ranges.remove(number + 1), number + 1));
    }

    /// What the store has of this start at present.
    WalCopyListing listAgain(ObjectStore store) throws IOException {
        return list(store, place.node(), place.url(), _ -> {}).stream().findFirst().orElseGet(() -> empty(place));
    }

    /// The first object that may be needed.
    long floor() {
        return marks.isEmpty() ? 1 : Math.max(1, marks.last());
    }

    /// The number behind the last object; [#floor] if no object is needed.
    long end() {
        return ranges.isEmpty() ? floor() : Math.max(floor(), ranges.lastEntry().getValue());
    }

    long objects() {
        return ranges.entrySet().stream().mapToLong(range -> range.getValue() - range.getKey()).sum();
    }

    /// How many objects from `first` to before `end` the listing lacks.
    long missing(long first, long end) {
        return Math.max(0, end - first) - ranges.entrySet().stream()
                .mapToLong(range -> Math.max(0, Math.min(end, range.getValue()) - Math.max(first, range.getKey())))
                .sum();
    }

    /// The first object from a number on; [#end] if there is none.
    long next(long number) {
        Map.Entry<Long, Long> range = ranges.floorEntry(number);
        return range != null && number < range.getValue()
                ? number
                : Objects.requireNonNullElseGet(ranges.higherKey(number), () -> Math.max(number, end()));
    }

    /// The last object before a number; 0 if there is none.
    long previous(long number) {
        Map.Entry<Long, Long> range = ranges.lowerEntry(number);
        return range == null ? 0 : Math.min(number, range.getValue()) - 1;
    }
}
