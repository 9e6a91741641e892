package io.openwit.storage.files;

import io.openwit.base.model.TenantId;
import io.openwit.base.telemetry.Metrics;
import java.time.LocalDate;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;

/// What each tenant has in the Parquet files that queries see. Thread-safe.
///
/// Conversions and merges adjust the numbers. The files of a tenant are counted on the disk after a start, and
/// whenever one has left in another way. Until then the tenant is *stale*.
public final class TenantDiskUsage {
    private final Metrics metrics;
    private final Map<TenantId, Held> held = new HashMap<>();
    private final SequencedSet<TenantId> stale = new LinkedHashSet<>();

    /// The bytes that conversions and merges have added since the last [#takeGrowth].
    private Map<TenantId, Long> growth = new HashMap<>();

    private long files;

    /// What the tenant that is being counted held when its count began.
    private Held beforeCount = Held.NOTHING;

    /// @param oldest the oldest day, apart from that of rows without a time; [LocalDate#MAX] if there is none
    public record Held(long files, long bytes, LocalDate oldest) {
        public static final Held NOTHING = new Held(0, 0, LocalDate.MAX);

        public static Held of(LocalDate day, long files, long bytes) {
            return new Held(files, bytes, day.isAfter(LocalDate.EPOCH) ? day : LocalDate.MAX);
        }

        public Held plus(Held other) {
            LocalDate older = oldest.isBefore(other.oldest) ? oldest : other.oldest;
            return new Held(files + other.files, bytes + other.bytes, older);
        }
    }

    TenantDiskUsage(Metrics metrics) {
        this.metrics = metrics;
    }

    /// Notes the result of a conversion or a merge.
    synchronized void written(DayPartition partition, long moreFiles, long moreBytes) {
        growth.merge(partition.tenant(), moreBytes, Long::sum);
        add(partition.tenant(), Held.of(partition.day(), moreFiles, moreBytes));
    }

    /// Notes that files of an unknown size have left.
    synchronized void removed(TenantId tenant, long fewerFiles) {
        stale.add(tenant);
        add(tenant, new Held(-fewerFiles, 0, LocalDate.MAX));
    }

    private void add(TenantId tenant, Held change) {
        held.merge(tenant, change, Held::plus);
        held.remove(tenant, Held.NOTHING);
        files += change.files;
        metrics.storageParquetFiles.set((double) Math.max(0, files));
    }

    public synchronized void markStale(Collection<TenantId> tenants) {
        stale.addAll(tenants);
    }

    public synchronized Optional<TenantId> firstStale() {
        return stale.stream().findFirst();
    }

    /// Called at the moment of the view whose files are counted. One tenant is counted at a time.
    synchronized void beginCount(TenantId tenant) {
        stale.remove(tenant);
        beforeCount = held.getOrDefault(tenant, Held.NOTHING);
        held.computeIfPresent(tenant, (key, old) -> new Held(old.files, old.bytes, LocalDate.MAX));
    }

    /// Corrects the tenant's numbers, and keeps the changes since [FileVisibilityTracker#viewToCount].
    public synchronized void counted(TenantId tenant, Held found) {
        add(tenant, new Held(found.files - beforeCount.files, found.bytes - beforeCount.bytes, found.oldest));
    }

    /// The number of files of all tenants.
    public synchronized long files() {
        return files;
    }

    public synchronized Map<TenantId, Held> ofTenants() {
        return Map.copyOf(held);
    }

    /// A merge before the first count can make a tenant's bytes negative. They are 0 here.
    public synchronized Map<TenantId, Long> bytesOfTenants() {
        Map<TenantId, Long> bytes = new HashMap<>();
        held.forEach((tenant, its) -> bytes.put(tenant, Math.max(0, its.bytes)));
        return bytes;
    }

    /// The bytes that each tenant's files have grown since the last call, without regard to dropped days.
    public synchronized Map<TenantId, Long> takeGrowth() {
        Map<TenantId, Long> taken = growth;
        growth = new HashMap<>();
        return taken;
    }
}
