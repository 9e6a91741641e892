package io.openwit.base.model;

import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

/// For how many days storage keeps the rows of each tenant. 0 keeps them without a limit.
///
/// @param general the days of the tenants that have none of their own
public record RetentionDays(int general, Map<TenantId, Integer> ofTenants) {
    public static final RetentionDays UNLIMITED = new RetentionDays(0, Map.of());

    public RetentionDays {
        ofTenants = Map.copyOf(ofTenants);
        if (general < 0 || ofTenants.values().stream().anyMatch(days -> days < 0)) {
            throw new IllegalArgumentException("days are negative: general=" + general + " ofTenants=" + ofTenants);
        }
    }

    public int of(TenantId tenant) {
        return ofTenants.getOrDefault(tenant, general);
    }

    /// The configuration key that sets the tenant's days.
    public String keyOf(TenantId tenant) {
        return "storage_node.retention." + (ofTenants.containsKey(tenant) ? "tenants." + tenant + ".days" : "days");
    }

    /// The days of the tenant whose rows are kept longest.
    public int longest() {
        return ofTenants.values().stream().reduce(general, RetentionDays::longer);
    }

    /// For each tenant the longer of both retentions.
    public RetentionDays atLeast(RetentionDays other) {
        Map<TenantId, Integer> both = new HashMap<>();
        Stream.concat(ofTenants.keySet().stream(), other.ofTenants.keySet().stream())
                .forEach(tenant -> both.put(tenant, longer(of(tenant), other.of(tenant))));
        return new RetentionDays(longer(general, other.general), both);
    }

    /// Whether no tenant has a limit.
    public boolean isUnlimited() {
        return general == 0 && ofTenants.values().stream().allMatch(days -> days == 0);
    }

    private static int longer(int days, int others) {
        return days == 0 || others == 0 ? 0 : Math.max(days, others);
    }
}
