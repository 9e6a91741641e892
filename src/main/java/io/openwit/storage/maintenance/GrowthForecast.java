package io.openwit.storage.maintenance;

import io.openwit.base.model.TenantId;
import io.openwit.storage.config.RetentionConfig;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Estimates when the Parquet files will have used up some room, from their growth in the last 24 hours. A tenant
/// grows only until its days or a size limit stop it. Not thread-safe.
final class GrowthForecast {
    private static final int HOURS = 24;

    /// The hours with the most growth that are left out. A short burst touches at most two.
    private static final int BURST_HOURS = 2;

    /// The weight of a tenant's growth falls by this factor each hour.
    private static final double DECAY = 0.9;

    /// A size limit leaves the rows of up to two days.
    private static final int SAFE_HOURS = 48;

    private static final double MAX_HOURS = 3650 * 24;

    private final RetentionConfig config;

    /// Bytes an hour, oldest first.
    private final ArrayDeque<Double> rates = new ArrayDeque<>();

    /// Divides the growth among the tenants.
    private final Map<TenantId, Double> weights = new HashMap<>();

    GrowthForecast(RetentionConfig config) {
        this.config = config;
    }

    /// @param growth the bytes that each tenant has added
    /// @param hours in which they did; about 1
    void add(Map<TenantId, Long> growth, double hours) {
        if (rates.size() == HOURS) {
            rates.removeFirst();
        }
        rates.add(Math.max(0, TenantSizeFormatter.sum(growth)) / hours);
        weights.replaceAll((tenant, weight) -> weight * DECAY);
        growth.forEach((tenant, bytes) -> weights.merge(tenant, (double) bytes, Double::sum));
        weights.values().removeIf(weight -> weight < 1);
    }

    /// The mean of the last 24 hours without bursts, in bytes an hour; 0 in the first three hours.
    double usualRate() {
        return rates.stream()
                .sorted(Comparator.reverseOrder())
                .skip(BURST_HOURS)
                .mapToDouble(Double::doubleValue)
                .average()
                .orElse(0);
    }

    /// The rate that each of the last three hours has reached, in bytes an hour. It shows a lasting flood sooner than
    /// [#usualRate] does.
    double recentRate() {
        return rates.size() <= BURST_HOURS
                ? 0
                : rates.reversed().stream().limit(BURST_HOURS + 1).min(Comparator.naturalOrder()).orElseThrow();
    }

    /// @param rate bytes an hour
    /// @param held the bytes of each tenant
    /// @return infinite if the room lasts for ten years
    double hoursUntilFull(double rate, Map<TenantId, Long> held, long roomBytes) {
        double stored = TenantSizeFormatter.sum(held);
        if (rate == 0 || Math.max(config.maxBytes(), rate * SAFE_HOURS) - stored <= roomBytes) {
            return Double.POSITIVE_INFINITY;
        }
        List<Growth> tenants = growths(rate, held);
        // Between the moments at which tenants stop, the growth is linear.
        double growing = rate;
        double room = roomBytes;
        for (Growth tenant : tenants) {
            if (growing * tenant.hoursLeft > room) {
                return room / growing < MAX_HOURS ? room / growing : Double.POSITIVE_INFINITY;
            }
            room -= tenant.rate * tenant.hoursLeft;
            growing -= tenant.rate;
        }
        return Double.POSITIVE_INFINITY;
    }

    /// @param hoursLeft until retention drops as much as the tenant adds
    private record Growth(double rate, double hoursLeft) {}

    /// The tenant that stops first comes first.
    private List<Growth> growths(double rate, Map<TenantId, Long> held) {
        double allWeights = weights.values().stream().mapToDouble(Double::doubleValue).sum();
        List<Growth> growths = new ArrayList<>();
        weights.forEach((tenant, weight) -> {
            double own = rate * weight / allWeights;
            int days = config.days().of(tenant);
            double byDays = days == 0 ? Double.POSITIVE_INFINITY : own * days * 24;
            double most = Math.min(byDays, Math.max(config.maxBytesOf(tenant), own * SAFE_HOURS));
            growths.add(new Growth(own, Math.clamp((most - held.getOrDefault(tenant, 0L)) / own, 0, MAX_HOURS)));
        });
        growths.sort(Comparator.comparingDouble(Growth::hoursLeft));
        return growths;
    }
}
