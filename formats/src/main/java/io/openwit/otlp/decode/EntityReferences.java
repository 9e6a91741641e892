package io.openwit.otlp.decode;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// Keeps the entity references of a resource true when its keys change.
///
/// Source: OpenTelemetry's `common.proto`, "EntityRef": the keys must exist in the resource's attributes.
///
/// If a rule gives two keys the same name, a reference to the second key ends in `#2`, even at an OTLP output, which
/// sends both keys without that suffix.
public final class EntityReferences {
    private static final ObjectMapper JSON = new ObjectMapper();

    private EntityReferences() {}

    /// Renames the keys, and removes those that are gone. An entity that loses a key of its id is removed whole,
    /// because the other keys would identify another entity.
    ///
    /// @param json the value of the column `resource_entity_refs`
    /// @param nameOf gives the new name of a key; empty if the key is gone
    /// @return empty if no entity is left
    public static Optional<String> withKeys(String json, Function<String, Optional<String>> nameOf) {
        try {
            JsonNode before = JSON.readTree(json);
            ArrayNode after = JSON.createArrayNode();
            for (JsonNode entity : before) {
                ObjectNode copy = entity.deepCopy();
                if (rename(copy, "idKeys", nameOf)) {
                    rename(copy, "descriptionKeys", nameOf);
                    after.add(copy);
                }
            }
            return after.isEmpty() ? Optional.empty() : Optional.of(after.equals(before) ? json : after.toString());
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException("the entity references are no JSON", e);
        }
    }

    /// @return whether all keys are left
    private static boolean rename(ObjectNode entity, String member, Function<String, Optional<String>> nameOf) {
        JsonNode keys = entity.path(member);
        List<String> names = keys.valueStream().flatMap(key -> nameOf.apply(key.asText()).stream()).toList();
        if (names.isEmpty()) {
            entity.remove(member);
        } else {
            names.forEach(entity.putArray(member)::add);
        }
        return names.size() == keys.size();
    }
}
