package io.openwit.admin;

import static io.openwit.admin.Answers.error;
import static io.openwit.admin.Answers.json;

import io.openwit.admin.AdminApi.Schemas;
import io.openwit.admin.AdminApi.Viewer;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.Fields;
import org.jspecify.annotations.Nullable;

/// Serves `/api/schemas?tenant=T&signal=S`.
final class SchemaPath {
    private SchemaPath() {}

    /// @param schemas empty if the node has no gateway
    static void serve(
            Optional<Schemas> schemas, Fields parameters, Viewer viewer, Response response, Callback callback)
            throws IOException {
        if (schemas.isEmpty()) {
            error(response, callback, HttpStatus.NOT_FOUND_404,
                    "this node has no gateway, or is still starting: ask a gateway");
            return;
        }
        TenantId tenant;
        Signal signal;
        try {
            String wanted = Optional.ofNullable(parameters.getValue("tenant")).orElse(TenantId.DEFAULT.value());
            // A viewer with a tenant sees only that tenant's attributes.
            tenant = viewer.tenant().isPresent() ? viewer.tenant().get() : new TenantId(wanted);
            signal = Signal.ofLabel(Optional.ofNullable(parameters.getValue("signal")).orElse(""));
        } catch (IllegalArgumentException e) {
            error(response, callback, HttpStatus.BAD_REQUEST_400,
                    e.getMessage() + ": ask for /api/schemas?tenant=T&signal=S");
            return;
        }
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("tenant", tenant.value());
        fields.put("signal", signal.label());
        fields.putAll(schemas.get().of(tenant, signal));
        json(response, callback, HttpStatus.OK_200, fields);
    }
}
