package io.openwit.feature.loss;

import io.openwit.base.telemetry.Alarms;
import io.openwit.metastore.PostgresBatchHistory.Listed;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.EnumMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Sums up the missing batches of one loss in bounded memory. Batches are added from the newest to the oldest.
final class LostBatchCounter {
    private static final int MAX_COUNTED_TENANTS = 1_000;
    private static final int MAX_NAMED_TENANTS = 10;

    /// Where a second copy of a batch is.
    enum Copy {
        THIS_ARCHIVE,
        EARLIER_DISK,
        NOWHERE
    }

    private final Listed newest;
    private final Map<String, Long> rowsOfTenants = new TreeMap<>();
    private final Map<Copy, Long> rowsByCopy = new EnumMap<>(Copy.class);
    private Listed oldest;
    private long batches;
    private long rows;
    private boolean isCertain = true;

    /// @param newest the first batch that will be added
    LostBatchCounter(Listed newest) {
        this.newest = newest;
        oldest = newest;
    }

    /// @param certain false if storage may have the batch, or may still get it
    void add(Listed batch, Copy copy, boolean certain) {
        oldest = batch;
        batches++;
        rows += batch.rows();
        isCertain &= certain;
        rowsByCopy.merge(copy, (long) batch.rows(), Long::sum);
        String tenant = batch.tenant().value();
        if (rowsOfTenants.size() < MAX_COUNTED_TENANTS || rowsOfTenants.containsKey(tenant)) {
            rowsOfTenants.merge(tenant, (long) batch.rows(), Long::sum);
        }
    }

    long rows() {
        return rows;
    }

    long rows(Copy copy) {
        return rowsByCopy.getOrDefault(copy, 0L);
    }

    boolean isCertain() {
        return isCertain;
    }

    Instant oldestArrival() {
        return oldest.arrival();
    }

    LostBatchRange loss(String subject, boolean isPartial, boolean hasBeginning) {
        return new LostBatchRange(subject, oldest.arrival(), newest.arrival(), oldest.id(), isPartial, hasBeginning);
    }

    /// The second in which the oldest batch arrived.
    String from() {
        return oldest.arrival().truncatedTo(ChronoUnit.SECONDS).toString();
    }

    /// The batches, their times and the tenants with the most rows, in words that stand in parentheses.
    String details() {
        String named = rowsOfTenants.entrySet().stream()
                .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                .limit(MAX_NAMED_TENANTS)
                .map(tenant -> tenant.getKey() + " " + tenant.getValue())
                .collect(Collectors.joining(", "));
        int others = rowsOfTenants.size() - MAX_NAMED_TENANTS;
        String atLeast = rowsOfTenants.size() == MAX_COUNTED_TENANTS ? "at least " : "";
        return "batches: " + batches + ", arrived from " + from() + " to "
                + newest.arrival().truncatedTo(ChronoUnit.SECONDS).plusSeconds(1)
                + Alarms.rowsByTenant(named + (others > 0 ? ", and " + atLeast + others + " more tenants" : ""));
    }
}
