package io.openwit.follower.handoff;

import io.openwit.base.model.RoutingTable;
import io.openwit.base.model.TenantId;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/// One list of endpoints. Rendezvous hashing of their names gives each tenant one of them.
///
/// @param endpoints in the order of their names
record EndpointList(List<Destination> endpoints, RoutingTable table) {
    /// @throws IllegalArgumentException there is no endpoint
    static EndpointList of(Collection<Destination> endpoints) {
        List<Destination> sorted = endpoints.stream().sorted(Comparator.comparing(Destination::name)).toList();
        return new EndpointList(sorted, new RoutingTable(sorted.stream().map(Destination::name).toList()));
    }

    Destination of(TenantId tenant) {
        return endpoints.get(table.route(tenant, 0));
    }
}
