package io.openwit.handoff.select;

import com.google.common.base.Ascii;
import io.openwit.model.Clocks;
import io.openwit.model.TenantId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Counts the members of groups in each minute of arrival, and remembers which groups have exceeded their cap.
///
/// A tenant gets a further group only while it has fewer than are free. Beyond that, its members count in one group
/// for each service, and when those are used up in the same way, in one group for the rest.
///
/// A restart or a change of the output resets the counts, so the output may send twice the limit in that minute.
///
/// Owned by one thread, except for [#capped] and [#forgetCapped].
public final class CapCounter {
    /// The memory of all groups.
    public static final long HEAP_BYTES = 8 << 20;

    static final int MAX_GROUPS = 1 << 16;
    private static final int MAX_SERVICE_GROUPS = 1 << 13;
    private static final long MINUTE_NANOS = 60_000_000_000L;

    /// Capped groups that are named: in all, and of one tenant and cap in a minute. The largest ones stay.
    private static final int MAX_NAMED = 256;
    private static final int MAX_NAMED_IN_A_MINUTE = 20;
    private static final int MAX_NAME_CHARS = 300;
    private static final long NAMED_NANOS = 2 * MINUTE_NANOS;

    private final Clocks clocks;
    private final Map<Owner, Minute> minutes = new HashMap<>();
    private int groups;
    private int serviceGroups;
    private long latestMinute = Long.MIN_VALUE;

    /// Guarded by itself.
    private final Map<Group, Named> named = new HashMap<>();

    /// @param key of `select`
    /// @param group its values; users' text
    /// @param members rows or traces, in the fuller one of the latest minutes
    public record Capped(TenantId tenant, String key, String group, int perMinute, long members) {}

    /// @param nanos when the group was named, by the monotonic clock
    private record Named(TenantId tenant, String key, String group, int perMinute, long nanos) {}

    private record Owner(int cap, TenantId tenant) {}

    /// The members of a group in one minute.
    public static final class Group {
        private static final Comparator<Group> BY_MEMBERS = Comparator.comparingLong(group -> group.members);

        /// [#capped] may read a stale value.
        private long members;
    }

    public CapCounter(Clocks clocks) {
        this.clocks = clocks;
    }

    /// The groups of one tenant for one cap. A batch that was overtaken by one of the next minute counts with that.
    ///
    /// @param cap tells the caps of this counter apart
    public Minute minuteOf(int cap, TenantId tenant, long arrivalNanos) {
        long number = Math.floorDiv(arrivalNanos, MINUTE_NANOS);
        if (number > latestMinute) {
            latestMinute = number;
            minutes.values().removeIf(Minute::releaseIfIdle);
        }
        Minute minute = minutes.compute(new Owner(cap, tenant), (_, before) -> {
            if (before != null && (number == before.number || number == before.number - 1)) {
                return before;
            }
            if (before != null) {
                before.release();
            }
            return new Minute(tenant, number);
        });
        minute.isUsed = true;
        return minute;
    }

    public int groups() {
        return groups;
    }

    /// Thread-safe.
    public void forgetCapped() {
        synchronized (named) {
            named.clear();
        }
    }

    /// The groups that have exceeded their cap in the last two minutes, the largest first. Thread-safe.
    public List<Capped> capped() {
        List<Capped> all = new ArrayList<>();
        synchronized (named) {
            forgetStale();
            named.forEach((group, name) -> all
                    .add(new Capped(name.tenant, name.key, name.group, name.perMinute, group.members)));
        }
        all.sort(Comparator.comparingLong(each -> -each.members));
        Set<List<?>> seen = new HashSet<>();
        all.removeIf(each -> !seen.add(List.of(each.tenant, each.key, each.group, each.perMinute)));
        return all;
    }

    private void forgetStale() {
        long now = clocks.monotonicNanos();
        named.values().removeIf(name -> now - name.nanos > NAMED_NANOS);
    }

    public final class Minute {
        private final TenantId tenant;
        private final long number;
        private final Map<Long, Group> byValues = new HashMap<>();
        private final Map<Long, Group> byService = new HashMap<>();
        private final Group rest = new Group();
        private final Set<Group> largest = new HashSet<>();

        /// Whether a batch has come since the latest minute began.
        private boolean isUsed;

        private Minute(TenantId tenant, long number) {
            this.tenant = tenant;
            this.number = number;
        }

        /// @param hash of the group's values
        /// @return null if the group is new and has no room
        public @Nullable Group group(long hash) {
            Group group = byValues.get(hash);
            if (group == null && byValues.size() < MAX_GROUPS - groups) {
                group = new Group();
                byValues.put(hash, group);
                groups++;
            }
            return group;
        }

        /// @param hash of the service's name
        public Group groupOfService(long hash) {
            if (!byService.containsKey(hash) && byService.size() < MAX_SERVICE_GROUPS - serviceGroups) {
                byService.put(hash, new Group());
                serviceGroups++;
            }
            return byService.getOrDefault(hash, rest);
        }

        /// Counts a member.
        ///
        /// @return its number in the group, from 1
        public long count(Group group) {
            return ++group.members;
        }

        /// Call this for each member that is left out. A group competes for a name whenever their number has doubled.
        public void leftOut(Group group, String key, Supplier<String> name, int perMinute) {
            if (Long.bitCount(group.members - perMinute) != 1) {
                return;
            }
            synchronized (named) {
                if (largest.add(group) && largest.size() > MAX_NAMED_IN_A_MINUTE) {
                    Group smallest = Collections.min(largest, Group.BY_MEMBERS);
                    Group leaving = smallest.members < group.members ? smallest : group;
                    largest.remove(leaving);
                    named.remove(leaving);
                }
                if (largest.contains(group)) {
                    String shown = Ascii.truncate(name.get(), MAX_NAME_CHARS, "…");
                    named.put(group, new Named(tenant, key, shown, perMinute, clocks.monotonicNanos()));
                    forgetStale();
                }
                if (named.size() > MAX_NAMED) {
                    named.remove(Collections.min(named.keySet(), Group.BY_MEMBERS));
                }
            }
        }

        private boolean releaseIfIdle() {
            boolean isIdle = !isUsed;
            isUsed = false;
            if (isIdle) {
                release();
            }
            return isIdle;
        }

        private void release() {
            groups -= byValues.size();
            serviceGroups -= byService.size();
        }
    }
}
