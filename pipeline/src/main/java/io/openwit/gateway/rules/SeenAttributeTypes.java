package io.openwit.gateway.rules;

import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.rules.AttributeTypeCounts;
import io.openwit.rules.SeenAttributeKeys;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/// The attributes that the rows of each tenant and signal have had since the start of this process, with their types.
/// Thread-safe.
///
/// For `type_conflicts`, whole and fractional numbers count as one type. Types are compared before keys are normalised,
/// so `userId` and `user_id` can have different types and still be stored under one key.
public final class SeenAttributeTypes {
    /// Most keys of all tenants together. Each takes about 300 bytes, and up to 600 if it is long.
    static final int MAX_KEYS = 50_000;

    /// Most pairs of a tenant and a signal. The attributes of further ones are not counted.
    static final int MAX_STREAMS = 10_000;

    private final Map<Stream, SeenAttributeKeys> streams = new ConcurrentHashMap<>();
    private final AtomicInteger room = new AtomicInteger(MAX_KEYS);

    /// Collects what does not fit. It has no room, so it stays empty.
    private final SeenAttributeKeys surplus = new SeenAttributeKeys(new AtomicInteger());

    private record Stream(TenantId tenant, Signal signal) {
        /// Spelled out for the reason in [TenantId#equals].
        @Override
        public boolean equals(Object other) {
            return other instanceof Stream stream && tenant.equals(stream.tenant) && signal == stream.signal;
        }

        @Override
        public int hashCode() {
            return 31 * tenant.hashCode() + signal.ordinal();
        }
    }

    /// What is known of a tenant's rows.
    ///
    /// @param keys sorted by name
    /// @param isComplete whether `keys` has all keys; false if some are missing because of a limit
    public record Schema(List<Key> keys, boolean isComplete) {}

    /// One attribute key, as clients send it.
    ///
    /// @param firstType type of its first value: `string`, `int`, `double`, `bool`, `bytes`, `array` or `kvlist`; empty
    ///     if all values were unset
    /// @param types number of values by type, sorted by type
    /// @param conflicts number of values that do not have the first type
    public record Key(String name, String firstType, Map<String, Long> types, long conflicts) {}

    /// The attributes of a tenant's rows. It has no keys if none were seen.
    public Schema of(TenantId tenant, Signal signal) {
        SeenAttributeKeys seen = streams.get(new Stream(tenant, signal));
        if (seen == null) {
            return new Schema(List.of(), streams.size() < MAX_STREAMS);
        }
        return new Schema(seen.keys().stream().map(SeenAttributeTypes::key).toList(), seen.isComplete());
    }

    private static Key key(AttributeTypeCounts seen) {
        Map<String, Long> types = seen.types();
        String first = seen.firstType();
        long conflicts = types.entrySet().stream()
                .filter(type -> !type.getKey().equals(first))
                .mapToLong(Map.Entry::getValue)
                .sum();
        return new Key(seen.name(), first, types, conflicts);
    }

    /// Adopts the first types of a tenant's attributes, without their counts.
    public void firstTypesOf(SeenAttributeTypes other, TenantId tenant, Signal signal) {
        SeenAttributeKeys seen = other.streams.get(new Stream(tenant, signal));
        if (seen != null) {
            counters(tenant, signal).firstTypesOf(seen);
        }
    }

    /// Where the attributes of a tenant's rows are counted.
    public SeenAttributeKeys counters(TenantId tenant, Signal signal) {
        Stream stream = new Stream(tenant, signal);
        SeenAttributeKeys known = streams.get(stream);
        if (known != null) {
            return known;
        }
        return streams.size() >= MAX_STREAMS ? surplus
                : streams.computeIfAbsent(stream, _ -> new SeenAttributeKeys(room));
    }
}
