package io.openwit.admin;

import static io.openwit.admin.Answers.error;
import static io.openwit.admin.Answers.json;

import io.openwit.admin.AdminApi.Cluster;
import io.openwit.admin.AdminApi.Viewer;
import java.io.IOException;
import java.util.Map;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/// Serves `/api/cluster` and the paths below it. Every caller with a token may look, but a tenant's token changes
/// nothing.
final class ClusterPaths {
    private ClusterPaths() {}

    /// @param node the name of the node to drain, or blank for the one that is asked
    /// @param isOfWebPage whether a browser sends the request for a page. Any page that an operator opens could do so,
    ///     and a node without authentication would obey
    /// @param audit called when a drain or an undrain has been recorded
    static void serve(
            AdminPath path,
            Cluster cluster,
            String node,
            Viewer viewer,
            boolean isOfWebPage,
            Runnable audit,
            Response response,
            Callback callback)
            throws IOException {
        if (path != AdminPath.CLUSTER) {
            if (isOfWebPage) {
                error(response, callback, HttpStatus.FORBIDDEN_403, "a web page cannot drain a node");
                return;
            }
            if (viewer.tenant().isPresent()) {
                error(response, callback, HttpStatus.FORBIDDEN_403, "the token of a tenant cannot drain a node: use the"
                        + " one in admin.token_file");
                return;
            }
            try {
                cluster.drain(node, path == AdminPath.DRAIN);
                audit.run();
            } catch (IllegalArgumentException e) {
                error(response, callback, HttpStatus.BAD_REQUEST_400, String.valueOf(e.getMessage()));
                return;
            } catch (IOException e) {
                error(response, callback, HttpStatus.SERVICE_UNAVAILABLE_503, String.valueOf(e.getMessage()));
                return;
            }
        }
        json(response, callback, HttpStatus.OK_200, cluster.page());
    }

    /// @param node the name of a node, or blank for the one that is asked
    static void archive(Cluster cluster, String node, Viewer viewer, Response response, Callback callback)
            throws IOException {
        if (viewer.tenant().isPresent()) {
            error(response, callback, HttpStatus.FORBIDDEN_403,
                    "the archive has the rows of all tenants: use the token in admin.token_file");
            return;
        }
        Map<String, @Nullable Object> page;
        try {
            page = cluster.archive(node);
        } catch (IllegalArgumentException e) {
            error(response, callback, HttpStatus.BAD_REQUEST_400, String.valueOf(e.getMessage()));
            return;
        } catch (IOException e) {
            error(response, callback, HttpStatus.SERVICE_UNAVAILABLE_503, String.valueOf(e.getMessage()));
            return;
        }
        json(response, callback, HttpStatus.OK_200, page);
    }
}
