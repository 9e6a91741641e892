package io.openwit.follower.handoff.select;

import com.google.common.base.Ascii;
import io.openwit.base.model.Clocks;
import io.openwit.base.model.TenantId;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/// Counts the members of groups in each minute of arrival, and remembers which groups have exceeded their cap.
///
/// A tenant gets a further group only while it has fewer than are free. Beyond that, its members count in one group
/// for each service, and when those are used up in the same way, in one group for the rest.
///
/// Owned by one thread, except for [#capped] and [#forgetCapped].
public final class CapCounter {
    /// The memory of all groups.
    public static final long HEAP_BYTES = 8 << 20;

    static final int MAX_GROUPS = 1 << 16;
    private static final int MAX_SERVICE_GROUPS = 1 << 13;
    private static final long MINUTE_NANOS = 60_000_000_000L;

    /// Capped groups that are named: in all, and of one tenant and cap in a minute.
    private static final int MAX_NAMED = 256;
    private static final int MAX_NAMED_IN_A_MINUTE = 20;
    private static final int MAX_NAME_CHARS = 300;
    private static final long NAMED_NANOS = 2 * MINUTE_NANOS;

    private final Clocks clocks;
    private final Map<Owner, Minute> minutes = new HashMap<>();
    private int groups;
    private int serviceGroups;
    private long latestMinute = Long.MIN_VALUE;

    /// When each group has last exceeded its cap, by the monotonic clock; the oldest first. Guarded by itself.
    private final SequencedMap<Capped, Long> named = new LinkedHashMap<>();

    /// @param key of `select`
    /// @param group its values; users' text
    public record Capped(TenantId tenant, String key, String group, int perMinute) {}

    private record Owner(int cap, TenantId tenant) {}

    /// The members of a group in one minute.
    public static final class Group {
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

    /// The groups that have exceeded their cap in the last two minutes. Thread-safe.
    public List<Capped> capped() {
        synchronized (named) {
            named.values().removeIf(nanos -> clocks.monotonicNanos() - nanos > NAMED_NANOS);
            return List.copyOf(named.keySet());
        }
    }

    public final class Minute {
        private final TenantId tenant;
        private final long number;
        private final Map<Long, Group> byValues = new HashMap<>();
        private final Map<Long, Group> byService = new HashMap<>();
        private final Group rest = new Group();
        private int namedGroups;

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

        /// Call this for the first member of a group that is left out.
        public void name(String key, String group, int perMinute) {
            if (namedGroups++ < MAX_NAMED_IN_A_MINUTE) {
                String shown = Ascii.truncate(group, MAX_NAME_CHARS, "…");
                synchronized (named) {
                    named.putLast(new Capped(tenant, key, shown, perMinute), clocks.monotonicNanos());
                    if (named.size() > MAX_NAMED) {
                        named.pollFirstEntry();
                    }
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
