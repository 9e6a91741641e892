package io.openwit.admin;

import static io.openwit.admin.Answers.error;
import static io.openwit.admin.Answers.json;

import io.openwit.admin.AdminApi.Erasing;
import io.openwit.base.model.TenantId;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.Fields;
import org.jspecify.annotations.Nullable;

/// Serves `/api/erase` and the paths below it.
final class ErasePaths {
    private ErasePaths() {}

    /// @param body empty if it is too large
    static void serve(
            AdminPath path,
            Erasing erasing,
            Request request,
            Optional<String> body,
            Response response,
            Callback callback)
            throws IOException {
        if (body.isEmpty()) {
            error(response, callback, HttpStatus.PAYLOAD_TOO_LARGE_413, "the body names too many nodes");
            return;
        }
        Map<String, @Nullable Object> page;
        try {
            page = page(path, erasing, request, body.get());
        } catch (IllegalArgumentException e) {
            error(response, callback, HttpStatus.BAD_REQUEST_400, String.valueOf(e.getMessage()));
            return;
        } catch (IOException e) {
            error(response, callback, HttpStatus.SERVICE_UNAVAILABLE_503, String.valueOf(e.getMessage()));
            return;
        }
        json(response, callback, HttpStatus.OK_200, page);
    }

    private static Map<String, @Nullable Object> page(AdminPath path, Erasing erasing, Request request, String body)
            throws IOException {
        Fields parameters = Request.extractQueryParameters(request);
        List<String> tenants = parameters.getValuesOrEmpty("tenant");
        if (tenants.size() != 1) {
            throw new IllegalArgumentException("the parameter `tenant` must name one tenant");
        }
        TenantId tenant = new TenantId(tenants.getFirst());
        boolean isHeld = "true".equals(parameters.getValue("hold"));
        if (path == AdminPath.ERASE_PLAN) {
            return erasing.plan(tenant);
        }
        if (path == AdminPath.ERASE) {
            String client = String.valueOf(request.getConnectionMetaData().getRemoteSocketAddress());
            String id = Objects.requireNonNullElse(parameters.getValue("order"), "");
            String watch = Objects.requireNonNullElse(parameters.getValue("watch"), "");
            return erasing.order(tenant, id, watch, body, isHeld, client.replaceFirst("^/", ""));
        }
        if (path == AdminPath.ERASE_HOLD) {
            erasing.hold(tenant, isHeld);
        }
        return erasing.state(tenant);
    }
}
