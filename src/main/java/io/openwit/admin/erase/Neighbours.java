package io.openwit.admin.erase;

import io.openwit.base.model.NodeId;
import io.openwit.follower.handoff.HandoffConfig;
import io.openwit.follower.handoff.flight.StorageLookup;
import io.openwit.storage.StorageNode;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The other processes that may have rows which have passed this node. The command compares them with the nodes that
/// it reaches, so that it can name what it does not erase. Thread-safe.
///
/// @param storage that of this process
/// @param endpoints the storage endpoints of this node that are in other processes
/// @param outputs the names of the outputs
/// @param cutOff the endpoints and the cluster that the node has but for `--isolated`
public record Neighbours(
        Optional<StorageNode> storage, List<HandoffConfig> endpoints, List<String> outputs, List<String> cutOff) {
    /// The nodes that have ever sent rows to the storage of this process.
    Set<NodeId> senders() throws IOException {
        return storage.isPresent() ? storage.get().senders() : Set.of();
    }

    /// The fields of the plan on the admin port. Asks each endpoint for its name.
    Map<String, @Nullable Object> fields() throws IOException {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("storage", storage.map(StorageNode::startName).orElse(null));
        fields.put("senders", senders().stream().map(NodeId::value).sorted().toList());
        fields.put("endpoints", endpoints.stream().map(Neighbours::identify).toList());
        fields.put("outputs", outputs);
        fields.put("cut_off", cutOff);
        return fields;
    }

    /// Nodes reach a storage under any address, so only its name tells whether two of them mean the same.
    private static Map<String, String> identify(HandoffConfig endpoint) {
        Map<String, String> fields = new LinkedHashMap<>();
        fields.put("address", endpoint.endpoint().toString());
        try (StorageLookup lookup = new StorageLookup(endpoint)) {
            lookup.ask(List.of()).ifPresentOrElse(
                    answer -> fields.put("storage", answer.start()),
                    () -> fields.put("problem", "it is not OpenWit's storage, so erase the tenant with its own tools"));
        } catch (IOException e) {
            fields.put("problem", String.valueOf(e.getMessage()));
        }
        return fields;
    }
}
