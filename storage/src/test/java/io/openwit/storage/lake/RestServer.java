package io.openwit.storage.lake;

import io.openwit.objects.ObjectStore;
import io.openwit.storage.lake.simulation.SimulatedCatalog;
import jakarta.servlet.DispatcherType;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpServletResponseWrapper;
import java.io.Closeable;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.EnumSet;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.iceberg.Schema;
import org.apache.iceberg.catalog.Catalog;
import org.apache.iceberg.catalog.TableIdentifier;
import org.apache.iceberg.rest.RESTCatalogAdapter;
import org.apache.iceberg.rest.RESTCatalogServlet;
import org.eclipse.jetty.ee11.servlet.FilterHolder;
import org.eclipse.jetty.ee11.servlet.ServletContextHandler;
import org.eclipse.jetty.ee11.servlet.ServletHolder;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.component.LifeCycle;

/// Iceberg's own REST catalog on loopback, with a token. It assigns other field ids than the JDBC catalog does.
public final class RestServer implements Closeable {
    public static final String TOKEN = "made-up-token";

    /// Runs once, when the next commit has arrived and before the catalog sees it.
    final AtomicReference<Runnable> beforeCommit = new AtomicReference<>();

    /// Replaces the answer to the next commit, after the catalog has applied it; 0 for none.
    final AtomicInteger statusOfCommit = new AtomicInteger();

    /// The valid token, which `/v1/oauth/tokens` hands out to any client.
    volatile String token = TOKEN;

    /// The answer to a request with another token.
    volatile int statusOfRefusal = HttpServletResponse.SC_UNAUTHORIZED;

    volatile boolean givesTokens = true;

    private final Server server = new Server(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    private final int port;

    /// @param objects has the warehouse
    public RestServer(ObjectStore objects) throws Exception {
        Catalog catalog = new SimulatedCatalog(SimulatedCatalog.Pointers.inMemory(), objects) {
            @Override
            public TableBuilder buildTable(TableIdentifier name, Schema schema) {
                return super.buildTable(name, new Schema(schema.columns().reversed()));
            }
        };
        ServletContextHandler context = new ServletContextHandler();
        context.addServlet(new ServletHolder(new RESTCatalogServlet(new RESTCatalogAdapter(catalog))), "/*");
        context.addFilter(
                new FilterHolder((request, response, chain) -> filter(
                        (HttpServletRequest) request, (HttpServletResponse) response, chain)),
                "/*", EnumSet.of(DispatcherType.REQUEST));
        server.setHandler(context);
        server.start();
        port = ((ServerConnector) server.getConnectors()[0]).getLocalPort();
    }

    private void filter(HttpServletRequest request, HttpServletResponse response, FilterChain chain)
            throws IOException, ServletException {
        if (request.getRequestURI().endsWith("/oauth/tokens")) {
            response.setStatus(givesTokens ? HttpServletResponse.SC_OK : HttpServletResponse.SC_SERVICE_UNAVAILABLE);
            response.getWriter().print(givesTokens
                    ? "{\"access_token\": \"" + token + "\", \"token_type\": \"bearer\"}"
                    : "{\"error\": \"temporarily_unavailable\"}");
            return;
        }
        if (!("Bearer " + token).equals(request.getHeader("Authorization"))) {
            response.setStatus(statusOfRefusal);
            response.getWriter().print("""
                    {"error": {"code": %d, "type": "NotAuthorizedException", "message": "unknown token"}}"""
                    .formatted(statusOfRefusal));
            return;
        }
        boolean isCommit = request.getMethod().equals("POST") && request.getRequestURI().contains("/tables/");
        if (isCommit) {
            Optional.ofNullable(beforeCommit.getAndSet(null)).ifPresent(Runnable::run);
        }
        int status = isCommit ? statusOfCommit.getAndSet(0) : 0;
        if (status == 0) {
            chain.doFilter(request, response);
            return;
        }
        chain.doFilter(request, new HttpServletResponseWrapper(response) {
            @Override
            public PrintWriter getWriter() {
                return new PrintWriter(Writer.nullWriter());
            }
        });
        response.setStatus(status);
        response.getWriter().print("""
                {"error": {"code": %d, "type": "Exception", "message": "answer replaced"}}""".formatted(status));
    }

    public int port() {
        return port;
    }

    @Override
    public void close() {
        LifeCycle.stop(server);
    }
}
