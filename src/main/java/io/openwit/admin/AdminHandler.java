package io.openwit.admin;

import static io.openwit.admin.Answers.error;
import static io.openwit.admin.Answers.json;
import static io.openwit.admin.Answers.send;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.admin.AdminApi.BatchPage;
import io.openwit.admin.AdminApi.Format;
import io.openwit.admin.AdminApi.KafkaPage;
import io.openwit.admin.AdminApi.Viewer;
import io.openwit.base.model.BatchId;
import io.openwit.base.telemetry.Alarms;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.base.tls.ServerTls;
import io.openwit.gateway.access.PresentedToken;
import io.prometheus.metrics.expositionformats.ExpositionFormatWriter;
import io.prometheus.metrics.expositionformats.ExpositionFormats;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Collectors;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.Fields;
import org.jspecify.annotations.Nullable;

/// Serves the paths of the admin address. Thread-safe; each request has its own virtual thread.
final class AdminHandler extends Handler.Abstract.NonBlocking {
    private static final Logger LOG = Logger.getLogger(AdminHandler.class.getName());

    /// The name of this door in the audit file.
    static final String DOOR = "admin";

    private static final String NO_METADATA = "this node keeps no metadata of batches: ask an ingest node";

    private final AdminConfig config;
    private volatile AdminApi api;
    private volatile boolean isStarting = true;
    private final Telemetry telemetry;
    private final Executor virtualThreads;
    private final Browsers browsers;
    private final Semaphore slots;
    private final Semaphore watchers;
    private final ExpositionFormats formats = ExpositionFormats.init();

    AdminHandler(AdminConfig config, AdminApi api, Telemetry telemetry, Executor virtualThreads) {
        this.config = config;
        this.api = api;
        this.telemetry = telemetry;
        this.virtualThreads = virtualThreads;
        browsers = new Browsers(config.hosts(), config.tls().isPresent());
        slots = new Semaphore(config.maxRequests());
        watchers = new Semaphore(config.maxRequests());
    }

    /// Until this is called, only metrics, health and the files of the console are served.
    void endStart(AdminApi whole) {
        api = whole;
        isStarting = false;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        virtualThreads.execute(() -> serve(request, response, callback));
        return true;
    }

    private void serve(Request request, Response response, Callback callback) {
        String path = Request.getPathInContext(request);
        // Metrics and health have their own limit, so that monitoring works however many other requests are in flight.
        Semaphore its = path.equals(AdminPath.METRICS.path()) || path.startsWith("/health/") ? watchers : slots;
        if (!its.tryAcquire()) {
            error(response, callback, HttpStatus.SERVICE_UNAVAILABLE_503, "too many requests are in flight");
            return;
        }
        try {
            // A query may run for longer than a connection may be idle.
            request.addIdleTimeoutListener(timeout -> false);
            route(request, response, callback);
        } catch (IOException e) {
            LOG.log(Level.FINE, "admin request ended by its client", e);
            callback.failed(e);
        } catch (RuntimeException | Error e) {
            LOG.log(Level.SEVERE, "admin request failed: path=" + path, e);
            if (response.isCommitted()) {
                callback.failed(e);
            } else {
                error(response, callback, HttpStatus.INTERNAL_SERVER_ERROR_500,
                        "internal error; the node has logged it");
            }
        } finally {
            its.release();
        }
    }

    private void route(Request request, Response response, Callback callback) throws IOException {
        String path = Request.getPathInContext(request);
        ConsoleFiles.protect(response);
        Optional<String> objection = browsers.objection(request);
        if (objection.isPresent()) {
            telemetry.audit().accessRefused(DOOR, addressOf(request), objection.get());
            error(response, callback, HttpStatus.FORBIDDEN_403, objection.get());
            return;
        }
        Optional<AdminPath> found = AdminPath.of(path);
        String method = found.map(entry -> entry.definition().method()).orElse("GET");
        if (!request.getMethod().equals(method) && !(method.equals("GET") && request.getMethod().equals("HEAD"))) {
            response.getHeaders().put(HttpHeader.ALLOW, method);
            error(response, callback, HttpStatus.METHOD_NOT_ALLOWED_405, "only " + method + " is allowed here");
            return;
        }
        if (found.isEmpty() || path.equals(AdminPath.BATCHES.path() + "/")) {
            error(response, callback, HttpStatus.NOT_FOUND_404, "no such path: "
                    + Arrays.stream(AdminPath.values()).map(AdminPath::path).collect(Collectors.joining(", ")));
            return;
        }
        AdminPath entry = found.get();
        if (isStarting && path.startsWith("/api/")) {
            response.getHeaders().put(HttpHeader.RETRY_AFTER, "1");
            error(response, callback, HttpStatus.SERVICE_UNAVAILABLE_503,
                    "the node is starting: /health/ready shows its alarms");
            return;
        }
        Optional<Viewer> viewer = entry.access().needsViewer() ? findViewer(request) : Optional.empty();
        if (isAdmitted(entry.access(), viewer, request, response, callback)) {
            answer(entry, viewer, request, response, callback);
        }
    }

    /// Answers the request if its caller has no access.
    private boolean isAdmitted(
            Access access, Optional<Viewer> viewer, Request request, Response response, Callback callback) {
        if (access == Access.SCRAPER && config.metrics() && !mayReadMetrics(request)) {
            refused(request, response, callback, "the token of observability.prometheus.token_file is needed:"
                    + " Authorization: Bearer TOKEN");
        } else if (access.needsViewer() && viewer.isEmpty()) {
            refused(request, response, callback, "a token is needed: Authorization: Bearer TOKEN"
                    + aboutCertificate(certificateName(request)));
        } else if (viewer.flatMap(Viewer::tenant).isPresent()
                && !access.admitsTenant(Browsers.isBrowser(request.getHeaders()))) {
            error(response, callback, HttpStatus.FORBIDDEN_403, "the token of a tenant cannot call "
                    + Request.getPathInContext(request) + ": use the one in admin.token_file");
        } else {
            return true;
        }
        return false;
    }

    /// @param viewer empty if the path needs none
    private void answer(AdminPath entry, Optional<Viewer> viewer, Request request, Response response, Callback callback)
            throws IOException {
        String path = Request.getPathInContext(request);
        switch (entry) {
            case CONSOLE -> ConsoleFiles.serve(ConsoleFiles.PAGE, response, callback);
            case CONSOLE_FILE -> ConsoleFiles.serve(entry.idIn(path), response, callback);
            case FLOW, FLOW_HISTORY, FLOW_NODES, TENANTS, TAIL, LETTER_GROUPS, LETTER_EXAMPLE, RULES, TRY_RULES,
                    LAKE_REPAIR, LAKE_IMPORT, LAKE_IMPORT_STATE ->
                ConsolePaths.serve(
                        page(entry, request), viewer.orElseThrow(), request, body(request), response, callback);
            case METRICS -> metrics(request, response, callback);
            case LIVE -> json(response, callback, HttpStatus.OK_200, Map.of("live", true));
            case READY -> ready(request, response, callback);
            case QUERY -> query(viewer.orElseThrow(), request, response, callback);
            case BATCHES -> search(viewer.orElseThrow(), request, response, callback);
            case BATCH -> batch(entry.idIn(path), viewer.orElseThrow(), response, callback);
            case LETTERS, LETTER, REDRIVE, SET_ASIDE ->
                letters(entry, viewer.orElseThrow(), request, response, callback);
            case KAFKA -> kafka(viewer.orElseThrow(), response, callback);
            case SCHEMAS -> SchemaPath.serve(
                    api.schemas().get(), Request.extractQueryParameters(request), viewer.orElseThrow(), response,
                    callback);
            case ARCHIVE -> archive(request, response, callback);
            case CLUSTER, DRAIN, UNDRAIN -> cluster(entry, request, response, callback);
            case ERASE_PLAN, ERASE, ERASE_HOLD, ERASE_STATE ->
                ErasePaths.serve(entry, api.erasing(), request, body(request), response, callback);
        }
    }

    /// The page of a path, with its audit event. That of a repair comes first, because a repair that fails halfway has
    /// had an effect too.
    private Optional<ConsolePage> page(AdminPath path, Request request) {
        return api.console().apply(path).map(page -> question -> {
            if (path == AdminPath.LAKE_REPAIR) {
                telemetry.audit().repairOrdered(addressOf(request));
            }
            Map<String, @Nullable Object> fields = page.answer(question);
            if (path == AdminPath.LAKE_IMPORT) {
                telemetry.audit().importOrdered(addressOf(request));
            }
            return fields;
        });
    }

    private void metrics(Request request, Response response, Callback callback) throws IOException {
        if (!config.metrics()) {
            error(response, callback, HttpStatus.NOT_FOUND_404, "observability.prometheus.enabled is false");
            return;
        }
        ExpositionFormatWriter writer = formats.findWriter(request.getHeaders().get(HttpHeader.ACCEPT));
        if (!writer.isAvailable()) {
            // Prometheus prefers protobuf if it scrapes native histograms, but it takes text as well.
            writer = formats.getPrometheusTextFormatWriter();
        }
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        writer.write(body, telemetry.metrics().scrape());
        send(response, callback, HttpStatus.OK_200, writer.getContentType(), body.toByteArray());
    }

    /// The metrics name all tenants.
    private boolean mayReadMetrics(Request request) {
        return config.metrics() && config.metricsToken().map(token -> hasToken(request, token.get())).orElse(true);
    }

    private static boolean hasToken(Request request, String token) {
        PresentedToken sent = PresentedToken.inAuthorization(request.getHeaders().get(HttpHeader.AUTHORIZATION));
        return sent != null && MessageDigest.isEqual(sent.text().getBytes(UTF_8), token.getBytes(UTF_8));
    }

    private void ready(Request request, Response response, Callback callback) throws IOException {
        NodeStatus status = api.status().get();
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("ready", status.ready());
        fields.put("state", status.state());
        status.detail().ifPresent(detail -> fields.put("detail", detail));
        fields.put("node", status.node());
        fields.put("role", status.role());
        fields.put("doors", status.doors());
        fields.put("sync_on_write", status.syncOnWrite());
        boolean namesTenants = mayReadMetrics(request) || findViewer(request).equals(Optional.of(Viewer.EVERYTHING));
        List<Map<String, String>> alarms = new ArrayList<>();
        telemetry.alarms().standing().forEach((name, detail) -> {
            Map<String, String> alarm = new LinkedHashMap<>();
            alarm.put("name", name);
            alarm.put("detail", namesTenants ? detail : Alarms.withoutTenants(detail));
            alarms.add(alarm);
        });
        fields.put("alarms", alarms);
        json(response, callback, status.ready() ? HttpStatus.OK_200 : HttpStatus.SERVICE_UNAVAILABLE_503, fields);
    }

    private void batch(String text, Viewer viewer, Response response, Callback callback) throws IOException {
        BatchId id;
        try {
            id = BatchId.parse(text);
        } catch (IllegalArgumentException e) {
            error(response, callback, HttpStatus.BAD_REQUEST_400, String.valueOf(e.getMessage()));
            return;
        }
        if (api.batches().isEmpty()) {
            error(response, callback, HttpStatus.NOT_FOUND_404, NO_METADATA);
            return;
        }
        Optional<BatchPage> page;
        try {
            page = api.batches().get().find(id).filter(found -> viewer.maySee(found.tenant()));
        } catch (IOException e) {
            error(response, callback, HttpStatus.SERVICE_UNAVAILABLE_503, String.valueOf(e.getMessage()));
            return;
        }
        if (page.isEmpty()) {
            // A batch of another tenant gets the same answer as one that does not exist.
            error(response, callback, HttpStatus.NOT_FOUND_404, "batch " + id + " is not known (yet)");
        } else {
            json(response, callback, HttpStatus.OK_200, page.get().fields());
        }
    }

    private void search(Viewer viewer, Request request, Response response, Callback callback) throws IOException {
        if (api.batches().isEmpty()) {
            error(response, callback, HttpStatus.NOT_FOUND_404, NO_METADATA);
            return;
        }
        Map<String, String> wanted = new LinkedHashMap<>();
        for (Fields.Field field : Request.extractQueryParameters(request)) {
            wanted.put(field.getName(), String.valueOf(field.getValue()));
        }
        // A viewer with a tenant can search only that tenant's batches.
        viewer.tenant().ifPresent(own -> wanted.put("tenant", own.value()));
        try {
            json(response, callback, HttpStatus.OK_200, Map.of("batches", api.batches().get().search(wanted)));
        } catch (IllegalArgumentException e) {
            error(response, callback, HttpStatus.BAD_REQUEST_400, String.valueOf(e.getMessage()));
        } catch (IOException e) {
            error(response, callback, HttpStatus.SERVICE_UNAVAILABLE_503, String.valueOf(e.getMessage()));
        }
    }

    private void kafka(Viewer viewer, Response response, Callback callback) throws IOException {
        Optional<KafkaPage> page = api.kafka().get();
        if (page.isEmpty()) {
            error(response, callback, HttpStatus.NOT_FOUND_404, "this node reads no topic:"
                    + " ingestion.sources.kafka.enabled is false, or the node is still starting");
            return;
        }
        Map<String, @Nullable Object> fields = new LinkedHashMap<>(page.get().fields());
        fields.put("partitions", page.get().partitions().stream()
                .filter(partition -> viewer.maySee(partition.tenant()))
                .map(BatchPage::fields)
                .toList());
        json(response, callback, HttpStatus.OK_200, fields);
    }

    private void cluster(AdminPath path, Request request, Response response, Callback callback) throws IOException {
        String node = path == AdminPath.CLUSTER ? "" : body(request).orElse("?");
        Runnable audit = () -> telemetry.audit().drainOrdered(
                node.isBlank() ? api.status().get().node() : node.strip(),
                path == AdminPath.DRAIN,
                addressOf(request));
        ClusterPaths.serve(path, api.cluster(), node, audit, response, callback);
    }

    private void archive(Request request, Response response, Callback callback) throws IOException {
        String node = Request.extractQueryParameters(request).getValue("node");
        ClusterPaths.archive(api.cluster(), node == null ? "" : node, response, callback);
    }

    /// Serves `/api/deadletters` and the paths below it: a letter's id, `redrive` and `set-aside`. A viewer reaches
    /// only its own letters.
    private void letters(AdminPath path, Viewer viewer, Request request, Response response, Callback callback)
            throws IOException {
        String output = Request.extractQueryParameters(request).getValue("output");
        LetterPaths allLetters = new LetterPaths(api.letters());
        LetterPaths letters = output == null ? allLetters : allLetters.of(output).orElse(null);
        if (api.letters().isEmpty()) {
            error(response, callback, HttpStatus.NOT_FOUND_404,
                    "this node has no dead letters: ask an ingest node or a gateway");
        } else if (letters == null) {
            error(response, callback, HttpStatus.NOT_FOUND_404, "this node has no output " + output);
        } else if (path == AdminPath.LETTERS) {
            String limit = Request.extractQueryParameters(request).getValue("limit");
            letters.list(limit, viewer, response, callback);
        } else if (path == AdminPath.REDRIVE) {
            Optional<String> names = body(request);
            if (names.isEmpty()) {
                error(response, callback, HttpStatus.PAYLOAD_TOO_LARGE_413,
                        "too many ids: send fewer, or none for all letters");
            } else {
                letters.redrive(names.get(), viewer, response, callback);
            }
        } else if (path == AdminPath.SET_ASIDE) {
            letters.setAside(body(request).orElse("").strip(), viewer, response, callback);
        } else {
            letters.show(path.idIn(Request.getPathInContext(request)), viewer, response, callback);
        }
    }

    private void query(Viewer viewer, Request request, Response response, Callback callback) throws IOException {
        if (api.queries().isEmpty()) {
            error(response, callback, HttpStatus.NOT_FOUND_404, "this node has no storage: ask a storage node");
            return;
        }
        Fields parameters = Request.extractQueryParameters(request);
        String formatName = Optional.ofNullable(parameters.getValue("format")).orElse("json");
        Optional<Format> format = Format.of(formatName);
        if (format.isEmpty()) {
            error(response, callback, HttpStatus.BAD_REQUEST_400, "format must be json, csv, spreadsheet or table");
            return;
        }
        Optional<String> sql = body(request);
        if (sql.isEmpty()) {
            error(response, callback, HttpStatus.PAYLOAD_TOO_LARGE_413,
                    "a query can have at most " + config.maxBodyBytes() + " bytes");
            return;
        }
        HeldOutput out = new HeldOutput(response, format.get().contentType());
        try {
            Writer text = new OutputStreamWriter(out, UTF_8);
            api.queries().get().query(sql.get(), viewer, format.get(), text, out::warn);
            text.flush();
            out.send();
            callback.succeeded();
        } catch (QueryRefusedException e) {
            if (out.begun()) {
                // The status has been sent. The connection is cut, so that a partial answer does not look complete.
                callback.failed(e);
                return;
            }
            if (e.status() == HttpStatus.SERVICE_UNAVAILABLE_503) {
                response.getHeaders().put(HttpHeader.RETRY_AFTER, "1");
            }
            error(response, callback, e.status(), String.valueOf(e.getMessage()));
        }
    }

    /// The body as text; empty if it is too large.
    private Optional<String> body(Request request) throws IOException {
        try (InputStream in = Content.Source.asInputStream(request)) {
            byte[] bytes = in.readNBytes(config.maxBodyBytes() + 1);
            return bytes.length > config.maxBodyBytes() ? Optional.empty() : Optional.of(new String(bytes, UTF_8));
        }
    }

    private Optional<Viewer> findViewer(Request request) {
        return api.viewers().find(certificateName(request), name -> request.getHeaders().get(name));
    }

    private static Optional<String> certificateName(Request request) {
        EndPoint.SslSessionData tls =
                request.getConnectionMetaData().getConnection().getEndPoint().getSslSessionData();
        return ServerTls.clientName(tls == null ? null : tls.sslSession());
    }

    /// What a refused caller is told about client certificates.
    private String aboutCertificate(Optional<String> certificateName) {
        if (certificateName.filter(String::isEmpty).isPresent()) {
            return "; the client certificate has no common name (CN), so it names no tenant";
        }
        return config.tls().isPresent() ? "; or a client certificate" : "";
    }

    private static String addressOf(Request request) {
        return String.valueOf(request.getConnectionMetaData().getRemoteSocketAddress());
    }

    private void refused(Request request, Response response, Callback callback, String why) {
        telemetry.audit().accessRefused(DOOR, addressOf(request), why);
        // After a challenge for Basic, a browser would keep the token and add it to the requests of any web page.
        response.getHeaders().put(HttpHeader.WWW_AUTHENTICATE, "Bearer");
        error(response, callback, HttpStatus.UNAUTHORIZED_401, why);
    }
}
