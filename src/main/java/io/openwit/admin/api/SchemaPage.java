package io.openwit.admin.api;

import io.openwit.admin.AdminApi;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.gateway.rules.SeenSchemas;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Shows the attributes that rows have had, for `/api/schemas`.
public record SchemaPage(SeenSchemas schemas) implements AdminApi.Schemas {
    @Override
    public Map<String, @Nullable Object> of(TenantId tenant, Signal signal) {
        SeenSchemas.Schema schema = schemas.of(tenant, signal);
        List<Map<String, @Nullable Object>> keys = new ArrayList<>();
        for (SeenSchemas.Key key : schema.keys()) {
            Map<String, @Nullable Object> fields = new LinkedHashMap<>();
            fields.put("key", key.name());
            fields.put("type", key.firstType());
            fields.put("types", key.types());
            fields.put("conflicts", key.conflicts());
            keys.add(fields);
        }
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("complete", schema.isComplete());
        fields.put("keys", keys);
        return fields;
    }
}
