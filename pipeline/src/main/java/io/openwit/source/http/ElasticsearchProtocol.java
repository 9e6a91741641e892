package io.openwit.source.http;

import static io.netty.handler.codec.http.HttpResponseStatus.SERVICE_UNAVAILABLE;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.gateway.RequestEncoding;
import io.openwit.gateway.limits.RequestBody;
import io.openwit.model.HttpPathDescription;
import io.openwit.model.Signal;
import io.openwit.source.BodyReader.Packing;
import io.openwit.source.elasticsearch.ElasticsearchTranscoder;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The bulk and document APIs of Elasticsearch below `/es`, and the requests that shippers make before they send.
///
/// Some clients would mishandle the usual answer. Fluent Bit gets a success without items, even if rows are rejected.
/// The throttled bulk helper of the JavaScript client gets 200, with the status 429 in each item.
final class ElasticsearchProtocol extends HttpIngestProtocol {
    private static final String ROOT = "/es";

    /// An index, a type or an id. The names of Elasticsearch's own APIs begin with an underscore.
    private static final String NAME = "[^/_][^/]*+";

    /// What older clients put after a type. An id may begin with an underscore too.
    private static final String API = "_(?:m?search|count|mapping|mget|update_by_query|delete_by_query)$";

    /// The group is the index. Older clients put a type after it.
    private static final Pattern BULK = Pattern.compile(ROOT + "(?:/([^/]++)(?:/[^/]++)?)?/_bulk");

    /// The groups are the index and the id. Older clients, and rsyslog, put a type in place of `_doc`.
    private static final Pattern DOCUMENT = Pattern.compile(
            ROOT + "/(" + NAME + ")/(?:_doc|_create|" + NAME + "(?!/_))(?:/(?!" + API + ")([^/]++))?");

    private static final Pattern INDEX = Pattern.compile(ROOT + "/(" + NAME + ")");

    /// Where shippers look for their templates, policies and aliases, or install them.
    private static final Pattern SET_UP =
            Pattern.compile(ROOT + "/(?:_(?:ilm|index_template|component_template|template"
                    + "|data_stream|ingest|nodes|aliases)|[^/]++/_(?:mapping|settings|alias|refresh))(?:/.*+)?");

    /// The header `X-Elastic-Client-Meta` of the bulk helper in the client for JavaScript.
    private static final com.google.re2j.Pattern JAVASCRIPT_HELPER =
            com.google.re2j.Pattern.compile(",js=.*,h=bp\\b");

    private static final String LICENCE = """
            {"license":{"uid":"openwit","type":"basic","mode":"basic","status":"active"},\
            "features":{"ilm":{"available":false,"enabled":false}}}""";

    private final HttpAnswer about;

    ElasticsearchProtocol(String version) {
        about = ElasticsearchAnswers.about(version);
    }

    @Override
    public List<HttpPathDescription> paths() {
        return List.of(
                new HttpPathDescription(
                        "POST", ROOT + "/_bulk",
                        "Takes log records as Elasticsearch bulk; also with `PUT`, and as `/es/INDEX/_bulk`.",
                        CALLERS,
                        "The actions `index` and `create`. The query and the media type are ignored. Other headers are"
                                + " those of `/v1/logs`.",
                        "200 when the rows are in the WAL, with an item for each action: 201, or 400 if it is rejected."
                                + " 413 beyond " + ElasticsearchTranscoder.MAX_ACTIONS + " actions." + ERRORS),
                new HttpPathDescription(
                        "POST", ROOT + "/INDEX/_doc",
                        "Takes one document as a log record; also with `PUT`, with an id at the end, and with"
                                + " `_create` or a type in place of `_doc`.",
                        CALLERS, "Those of `/es/_bulk`.",
                        "201 when the row is in the WAL, or 400 if it is rejected." + ERRORS),
                new HttpPathDescription(
                        "GET", ROOT, "Tells the version in `ingestion.http.elasticsearch_version`.", "Any client.", "",
                        "200, also below `/es` for the licence, the cluster's health, templates, policies, pipelines,"
                                + " data streams and the creation of an index. The node keeps none of these."));
    }

    @Override
    boolean owns(String path) {
        return path.equals(ROOT) || path.startsWith(ROOT + "/");
    }

    @Override
    Signal signal() {
        return Signal.LOGS;
    }

    @Override
    @Nullable
    HttpAnswer probe(RequestHead head, String path) {
        if (BULK.matcher(path).matches() || (!head.onlyReads() && DOCUMENT.matcher(path).matches())) {
            return null;
        }
        if (SET_UP.matcher(path).matches()) {
            return HttpAnswer.ofJson(head.onlyReads() ? "{}" : "{\"acknowledged\":true}");
        }
        if (head.method().equals("PUT") && INDEX.matcher(path).matches()) {
            return ElasticsearchAnswers.indexCreated(part(INDEX, path, "$1"));
        }
        return switch (head.onlyReads() ? path : "") {
            case ROOT -> about;
            case ROOT + "/_license", ROOT + "/_xpack" -> HttpAnswer.ofJson(LICENCE);
            case ROOT + "/_cluster/health" -> HttpAnswer.ofJson("{\"cluster_name\":\"openwit\",\"status\":\"green\"}");
            default -> ElasticsearchAnswers.UNKNOWN_PATH;
        };
    }

    @Override
    boolean takes(String method, String path) {
        return method.equals("PUT") || super.takes(method, path);
    }

    @Override
    Plan plan(RequestHead head, String path, Packing declared) {
        if (!BULK.matcher(path).matches()) {
            ElasticsearchTranscoder single =
                    ElasticsearchTranscoder.ofDocument(part(DOCUMENT, path, "$1"), part(DOCUMENT, path, "$2"));
            return new Plan(RequestEncoding.FOREIGN, single, declared, true,
                    _ -> ElasticsearchAnswers.document(single));
        }
        // Fluent Bit sends stored documents again after `"errors":true`, and after an answer beyond 512,000 bytes.
        boolean isFluentBit = head.isFrom("Fluent-Bit") || head.isFrom("aws-fluent-bit-plugin");
        // Its ids are hashes of the lines, and it never groups a retry differently.
        ElasticsearchTranscoder bulk = new ElasticsearchTranscoder(part(BULK, path, "$1"), isFluentBit);
        // After a 503 this helper ends for good, and with it pino-elasticsearch. It does retry throttled items.
        boolean retriesOnlyItems = JAVASCRIPT_HELPER.matcher(head.headers().get("x-elastic-client-meta", "")).find();
        return new Plan(
                RequestEncoding.FOREIGN, bulk, declared, true,
                accepted -> isFluentBit ? ElasticsearchAnswers.NO_ITEMS
                        : ElasticsearchAnswers.items(bulk, accepted.rejected() > 0),
                retriesOnlyItems ? ElasticsearchProtocol::eachThrottled : _ -> Optional.empty());
    }

    private static String part(Pattern pattern, String path, String group) {
        return RequestPathParser.text(pattern.matcher(path).replaceFirst(group));
    }

    private static Optional<HttpAnswer> eachThrottled(RequestBody body) {
        try {
            return Optional.of(ElasticsearchAnswers
                    .eachThrottled(ElasticsearchTranscoder.actionNames(body.array(), body.length())));
        } catch (MalformedRequestException _) {
            return Optional.empty(); // The client learns the cause when its retry is read.
        }
    }

    @Override
    HttpAnswer adapt(RequestHead head, HttpAnswer answer) {
        HttpAnswer adapted = super.adapt(head, answer);
        if (adapted.status().equals(SERVICE_UNAVAILABLE) && isRsyslog(head)) {
            return HttpAnswer.HANG_UP;
        }
        // Logstash and the official clients refuse a server without this header.
        return adapted.with(Map.of("X-Elastic-Product", "Elasticsearch"));
    }

    /// rsyslog retries only after a broken connection. It sends libcurl's default headers, which name no program.
    ///
    /// Source: `curlPost` in `omelasticsearch.c` of rsyslog 8.2302.
    private static boolean isRsyslog(RequestHead head) {
        return head.header(HttpHeaderNames.USER_AGENT) == null && "*/*".equals(head.header(HttpHeaderNames.ACCEPT));
    }
}
