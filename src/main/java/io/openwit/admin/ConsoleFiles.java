package io.openwit.admin;

import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Response;

/// Serves the files of the console from the class path. They have no data of the node, so they need no token.
final class ConsoleFiles {
    static final String PAGE = "index.html";

    /// The page runs only its own scripts, calls only this node, and cannot turn a text into markup.
    private static final String POLICY = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self';"
            + " connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
            + " require-trusted-types-for 'script'; trusted-types 'none'";

    private static final Pattern NAME = Pattern.compile("[a-z]+\\.(html|js|css|svg)");

    private static final Map<String, String> TYPES = Map.of(
            "html", "text/html; charset=utf-8",
            "js", "text/javascript; charset=utf-8",
            "css", "text/css; charset=utf-8",
            "svg", "image/svg+xml");

    /// `pom.xml` has the same version.
    private static final String UPLOT = "/META-INF/resources/webjars/uplot/1.6.30/dist/";

    private static final Map<String, String> LIBRARIES =
            Map.of("uplot.js", UPLOT + "uPlot.esm.js", "uplot.css", UPLOT + "uPlot.min.css");

    private ConsoleFiles() {}

    /// Every answer of the port gets these headers, because a browser can open any of them as a page.
    static void protect(Response response) {
        HttpFields.Mutable headers = response.getHeaders();
        headers.put("Content-Security-Policy", POLICY);
        headers.put("X-Content-Type-Options", "nosniff");
        headers.put("Cross-Origin-Resource-Policy", "same-origin");
        headers.put(HttpHeader.CACHE_CONTROL, "no-store");
    }

    static void serve(String name, AdminReply reply) throws IOException, RouteException {
        Matcher parts = NAME.matcher(name);
        String resource = LIBRARIES.getOrDefault(name, "/console/" + name);
        try (InputStream file = parts.matches() ? ConsoleFiles.class.getResourceAsStream(resource) : null) {
            if (file == null) {
                throw RouteException.unknown("the console has no such file");
            }
            reply.whole(HttpStatus.OK_200, TYPES.getOrDefault(parts.group(1), ""), file.readAllBytes());
        }
    }
}
