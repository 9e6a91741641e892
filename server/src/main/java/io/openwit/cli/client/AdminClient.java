package io.openwit.cli.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonParseException;
import io.openwit.admin.AdminPageJson;
import io.openwit.admin.AdminRoute;
import io.openwit.model.FailureText;
import io.openwit.net.UrlHostParser;
import io.openwit.process.CommandException;
import io.openwit.tls.ClientTls;
import io.openwit.tls.TlsFailureExplainer;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpResponse.BodySubscribers;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;

/// Calls the admin address of a node, for the commands that need it.
public final class AdminClient implements AutoCloseable {
    public static final String DEFAULT_URL = "http://127.0.0.1:9600";

    private static final int OK = 200;
    private static final int UNAUTHORIZED = 401;

    /// Includes the TLS handshake, for which a new JVM needs many seconds if it gets only a small share of a core.
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(15);

    /// Limits the wait for an answer that needs no query and no redrive.
    private static final Duration ANSWER_TIMEOUT = Duration.ofMinutes(1);

    private static final int MAX_ERROR_BYTES = 1 << 16;

    private final HttpClient http;
    private final URI url;
    private final Optional<String> token;

    /// @param tls empty for the JVM's trust store
    /// @throws CommandException the URL is not valid
    public AdminClient(String url, Optional<String> token, Optional<ClientTls> tls) throws CommandException {
        try {
            this.url = URI.create(url.contains("://") ? url : "http://" + url);
        } catch (IllegalArgumentException e) {
            throw CommandException.usage("--url must look like " + DEFAULT_URL + ", not " + url, e);
        }
        if (UrlHostParser.of(this.url) == null) {
            throw CommandException.usage("--url must look like " + DEFAULT_URL + ", not " + url);
        }
        this.token = token;
        HttpClient.Builder builder =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(CONNECT_TIMEOUT);
        if ("http".equals(this.url.getScheme())) {
            // The client would otherwise load the JVM's CAs and ciphers, which takes a sixth of a short command.
            builder.sslContext(uninitialisedTls()).sslParameters(new SSLParameters());
        } else {
            tls.ifPresent(clientTls -> builder.sslContext(clientTls.context()));
        }
        http = builder.build();
    }

    private static SSLContext uninitialisedTls() {
        try {
            return SSLContext.getInstance("TLS");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("the JVM has no TLS", e);
        }
    }

    public URI url() {
        return url;
    }

    /// @throws CommandException the node cannot be reached, or rejects the request; the message gives its reason
    public <P> P get(String path, Class<P> page) throws CommandException, InterruptedException {
        return read(HttpRequest.newBuilder().GET().timeout(ANSWER_TIMEOUT), path, page);
    }

    /// As [#get], for a request that changes something, and may take any time.
    public <P> P post(String path, String text, Class<P> page) throws CommandException, InterruptedException {
        return read(HttpRequest.newBuilder().POST(BodyPublishers.ofString(text)), path, page);
    }

    /// As [#post], within [#ANSWER_TIMEOUT]. A request that fails may have its effect all the same, even later.
    public <P> P postBriefly(String path, String text, Class<P> page) throws CommandException, InterruptedException {
        return read(HttpRequest.newBuilder().POST(BodyPublishers.ofString(text)).timeout(ANSWER_TIMEOUT), path, page);
    }

    private <P> P read(HttpRequest.Builder request, String path, Class<P> page)
            throws CommandException, InterruptedException {
        try (InputStream body = send(request, path).body()) {
            Map<?, ?> fields = AdminPageJson.read(body, Map.class);
            if (!AdminPageJson.resembles(page, fields)) {
                throw CommandException.failed(url + " is not the admin address of a node");
            }
            return AdminPageJson.as(page, fields);
        } catch (IOException e) {
            throw broken(e);
        }
    }

    /// Copies the answer to `out`.
    ///
    /// @throws CommandException as [#get], or the answer broke off
    public void copy(String path, OutputStream out) throws CommandException, InterruptedException {
        copy(send(HttpRequest.newBuilder().GET(), path), out);
    }

    /// Runs a query and copies its result to `out`.
    ///
    /// @param parameters as in a URL
    /// @param isStrict whether the query fails if its answer may be incomplete or wrong. The parameter is always sent,
    ///     because a node that is not yet upgraded has the other default
    /// @return the node's warning about the result
    public Optional<String> query(String sql, String parameters, boolean isStrict, OutputStream out)
            throws CommandException, InterruptedException {
        HttpResponse<InputStream> response = send(HttpRequest.newBuilder().POST(BodyPublishers.ofString(sql, UTF_8)),
                "/api/query?" + parameters + "&strict=" + isStrict);
        try {
            copy(response, out);
        } catch (CommandException e) {
            throw CommandException.failed(e.problem() + "; the query may have reached storage_node.sql.max_rows or"
                    + " storage_node.sql.timeout_seconds", e);
        }
        return response.headers().firstValue(AdminRoute.WARNING_HEADER);
    }

    /// Whether a strict query has failed only because its answer may be incomplete or wrong.
    public static boolean isIncomplete(CommandException failure) {
        return failure.problem().startsWith(AdminRoute.MAY_BE_WRONG);
    }

    /// Runs a query whose result is small.
    public <R> List<R> rows(String sql, Class<R> row, boolean isStrict, Consumer<String> warnings)
            throws CommandException, InterruptedException {
        ByteArrayOutputStream answer = new ByteArrayOutputStream();
        query(sql, "format=json", isStrict, answer).ifPresent(warnings);
        try {
            List<?> rows = AdminPageJson.read(new ByteArrayInputStream(answer.toByteArray()), List.class);
            return rows.stream().map(each -> AdminPageJson.as(row, each)).toList();
        } catch (IOException e) {
            throw broken(e);
        }
    }

    private void copy(HttpResponse<InputStream> response, OutputStream out) throws CommandException {
        try (InputStream body = response.body()) {
            body.transferTo(out);
            out.flush();
        } catch (IOException e) {
            throw broken(e);
        }
    }

    /// @param path begins with a slash; it follows the path of [#url], under which a proxy may serve the node
    private HttpResponse<InputStream> send(HttpRequest.Builder request, String path)
            throws CommandException, InterruptedException {
        URI target = URI.create(
                url.getScheme() + "://" + url.getRawAuthority() + url.getRawPath().replaceFirst("/+$", "") + path);
        token.ifPresent(value -> request.header("Authorization", "Bearer " + value));
        HttpResponse<InputStream> response;
        try {
            response = exchange(request.uri(UrlHostParser.resolved(target)).build());
        } catch (IOException e) {
            Optional<String> certificate = TlsFailureExplainer.words(e);
            if (certificate.isPresent()) {
                throw CommandException.failed(
                        url + ": " + certificate.get()
                                + "; --ca names the CA, --cert and --key this client's certificate",
                        e).see("docs/security.md#tls");
            }
            throw CommandException.failed(
                    "no answer from " + url + " (" + FailureText.of(e)
                            + "): is a node running there? --url sets the address"
                            + ("https".equals(url.getScheme()) ? "" : ", with https:// if the node uses TLS")
                            + ", and --config takes it from the node's file",
                    e).see("docs/troubleshooting.md");
        }
        if (response.statusCode() == OK) {
            return response;
        }
        throw refused(response);
    }

    /// The JDK applies the timeout of a request only to the head of its answer, and this applies it to the body too.
    private HttpResponse<InputStream> exchange(HttpRequest request) throws IOException, InterruptedException {
        if (request.timeout().isEmpty()) {
            return http.send(request, BodyHandlers.ofInputStream());
        }
        Future<HttpResponse<InputStream>> answer = http.sendAsync(
                request, _ -> BodySubscribers.mapping(BodySubscribers.ofByteArray(), ByteArrayInputStream::new));
        try {
            return answer.get(request.timeout().get().toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            throw new IOException("request timed out", e);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
        } finally {
            answer.cancel(true);
        }
    }

    private CommandException refused(HttpResponse<InputStream> response) {
        String said = "";
        try (InputStream body = response.body()) {
            byte[] bytes = body.readNBytes(MAX_ERROR_BYTES);
            said = new String(bytes, UTF_8);
            AdminRoute.Failure failure = AdminPageJson.read(new ByteArrayInputStream(bytes), AdminRoute.Failure.class);
            said = Objects.toString(failure.error(), said);
        } catch (JsonParseException e) {
            // The answer is not from an OpenWit node, so it is shown as it is.
            return CommandException.failed(url + " answered " + response.statusCode() + ": " + said, e);
        } catch (IOException e) {
            return CommandException.failed(url + " answered " + response.statusCode(), e);
        }
        if (response.statusCode() == UNAUTHORIZED) {
            return CommandException
                    .failed(said + "; --token-file, " + TokenOptions.VARIABLE + " or --config gives the token")
                    .see("docs/security.md#tokens");
        }
        return CommandException.failed(said);
    }

    private CommandException broken(IOException e) {
        return CommandException.failed("the answer from " + url + " broke off: " + FailureText.of(e), e);
    }

    @Override
    public void close() {
        http.close();
    }
}
